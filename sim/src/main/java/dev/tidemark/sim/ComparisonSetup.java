package dev.tidemark.sim;

import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.node.NodeInsight;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.sim.check.ClusterChecks;
import dev.tidemark.sim.check.KeyHistory;
import dev.tidemark.sim.check.ReplicaLog;
import dev.tidemark.sim.check.Violations;
import dev.tidemark.sim.fault.Forgery;
import dev.tidemark.sim.load.KeyWriter;
import dev.tidemark.virtual.SeededRandomness;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * What a seed draws for the comparison of replicas: how often it runs, and whether there is a
 * compacted topic whose tombstones expire within the run and one of whose replicas gets a forged
 * record.
 */
final class ComparisonSetup {
  private static final int PERCENT_FREQUENT = 70;
  private static final int PERCENT_KEYS = 35;
  private static final int PERCENT_FORGED = 50;
  private static final int MAX_INTERVAL_MS = 5_000;
  private static final int MAX_DELETE_RETENTION_MS = 5_000;
  private static final int FULL_PASS_MS = 15_000;
  private static final int MAX_FORGERY_PAUSE_MS = 20_000;
  private static final int REPLICAS = 3;

  private final SimulatedCluster cluster;
  private final SeededRandomness randomness;
  private final boolean isFrequent;
  private final boolean hasKeys;
  private final KeyHistory history = new KeyHistory();
  private @Nullable KeyWriter writer;
  private boolean isCalm;

  ComparisonSetup(SimulatedCluster cluster, boolean hasDefaults) {
    this.cluster = cluster;
    this.randomness = cluster.randomness("comparison");
    this.isFrequent = randomness.chance(PERCENT_FREQUENT) && !hasDefaults;
    this.hasKeys = randomness.chance(PERCENT_KEYS);
  }

  boolean hasKeys() {
    return hasKeys;
  }

  /** Additions to the nodes' {@code server.properties}. */
  Map<String, String> drawSettings() {
    Map<String, String> settings = new TreeMap<>();
    if (isFrequent) {
      settings.put(
          "tidemark.replica.compare.interval.ms",
          String.valueOf(500 + randomness.nextInt(MAX_INTERVAL_MS)));
      settings.put("tidemark.scrub.interval.ms", String.valueOf(FULL_PASS_MS));
    }
    if (hasKeys) {
      settings.put("log.cleaner.backoff.ms", "1000");
    }
    return settings;
  }

  /** Creates the topic and starts its writer, if the seed has drawn them. */
  void start(ClusterChecks checks) {
    if (!hasKeys) {
      return;
    }
    Map<String, String> configs = new TreeMap<>();
    configs.put("cleanup.policy", "compact");
    configs.put("internal.segment.bytes", "1024");
    configs.put("min.cleanable.dirty.ratio", "0.1");
    configs.put("delete.retention.ms", String.valueOf(randomness.nextInt(MAX_DELETE_RETENTION_MS)));
    if (randomness.chance(Simulation.PERCENT_QUORUM)) {
      configs.put(CommitConfig.SLACK, "1");
    }
    Errors created = cluster.create(1, KeyHistory.TOPIC, 1, REPLICAS, configs);
    if (created != Errors.NONE) {
      throw new IllegalStateException(KeyHistory.TOPIC + " was not created: " + created);
    }
    writer = new KeyWriter(cluster, history);
    if (isFrequent && randomness.chance(PERCENT_FORGED)) {
      forgeLater(checks);
    }
  }

  private void forgeLater(ClusterChecks checks) {
    long delayNs = (1 + randomness.nextInt(MAX_FORGERY_PAUSE_MS)) * 1_000_000L;
    var unused =
        cluster.scheduler.after(
            delayNs,
            "faults",
            "forge",
            () -> {
              if (!isCalm && !forge(checks)) {
                forgeLater(checks);
              }
            });
  }

  /** Only a synced batch, so that the write changes nothing else about the file. */
  private boolean forge(ClusterChecks checks) {
    ClusterNode node =
        cluster.node(checks.assigned(KeyHistory.TOPIC, 0).get(randomness.nextInt(REPLICAS)));
    NodeInsight insight = node.insight();
    PartitionReplica replica = insight == null ? null : insight.replica(KeyHistory.TOPIC, 0);
    long endOffset = replica == null ? 0 : replica.log().compaction().cleanEndOffset();
    if (replica == null || endOffset <= 0 || !checks.isWhole()) {
      return false;
    }
    checks.expectDifferences(KeyHistory.TOPIC);
    try {
      return Forgery.forge(
          node, replica.log().id().folderName(), randomness.nextInt((int) endOffset));
    } catch (IOException e) {
      return true; // a part of it may be written, which is damage for the scrubber
    }
  }

  void calmDown() {
    isCalm = true;
    if (writer != null) {
      writer.stop();
    }
  }

  /** The replicas must come to have the same live records, which must be the acknowledged ones. */
  void verify(Convergence end, ClusterChecks checks, Violations violations) {
    if (!hasKeys) {
      return;
    }
    List<Integer> nodes = checks.assigned(KeyHistory.TOPIC, 0);
    if (end.reached(
        () ->
            "equal live records of "
                + KeyHistory.TOPIC
                + ": "
                + unequal(nodes)
                + " "
                + checks.notInSync(),
        () -> checks.isWhole() && unequal(nodes).isEmpty())) {
      nodes.forEach(id -> history.verify(id, liveRecords(id), violations));
    }
  }

  /** The live records that not all replicas have, with the nodes that have them. */
  private Map<String, List<Integer>> unequal(List<Integer> nodes) {
    Map<String, List<Integer>> holders = new TreeMap<>();
    for (int id : nodes) {
      liveRecords(id)
          .forEach(
              (key, record) ->
                  holders.computeIfAbsent(key + "=" + record, any -> new ArrayList<>()).add(id));
    }
    holders.values().removeIf(ids -> ids.size() == nodes.size());
    return holders;
  }

  private Map<String, String> liveRecords(int nodeId) {
    try {
      return KeyHistory.liveRecords(
          ReplicaLog.read(
              cluster.node(nodeId).logDirOf(KeyHistory.TOPIC + "-0"), KeyHistory.TOPIC, 0));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
