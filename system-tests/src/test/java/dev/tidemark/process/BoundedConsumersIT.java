package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.CommandUnderTest;
import dev.tidemark.testing.Needed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Unmodified consumers get a staleness bound from the topic's config alone. */
@Tag("slow")
@Tag("clients")
class BoundedConsumersIT {
  private static final Path TOOLS = Path.of("../.ci/tools").toAbsolutePath();
  private static final String TOPIC = "prices";
  private static final int LEADER = 1;
  private static final int FOLLOWER = 3;
  private static final String RACK = "r" + FOLLOWER;
  private static final String RACKS =
      """
      broker.rack=r{id}
      replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector
      replica.lag.time.max.ms=600000
      offsets.topic.num.partitions=1
      """;

  private final List<Client> clients = new ArrayList<>();
  private final List<String> written = new ArrayList<>();

  private interface Client {
    List<String> values() throws IOException;

    /** The brokers that the client has fetched from, in order. */
    List<Integer> route() throws IOException;

    void close();
  }

  @AfterEach
  void closeClients() {
    clients.forEach(Client::close);
  }

  @Test
  void consumersLeaveACutOffFollowerAndStayAtTheLeader() throws Exception {
    Needed.of(LinkedNetwork.isPossible(), "all of 127.0.0.0/8");
    Needed.program("kcat");
    Needed.of(Files.exists(TOOLS.resolve("installed")), "the clients of .ci/install-tools");
    try (NodeCluster cluster = NodeCluster.startLinked(3, RACKS)) {
      // Writes commit while the follower is still in the ISR, so only the bound moves a consumer.
      cluster.createTopic(
          TOPIC,
          List.of(LEADER, 2, FOLLOWER),
          Map.of("tidemark.read.max.staleness.ms", "2000", "tidemark.commit.slack", "1"));
      startClients(cluster.bootstrap());
      cluster.await(
          "all consumers at the follower",
          () -> {
            writeAndAwait(cluster);
            return routes().stream().allMatch(route -> last(route) == FOLLOWER);
          });

      cluster.links().cutReplication(LEADER, FOLLOWER);
      writeAndAwait(cluster);
      List<List<Integer>> routes = routes();
      assertThat(routes).allSatisfy(route -> assertThat(route).endsWith(FOLLOWER, LEADER));

      for (int i = 0; i < 10; i++) {
        writeAndAwait(cluster);
      }
      assertThat(routes()).isEqualTo(routes);
      assertThat(cluster.describe(TOPIC).partitions().get(0).isr()).hasSize(3);
    }
  }

  private void startClients(String servers) throws IOException {
    clients.add(new JavaClient(servers));

    clients.add(
        new Librdkafka(
            List.of(
                "kcat -C -u -b %s -t %s -o beginning -X client.rack=%s -d topic"
                    .formatted(servers, TOPIC, RACK)
                    .split(" "))));
    clients.add(
        new Librdkafka(
            List.of(
                TOOLS.resolve("python/bin/python").toString(),
                "src/test/clients/with_librdkafka.py",
                servers,
                TOPIC,
                "follow",
                "client.rack=" + RACK,
                "debug=topic")));
  }

  private void writeAndAwait(NodeCluster cluster) throws Exception {
    String value = "price-" + written.size();
    CommandUnderTest.against(cluster.bootstrap(), value, "produce " + TOPIC).requireSuccess();
    written.add(value);
    for (Client client : clients) {
      cluster.await(value + " at " + client, () -> client.values().equals(written));
    }
  }

  private List<List<Integer>> routes() throws IOException {
    List<List<Integer>> routes = new ArrayList<>();
    for (Client client : clients) {
      routes.add(client.route());
    }
    return routes;
  }

  private static int last(List<Integer> route) {
    return route.get(route.size() - 1);
  }

  private static final class JavaClient implements Client {
    private final KafkaConsumer<String, String> consumer;
    private final List<String> values = new ArrayList<>();
    private final List<Integer> route = new ArrayList<>(List.of(LEADER));

    JavaClient(String servers) {
      Map<String, Object> config =
          Map.of(
              "bootstrap.servers", servers, "client.rack", RACK, "auto.offset.reset", "earliest");
      consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
      consumer.assign(List.of(new TopicPartition(TOPIC, 0)));
    }

    @Override
    public List<String> values() {
      consumer.poll(Duration.ofMillis(50)).forEach(record -> values.add(record.value()));
      int broker =
          consumer.metrics().values().stream()
              .filter(metric -> metric.metricName().name().equals("preferred-read-replica"))
              .map(metric -> (Integer) metric.metricValue())
              .filter(id -> id >= 0)
              .findAny()
              .orElse(LEADER);
      if (broker != last(route)) {
        route.add(broker);
      }
      return values;
    }

    @Override
    public List<Integer> route() {
      return List.copyOf(route);
    }

    @Override
    public void close() {
      consumer.close();
    }

    @Override
    public String toString() {
      return "KafkaConsumer";
    }
  }

  /** A process that prints records, and librdkafka's debug log on standard error. */
  private static final class Librdkafka implements Client {
    private static final Pattern MOVE = Pattern.compile("migrating from broker \\S+ to (\\d+)");

    private final String name;
    private final Path folder = Installation.get().newDirectory("consumer");
    private final Process process;

    Librdkafka(List<String> command) throws IOException {
      name = command.get(0);
      process =
          new ProcessBuilder(command)
              .redirectOutput(folder.resolve("out").toFile())
              .redirectError(folder.resolve("err").toFile())
              .start();
    }

    @Override
    public List<String> values() throws IOException {
      return Files.readAllLines(folder.resolve("out"));
    }

    @Override
    public List<Integer> route() throws IOException {
      // The log has only the moves, and none while the client stays at the leader.
      List<Integer> route = new ArrayList<>(List.of(LEADER));
      MOVE.matcher(Files.readString(folder.resolve("err")))
          .results()
          .forEach(move -> route.add(Integer.valueOf(move.group(1))));
      return route;
    }

    @Override
    public void close() {
      process.destroyForcibly();
    }

    @Override
    public String toString() {
      return name;
    }
  }
}
