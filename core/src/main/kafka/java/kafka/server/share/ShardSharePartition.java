package kafka.server.share;

import static java.util.Objects.requireNonNull;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.consumer.internals.ShareAcquireMode;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.coordinator.group.modern.share.ShareGroupConfigProvider;
import org.apache.kafka.server.share.acknowledge.ShareAcknowledgementBatch;
import org.apache.kafka.server.share.dlq.ShareGroupDLQManager;
import org.apache.kafka.server.share.fetch.InFlightBatch;
import org.apache.kafka.server.share.fetch.InFlightState;
import org.apache.kafka.server.share.fetch.RecordState;
import org.apache.kafka.server.share.fetch.ShareAcquiredRecords;
import org.apache.kafka.server.share.metrics.SharePartitionMetrics;
import org.apache.kafka.server.share.persister.Persister;
import org.apache.kafka.server.storage.log.FetchIsolation;
import org.apache.kafka.server.storage.log.FetchPartitionData;
import org.apache.kafka.server.util.timer.Timer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Kafka's {@link SharePartition}, which keeps the locks and delivery counts of one share group in
 * one partition, for use on a shard. This class is in Kafka's package because the constructor is
 * package-private. Only code that needs such access belongs here.
 *
 * <p>Kafka moves the start offset only after a consumer's acknowledgement, and keeps at most a
 * window of offsets in flight. So it stops for ever once aborted, compacted or deleted records, or
 * those finished before a failover, fill that window. {@link #advance} and {@link #skip} prevent
 * that, through private methods.
 *
 * <p>Kafka also finishes a record at its delivery limit. For a broker that keeps such records, it
 * sees the limit only while it acquires, where the limit makes it deliver suspect records alone.
 * The caller can {@link #hold} a record back instead, and {@link #widen} the window behind it.
 */
@NullMarked
public final class ShardSharePartition {
  private static final MethodHandle BATCHES;
  private static final MethodHandle ADVANCE;
  private static final MethodHandle ARCHIVE_MISSING;
  private static final MethodHandle MOVE_GAP;
  private static final MethodHandle FINISHED_COUNT;
  private static final SharePartitionMetrics NO_METRICS;

  /** Kafka's class and the protocol count the offsets of a window in 32 bits. */
  private static final int MAX_WIDENING = 2_000_000_000;

  static {
    try {
      var lookup = MethodHandles.privateLookupIn(SharePartition.class, MethodHandles.lookup());
      BATCHES = lookup.findGetter(SharePartition.class, "cachedState", NavigableMap.class);
      ADVANCE =
          lookup.findVirtual(
              SharePartition.class,
              "maybeUpdateCachedStateAndOffsets",
              MethodType.methodType(boolean.class));
      ARCHIVE_MISSING =
          lookup.findVirtual(
              SharePartition.class,
              "maybeArchiveStaleBatches",
              MethodType.methodType(void.class, long.class, long.class));
      MOVE_GAP =
          lookup.findVirtual(
              SharePartition.class,
              "maybeUpdatePersisterGapWindowStartOffset",
              MethodType.methodType(void.class, long.class));
      FINISHED_COUNT =
          lookup.findGetter(SharePartition.class, "deliveryCompleteCount", AtomicInteger.class);
      NO_METRICS = NoPartitionMetrics.create();
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("This version of Kafka's SharePartition is not supported", e);
    }
  }

  private final SharePartition partition;

  /** The records in flight, by first offset. */
  private final NavigableMap<Long, InFlightBatch> batches;

  private boolean isAcquiring;

  /** How many finished offsets do not count toward the window's limit. */
  private int widening;

  /**
   * What a share partition calls. An exception from one of these would be lost in a future.
   *
   * @param persister must complete {@code readState} at once, with a start offset
   * @param onAvailable called when records may have become available
   */
  public record Ports(
      Time time,
      Timer locks,
      Persister persister,
      ShareGroupConfigProvider configs,
      ShareGroupDLQManager deadLetters,
      Runnable onAvailable) {}

  /** Throws if the stored state is invalid. */
  @SuppressWarnings("unchecked") // the field's declared type
  public ShardSharePartition(
      String groupId, TopicIdPartition id, int leaderEpoch, boolean keepsFailed, Ports ports) {
    // The config provider has no use for defaults, and a start offset makes lookups unnecessary.
    partition =
        new SharePartition(
            groupId,
            id,
            leaderEpoch,
            0,
            0,
            0,
            ports.locks,
            ports.time,
            ports.persister,
            null,
            key -> ports.onAvailable.run(),
            ports.configs,
            SharePartition.SharePartitionState.EMPTY,
            null,
            NO_METRICS,
            () -> true,
            ports.deadLetters) {
          @Override
          int maxDeliveryCount() {
            return keepsFailed && !isAcquiring ? Integer.MAX_VALUE : super.maxDeliveryCount();
          }

          @Override
          int maxInFlightRecords() {
            return super.maxInFlightRecords() + Math.min(widening, deliveryCompleteCount());
          }
        };
    batches = (NavigableMap<Long, InFlightBatch>) invoke(BATCHES);
    Void _ = partition.maybeInitialize().getNow(null);
  }

  /** Loads the classes, which takes too long for a shard. */
  public static void load() {
    // The static initializer does the work.
  }

  private Object invoke(MethodHandle method, Object... arguments) {
    try {
      return method.bindTo(partition).invokeWithArguments(arguments);
    } catch (RuntimeException | Error e) {
      throw e;
    } catch (Throwable e) {
      throw new IllegalStateException(e);
    }
  }

  /** The first offset that the group has not finished. */
  public long startOffset() {
    return partition.startOffset();
  }

  /** The start offset plus the finished offsets behind it. The lag is the rest of the log. */
  public long finishedCount() {
    return startOffset() + partition.deliveryCompleteCount();
  }

  /** Whether the offset has been delivered before, or comes before one that has. */
  public boolean isInFlight(long offset) {
    return !batches.isEmpty() && offset <= partition.endOffset();
  }

  /** An upper bound on the offsets that have a state in memory. */
  public long inFlightCount() {
    long window = batches.isEmpty() ? 0 : partition.endOffset() - batches.firstKey() + 1;
    // A larger window may span a gap that compaction has left, which needs no memory.
    return window <= 2L * partition.maxInFlightRecords()
        ? window
        : batches.values().stream()
            .mapToLong(one -> one.lastOffset() - one.firstOffset() + 1)
            .sum();
  }

  /**
   * Like {@link #inFlightCount}, but a batch that is finished as a whole keeps its single state.
   */
  public long entryCount() {
    long count = inFlightCount();
    if (partition.deliveryCompleteCount() > 0) {
      for (InFlightBatch batch : batches.values()) {
        if (batch.lastOffset() > batch.firstOffset()
            && batch.offsetState() == null
            && isFinished(batch.batchState(), batch.batchHasOngoingStateTransition())) {
          count -= batch.lastOffset() - batch.firstOffset();
        }
      }
    }
    return count;
  }

  /** The first offset that may be delivered, or -1 while the window is full. */
  public long nextOffset() {
    return partition.canAcquireRecords() ? partition.nextFetchOffset() : -1;
  }

  /** Moves the start offset over finished records. */
  public void advance() {
    if (gapStart() >= 0) {
      moveGapTo(gapStart());
    }
    if (partition.canMoveStartOffset()) {
      Object _ = invoke(ADVANCE);
    }
  }

  /**
   * The start of the offsets that the stored state did not cover and that are still unread, or -1.
   */
  private long gapStart() {
    SharePartition.GapWindow gap = partition.persisterReadResultGapWindow();
    return gap == null || gap.endOffset() != partition.endOffset() ? -1 : gap.gapStartOffset();
  }

  private void moveGapTo(long offset) {
    long uncovered = offset;
    for (var batch = batchAt(uncovered); batch != null; batch = batchAt(uncovered)) {
      uncovered = batch.lastOffset() + 1;
    }
    if (uncovered != gapStart()) {
      Object _ = invoke(MOVE_GAP, uncovered);
    }
  }

  private @Nullable InFlightBatch batchAt(long offset) {
    var floor = batches.floorEntry(offset);
    return floor == null || floor.getValue().lastOffset() < offset ? null : floor.getValue();
  }

  /**
   * Finishes a range of offsets that have no record to deliver. Locked ones stay locked.
   *
   * @return false if nothing may be skipped or acquired until a pending release is stored
   */
  public boolean skip(long fromOffset, long toOffsetExclusive) {
    // Kafka would split that batch into offsets that are both available and locked.
    InFlightBatch last = batchAt(toOffsetExclusive - 1);
    if (last != null && last.offsetState() == null && last.batchHasOngoingStateTransition()) {
      return false;
    }
    if (gapStart() >= 0 && gapStart() >= fromOffset && gapStart() < toOffsetExclusive) {
      moveGapTo(toOffsetExclusive);
    }
    Object _ = invoke(ARCHIVE_MISSING, fromOffset, toOffsetExclusive);
    long start = firstUnfinishedBelow(toOffsetExclusive);
    if (fromOffset <= startOffset() && start > startOffset()) {
      moveStartTo(start);
    }
    advance();
    return true;
  }

  /** A locked record can still be rejected, and a rejected one may await its dead letter. */
  private long firstUnfinishedBelow(long limit) {
    for (InFlightBatch batch : batches.headMap(limit).values()) {
      if (batch.offsetState() == null) {
        if (!isFinished(batch.batchState(), batch.batchHasOngoingStateTransition())) {
          return batch.firstOffset();
        }
        continue;
      }
      for (var one : batch.offsetState().headMap(limit).entrySet()) {
        if (!isFinished(one.getValue().state(), one.getValue().hasOngoingStateTransition())) {
          return one.getKey();
        }
      }
    }
    return limit;
  }

  static boolean isFinished(RecordState state, boolean isBeingStored) {
    return !isBeingStored && (state == RecordState.ACKNOWLEDGED || state == RecordState.ARCHIVED);
  }

  private void moveStartTo(long offset) {
    long start = offset;
    Long nextBatch = batches.higherKey(offset);
    if (batchAt(offset) == null
        && nextBatch != null) { // Kafka cannot leave an offset between batches
      start = gapStart() < 0 ? nextBatch : Math.max(offset, Math.min(nextBatch, gapStart()));
    }
    partition.updateCacheAndOffsets(start);
    while (!batches.isEmpty() && batches.firstEntry().getValue().lastOffset() < start) {
      batches.remove(batches.firstKey());
    }
  }

  /** Whether the first of the batches belongs to an aborted transaction. */
  public boolean startsAborted(MemoryRecords records, List<AbortedTransaction> aborted) {
    return !aborted.isEmpty()
        && !partition
            .fetchAbortedTransactionRecordBatches(List.of(records.firstBatch()), aborted)
            .isEmpty();
  }

  /**
   * Locks records for a member.
   *
   * @param records read at {@code offset}, which is the {@link #nextOffset}
   * @param aborted the transactions whose records are finished without being delivered
   */
  public ShareFetchResponseData.PartitionData acquire(
      String memberId,
      ShareAcquireMode mode,
      int batchSize,
      int maxRecords,
      long offset,
      MemoryRecords records,
      List<AbortedTransaction> aborted) {
    FetchPartitionData read =
        new FetchPartitionData(
            Errors.NONE,
            -1,
            -1,
            records,
            Optional.empty(),
            OptionalLong.empty(),
            Optional.of(aborted),
            OptionalInt.empty(),
            false);
    isAcquiring = true; // an exception closes the partition
    ShareAcquiredRecords acquired =
        partition.acquire(
            memberId, mode, batchSize, maxRecords, offset, read, FetchIsolation.TXN_COMMITTED);
    isAcquiring = false;
    return new ShareFetchResponseData.PartitionData()
        .setAcquiredRecords(acquired.acquiredRecords())
        .setRecords(
            acquired.acquiredRecords().isEmpty()
                ? MemoryRecords.EMPTY
                : ShareFetchUtils.maybeSliceFetchRecords(records, acquired));
  }

  /** Completes once the acknowledgements are stored. Either all take effect, or none. */
  public CompletableFuture<Void> acknowledge(
      String memberId, List<ShareAcknowledgementBatch> acks) {
    long start = startOffset();
    if (batches.floorKey(start) == null
        && acks.stream().anyMatch(ack -> ack.firstOffset() < start && ack.lastOffset() >= start)) {
      // Kafka would throw halfway, and leave the earlier batches unusable.
      return CompletableFuture.failedFuture(
          Errors.INVALID_RECORD_STATE.exception(
              "Batch record not found. The request batch offsets are not found in the cache."));
    }
    return partition.acknowledge(memberId, acks);
  }

  /** Releases all records that a member has locked. */
  public void release(String memberId) {
    var _ = partition.releaseAcquiredRecords(memberId); // a failed write closes the partition
  }

  /** Whether the offset is accepted or archived, or below the start offset. */
  public boolean isFinished(long offset) {
    InFlightBatch batch = batchAt(offset);
    return offset < startOffset()
        || batch == null
        || isFinished(
            batch.offsetState() == null ? batch.batchState() : stateAt(offset).state(), false);
  }

  /** Gives each offset of the batch a state of its own, if they share one. */
  private NavigableMap<Long, InFlightState> statesAround(long offset) {
    InFlightBatch batch = requireNonNull(batchAt(offset));
    batch.maybeInitializeOffsetStateUpdate();
    return batch.offsetState();
  }

  private InFlightState stateAt(long offset) {
    return requireNonNull(statesAround(offset).get(offset));
  }

  /**
   * Keeps an available record from being delivered. That is not stored.
   *
   * @return its delivery count, or -1 if it is not available, or its release is still being stored
   */
  public int hold(long offset) {
    InFlightBatch batch = batchAt(offset);
    if (offset < startOffset()
        || batch == null
        || (batch.offsetState() == null
            && (batch.batchState() != RecordState.AVAILABLE
                || batch.batchHasOngoingStateTransition()))) {
      return -1;
    }
    InFlightState state = stateAt(offset);
    if (state.state() != RecordState.AVAILABLE || state.hasOngoingStateTransition()) {
      return -1;
    }
    replace(offset, RecordState.ARCHIVING); // the one state that is neither final nor offered
    return state.deliveryCount();
  }

  /** Makes a record that is {@linkplain #hold held} available again. */
  public void offer(long offset) {
    replace(offset, RecordState.AVAILABLE);
    partition.updateFindNextFetchOffset(true);
  }

  private void replace(long offset, RecordState state) {
    int count = Math.min(stateAt(offset).deliveryCount(), Short.MAX_VALUE - 1); // 16 bits are sent
    statesAround(offset)
        .put(offset, new InFlightState(state, count, InFlightState.EMPTY_MEMBER_ID));
  }

  /** Finishes a record that is {@linkplain #hold held}, once its dead letter is written. */
  public void deadLetter(long offset) {
    InFlightState state = stateAt(offset);
    partition.initiateDLQAndArchive(
        state::archive,
        offset,
        offset,
        (short) state.deliveryCount(),
        ShareGroupDLQManager.DELIVERY_COUNT_EXCEEDED);
  }

  /** Whether no offset may be added to the window. */
  public boolean isFull() {
    return !batches.isEmpty()
        && partition.endOffset() - startOffset() + 1 >= partition.maxInFlightRecords();
  }

  /**
   * Folds the finished offsets in the window, and lets as many others in.
   *
   * @return whether anything has changed
   */
  public boolean widen() {
    FinishedRuns runs =
        new FinishedRuns(batches, startOffset(), gapStart() < 0 ? Long.MAX_VALUE : gapStart());
    ((AtomicInteger) invoke(FINISHED_COUNT)).addAndGet((int) runs.gapOffsets());
    int before = widening;
    widening = Math.min(partition.deliveryCompleteCount(), MAX_WIDENING);
    if (!runs.changes().isEmpty()) {
      var _ = partition.writeShareGroupState(runs.changes()); // a failed write closes the partition
    }
    return widening != before || !runs.changes().isEmpty();
  }

  /** Counts finished offsets toward the window's limit again. */
  public void narrow() {
    widening = 0;
  }

  /** Stores the start offset and the number of finished records behind it. */
  public void storeProgress() {
    var _ = partition.writeShareGroupState(List.of()); // a failed write closes the partition
  }
}
