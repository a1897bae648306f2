package dev.tidemark.share;

import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.group.ShardTime;
import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import dev.tidemark.replica.HighWatermarkListener;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.shard.Failures;
import dev.tidemark.share.GroupBudget.Holder;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import kafka.server.share.ShardSharePartition;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.server.share.acknowledge.ShareAcknowledgementBatch;
import org.apache.kafka.server.share.persister.PartitionAllData;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One share group in one partition, during one leader epoch. Another leader may have delivered
 * records between two epochs, so each epoch loads the stored state again. Owned by the partition's
 * shard.
 *
 * <p>Kafka's class calls its ports from within futures, which swallow exceptions. So the ports only
 * queue their work, and {@link #proceed} starts it at the end of each event.
 */
final class LedSharePartition implements HighWatermarkListener {
  private static final Logger LOG = LoggerFactory.getLogger(LedSharePartition.class);

  private static final ApiError NOT_LEADER = new ApiError(Errors.NOT_LEADER_OR_FOLLOWER);

  /**
   * How long stuck records stay loaded without members, and so are reported. A consumer that such a
   * record crashes may be restarted with a delay of minutes.
   */
  private static final long LINGER_MS = 600_000;

  private final ShareContext context;
  private final PartitionEvents events;
  private final String group;

  /** One client is charged for all records, since they stay in flight without a member's lock. */
  private Holder holder;

  private final TopicIdPartition id;
  private final PartitionLeader leader;
  private final int leaderEpoch;
  private final Runnable onClosed;
  private final LockTimer locks;

  /** The members whose share sessions have this partition. */
  private final Set<String> members = new HashSet<>();

  private final Set<Consumer<LedSharePartition>> watchers = new LinkedHashSet<>();
  private final Set<Consumer<ApiError>> acknowledging = new LinkedHashSet<>();
  private final ArrayDeque<Runnable> results = new ArrayDeque<>();
  private ShareSettings settings;
  private @Nullable LoadedPartition loaded;
  private @Nullable ApiError closedWith;
  private Timers.@Nullable Timer expiry;
  private long expiryMs = Long.MAX_VALUE;
  private long lingersUntilMs;
  private long countedInFlight;
  private long countedEntries;
  private int unconfirmed;
  private boolean changed;
  private boolean wakeUpQueued;

  LedSharePartition(
      ShareContext context,
      Holder holder,
      TopicIdPartition id,
      PartitionLeader leader,
      ShareSettings settings,
      Runnable onClosed) {
    this.context = context;
    this.events = new PartitionEvents(context, leader, this::runOutcome);
    this.group = holder.group();
    this.holder = holder;
    this.id = id;
    this.leader = leader;
    this.leaderEpoch = leader.leaderEpoch();
    this.settings = settings;
    this.onClosed = onClosed;
    this.locks = new LockTimer(lockShard().clock());
  }

  private Shard lockShard() {
    return context.shard().inApplicationTime();
  }

  TopicIdPartition id() {
    return id;
  }

  String group() {
    return group;
  }

  /** Records that a member uses this partition, with the group's latest configs. */
  void join(String member, ShareSettings current) {
    settings = current;
    LoadedPartition parts = loaded;
    if (members.isEmpty() && parts != null) {
      parts.failed().onFirstMember();
    }
    if (members.add(member) && parts != null) {
      // The group may have been reset or deleted while a silent member kept this open. A write is
      // then rejected.
      unconfirmed++;
      run(() -> {
        parts.state().storeProgress();
        parts
            .writer()
            .whenStored(() -> {
              unconfirmed--;
              changed = true;
            });
      });
    } else if (parts != null && parts.writer().isCheckDue()) {
      run(parts.writer()::checkEpoch); // a member can expire and return within one share session
    }
  }

  void load() {
    context.stats().addPartitions(holder, 1);
    leader.addListener(this);
    run(() ->
        new StateLoad(
                events,
                group,
                id,
                leaderEpoch,
                settings.startTimestamp(lockShard().clock().wallMs()),
                this::onLoaded)
            .start());
  }

  private void onLoaded(PartitionAllData stored) {
    if (stored.errorCode() != Errors.NONE.code()) {
      close(errorFor(stored.errorCode(), stored.errorMessage()));
      return;
    }
    FailedRecords failed = new FailedRecords(events, () -> settings);
    StateWriter writer =
        new StateWriter(
            events,
            group,
            id.topicId(),
            stored,
            failed::onChanged,
            result -> close(errorFor(result.errorCode(), result.errorMessage())));
    DeadLetters deadLetters = new DeadLetters(events, leader, () -> settings, failed);
    ShardSharePartition state =
        new ShardSharePartition(
            group,
            id,
            leaderEpoch,
            settings.keepsFailed(),
            new ShardSharePartition.Ports(
                new ShardTime(lockShard().clock()),
                locks,
                writer,
                ShareSettings.asProvider(() -> settings),
                deadLetters,
                () -> changed = true));
    failed.onChanged(StoredCounts.fromStored(stored).stateBatches());
    failed.holdBack(state, true);
    failed.onFirstMember();
    loaded =
        new LoadedPartition(
            state,
            writer,
            deadLetters,
            failed,
            new ShareReader(events, () -> holder, leader, state, () -> changed = true));
    changed = true;
  }

  /** The error that a consumer gets for one of the share coordinator. */
  private static ApiError errorFor(short code, @Nullable String message) {
    Errors error =
        switch (Errors.forCode(code)) {
          case FENCED_LEADER_EPOCH, FENCED_STATE_EPOCH -> Errors.NOT_LEADER_OR_FOLLOWER;
          // As after an exception here, the next fetch loads the stored state again.
          case UNKNOWN_SERVER_ERROR -> Errors.NOT_LEADER_OR_FOLLOWER;
          case UNKNOWN_TOPIC_OR_PARTITION -> Errors.UNKNOWN_TOPIC_OR_PARTITION;
          default -> Errors.UNKNOWN_SERVER_ERROR;
        };
    return new ApiError(error, message);
  }

  /** Why the partition is closed, or null if it is open. Closes it if its leader epoch is over. */
  @Nullable ApiError failure() {
    if (closedWith == null && (leader.isStopped() || leader.leaderEpoch() != leaderEpoch)) {
      close(NOT_LEADER);
    }
    return closedWith;
  }

  private void run(Runnable step) {
    if (failure() != null) {
      return;
    }
    Failures.change(
        () -> {
          step.run();
          proceed();
        },
        e -> close(NOT_LEADER)); // the locks are gone, as after a failover
    deliverResults();
  }

  /** The end of any write or dead letter may let a read get past the offset where it stopped. */
  private void runOutcome(Runnable step) {
    run(() -> {
      step.run();
      changed = true;
    });
  }

  /** Runs outside Kafka's class, because a result may start the connection's next request. */
  private void deliverResults() {
    for (Runnable result = results.poll(); result != null; result = results.poll()) {
      result.run();
    }
  }

  private void proceed() {
    LoadedPartition parts = loaded;
    if (closedWith != null) {
      return;
    }
    if (parts != null) {
      parts.state().advance();
      parts.failed().holdBack(parts.state(), false);
      changed |= parts.passStuck(context.stats().hasTooManyInFlight(holder));
      // Offsets without a record are finished without a write, but count toward the lag until one.
      // The stored start offset trails by one write, which matters to an admin who shifts it.
      if (parts.state().finishedCount() != parts.writer().finishedCount()
          || (members.isEmpty() && parts.state().startOffset() > parts.writer().startOffset())) {
        parts.state().storeProgress();
        changed = true;
      }
      count(parts.state().inFlightCount(), parts.state().entryCount());
      if (!members.isEmpty()) {
        changed |= parts.retryStuck(settings);
      } else if (parts.isStuck() && parts.writer().isCheckDue()) {
        parts.writer().checkEpoch();
      }
      scheduleExpiry(parts);
      if (changed) {
        changed = false;
        parts.reader().onStateChanged();
        wakeUp();
      }
      parts.deadLetters().flush();
      parts.writer().flush();
    }
    // An admin may reset or delete the state of a group without members, so it must not be cached.
    if (members.isEmpty() && (parts == null || isIdle(parts))) {
      close(NOT_LEADER);
    }
  }

  private boolean isIdle(LoadedPartition parts) {
    return locks.nextExpiryMs() == Long.MAX_VALUE
        && parts.writer().isIdle()
        && parts.deadLetters().isIdle()
        && !lingers(parts);
  }

  private boolean lingers(LoadedPartition parts) {
    return parts.isStuck() && events.applicationMs() < lingersUntilMs;
  }

  private void count(long inFlight, long entries) {
    context.stats().addInFlight(holder, inFlight - countedInFlight, entries - countedEntries);
    countedEntries = entries;
    countedInFlight = inFlight;
  }

  private void scheduleExpiry(LoadedPartition parts) {
    long nextMs = locks.nextExpiryMs();
    if (!members.isEmpty()) {
      nextMs = Math.min(nextMs, parts.nextRetryMs());
    } else if (lingers(parts)) {
      nextMs = Math.min(nextMs, events.applicationMs() + StateWriter.CHECK_INTERVAL_MS);
    }
    if (nextMs < expiryMs) {
      cancelExpiry();
      expiry =
          lockShard()
              .timers()
              .schedule(
                  Math.max(0, nextMs - lockShard().clock().monotonicMs()),
                  () -> expireLocksBefore(lockShard().clock().monotonicMs() + 1));
      expiryMs = nextMs;
    }
  }

  private void cancelExpiry() {
    if (expiry != null) {
      expiry.cancel();
    }
    expiry = null;
    expiryMs = Long.MAX_VALUE;
  }

  /** Ends the locks that expire before a time on the monotonic clock. */
  void expireLocksBefore(long timeMs) {
    run(() -> {
      cancelExpiry();
      context.stats().countExpiredLocks(locks.expireBefore(timeMs));
    });
  }

  private boolean isConfirmed() {
    return closedWith == null && unconfirmed == 0;
  }

  boolean isReady() {
    return loaded != null && isConfirmed() && loaded.reader().isReady(settings);
  }

  long availableBytes() {
    return loaded == null || !isConfirmed() ? 0 : loaded.reader().availableBytes(settings);
  }

  /** Locks records. Returns them or an error, or null if there are none. */
  @Nullable PartitionData acquire(Acquisition wanted) {
    LoadedPartition parts = loaded;
    List<PartitionData> acquired = new ArrayList<>(1);
    if (parts != null && isReady()) {
      run(() -> {
        read(parts.reader(), wanted).ifPresent(acquired::add);
        if (!acquired.isEmpty() && !acquired.get(0).acquiredRecords().isEmpty()) {
          parts.failed().onAcquired(acquired.get(0).acquiredRecords().get(0).firstOffset());
        }
      });
    } else if (parts != null && parts.reader().waitsForHeap(settings)) {
      return SharePartitions.failed(SharePartitions.OUT_OF_HEAP);
    }
    return acquired.isEmpty() ? null : acquired.get(0);
  }

  /** A client that has used up its share must not stop the group's members on other hosts. */
  void maybeMoveCharge(Holder next) {
    ShareStats stats = context.stats();
    if (closedWith == null && stats.hasTooManyInFlight(holder) && !stats.hasTooManyInFlight(next)) {
      stats.addPartitions(holder, -1);
      stats.addInFlight(holder, 0, -countedEntries);
      holder = next;
      stats.addPartitions(holder, 1);
      stats.addInFlight(holder, 0, countedEntries);
    }
  }

  private Optional<PartitionData> read(ShareReader reader, Acquisition wanted) {
    try {
      return Optional.ofNullable(reader.acquire(wanted));
    } catch (IOException | LogOffsetOutOfRangeException e) {
      leader
          .log()
          .status()
          .failureLog()
          .warn("A read for share group " + group, new IOException(e.getMessage(), e));
      leader.countFetch(false, 0);
      return Optional.of(SharePartitions.failed(new ApiError(Errors.KAFKA_STORAGE_ERROR)));
    }
  }

  /** Calls {@code done} once the acknowledgements are stored, or have failed. */
  void acknowledge(
      String member,
      ShareSettings current,
      List<ShareAcknowledgementBatch> batches,
      Consumer<ApiError> done) {
    LoadedPartition parts = loaded;
    if (parts == null) {
      done.accept(
          new ApiError(
              Errors.INVALID_RECORD_STATE, "The locks ended with the previous leader epoch."));
      return;
    }
    settings = current;
    acknowledging.add(done);
    run(() -> {
      CompletableFuture<Void> future = parts.state().acknowledge(member, batches);
      if (future.isCompletedExceptionally()) {
        complete(done, ApiError.fromThrowable(future.handle((none, failure) -> failure).join()));
        return;
      }
      // Also if nothing has changed: the records may be finished, but not stored yet.
      parts
          .writer()
          .whenStored(() -> {
            context.stats().countAcknowledged(batches);
            changed = true;
            complete(done, ApiError.NONE);
          });
    });
  }

  private void complete(Consumer<ApiError> done, ApiError result) {
    acknowledging.remove(done);
    results.add(() -> done.accept(result));
  }

  /** Records that a member no longer uses this partition, and may end its locks. */
  void leave(String member, ShareSettings current, boolean releases) {
    settings = current;
    boolean wasMember = members.remove(member);
    LoadedPartition parts = loaded;
    run(() -> {
      if (wasMember) {
        lingersUntilMs = events.applicationMs() + LINGER_MS;
      }
      if (releases && parts != null) {
        parts.state().release(member);
        parts.writer().whenStored(() -> changed = true);
      }
    });
  }

  /** Returns null if there are none. */
  @Nullable StuckRecords stuckRecords() {
    return failure() != null || loaded == null
        ? null
        : loaded.stuckRecords(group, id, settings.deadLetterTopic());
  }

  /** Calls {@code watcher} whenever records may have become available, and when this closes. */
  void watch(Consumer<LedSharePartition> watcher) {
    watchers.add(watcher);
  }

  void unwatch(Consumer<LedSharePartition> watcher) {
    watchers.remove(watcher);
  }

  @Override
  public boolean onHighWatermark(PartitionReplica replica) {
    if (closedWith == null && (replica.isStopped() || !watchers.isEmpty())) {
      queueWakeUp();
    }
    return closedWith == null;
  }

  /** Notifies the watchers in a later event. */
  void wakeUp() {
    if (!watchers.isEmpty()) {
      queueWakeUp();
    }
  }

  /** Uses a later event, since no operation may start while a leader notifies its listeners. */
  private void queueWakeUp() {
    if (!wakeUpQueued) {
      context.shard().execute(this::notifyWatchers);
      wakeUpQueued = true;
    }
  }

  private void notifyWatchers() {
    wakeUpQueued = false;
    boolean isClosed = failure() != null;
    for (Consumer<LedSharePartition> watcher : List.copyOf(watchers)) {
      if (isClosed || isReady()) {
        watcher.accept(this);
      }
    }
  }

  private void close(ApiError error) {
    if (closedWith != null) {
      return;
    }
    LOG.debug("Closing {} of share group {}: {}", id, group, error);
    closedWith = error;
    onClosed.run();
    leader.removeListener(this);
    context.stats().addPartitions(holder, -1);
    count(0, 0);
    locks.close();
    List.copyOf(acknowledging).forEach(done -> complete(done, error));
    cancelExpiry();
    context
        .shard()
        .execute(() -> {
          deliverResults();
          notifyWatchers();
        });
  }
}
