package dev.tidemark.bench.workload;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.bench.load.HttpConnection;
import dev.tidemark.bench.report.Samples;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;

/** How fast the schema registry loads its topic, and serves a schema. */
final class Schemas extends Workload {
  private static final String TOPIC = "_schemas";
  private static final Pattern PORT = Pattern.compile("schema registry port (\\d+)");
  private static final long INTERVAL_NS = 1_000_000;
  private static final String FIELDS =
      IntStream.range(0, 10)
          .mapToObj(n -> "{'name':'field" + n + "','type':'string'}")
          .collect(Collectors.joining(","));

  Schemas() {
    super(
        "schemas",
        Subject.CHECKOUT,
        null,
        "One node with 10,000 and then 100,000 Avro schemas of ten fields, five to a subject. A load is the first lookup after a restart. "
            + "Then one connection looks up random ids at 1,000 a second, 10 s to warm up and 20 s measured, each from the time when it was due.");
  }

  @Override
  void run(Trial trial) throws Exception {
    for (int standard : List.of(10_000, 100_000)) {
      int count = trial.sizing.count(standard);
      try (Cluster cluster =
          trial.newCluster(
              ClusterSpec.ONE_NODE.with(Map.of("tidemark.schemas.listener", "127.0.0.1:0")))) {
        cluster.start();
        fill(cluster, count);
        cluster.stop(1);
        cluster.start();
        cluster.await("the registry's port", () -> ports(cluster).size() == 2);
        try (var http = new HttpConnection(ports(cluster).get(1))) {
          String label = "%,d schemas: ".formatted(standard);
          long startNs = System.nanoTime();
          lookUp(http, count);
          trial.record(label + "load, s", Trial.secondsSince(startNs));
          Samples _ = lookUpSteadily(http, count, trial.sizing.seconds(10));
          Samples latencies = lookUpSteadily(http, count, trial.sizing.seconds(20));
          trial.record(label + "lookup p50, ms", latencies.median());
          trial.record(label + "lookup p99, ms", latencies.percentile(99));
        }
      }
    }
  }

  private static List<Integer> ports(Cluster cluster) throws IOException {
    return PORT.matcher(cluster.output(1)).results().map(m -> Integer.valueOf(m.group(1))).toList();
  }

  /** As another registry would, which takes far less time than one synced request each. */
  private static void fill(Cluster cluster, int count) throws Exception {
    NewTopic topic = new NewTopic(TOPIC, 1, (short) 1).configs(Map.of("cleanup.policy", "compact"));
    cluster.admin().createTopics(List.of(topic)).all().get();
    try (var producer = cluster.clients().producer()) {
      for (int id = 1; id <= count; id++) {
        String version = "'subject':'s%d-value','version':%d".formatted(id / 5, id % 5 + 1);
        String schema = "{'type':'record','name':'R%d','fields':[%s]}".formatted(id, FIELDS);
        String value =
            "{%s,'id':%d,'schema':'%s'}".formatted(version, id, schema.replace("'", "\\'"));
        var _ =
            producer.send(
                new ProducerRecord<>(
                    TOPIC, json("{'keytype':'SCHEMA'," + version + ",'magic':1}"), json(value)));
      }
    }
  }

  private static byte[] json(String text) {
    return text.replace('\'', '"').getBytes(UTF_8);
  }

  private static Samples lookUpSteadily(HttpConnection http, int count, double seconds)
      throws IOException {
    Random random = new Random(1);
    double[] latenciesMs = new double[Math.max(1, (int) (seconds * 1e9 / INTERVAL_NS))];
    long dueNs = System.nanoTime();
    for (int n = 0; n < latenciesMs.length; n++, dueNs += INTERVAL_NS) {
      while (System.nanoTime() - dueNs < 0) {
        LockSupport.parkNanos(dueNs - System.nanoTime());
      }
      lookUp(http, 1 + random.nextInt(count));
      latenciesMs[n] = Trial.secondsSince(dueNs) * 1000;
    }
    return new Samples(latenciesMs);
  }

  private static void lookUp(HttpConnection http, int id) throws IOException {
    String response = http.call("GET", "/schemas/ids/" + id, "").orElse("a redirect");
    if (!response.contains("R" + id + "\\\"")) {
      throw new IOException("Schema " + id + " is " + response);
    }
  }
}
