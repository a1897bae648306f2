package dev.tidemark.sim;

import static dev.tidemark.sim.StoryChecks.require;
import static dev.tidemark.sim.StoryChecks.requireEqual;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.tidemark.logdir.RestoredMarker;
import dev.tidemark.metadata.RemoteKeys;
import dev.tidemark.metadata.TierMarks;
import dev.tidemark.protocol.AdminRequests;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.metadata.Replicas;

/** The last steps of a {@link TieredHistory}, after which the twin no longer compares. */
final class TieredEndings {
  private final TieredHistory run;
  private final TierChecks checks;
  private final SimulatedCluster cluster;
  private final TwinTopic tiered;

  TieredEndings(TieredHistory run, TierChecks checks) {
    this.run = run;
    this.checks = checks;
    this.cluster = run.cluster;
    this.tiered = run.tiered;
  }

  void runOne() throws IOException {
    switch (run.randomness.nextInt(4)) {
      case 0 -> electStaleReplica();
      case 1 -> rehearse();
      case 2 -> disableAndEnable();
      default -> deleteTopic();
    }
  }

  private void writeUntilTiered() {
    long end = tiered.endOffset();
    for (int i = 0; i < 60; i++) {
      SimpleRecord[] one = {new SimpleRecord(1, ("late " + i).getBytes(UTF_8))};
      tiered.write(Compression.NONE, one);
    }
    cluster.await("an upload", () -> checks.mark().endOffset() > end);
  }

  /** Reads every batch of the model from the start, and compares it. */
  private void verifyAll() {
    long start = tiered.startOffset();
    for (RecordBatch batch : tiered.batches) {
      if (batch.lastOffset() >= start) {
        long offset = Math.max(start, batch.baseOffset());
        requireEqual(
            "the batch at " + offset,
            TwinTopic.batchesIn(tiered.fetch(tiered::leader, offset, 1, false)),
            List.of(batch));
      }
    }
  }

  /** What has reached the bucket survives an unclean election. */
  private void electStaleReplica() {
    List<Integer> stale = List.of(4, 1, 2);
    tiered.admin(0, AdminRequests.reassign(tiered.name, 0, stale).setTimeoutMs(10_000));
    cluster.await("the move", () -> Replicas.toList(tiered.state().replicas).equals(stale));
    run.awaitHealth();
    cluster.node(4).kill();
    cluster.await("a smaller ISR", () -> tiered.state().isr.length == 2 && tiered.leader() != 4);
    writeUntilTiered();
    // A quorum of voters must stay, so the other replicas lose their logs instead of their nodes.
    checks.stop();
    List<ClusterNode> others = List.of(cluster.node(1), cluster.node(2));
    others.forEach(ClusterNode::powerLoss);
    others.forEach(node -> node.removeReplica(tiered.name + "-0"));
    cluster.node(4).start();
    others.forEach(ClusterNode::start);
    cluster.awaitReady();
    cluster.scheduler.runForMs(TieredHistory.SETTLE_MS);
    if (!tiered.state().hasLeader()) {
      SimulatedCluster.Sent _ = cluster.runbook.electUncleanly(4, tiered.name, 0);
    }
    run.awaitHealth();
    long end = checks.mark().endOffset();
    tiered.batches.removeIf(batch -> batch.baseOffset() >= end);
    requireEqual(
        "the latest offset", tiered.listOffset(ListOffsetsRequest.LATEST_TIMESTAMP).offset(), end);
    checks.start();
    writeUntilTiered();
    verifyAll();
  }

  /**
   * A cluster from a backup only reads, until the original has stopped and it claims the bucket.
   */
  private void rehearse() throws IOException {
    checks.stop();
    List<RecordBatch> backedUp = List.copyOf(tiered.batches);
    stopAll();
    cluster.all().forEach(node -> node.machine().disk().backUp());
    startAll();
    writeUntilTiered();
    long deleted = tiered.startOffset() + run.randomness.nextInt(30);
    tiered.deleteBelow(deleted);
    cluster.scheduler.runForMs(TieredHistory.SETTLE_MS);
    stopAll();
    String ownerKey = cluster.clusterId() + "/owner";
    byte[] owner = requireNonNull(run.bucket.objects().get(ownerKey));
    String token = new String(owner, UTF_8).split(" ", -1)[0];
    run.bucket.objects().put(ownerKey, (token + " " + Long.MAX_VALUE / 10).getBytes(UTF_8));
    List<String> original = List.copyOf(run.bucket.objects().keySet());
    for (ClusterNode node : cluster.all()) {
      node.restoreBackup();
      RestoredMarker.write(node.metadataLogDir());
    }
    tiered.batches.retainAll(backedUp);
    startAll();
    long start = tiered.startOffset();
    tiered.deleteBelow(start + run.randomness.nextInt(1 + (int) (tiered.endOffset() - start)));
    run.write(20);
    require("a refused claim", !claim("first-claim").isEmpty());
    cluster.scheduler.runForMs(TieredHistory.SETTLE_MS);
    requireEqual("the original's objects", List.copyOf(run.bucket.objects().keySet()), original);
    run.bucket.objects().put(ownerKey, owner);
    cluster.scheduler.runForMs(TieredHistory.SETTLE_MS);
    requireEqual("the failure of the claim", claim("second-claim"), "");
    for (int producer = 0; producer < 2; producer++) {
      tiered.endTransaction(producer, true);
    }
    long kept = tiered.startOffset();
    writeUntilTiered();
    require("only what was deleted to be lost", tiered.startOffset() <= Math.max(kept, deleted));
    verifyAll();
  }

  private String claim(String value) {
    tiered.admin(
        1, AdminRequests.alterConfig(ConfigResource.Type.BROKER, "", RemoteKeys.CLAIM, value));
    cluster.await("the claim", () -> TierMarks.owner(tiered.image()).lastClaim().equals(value));
    return TierMarks.owner(tiered.image()).claimFailure();
  }

  private void stopAll() {
    run.stop(cluster.node(4));
    cluster.all().stream().filter(ClusterNode::isRunning).forEach(ClusterNode::stop);
    cluster.await("a shutdown", () -> cluster.all().stream().noneMatch(ClusterNode::isRunning));
  }

  private void startAll() {
    cluster.startAll();
    run.awaitHealth();
  }

  private void disableAndEnable() {
    checks.stop();
    Map<String, String> off = new TreeMap<>();
    off.put("remote.storage.enable", "false");
    off.put("remote.log.delete.on.disable", "true");
    tiered.configure(off);
    if (run.randomness.chance(50)) {
      cluster.await("an empty prefix", () -> checks.objects().isEmpty());
      verifyAll();
    }
    tiered.configure(Map.of("remote.storage.enable", "true"));
    checks.start();
    writeUntilTiered();
    cluster.await(
        "the old objects to go",
        () -> checks.objects().stream().allMatch(one -> one.generation() == 1));
    verifyAll();
  }

  private void deleteTopic() {
    checks.stop();
    tiered.admin(5, AdminRequests.deleteTopics(List.of(tiered.name), 5).setTimeoutMs(10_000));
    if (run.randomness.chance(50)) {
      cluster.node(1).powerLoss();
    }
    cluster.await("the marks to go", () -> TierMarks.topics(tiered.image()).isEmpty());
    requireEqual("the objects of a deleted topic", checks.objects(), List.of());
  }
}
