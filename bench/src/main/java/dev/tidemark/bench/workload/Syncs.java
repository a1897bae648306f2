package dev.tidemark.bench.workload;

import dev.tidemark.bench.rig.ClusterSpec;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/** How well a node shares its syncs among writers. */
final class Syncs extends Workload {
  Syncs() {
    super(
        "syncs",
        Subject.ANY_BROKER,
        ClusterSpec.ONE_NODE,
        "One node, and a topic with `flush.messages=1`. "
            + WriteLoad.describe(List.of(WriteLoad.SYNCED))
            + " For comparison, one thread appends 100 B to a file on the same disk and syncs it.");
  }

  @Override
  void run(Trial trial) throws Exception {
    WriteLoad load = WriteLoad.SYNCED;
    load.warmUp(trial, trial.cluster(), load.title());
    for (int round = 0; round < trial.sizing.rounds(3); round++) {
      load.measure(trial, trial.cluster(), load.title());
    }
    Path file = Files.createFile(trial.rig.newDirectory("disk").resolve("appended"));
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      long startNs = System.nanoTime();
      long syncs = 0;
      for (; Trial.secondsSince(startNs) < trial.sizing.seconds(1); syncs++) {
        channel.write(ByteBuffer.allocate(100));
        channel.force(false);
      }
      trial.record("The disk alone, syncs/s", syncs / Trial.secondsSince(startNs));
    }
  }
}
