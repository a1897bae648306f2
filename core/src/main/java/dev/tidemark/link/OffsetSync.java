package dev.tidemark.link;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a link's group offsets may be committed here, and which.
 *
 * <p>Offsets never run ahead of data. They wait until every running mirror has, in ended
 * transactions, all that its source had committed when they were read. An application that reads
 * one mirror and writes another then repeats work after a failover, but loses none.
 */
public final class OffsetSync {

  /** One group's position in one partition. */
  public record Key(String group, TopicPartition partition) {}

  /** The source's offsets as of the last pass that dealt with them. */
  private final Map<Key, Long> handled;

  /** For each mirror, an offset at or above the source's high watermark at the time of the read. */
  private final Map<TopicPartition, Long> marks = new HashMap<>();

  /** When a mirror's open transactions were found not to have committed any of the offsets. */
  private final Map<TopicPartition, Long> excusedAtMs = new HashMap<>();

  private Map<Key, OffsetAndMetadata> waiting = Map.of();
  private long readAtMs;

  public OffsetSync() {
    this(new HashMap<>());
  }

  private OffsetSync(Map<Key, Long> handled) {
    this.handled = handled;
  }

  /** The rules for a pass that overtakes this one. Only one of them acts on a reset. */
  public OffsetSync fork() {
    return new OffsetSync(handled);
  }

  /** Starts a pass. {@code nowMs} must be taken after the source's response. */
  public void onRead(Map<Key, OffsetAndMetadata> offsets, long nowMs) {
    waiting = offsets;
    readAtMs = nowMs;
    marks.clear();
    excusedAtMs.clear();
    handled.keySet().retainAll(offsets.keySet());
  }

  /**
   * Returns a mirror for which the pass must wait, or null if it may commit.
   *
   * @param mirrors every mirror partition of the link that has not stopped for good
   * @param askedAtMs taken before the leaders were asked
   */
  public @Nullable TopicPartition awaited(
      Map<TopicPartition, MirrorPosition> mirrors, long askedAtMs) {
    TopicPartition awaited = null;
    for (Map.Entry<TopicPartition, MirrorPosition> mirror : mirrors.entrySet()) {
      MirrorPosition position = mirror.getValue();
      if (position.isCompleteAsOf(askedAtMs - readAtMs)) {
        marks.merge(mirror.getKey(), position.highWatermark(), Math::min);
      }
      Long excusedMs = excusedAtMs.get(mirror.getKey());
      if (excusedMs != null && position.isCompleteAsOf(askedAtMs - excusedMs)) {
        continue;
      }
      if (awaited == null
          && position.lastStableOffset() < marks.getOrDefault(mirror.getKey(), Long.MAX_VALUE)) {
        awaited = mirror.getKey();
      }
    }
    return awaited;
  }

  /**
   * Lets the pass go on despite a mirror's open transactions below an offset, for which the source
   * owed no commit marker. The mirror must still copy the markers that the source had written by
   * {@code nowMs}.
   *
   * @param completeAsOfMs up to when the mirror was complete before its transactions were listed
   */
  public void excuseTransactions(
      TopicPartition mirror, long endOffsetExclusive, long completeAsOfMs, long nowMs) {
    Long mark = marks.get(mirror);
    if (mark != null && mark <= endOffsetExclusive && completeAsOfMs > readAtMs) {
      excusedAtMs.putIfAbsent(mirror, nowMs);
    }
  }

  /** Another pass has copied this offset, so it is no new reset even if it has moved back. */
  public void onCopiedBefore(Key key) {
    handled.remove(key);
  }

  /** The source's offsets of this pass. */
  public Map<Key, OffsetAndMetadata> offsets() {
    return waiting;
  }

  /** The offsets to commit if no local one is known to be a copy. */
  public Map<Key, OffsetAndMetadata> due(
      Set<TopicPartition> mirrors, Map<Key, OffsetAndMetadata> local) {
    return due(mirrors, local, Set.of());
  }

  /**
   * The offsets to commit. One that is lower than the local one qualifies only if that is a copy,
   * or if it has moved back at the source, so that a group which has moved here is not rewound. One
   * above the source's high watermark, as in a tail that the source has lost, does not qualify.
   *
   * @param copies the local offsets that came from the source
   */
  public Map<Key, OffsetAndMetadata> due(
      Set<TopicPartition> mirrors, Map<Key, OffsetAndMetadata> local, Set<Key> copies) {
    Map<Key, OffsetAndMetadata> due = new LinkedHashMap<>();
    waiting.forEach((key, wanted) -> {
      OffsetAndMetadata own = local.get(key);
      boolean wasReset = handled.getOrDefault(key, wanted.offset()) > wanted.offset();
      if (mirrors.contains(key.partition)
          && wanted.offset() <= marks.getOrDefault(key.partition, Long.MAX_VALUE)
          && (own == null
              || own.offset() < wanted.offset()
              || (copies.contains(key) && own.offset() > wanted.offset())
              || (wasReset && !own.equals(wanted)))) {
        due.put(key, wanted);
      }
    });
    return due;
  }

  /** Ends the pass. The changes of {@code failedGroups} stay due. */
  public void onCommitted(Set<String> failedGroups) {
    waiting.forEach((key, offset) -> {
      if (!failedGroups.contains(key.group)) {
        handled.put(key, offset.offset());
      }
    });
  }
}
