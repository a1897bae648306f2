package dev.tidemark.sim.load;

import dev.tidemark.link.MirrorPosition;
import dev.tidemark.link.MirrorStatus;
import dev.tidemark.link.OffsetSync;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.sim.check.ClusterChecks;
import dev.tidemark.sim.check.Invariant;
import dev.tidemark.sim.check.Violations;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Runs a link's passes of {@link OffsetSync}. When a pass may commit, every mirror must have
 * committed, in ended transactions, all that its source had committed when the pass began.
 */
public final class OffsetPasses {
  private static final int MAX_PAUSE_MS = 1_000;

  private final Map<LinkedSite, LinkedSite> sourcesByMirror;
  private final Violations violations;
  private final ClusterClient clock;
  private final OffsetSync rules = new OffsetSync();
  private final Map<TopicPartition, Long> committedAtRead = new HashMap<>();
  private @Nullable TopicPartition awaited;
  private int passes;

  public OffsetPasses(Map<LinkedSite, LinkedSite> sourcesByMirror, Violations violations) {
    this.sourcesByMirror = new LinkedHashMap<>(sourcesByMirror);
    this.violations = violations;
    this.clock = sourcesByMirror.keySet().iterator().next().client;
    later(this::read);
  }

  private void later(Runnable step) {
    clock.after(1 + clock.randomness().nextInt(MAX_PAUSE_MS), step);
  }

  private void read() {
    committedAtRead.clear();
    sourcesByMirror
        .values()
        .forEach(source -> {
          String topic = source.client.topic();
          for (int i = 0;
              i < source.partitions() && !topic.equals(ClusterChecks.UNSAFE_TOPIC);
              i++) {
            long committed =
                source.replicas(i).stream()
                    .mapToLong(PartitionReplica::highWatermark)
                    .max()
                    .orElse(0);
            committedAtRead.put(new TopicPartition(topic, i), committed);
          }
        });
    rules.onRead(Map.of(), nowMs());
    later(this::poll);
  }

  private void poll() {
    Map<TopicPartition, MirrorPosition> positions = new LinkedHashMap<>();
    for (LinkedSite mirror : sourcesByMirror.keySet()) {
      String topic = mirror.client.topic();
      for (int i = 0; i < mirror.partitions(); i++) {
        MirrorStatus status = mirror.status(i);
        if (mirror.link().isMirror()
            && !mirror.checks.mayDiffer(topic)
            && (status == null || !status.hasStopped())) {
          positions.put(new TopicPartition(topic, i), mirror.position(i));
        }
      }
    }
    awaited = rules.awaited(positions, nowMs());
    if (awaited == null) {
      positions.forEach(this::requireCopied);
      passes++;
    }
    later(awaited == null ? this::read : this::poll);
  }

  private void requireCopied(TopicPartition partition, MirrorPosition position) {
    long committed = committedAtRead.getOrDefault(partition, 0L);
    if (position.lastStableOffset() < committed) {
      violations.add(
          Invariant.OFFSETS_BEHIND_DATA,
          "offsets are due while %s is at %s, but its source had committed up to %d"
              .formatted(partition, position, committed));
    }
  }

  private long nowMs() {
    return sourcesByMirror.keySet().iterator().next().nowMs();
  }

  /** How many passes have ended. */
  public int passes() {
    return passes;
  }

  @Override
  public String toString() {
    return "waiting for " + awaited;
  }
}
