package dev.tidemark.process;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.process.LoopVolume.FileSystem;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Power cuts of real processes on real file systems. No step helps the cluster to recover. */
@Tag("slow")
@Tag("disks")
class PowerCutIT {
  private static final int CUTS = Integer.getInteger("tidemark.power.cuts", 3);

  /** The kernel may write a file back just before a cut, so the control gets more chances. */
  private static final int MAX_EXTRA_CUTS = 4;

  private final Random random = new Random();

  @Test
  @Tag("fixed")
  void syncedRecordsAndCompletedTransactionsSurviveOnThreeNodesWithExt4() throws Exception {
    syncedRecordsAndCompletedTransactionsSurvive(FileSystem.EXT4, 3, 40);
  }

  @ParameterizedTest(name = "{1} nodes on {0}")
  @CsvSource({"XFS, 3, 40", "EXT4, 1, 20"})
  void syncedRecordsAndCompletedTransactionsSurvive(FileSystem type, int nodes, int percentOfCuts)
      throws Exception {
    int wanted = Math.max(1, CUTS * percentOfCuts / 100);
    try (NodeCluster cluster = NodeCluster.startOnVolumes(nodes, type, DiskHistory.NODE_CONFIGS)) {
      DiskHistory history = new DiskHistory(cluster);
      for (int cuts = 0; ; cuts++) {
        try (DiskLoad load = new DiskLoad(cluster, history, cuts)) {
          load.awaitProgress();
          cluster.awaitAllInSync();
          DiskHistory.Result result = history.verify();
          System.out.printf("%d nodes on %s after %d cuts: %s%n", nodes, type, cuts, result);
          if (cuts >= wanted && result.lostUnsynced() > 0 && result.compacted() > 0) {
            return;
          }
          assertThat(cuts)
              .as("cuts until unsynced records are lost and others compacted: %s", result)
              .isLessThan(wanted + MAX_EXTRA_CUTS);
          writeSomeLogsBack(cluster);
          load.awaitProgress();
          cluster.cutPower((cuts % 2 == 0) == (type == FileSystem.EXT4));
        }
        cluster.startNodes(cluster.nodes());
        history.verifyGroup();
      }
    }
  }

  /** A round ends before the kernel's write-back, which reaches each file at another time. */
  private void writeSomeLogsBack(NodeCluster cluster) throws IOException {
    for (NodeUnderTest node : cluster.nodes()) {
      String glob = "{unsynced,ledger,__consumer_offsets,__transaction_state}-?";
      try (var logs = Files.newDirectoryStream(node.volume().root(), glob)) {
        for (Path log : logs) {
          Path segment = log.resolve("00000000000000000000.log");
          if (random.nextBoolean() && Files.exists(segment)) {
            try (FileChannel file = FileChannel.open(segment)) {
              file.force(false);
            }
          }
        }
      }
    }
  }

  @Test
  void anUnsyncedReplicaLeadsAloneAfterAKillButNotAfterARemount() throws Exception {
    try (NodeCluster cluster = NodeCluster.startOnVolumes(3, FileSystem.XFS, "")) {
      cluster.createTopic(
          "t",
          List.of(1, 2),
          Map.of("min.insync.replicas", "2", "flush.messages", "" + Long.MAX_VALUE));
      LoopVolume volume = cluster.node(1).volume();
      cluster.await(
          "a checkpoint", () -> Files.exists(volume.root().resolve("tidemark-checkpoint")));
      cluster.killTogether();
      startWithoutNode2(cluster);
      cluster.awaitLeader("t", 1);

      cluster.startNodes(List.of(cluster.node(2)));
      cluster.awaitInSync("t");
      volume.sync();
      cluster.produce("t", "kept");
      cluster.killTogether();
      volume.losePageCache();
      startWithoutNode2(cluster);
      cluster.await("no leader", () -> cluster.describe("t").partitions().get(0).leader() == null);

      cluster.startNodes(List.of(cluster.node(2)));
      cluster.awaitInSync("t");
      assertThat(volume.root().resolve("t-0/00000000000000000000.log"))
          .content(ISO_8859_1)
          .contains("kept");
    }
  }

  private static void startWithoutNode2(NodeCluster cluster) throws Exception {
    cluster.startNodes(List.of(cluster.node(1), cluster.node(3)));
    cluster.await(
        "the fencing of node 2", () -> cluster.admin().describeCluster().nodes().get().size() == 2);
  }
}
