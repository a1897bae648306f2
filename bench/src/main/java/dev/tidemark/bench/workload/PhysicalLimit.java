package dev.tidemark.bench.workload;

import dev.tidemark.bench.report.Rows;
import dev.tidemark.bench.rig.Cluster;
import dev.tidemark.bench.rig.ClusterSpec;
import dev.tidemark.bench.rig.Relay;
import java.util.List;

/** How close batched writes come to a relay that only moves their bytes. */
final class PhysicalLimit extends Workload {
  private static final int RELAY_WARM_UP_ROUNDS = 2;

  PhysicalLimit() {
    super(
        "relay",
        Subject.ANY_BROKER,
        ClusterSpec.THREE_NODES,
        "Three nodes take turns with a relay of three processes, which gets the same requests. It"
            + " appends them to a file, forwards them with sendfile, and acknowledges each when all"
            + " three have it. It has no protocol, checksums or indexes. "
            + WriteLoad.describe(List.of(WriteLoad.BATCHED)));
  }

  @Override
  void run(Trial trial) throws Exception {
    WriteLoad load = WriteLoad.BATCHED;
    Cluster cluster = trial.cluster();
    load.warmUp(trial, cluster, load.title());
    try (Relay relay = new Relay(trial.rig)) {
      relay.start();
      for (int round = 0; round < RELAY_WARM_UP_ROUNDS; round++) {
        load.round(trial, relay);
      }
      for (int round = 0; round < trial.sizing.rounds(5); round++) {
        record(trial, load.title(), load.round(trial, cluster));
        record(trial, Rows.RELAY, load.round(trial, relay));
      }
    }
  }

  private static void record(Trial trial, String name, WriteLoad.Round round) {
    round.record(trial, name);
    trial.record(name + ", steal time, % of a core", round.used().stealPercentOfCore());
  }
}
