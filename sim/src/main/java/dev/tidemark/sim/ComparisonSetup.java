package dev.tidemark.sim;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.tidemark.node.NodeInsight;
import dev.tidemark.protocol.batch.StoredRecords;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.sim.check.ClusterChecks;
import dev.tidemark.sim.check.Invariant;
import dev.tidemark.sim.check.ReplicaLog;
import dev.tidemark.sim.fault.Forgery;
import dev.tidemark.virtual.SeededRandomness;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The seed's choices for replica comparison: how often it runs, and whether one replica of a
 * compacted topic gets a forged record.
 */
final class ComparisonSetup {
  /** A replica rightly waits this long for a record that another node's clock has stamped. */
  private static final long MAX_CLOCK_SPREAD_MS = 21 * 60_000;

  /** How long all cleaners must have kept up before a copy is expected to be confirmed. */
  private static final long MAX_MARK_PAUSE_MS = 30_000;

  private static final long POLL_MS = 1_000;
  private static final int PERCENT_FREQUENT = 70;
  private static final int PERCENT_FORGED = 50;
  private static final int MAX_INTERVAL_MS = 5_000;
  private static final int FULL_PASS_MS = 15_000;
  private static final int MAX_FORGERY_PAUSE_MS = 20_000;

  private final SimulatedCluster cluster;
  private final ClusterChecks checks;
  private final SeededRandomness randomness;
  private final boolean isFrequent;
  private @Nullable String forgedTopic;
  private boolean isQuiesced;
  private @Nullable Ties ties;

  ComparisonSetup(SimulatedCluster cluster, ClusterChecks checks, boolean drawsNothing) {
    this.cluster = cluster;
    this.checks = checks;
    this.randomness = cluster.randomness("comparison");
    this.isFrequent = randomness.chance(PERCENT_FREQUENT) && !drawsNothing;
  }

  /** Additions to the nodes' {@code server.properties}. */
  Map<String, String> drawConfigs() {
    return isFrequent
        ? Map.of(
            "tidemark.replica.compare.interval.ms",
            String.valueOf(500 + randomness.nextInt(MAX_INTERVAL_MS)),
            "tidemark.scrub.interval.ms",
            String.valueOf(FULL_PASS_MS))
        : Map.of();
  }

  /** Plans a forgery in the topic's first partition, if the seed has drawn one. */
  void start(String topic) {
    if (isFrequent && randomness.chance(PERCENT_FORGED)) {
      forgedTopic = topic;
      forgeLater(topic);
    }
  }

  private void forgeLater(String topic) {
    long delayNs = (1 + randomness.nextInt(MAX_FORGERY_PAUSE_MS)) * 1_000_000L;
    var _ =
        cluster.scheduler.after(
            delayNs,
            "faults",
            "forge",
            () -> {
              if (!isQuiesced && !forge(topic)) {
                forgeLater(topic);
              }
            });
  }

  /**
   * Tries to forge a record in one replica, and returns false to retry later. It picks only a
   * synced batch, so that the write changes nothing else about the file.
   */
  private boolean forge(String topic) {
    ClusterNode node =
        cluster.node(checks.assigned(topic, 0).get(randomness.nextInt(DrawnTopics.REPLICAS)));
    NodeInsight insight = node.insight();
    PartitionReplica replica = insight == null ? null : insight.replica(topic, 0);
    long endOffset = replica == null ? 0 : replica.log().compaction().cleanEndOffset();
    if (replica == null || endOffset <= 0 || !checks.isFullyInSync()) {
      return false;
    }
    int offset = randomness.nextInt((int) endOffset);
    checks.expectForgery(replica.log().id(), offset);
    ties =
        new Ties(
            cluster,
            () -> requireNonNull(checks.image().topics().getTopic(topic).partitions().get(0)),
            topic,
            offset);
    try {
      return Forgery.forge(node, replica.log().id().dirName(), offset);
    } catch (IOException e) {
      return true; // a partial write leaves damage for the scrubber to find
    }
  }

  /** See {@link Ties#breakIfDue}. */
  void breakTieIfDue() {
    if (ties != null) {
      ties.breakIfDue();
    }
  }

  void quiesce() {
    isQuiesced = true;
  }

  /**
   * Waits for the replicas to agree on the forged record, and for all copies to regain their vote.
   */
  void verify(Convergence end) {
    String topic = forgedTopic;
    if (topic != null) {
      boolean _ =
          end.await(
              () ->
                  "equal live records of %s: %s %s"
                      .formatted(topic, unequal(topic), checks.notInSync()),
              () -> checks.isFullyInSync() && unequal(topic).isEmpty());
    }
    if (isFrequent) { // otherwise the next full pass is a day away
      awaitCleanersOfCopies();
      boolean _ =
          end.await(
              () -> Invariant.COPY_CONFIRMED.word() + " " + checks.survey().unconfirmedCopies(),
              () -> checks.survey().unconfirmedCopies().isEmpty());
    }
  }

  /**
   * A cleaner may wait for the compaction lag. One with a small offset map needs many passes for
   * each mark, and may trail the leader for as long as the load lasts.
   */
  private void awaitCleanersOfCopies() {
    long behindAtMs = 0;
    for (long ms = 0;
        ms < Math.min(MAX_CLOCK_SPREAD_MS, behindAtMs + MAX_MARK_PAUSE_MS)
            && !checks.survey().unconfirmedCopies().isEmpty();
        ms += POLL_MS) {
      behindAtMs = checks.survey().hasCopyBehindItsMark() ? ms : behindAtMs;
      cluster.scheduler.runForMs(POLL_MS);
    }
  }

  /** The live records that some replica lacks, each mapped to the nodes that have it. */
  private Map<String, List<Integer>> unequal(String topic) {
    List<Integer> nodes = checks.assigned(topic, 0);
    Map<String, List<Integer>> holders = new TreeMap<>();
    for (int id : nodes) {
      liveRecords(topic, id)
          .forEach((key, record) ->
              holders.computeIfAbsent(key + "=" + record, any -> new ArrayList<>()).add(id));
    }
    holders.values().removeIf(ids -> ids.size() == nodes.size());
    return holders;
  }

  /** The offset and value of each key's last record, unless that is a tombstone. */
  private Map<String, String> liveRecords(String topic, int nodeId) {
    Map<String, String> live = new TreeMap<>();
    try {
      for (StoredRecords.Stored one :
          StoredRecords.of(
              ReplicaLog.read(cluster.node(nodeId).logDirOf(topic + "-0"), topic, 0))) {
        ByteBuffer value = one.value();
        live.compute(
            UTF_8.decode(requireNonNull(one.key())).toString(),
            (key, before) -> value == null ? null : one.offset() + ":" + ISO_8859_1.decode(value));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return live;
  }
}
