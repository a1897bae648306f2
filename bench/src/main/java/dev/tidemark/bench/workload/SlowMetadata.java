package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.Call;
import dev.tidemark.bench.load.Topic;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.SlowSyncs;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** Whether controllers on slow disks elect a leader, and whether writes notice. */
final class SlowMetadata extends Workload {
  private static final List<Integer> DELAYS_MS = List.of(100, 800);
  private static final int ELECTION_LIMIT_SECONDS = 45;

  SlowMetadata() {
    super(
        "slow-metadata",
        Subject.ANY_BROKER,
        null,
        """
        Three new nodes, in which a preloaded library delays each sync of the metadata directory.
        After 6 s of that, the active controller gets SIGTERM. The time runs from the signal until
        another controller has committed in its own epoch, and the clients are watched for 6 s more.
        """
            + Bystanders.METHOD);
  }

  @Override
  void run(Trial trial) throws Exception {
    SlowSyncs syncs = SlowSyncs.build(trial.rig);
    Cluster cluster = trial.newCluster(ClusterSpec.THREE_NODES);
    cluster.start(syncs.wrapper());
    for (int delayMs : DELAYS_MS) {
      AtomicInteger victim = new AtomicInteger(cluster.quorum().awaitAllVoters());
      String title = "Syncs of " + delayMs + " ms";
      try (Bystanders clients = new Bystanders(trial, cluster, 1, cluster.size())) {
        trial.observe(cluster, 3);
        clients.watch(
            title,
            () -> {
              syncs.setDelayMs(delayMs);
              requireDelay(clients.topic(), delayMs);
              trial.observe(cluster, 6);
              // The slowdown may itself have caused an election.
              if (awaitController(cluster, 0) <= ELECTION_LIMIT_SECONDS) {
                victim.set(cluster.quorum().awaitAllVoters());
              } else {
                trial.note(title + ": there was **no controller** even before the signal.");
              }
              clients.leaveOut(victim.get());
              replaceController(trial, cluster, victim.get(), title);
              return trial.observe(cluster, 6);
            });
        syncs.setDelayMs(0);
        cluster.kill(victim.get());
        if (delayMs != DELAYS_MS.get(DELAYS_MS.size() - 1)) {
          cluster.launch(victim.get(), syncs.wrapper());
          cluster.topics().awaitIsr(clients.topic().partitions(), victim.get(), cluster.size());
        }
      }
    }
  }

  private static void requireDelay(Topic topic, int delayMs) throws IOException {
    Call.Burst change = Call.burst(topic.leaders().get(0), List.of(Call.alterRetention(topic, 0)));
    if (change.errors().isEmpty() && change.seconds() * 1000 < delayMs) {
      throw new IOException("A config change took less than one sync, so LD_PRELOAD has no effect");
    }
  }

  private static void replaceController(Trial trial, Cluster cluster, int victim, String title)
      throws Exception {
    cluster.terminate(victim);
    double seconds = awaitController(cluster, victim);
    trial.record(title + ", until the next controller, s", seconds);
    if (seconds > ELECTION_LIMIT_SECONDS) {
      trial.note(title + ": there was still **no controller** when the wait ended.");
    }
  }

  /**
   * Returns how many seconds passed until a node other than {@code excluded} was active, or the
   * wait ended.
   */
  private static double awaitController(Cluster cluster, int excluded) throws Exception {
    long startNs = System.nanoTime();
    cluster.await(
        "an active controller",
        () ->
            Trial.secondsSince(startNs) > ELECTION_LIMIT_SECONDS
                || cluster.quorum().hasLeaderBut(excluded));
    return Trial.secondsSince(startNs);
  }
}
