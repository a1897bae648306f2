import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;

/** Measures one cluster that quorum.sh has started. */
final class QuorumBench {
  private static final String MAJORITY = "majority";
  private static final int RATE = 500;
  private static final int WARM_UP_RATE = 3_000;
  private static final double MAX_P99_RATIO = 1.5;
  private static final double MAX_GAP_MS = 100;

  /** Longer than a broker session, so that the follower is fenced within the measurement. */
  private static final int FROZEN_SECONDS = 13;

  private final String system;
  private final String controlScript;
  private final String servers;
  private final Admin admin;
  private final FollowerProxy proxy = new FollowerProxy();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<SteadyLoad> loads = new ArrayList<>();
  private boolean missed;

  private QuorumBench(String system, String controlScript, String servers) {
    this.system = system;
    this.controlScript = controlScript;
    this.servers = servers;
    this.admin = Admin.create(Map.of("bootstrap.servers", servers));
  }

  /** Arguments: tidemark or kafka, its control script, its servers, seconds per measurement. */
  public static void main(String[] args) {
    try {
      QuorumBench bench = new QuorumBench(args[0], args[1], args[2]);
      bench.run(Integer.parseInt(args[3]));
      System.exit(bench.missed ? 1 : 0);
    } catch (Exception e) {
      e.printStackTrace();
      System.exit(1);
    }
  }

  private void run(int seconds) throws Exception {
    for (String server : servers.split(",")) {
      int port = Integer.parseInt(server.substring(server.indexOf(':') + 1));
      proxy.listen(port + 300, port + 200);
    }
    await("three brokers", () -> admin.describeCluster().nodes().get().size() == 3);
    int controller = admin.describeMetadataQuorum().quorumInfo().get().leaderId();
    int leader = controller % 3 + 1;
    int follower = leader % 3 + 1;
    List<Integer> replicas = List.of(leader, follower, controller);
    if (system.equals("tidemark")) {
      create(MAJORITY, replicas, Map.of("tidemark.commit.slack", "1"));
    }
    create("isr", replicas, Map.of());
    for (Future<SteadyLoad.Result> warmUp : startAll(2 * seconds, WARM_UP_RATE)) {
      warmUp.get();
    }
    for (SteadyLoad load : loads) {
      measureSlow(load, follower, seconds);
    }
    measureFrozen(follower, "frozen follower");
    await("full ISRs", this::isInSync);
    measureFrozen(controller, "frozen follower and active controller");
  }

  private void create(String topic, List<Integer> replicas, Map<String, String> configs)
      throws Exception {
    NewTopic request = new NewTopic(topic, Map.of(0, replicas)).configs(configs);
    admin.createTopics(List.of(request)).all().get();
    loads.add(new SteadyLoad(servers, topic));
  }

  private void measureSlow(SteadyLoad load, int follower, int seconds) throws Exception {
    // Slow first, so that any remaining warm-up counts against the target.
    proxy.slow(follower);
    double slowMs = load.run(seconds, RATE).p99Ms();
    proxy.slow(FollowerProxy.NOBODY);
    load.run(1, RATE);
    double normalMs = load.run(seconds, RATE).p99Ms();
    print(
        load,
        "slow follower: p99 %.2f ms, normally %.2f ms, ratio %.2f"
            .formatted(slowMs, normalMs, slowMs / normalMs),
        slowMs <= MAX_P99_RATIO * normalMs);
  }

  private void measureFrozen(int node, String label) throws Exception {
    List<Future<SteadyLoad.Result>> results = startAll(FROZEN_SECONDS, RATE);
    signal(node, "STOP");
    for (int i = 0; i < loads.size(); i++) {
      double gapMs = results.get(i).get().longestGapMs();
      print(loads.get(i), "%s: longest gap %.0f ms".formatted(label, gapMs), gapMs < MAX_GAP_MS);
    }
    signal(node, "CONT");
  }

  private List<Future<SteadyLoad.Result>> startAll(int seconds, int rate) {
    return loads.stream().map(load -> threads.submit(() -> load.run(seconds, rate))).toList();
  }

  private void print(SteadyLoad load, String figures, boolean meetsTarget) {
    boolean hasTarget = load.topic.equals(MAJORITY);
    missed |= hasTarget && !meetsTarget;
    String verdict = meetsTarget ? "PASS" : "FAIL";
    System.out.printf("%-4s %-8s %-8s %s%n", hasTarget ? verdict : "", system, load.topic, figures);
  }

  private boolean isInSync() throws Exception {
    List<String> topics = loads.stream().map(load -> load.topic).toList();
    // The node that has just woken up may still answer with the ISR from before its freeze.
    for (Future<SteadyLoad.Result> result : startAll(2, RATE)) {
      result.get();
    }
    return admin.describeTopics(topics).allTopicNames().get().values().stream()
        .allMatch(topic -> topic.partitions().get(0).isr().size() == 3);
  }

  private void signal(int node, String signal) throws Exception {
    ProcessBuilder kill = new ProcessBuilder(controlScript, "kill-node", "" + node, signal);
    if (kill.inheritIO().start().waitFor() != 0) {
      throw new IllegalStateException("Cannot send SIG" + signal + " to node " + node);
    }
  }

  private static void await(String what, Callable<Boolean> condition) throws Exception {
    long startNs = System.nanoTime();
    while (!condition.call()) {
      if (System.nanoTime() - startNs > 60e9) {
        throw new IllegalStateException("Timed out after 60 s waiting for " + what);
      }
      Thread.sleep(100);
    }
  }
}
