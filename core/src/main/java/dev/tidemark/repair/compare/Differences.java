package dev.tidemark.repair.compare;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Probe;
import dev.tidemark.log.common.LogId;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.repair.compare.ReplicaDifference.State;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The differences that the leaders of one shard have found. Kept in memory only. Owned by that
 * shard.
 */
final class Differences {
  private static final Logger LOG = LoggerFactory.getLogger(Differences.class);
  private static final int MAX_LISTED = 1_000;
  private static final long REPAIRED_MS = 86_400_000;

  private record Key(LogId id, int brokerId) {}

  private final int nodeId;
  private final Clock clock;
  private final MetadataView view;
  private final Map<Key, ReplicaDifference> listed = new LinkedHashMap<>();
  private long found;

  Differences(int nodeId, Clock clock, MetadataView view) {
    this.nodeId = nodeId;
    this.clock = clock;
    this.view = view;
  }

  /** The number of differences found since startup, not counting unreadable replicas. */
  long found() {
    return found;
  }

  void put(LogId id, int brokerId, long offset, State state) {
    Key key = new Key(id, brokerId);
    ReplicaDifference before = listed.get(key);
    if (before != null && before.state() == state && before.offset() == offset) {
      return;
    }
    boolean isKnown = before != null && before.offset() == offset && isDifferent(before.state());
    if (isDifferent(state) && !isKnown) {
      Probe.REPLICA_DIFFERS.reached();
      found++;
    }
    ReplicaDifference updated =
        new ReplicaDifference(
            id.topic(), id.partition(), brokerId, nodeId, offset, state, clock.wallMs());
    LOG.atLevel(state == State.REPAIRED ? Level.WARN : Level.ERROR)
        .log("[Partition {}] {} Run 'tidemark doctor'", id, updated.describe());
    listed.put(key, updated);
    if (listed.size() > MAX_LISTED) {
      listed.remove(listed.keySet().iterator().next());
    }
  }

  private static boolean isDifferent(State state) {
    return state == State.NO_MAJORITY || state == State.REPAIRING;
  }

  /** A comparison has cleared the follower to rejoin the ISR. */
  void onProven(LogId id, int brokerId) {
    ReplicaDifference before = listed.isEmpty() ? null : listed.get(new Key(id, brokerId));
    if (before != null && isDifferent(before.state())) {
      put(id, brokerId, before.offset(), State.REPAIRED);
    }
  }

  /**
   * Clears a replica's UNREADABLE entry if a comparison from {@code startOffset} on has read the
   * damaged offset without error, or that offset has been deleted.
   */
  void onRead(LogId id, int brokerId, long startOffset, long logStartOffset) {
    ReplicaDifference before = listed.isEmpty() ? null : listed.get(new Key(id, brokerId));
    if (before != null
        && before.state() == State.UNREADABLE
        && startOffset <= Math.max(before.offset(), logStartOffset)) {
      remove(id, brokerId);
    }
  }

  void remove(LogId id, int brokerId) {
    listed.remove(new Key(id, brokerId));
  }

  List<ReplicaDifference> all() {
    removeObsolete();
    return List.copyOf(listed.values());
  }

  /**
   * Drops stale entries. After a leader change, the new leader finds and lists an unresolved
   * difference again.
   */
  void removeObsolete() {
    listed.entrySet().removeIf(entry -> isObsolete(entry.getKey(), entry.getValue()));
  }

  private boolean isObsolete(Key key, ReplicaDifference difference) {
    PartitionRegistration state = view.partition(key.id.topicId(), key.id.partition());
    if (state == null || !Replicas.contains(state.replicas, key.brokerId)) {
      return true;
    }
    return difference.state() == State.REPAIRED
        ? clock.wallMs() - difference.timestampMs() > REPAIRED_MS
        : state.hasLeader() && state.leader != nodeId;
  }
}
