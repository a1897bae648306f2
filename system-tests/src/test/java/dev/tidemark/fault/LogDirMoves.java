package dev.tidemark.fault;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.process.NodeCluster;
import dev.tidemark.process.NodeUnderTest;
import dev.tidemark.testing.Await;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.clients.admin.AlterReplicaLogDirsOptions;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.clients.admin.ReplicaInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionReplica;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * Keeps moving replicas between the log directories of their nodes, also while a move is under way.
 * After the faults every move must end, and leave each replica intact in exactly one directory.
 */
final class LogDirMoves implements FeatureLoad {
  static final String BROKER_CONFIG = "log.dirs={data},{data}2";

  private static final long PAUSE_MS = 500;
  private static final int TIMEOUT_MS = 1000;

  private final NodeCluster cluster;
  private final List<String> topics;
  private final Random random;
  private final ClientLoop loop = new ClientLoop("log-dir-moves", PAUSE_MS, this::move);
  private int accepted;

  LogDirMoves(NodeCluster cluster, List<String> topics, long seed) {
    this.cluster = cluster;
    this.topics = topics;
    this.random = new Random(seed);
    loop.start();
  }

  private void move() throws Exception {
    NodeUnderTest node = any(cluster.nodes());
    var replica =
        new TopicPartitionReplica(any(topics), random.nextInt(FaultRun.PARTITIONS), node.id());
    cluster
        .admin()
        .alterReplicaLogDirs(
            Map.of(replica, any(node.logDirectories()).toString()),
            new AlterReplicaLogDirsOptions().timeoutMs(TIMEOUT_MS))
        .all()
        .get();
    accepted++;
  }

  private <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  @Override
  public void finish() throws Exception {
    loop.stopWhen("a completed move", () -> cluster.logs().contains(" has moved to "));
    List<Integer> brokers = cluster.nodes().stream().map(NodeUnderTest::id).toList();
    Await.until(
        "the end of all log directory moves",
        () ->
            cluster.admin().describeLogDirs(brokers).allDescriptions().get().values().stream()
                .flatMap(directories -> directories.values().stream())
                .allMatch(LogDirMoves::isOnlineAndSettled));
  }

  private static boolean isOnlineAndSettled(LogDirDescription directory) {
    return directory.error() == null
        && directory.replicaInfos().values().stream().noneMatch(ReplicaInfo::isFuture);
  }

  @Override
  public void abandon() {
    loop.abandon();
  }

  @Override
  public void check() throws Exception {
    for (NodeUnderTest node : cluster.nodes()) {
      for (TopicPartition partition : FaultRun.partitionsOf(topics)) {
        assertThat(ReplicaFiles.read(node, partition.topic(), partition.partition()).batches())
            .allMatch(RecordBatch::isValid);
      }
    }
  }

  @Override
  public String toString() {
    return accepted + " log directory moves accepted";
  }
}
