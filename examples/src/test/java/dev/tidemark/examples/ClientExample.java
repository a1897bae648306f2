package dev.tidemark.examples;

import static dev.tidemark.client.Consistency.session;
import static dev.tidemark.client.TidemarkClient.EARLIEST;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.client.PositionException;
import dev.tidemark.client.ReadResult;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.Token;
import dev.tidemark.testkit.PartitionState;
import dev.tidemark.testkit.Tidemark;
import dev.tidemark.testkit.TidemarkCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** Three brokers in racks r1 to r3, shared by the examples of the client library. */
@Tidemark(
    brokers = 3,
    topics = "orders",
    racks = {"r1", "r2", "r3"},
    settings = {
      "replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector",
      "replica.fetch.wait.max.ms=20",
      "log.cleaner.backoff.ms=20"
    },
    scope = Tidemark.Scope.JVM,
    reset = Tidemark.Reset.EACH_TEST)
abstract class ClientExample {
  static final TopicPartition ORDERS = new TopicPartition("orders", 0);

  private final List<TidemarkClient> clients = new ArrayList<>();
  TidemarkCluster cluster;

  @BeforeEach
  void useCluster(TidemarkCluster cluster) {
    this.cluster = cluster;
  }

  @AfterEach
  void closeClients() {
    clients.forEach(TidemarkClient::close);
  }

  /** {@code configs}: keys and values in turn. */
  TidemarkClient connect(String... configs) {
    Map<String, Object> all = Clients.config(cluster.bootstrapServers(), configs);
    all.put("retry.backoff.ms", 10);
    TidemarkClient client = TidemarkClient.connect(all);
    clients.add(client);
    return client;
  }

  PartitionState orders() {
    return cluster.await("orders", 0, PartitionState::hasLeader);
  }

  /** Kills the leader, with the responses that held followers have not received. */
  void failOver() {
    PartitionState before = orders();
    cluster.kill(before.leader());
    before.followers().forEach(cluster::release);
    cluster.awaitLeader("orders", 0);
  }

  static ProducerRecord<byte[], byte[]> order(String value) {
    return new ProducerRecord<>("orders", value.getBytes(UTF_8));
  }

  static List<String> values(ReadResult result) {
    return result.records().stream().map(record -> new String(record.value(), UTF_8)).toList();
  }

  static PositionException rejection(TidemarkClient client, Token token) {
    return assertThrows(
        PositionException.class, () -> client.read(ORDERS, EARLIEST, session(token)));
  }
}
