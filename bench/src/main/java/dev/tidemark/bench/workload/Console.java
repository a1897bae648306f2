package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.Tidemark;
import dev.tidemark.bench.rig.Usage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/** What the dashboard and {@code doctor} cost in a large cluster. */
final class Console extends Workload {
  private static final int PARTITIONS_PER_TOPIC = 20;
  private static final int COMMITS_IN_FLIGHT = 100;

  /** Keeps a page open a little longer than its CPU is measured. */
  private static final int OPEN_MARGIN_MS = 500;

  Console() {
    super(
        "console",
        Subject.CHECKOUT,
        null,
        """
        Three idle nodes with 2,000 partitions in topics of 20, and half as many groups, each with
        offsets in one topic. `doctor` runs 5 times, including its JVM's start. Headless Chromium
        loads each page 5 times without a cache, until its data is drawn, and then keeps it open for
        60 s. CPU is the sum of the nodes, without JIT compilation and without the browser.
        """);
  }

  @Override
  void run(Trial trial) throws Exception {
    Path modules = trial.checkout.root().resolve(".ci/tools/node_modules");
    if (!Files.isDirectory(modules)) {
      throw new IOException("This workload needs Chromium and Playwright; run .ci/install-tools");
    }
    Cluster cluster = trial.newCluster(ClusterSpec.THREE_NODES.with(ClusterSpec.Listeners.HTTP));
    cluster.start();
    int partitions = trial.sizing.partitions(2_000);
    String topic = fill(cluster, partitions);
    trial.note("%d partitions and %d groups.".formatted(partitions, partitions / 2));
    trial.observe(cluster, 20);
    for (int round = 0; round < trial.sizing.rounds(5); round++) {
      long startNs = System.nanoTime();
      trial.rig.run(
          ((Tidemark) trial.product()).launcher(),
          "doctor",
          "--bootstrap-server",
          "127.0.0.1:" + cluster.node(1).clientPort());
      trial.record("`doctor`, ms", Trial.secondsSince(startNs) * 1000);
    }
    recordCpu(trial, cluster, "no page");
    browse(trial, cluster, modules, topic);
    recordCpu(trial, cluster, "no page");
  }

  /** Returns the name of one of the topics. */
  private static String fill(Cluster cluster, int partitions) throws Exception {
    List<Topic> topics = new ArrayList<>();
    for (int left = partitions; left > 0; left -= PARTITIONS_PER_TOPIC) {
      topics.add(
          cluster
              .topics()
              .create(
                  Math.min(left, PARTITIONS_PER_TOPIC),
                  1 + topics.size() % cluster.size(),
                  Map.of("min.insync.replicas", "2")));
    }
    ArrayDeque<Future<Void>> commits = new ArrayDeque<>();
    for (int group = 0; group < partitions / 2; group++) {
      Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
      topics
          .get(group % topics.size())
          .partitions()
          .forEach(one -> offsets.put(one, new OffsetAndMetadata(0)));
      commits.add(cluster.admin().alterConsumerGroupOffsets("group-" + group, offsets).all());
      if (group == 0
          || commits.size() == COMMITS_IN_FLIGHT) { // the first creates the offsets topic
        commits.remove().get();
      }
    }
    for (Future<Void> commit : commits) {
      commit.get();
    }
    return topics.get(0).name();
  }

  private static void browse(Trial trial, Cluster cluster, Path modules, String topic)
      throws Exception {
    List<String> pages =
        List.of(
            "/topics",
            "/topics/" + topic,
            "/topics/" + topic + "/details",
            "/topics/" + topic + "/records?tail=1",
            "/groups",
            "/groups?sort=lag",
            "/groups/group-0",
            "/nodes",
            "/transactions",
            "/lost-tails",
            "/");
    List<String> command =
        new ArrayList<>(
            List.of(
                "env",
                "NODE_PATH=" + modules,
                "node",
                trial.checkout.root().resolve("system-tests/src/test/browser/paint.cjs").toString(),
                "http://127.0.0.1:" + cluster.node(1).httpPort() + "/dashboard/",
                String.valueOf(trial.sizing.rounds(5)),
                String.valueOf(openSeconds(trial) * 1000 + OPEN_MARGIN_MS)));
    command.addAll(pages);
    Path output = trial.rig.newDirectory("browser").resolve("output");
    Process browser = trial.rig.start(command, output);
    for (String page : pages) {
      cluster.await(
          "the page " + page,
          () -> !browser.isAlive() || Files.readAllLines(output).contains("open " + page));
      List<String> lines = Files.readAllLines(output);
      if (!lines.contains("open " + page)) {
        throw new IOException("The browser failed: " + String.join(" ", lines));
      }
      String title = "`" + page.replace(topic, "NAME") + "`";
      String prefix = "paint " + page + " ";
      lines.stream()
          .filter(line -> line.startsWith(prefix))
          .forEach(line ->
              trial.record(
                  "Paint of " + title + ", ms",
                  Double.parseDouble(line.substring(prefix.length()))));
      recordCpu(trial, cluster, title);
    }
    cluster.await("the browser's exit", () -> !browser.isAlive());
  }

  private static double openSeconds(Trial trial) {
    return trial.sizing.seconds(60);
  }

  private static void recordCpu(Trial trial, Cluster cluster, String page) throws Exception {
    Usage before = cluster.usage();
    Trial.sleep(openSeconds(trial));
    Usage used = cluster.usage().since(before);
    trial.record(
        "CPU with " + page + " open, % of a core",
        100 * (used.cpuSeconds() - used.jitSeconds()) / used.seconds());
  }
}
