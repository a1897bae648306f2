package dev.tidemark.bench.workload;

import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;

/** Whether the death of a controller that hosts no broker interrupts writes. */
final class ControllerKill extends Workload {
  private static final int WINDOW_SECONDS = 8;

  ControllerKill() {
    super(
        "controller-kill",
        Subject.ANY_BROKER,
        ClusterSpec.DEDICATED_CONTROLLERS,
        """
        Three brokers and three dedicated controllers. After 8 s without a fault, the active
        controller gets `kill -9`, and the clients are watched for another 8 s.
        """
            + Bystanders.METHOD);
  }

  @Override
  void run(Trial trial) throws Exception {
    Cluster cluster = trial.cluster();
    try (Bystanders clients = new Bystanders(trial, cluster, 1, cluster.size())) {
      for (int round = 0; round < trial.sizing.rounds(1); round++) {
        int victim = cluster.quorum().awaitAllVoters();
        trial.observe(cluster, 4);
        clients.watch("No fault", () -> trial.observe(cluster, WINDOW_SECONDS));
        clients.watch(
            "Controller killed",
            () -> {
              cluster.kill(victim);
              trial.observe(cluster, WINDOW_SECONDS);
              cluster.await("an active controller", () -> cluster.quorum().hasLeaderBut(victim));
              return null;
            });
        cluster.launch(victim);
      }
      trial.deleteLater(clients.topic());
    }
  }
}
