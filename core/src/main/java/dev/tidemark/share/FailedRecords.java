package dev.tidemark.share;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Probe;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.TreeMap;
import java.util.function.Supplier;
import kafka.server.share.ShardSharePartition;
import org.apache.kafka.server.share.fetch.RecordState;
import org.apache.kafka.server.share.persister.PersisterStateBatch;
import org.jspecify.annotations.Nullable;

/**
 * The unfinished records of one share partition that have reached their delivery limit. Kafka drops
 * them. Here each becomes a dead letter if that can hold all of it, and is otherwise delivered
 * again after a pause that doubles.
 *
 * <p>They are stored as available, with their counts, so a load finds them again. The pauses are
 * not stored.
 *
 * <p>Kafka's class delivers the lowest offset first, so records that fail slowly, or crash their
 * consumer, could take all of its time. They are therefore offered one at a time: when nothing else
 * can be delivered, or else in turns with other records. A group's first member gets those others
 * for a whole pause first, since it may be starting again after such a crash.
 */
final class FailedRecords implements DeadLetters.Returns {
  /** {@code problem} says why it is no dead letter; null if none was tried. */
  record Failed(long offset, int deliveries, @Nullable String problem) {}

  private record Pause(long endMs, long offset) {}

  private final PartitionEvents events;
  private final Supplier<ShareSettings> settings;

  /** The limit on records in flight bounds this and the queues. */
  private final TreeMap<Long, Failed> records = new TreeMap<>();

  private final ArrayDeque<PersisterStateBatch> released = new ArrayDeque<>();
  private final PriorityQueue<Pause> pauses =
      new PriorityQueue<>(Comparator.comparingLong(Pause::endMs).thenComparingLong(Pause::offset));
  private final ArrayDeque<Long> due = new ArrayDeque<>();
  private long turnsFromMs;
  private boolean hasTurn;

  FailedRecords(PartitionEvents events, Supplier<ShareSettings> settings) {
    this.events = events;
    this.settings = settings;
  }

  /** Notes states that were loaded or changed, for {@link #holdBack}. */
  void onChanged(List<PersisterStateBatch> batches) {
    for (PersisterStateBatch batch : batches) {
      if (batch.deliveryState() != RecordState.AVAILABLE.id()) {
        if (!records.isEmpty()) {
          records.subMap(batch.firstOffset(), true, batch.lastOffset(), true).clear();
        }
      } else if (settings.get().keepsFailed()
          && batch.deliveryCount() >= settings.get().deliveryLimit()) {
        released.add(batch);
      }
    }
  }

  /**
   * Takes the records that have failed since the last call out of delivery.
   *
   * @param isLoad whether they have failed before the load, so that their pause may be over
   */
  void holdBack(ShardSharePartition state, boolean isLoad) {
    for (var batch = released.poll(); batch != null; batch = released.poll()) {
      for (long offset = batch.firstOffset(); offset <= batch.lastOffset(); offset++) {
        int deliveries = state.hold(offset);
        if (deliveries >= 0) {
          onFailed(state, offset, deliveries, isLoad);
        }
      }
    }
    // Records that the topic has deleted are finished without a write.
    while (!records.isEmpty() && state.isFinished(records.firstKey())) {
      records.remove(records.firstKey());
    }
  }

  private void onFailed(ShardSharePartition state, long offset, int deliveries, boolean isLoad) {
    boolean hasQueue = !settings.get().deadLetterTopic().isEmpty();
    boolean copies = settings.get().copiesRecords();
    Failed before = records.get(offset);
    String problem = hasQueue && before != null ? before.problem : null;
    Failed failed =
        new Failed(offset, deliveries, hasQueue && !copies ? DeadLetters.NO_COPIES : problem);
    records.put(offset, failed);
    if (hasQueue && copies) {
      state.deadLetter(offset);
    } else if (isLoad) {
      due.add(offset);
    } else {
      pause(failed);
    }
  }

  @Override
  public void onReturned(long offset, String problem) {
    Failed failed = new Failed(offset, requireNonNull(records.get(offset)).deliveries, problem);
    records.put(offset, failed);
    pause(failed);
  }

  private void pause(Failed failed) {
    long pauseMs = Backoff.pauseMs(failed.deliveries - settings.get().deliveryLimit());
    pauses.add(new Pause(events.applicationMs() + pauseMs, failed.offset));
  }

  void onFirstMember() {
    turnsFromMs = events.applicationMs() + Backoff.MAX_PAUSE_MS;
  }

  /** Reports the first offset that a fetch has locked. */
  void onAcquired(long offset) {
    hasTurn = !records.containsKey(offset);
  }

  /** When the next pause ends, in application time; {@code Long.MAX_VALUE} if none is running. */
  long nextPauseEndMs() {
    return pauses.isEmpty() ? Long.MAX_VALUE : pauses.element().endMs;
  }

  /**
   * Offers the next record whose pause is over, if it is its turn.
   *
   * @return whether it has offered one
   */
  boolean offerNext(ShardSharePartition state, boolean hasOthers) {
    long nowMs = events.applicationMs();
    while (nextPauseEndMs() <= nowMs) {
      due.add(pauses.remove().offset);
    }
    boolean mayOvertake = hasTurn && nowMs >= turnsFromMs;
    hasTurn = false;
    if (due.isEmpty() || (hasOthers && !mayOvertake)) {
      return false;
    }
    Probe.SHARE_FAILED_RECORD_OFFERED.reached();
    state.offer(due.remove());
    return true;
  }

  boolean isEmpty() {
    return records.isEmpty();
  }

  /** In the order of their offsets. */
  List<Failed> all(ShardSharePartition state) {
    return records.values().stream().filter(one -> !state.isFinished(one.offset)).toList();
  }
}
