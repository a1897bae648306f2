package dev.tidemark.bench.workload;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.tidemark.bench.load.HttpConnection;
import dev.tidemark.bench.load.Tasks;
import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.report.Samples;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.client.Consistency;
import dev.tidemark.client.ReadResult;
import dev.tidemark.client.TidemarkClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/** What the consistency levels cost, over HTTP and with the client library. */
final class ReadLevels extends Workload {
  private static final int LEADER = 1;
  private static final int FOLLOWER = 2;
  private static final int READERS = 4;
  private static final double SLICE_SECONDS = 0.1;
  private static final String VALUE = "x".repeat(100);
  private static final ObjectMapper JSON = new ObjectMapper();

  /** Reads once as reader {@code index}; returns false if the broker redirected the read. */
  private interface Read {
    boolean call(int index) throws Exception;
  }

  ReadLevels() {
    super(
        "read-levels",
        Subject.TIDEMARK,
        ClusterSpec.THREE_NODES.with(ClusterSpec.Listeners.HTTP),
        """
        Three nodes. Four readers read a partition with one record of 100 B; the levels alternate
        every 100 ms for 4 s, and redirected reads do not count. Then one client writes a record
        over HTTP and reads it at `session` level, alternately at the leader and at a follower.
        """);
  }

  @Override
  void run(Trial trial) throws Exception {
    Cluster cluster = trial.cluster();
    Topic topic = cluster.topics().createEmpty(1, LEADER, Map.of());
    try (TidemarkClient client = TidemarkClient.connect(cluster.clients().config())) {
      client.write(new ProducerRecord<>(topic.name(), VALUE.getBytes(UTF_8)));
      overHttp(trial, topic, "HTTP at the leader, by lease", LEADER, "");
      overHttp(trial, topic, "HTTP at a follower, by lease", FOLLOWER, "");
      overHttp(trial, topic, "HTTP at the leader, by round", LEADER, "&confirm=round");
      TopicPartition partition = new TopicPartition(topic.name(), 0);
      compare(
          trial,
          "Client library at the leader, by lease",
          index -> isServed(client.read(partition, 0, Consistency.linearizable())),
          index -> isServed(client.read(partition, 0, Consistency.eventual())));
    }
    sessions(trial, topic);
    cluster.topics().delete(topic);
  }

  private static void overHttp(Trial trial, Topic topic, String title, int node, String confirm)
      throws Exception {
    try (Readers readers = new Readers(trial.cluster().node(node).httpPort())) {
      String target = path(topic) + "consistency=";
      compare(
          trial,
          title,
          index -> get(readers.get(index), target + "linearizable" + confirm),
          index -> get(readers.get(index), target + "eventual"));
    }
  }

  /** Returns how many {@code linearizable} reads a second an HTTP listener serves. */
  static double linearizableRate(int port, Topic topic, double seconds) throws Exception {
    String target = path(topic) + "consistency=linearizable";
    try (Readers readers = new Readers(port)) {
      return rate(index -> readers.get(index).call("GET", target, "").isPresent(), seconds);
    }
  }

  /** A connection for each reader. */
  private static final class Readers implements AutoCloseable {
    private final List<HttpConnection> connections = new ArrayList<>();

    Readers(int port) throws IOException {
      for (int i = 0; i < READERS; i++) {
        connections.add(new HttpConnection(port));
      }
    }

    HttpConnection get(int index) {
      return connections.get(index);
    }

    @Override
    public void close() throws IOException {
      for (HttpConnection connection : connections) {
        connection.close();
      }
    }
  }

  private static void compare(Trial trial, String title, Read linearizable, Read eventual)
      throws Exception {
    Callable<Double> round = () -> rate(linearizable, 0.5) + rate(eventual, 0.5);
    WarmUp.untilSteady(trial, trial.cluster(), title, 2, round);
    int slices = (int) Math.ceil(trial.sizing.seconds(4) / SLICE_SECONDS / 2);
    double linearizableRate = 0;
    double eventualRate = 0;
    for (int i = 0; i < slices; i++) {
      linearizableRate += rate(linearizable, SLICE_SECONDS) / slices;
      eventualRate += rate(eventual, SLICE_SECONDS) / slices;
    }
    trial.record(title + ", `linearizable` reads/s", linearizableRate);
    trial.record(title + ", `eventual` reads/s", eventualRate);
  }

  private static double rate(Read read, double seconds) throws Exception {
    long startNs = System.nanoTime();
    List<Callable<Integer>> readers = new ArrayList<>();
    for (int i = 0; i < READERS; i++) {
      int index = i;
      readers.add(() -> {
        int served = 0;
        while (Trial.secondsSince(startNs) < seconds) {
          served += read.call(index) ? 1 : 0;
        }
        return served;
      });
    }
    int served = Tasks.all(seconds, readers).stream().mapToInt(Integer::intValue).sum();
    return served / Trial.secondsSince(startNs);
  }

  private static void sessions(Trial trial, Topic topic) throws Exception {
    Cluster cluster = trial.cluster();
    try (var leader = new HttpConnection(cluster.node(LEADER).httpPort());
        var follower = new HttpConnection(cluster.node(FOLLOWER).httpPort())) {
      List<Double> leaderMs = new ArrayList<>();
      List<Double> followerMs = new ArrayList<>();
      double seconds = trial.sizing.seconds(4);
      for (long startNs = System.nanoTime(); Trial.secondsSince(startNs) < 2 * seconds; ) {
        if (Trial.secondsSince(startNs) < seconds) { // the first half is the warm-up
          leaderMs.clear();
          followerMs.clear();
        }
        leaderMs.add(writeAndReadMs(topic, leader, leader));
        followerMs.add(writeAndReadMs(topic, leader, follower));
      }
      String title = "Write and `session` read at %s, p99, ms";
      trial.record(title.replace("%s", "the leader"), Samples.of(leaderMs).percentile(99));
      trial.record(title.replace("%s", "a follower"), Samples.of(followerMs).percentile(99));
    }
  }

  private static double writeAndReadMs(Topic topic, HttpConnection leader, HttpConnection replica)
      throws IOException {
    long startNs = System.nanoTime();
    JsonNode written =
        JSON.readTree(leader.call("POST", path(topic) + "acks=all", VALUE).orElseThrow());
    String target =
        path(topic)
            + "offset="
            + written.path("offset")
            + "&token="
            + written.path("token").asText();
    requireRecord(get(replica, target) || get(leader, target));
    return Trial.secondsSince(startNs) * 1000;
  }

  private static String path(Topic topic) {
    return "/v1/topics/" + topic.name() + "/partitions/0/records?";
  }

  private static boolean get(HttpConnection connection, String target) throws IOException {
    Optional<String> body = connection.call("GET", target, "");
    requireRecord(body.isEmpty() || body.get().contains(VALUE));
    return body.isPresent();
  }

  private static boolean isServed(ReadResult result) throws IOException {
    requireRecord(result.records().size() == 1);
    return !result.redirected();
  }

  private static void requireRecord(boolean found) throws IOException {
    if (!found) {
      throw new IOException("A read did not return its record");
    }
  }
}
