package dev.tidemark.server.link;

import static org.apache.kafka.common.KafkaFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.link.MirrorPosition;
import dev.tidemark.server.link.OpenTransaction.Evidence;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeProducersResult.PartitionProducerState;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.junit.jupiter.api.Test;

class TransactionLookupTest {
  private static final TopicPartition PARTITION = new TopicPartition("t", 0);

  @Test
  void anUnlistedTransactionMayLackItsMarkerOnlyUnderTheMinIsr() throws Exception {
    assertThat(find(1)).containsOnlyKeys(new OpenTransaction(PARTITION, 5, Evidence.MARKER_DUE));
    assertThat(find(2)).containsOnlyKeys(new OpenTransaction(PARTITION, 5, Evidence.NONE));
  }

  private static Map<OpenTransaction, Long> find(int isrSize) throws InterruptedException {
    List<Node> nodes = IntStream.range(0, 3).mapToObj(id -> new Node(id, "", 0)).toList();
    var topic =
        new TopicDescription(
            "t",
            false,
            List.of(new TopicPartitionInfo(0, nodes.get(0), nodes, nodes.subList(0, isrSize))));
    var config = new Config(List.of(new ConfigEntry("min.insync.replicas", "2")));
    var producers =
        new PartitionProducerState(
            List.of(new ProducerState(7, 0, 0, 0, OptionalInt.empty(), OptionalLong.of(5))));
    Admin admin =
        adminWith(
            Map.of(
                "describeProducers", Map.of(PARTITION, completedFuture(producers)),
                "listTransactions", completedFuture(Map.of(0, completedFuture(List.of()))),
                "describeTopics", Map.of("t", completedFuture(topic)),
                "describeConfigs", Map.of(TopicFacts.resource("t"), completedFuture(config))));
    return new TransactionLookup(admin, admin)
        .find(Map.of(PARTITION, new MirrorPosition(0, 5, 6, 6)));
  }

  /** Takes, by method, the last argument of its result's constructor. */
  private static Admin adminWith(Map<String, Object> results) {
    return (Admin)
        Proxy.newProxyInstance(
            Admin.class.getClassLoader(),
            new Class<?>[] {Admin.class},
            (proxy, method, args) -> {
              var constructor = method.getReturnType().getDeclaredConstructors()[0];
              constructor.setAccessible(true);
              Object[] arguments = new Object[constructor.getParameterCount()];
              arguments[arguments.length - 1] = results.get(method.getName());
              return constructor.newInstance(arguments);
            });
  }
}
