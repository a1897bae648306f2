package dev.tidemark.replica;

import dev.tidemark.env.Background;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Timers;
import dev.tidemark.log.FlushTask;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.replica.stats.ReplicaEvents;
import dev.tidemark.replica.stats.TopicStats;
import dev.tidemark.shard.Failures;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The base class of a partition's leader and follower roles on this broker. A role lasts from its
 * construction until {@link #stop()}; the next role takes over the log. Owned by one shard.
 *
 * <p>On a topic that syncs before acknowledging ({@code flush.messages=1}), a replica treats only
 * synced records as stored, and a follower reports only those in its fetch offset. Records appended
 * during a sync are all covered by the next sync (group commit). A sync is a write to the journal,
 * which covers other partitions too, or else a flush of the log.
 */
public abstract sealed class PartitionReplica implements AutoCloseable
    permits PartitionLeader, PartitionFollower {
  private static final Logger LOG = LoggerFactory.getLogger(PartitionReplica.class);

  /**
   * The background queue for syncs. A task queued here completes after all earlier syncs have
   * completed.
   */
  public static final String SYNCS = "flush";

  private final PartitionLog log;
  private final ReplicaMarks marks;
  private final ReplicaContext context;
  private List<HighWatermarkListener> listeners = List.of();
  private @Nullable TopicStats stats;
  private TopicLink link = TopicLink.NONE;
  private int leaderEpoch;
  private long highWatermark;
  private boolean flushing;
  private long bytesSinceWriteBack;
  private boolean hasSyncedInStep;
  private boolean journaling;
  private Timers.@Nullable Timer flushTimer;
  private boolean stopped;

  PartitionReplica(
      ReplicaMarks marks, int leaderEpoch, long knownHighWatermark, ReplicaContext context) {
    this.marks = marks;
    this.log = marks.log();
    this.context = context;
    this.leaderEpoch = leaderEpoch;
    this.highWatermark = clampToLog(knownHighWatermark);
  }

  public final PartitionLog log() {
    return log;
  }

  public final int brokerId() {
    return context.brokerId();
  }

  /** Runs {@code action} once the current {@link ReplicaMarks} have been checkpointed. */
  public final void afterCheckpoint(Runnable action) {
    context.checkpoints().persistLogStart(log, action);
  }

  public final ReplicaMarks marks() {
    return marks;
  }

  /** The background queues of this replica's log directory. */
  public final Background background() {
    return context.background();
  }

  final ReplicaContext context() {
    return context;
  }

  /** The latest leader epoch that this replica knows. */
  public final int leaderEpoch() {
    return leaderEpoch;
  }

  final void setLeaderEpoch(int newer) {
    leaderEpoch = newer;
  }

  /** The topic's part in a link, as of the {@link #leaderEpoch}. */
  public final TopicLink link() {
    return link;
  }

  final void setLink(TopicLink current) {
    link = current;
  }

  /**
   * The leader epoch of a record that would follow {@code endOffset}, as far as this replica knows.
   * A mirror's records have the source's epochs, which are all below its own.
   */
  public final int recordEpochAt(long endOffset) {
    return link.isMirror() ? log.epochs().epochForOffset(endOffset - 1) : leaderEpoch;
  }

  /** Whether a client has seen a leader epoch at the source that this mirror has not reached. */
  public final boolean isAheadOfMirror(int epoch) {
    return link.isMirror() && epoch > log.epochs().latestEpoch();
  }

  /** Sets the stats that count this replica's reads and writes. */
  public final void setStats(TopicStats topicStats) {
    stats = topicStats;
  }

  /** Counts a client's Fetch request for this partition. */
  public final void countFetch(boolean ok, long bytes) {
    if (stats != null) {
      stats.countFetch(ok, bytes);
    }
  }

  /** Counts a client's Produce request for this partition. */
  public final void countProduce(boolean ok) {
    if (stats != null) {
      stats.countProduce(ok);
    }
  }

  final ReplicaEvents events() {
    return stats == null ? ReplicaEvents.NONE : stats.events();
  }

  final void countTruncationBelowHighWatermark() {
    if (stats != null) {
      stats.countTruncationBelowHighWatermark();
    }
  }

  final void countAppended(long messages, long bytes) {
    if (stats != null) {
      stats.countAppend(messages, bytes);
    }
    context.repairs().onAppended(this);
    bytesSinceWriteBack += bytes;
    if (context.writeBack().isStep(bytesSinceWriteBack)) {
      bytesSinceWriteBack = 0;
      context.timers().schedule(0, this::onGrown);
    } else if (context
        .writeBack()
        .endsSmallStep(bytesSinceWriteBack - bytes, bytesSinceWriteBack)) {
      context.timers().schedule(0, this::onSmallStep);
    }
  }

  private void onSmallStep() {
    if (!stopped && !hasSyncedInStep) {
      context.writeBack().trySmallStep(this);
    }
  }

  private void onGrown() {
    if (!stopped) {
      // A log that syncs anyway, as for transaction markers, would wait for the extra flush.
      if (!hasSyncedInStep) {
        context.writeBack().add(this);
      }
      hasSyncedInStep = false;
      context.repairs().onGrown(this);
    }
  }

  // --- reading ---

  /** The high watermark, exclusive. Consumers cannot read beyond it. */
  public final long highWatermark() {
    return highWatermark;
  }

  /** The first offset that a read_committed consumer may not see yet. */
  public final long lastStableOffset() {
    return log.lastStableOffset(highWatermark);
  }

  /**
   * Validates a request's current leader epoch (KIP-320). -1 skips the check; 0 is an ordinary
   * epoch.
   */
  public final Errors checkEpoch(int requestEpoch) {
    if (stopped) {
      return Errors.NOT_LEADER_OR_FOLLOWER;
    }
    if (requestEpoch < 0 || requestEpoch == leaderEpoch) {
      return Errors.NONE;
    }
    return requestEpoch < leaderEpoch ? Errors.FENCED_LEADER_EPOCH : Errors.UNKNOWN_LEADER_EPOCH;
  }

  /**
   * Validates a consumer's fetch offset. An offset between the high watermark and the log end
   * offset is valid, although there is nothing to read yet.
   */
  public final Errors checkConsumerOffset(long offset) {
    if (offset < log.logStartOffset()) {
      return Errors.OFFSET_OUT_OF_RANGE;
    }
    return offset <= log.logEndOffset() ? Errors.NONE : errorBeyondLogEnd();
  }

  /** The error for a consumer that fetches beyond the log end offset. */
  abstract Errors errorBeyondLogEnd();

  /** Notifies {@code listener} of every change of the high watermark until it returns false. */
  public final void addListener(HighWatermarkListener listener) {
    if (listeners.isEmpty()) {
      listeners = new ArrayList<>(1);
    }
    listeners.add(listener);
  }

  public final void removeListener(HighWatermarkListener listener) {
    if (!listeners.isEmpty()) {
      listeners.remove(listener);
    }
  }

  final void notifyListeners() {
    if (listeners.isEmpty()) {
      return;
    }
    // A listener may add or remove listeners during the notification.
    List<HighWatermarkListener> current = listeners;
    listeners = new ArrayList<>(current.size());
    Failures.notifyEach(current, this::notifyListener);
  }

  private void notifyListener(HighWatermarkListener listener) {
    boolean stays = true;
    try {
      stays = listener.onHighWatermark(this);
    } finally {
      if (stays) {
        listeners.add(listener);
      }
    }
  }

  final void setHighWatermark(long offset) {
    highWatermark = offset;
    log.producers()
        // Otherwise ended transactions would accumulate on a replica without readers.
        .removeEndedBelow(offset);
  }

  /** Clamps an offset to the range from the log start offset to the log end offset. */
  final long clampToLog(long offset) {
    return Math.max(log.logStartOffset(), Math.min(offset, log.logEndOffset()));
  }

  // --- syncing ---

  final boolean syncsBeforeAcknowledging() {
    return log.config().syncBeforeAck();
  }

  /**
   * The end offset of the records that may be acknowledged, exclusive: the durable end offset if
   * the topic syncs before acknowledging, otherwise the log end offset.
   */
  public final long storedEndOffset() {
    return log.config().syncBeforeAck() ? log.syncs().durableEndOffset() : log.logEndOffset();
  }

  /** Applies a changed topic config immediately, including to pending acknowledgements. */
  public final void updateConfig(LogConfig config) {
    log.updateConfig(config);
    if (flushTimer != null) {
      flushTimer.cancel();
      flushTimer = null;
    }
    if (!stopped) {
      onConfigChanged();
    }
  }

  /** The log's config has changed. */
  abstract void onConfigChanged();

  /** After an append: starts or schedules a sync if the config requires one. */
  final void syncIfDue() {
    if (log.syncs().needsFlush()) {
      startSync();
    } else if (flushTimer == null && log.config().flushMs() < Long.MAX_VALUE) {
      flushTimer = context.timers().schedule(log.config().flushMs(), this::onFlushTimer);
    }
  }

  private void onFlushTimer() {
    flushTimer = null;
    startFlush();
  }

  /** Starts to make the written records durable, unless a sync is running. */
  public final void startSync() {
    hasSyncedInStep = true;
    if (journaling || flushing || stopped) {
      return;
    }
    journaling = log.syncs().syncInJournal(this::onJournaled);
    if (!journaling) {
      startFlush();
    }
  }

  private void onJournaled(boolean isDurable) {
    journaling = false;
    if (!isDurable) {
      startFlush();
    } else if (!stopped) {
      onDurable();
    }
  }

  private void onDurable() {
    onSynced();
    if (awaitsSync()) {
      startSync();
    }
  }

  /** Whether an acknowledgement needs records that are not durable yet. */
  boolean awaitsSync() {
    return storedEndOffset() < log.logEndOffset();
  }

  /** Starts a sync of the log's own files, unless one is running. */
  public final void startFlush() {
    if (flushing || stopped) {
      return;
    }
    if (log.failure() != null) {
      // A sync after a failed one succeeds although the pages are lost, so it would prove nothing.
      onSyncFailed();
      return;
    }
    FlushTask task;
    try {
      task = log.syncs().flush();
    } catch (IOException e) {
      onSyncFailed();
      return;
    }
    // Even an empty task is queued if a sync from the previous role is still running. That sync may
    // cover all records, and the empty task behind it signals its completion.
    if (!task.isEmpty() || log.syncs().isFlushing()) {
      Reply<Boolean> reply = Reply.whenDone(failure -> onFlushed(task, failure));
      task.submit(() -> context.background().run(SYNCS, task, reply));
      flushing = true;
    } else {
      onSynced();
    }
  }

  final boolean isFlushing() {
    return flushing;
  }

  private void onFlushed(FlushTask task, @Nullable Throwable failure) {
    flushing = false;
    task.complete(failure); // even if the log was closed meanwhile, to release its files
    if (!stopped && failure != null) {
      onSyncFailed();
    } else if (!stopped) {
      onDurable();
    }
    context
        .writeBack()
        .onFlushed(this); // last, so that an awaited sync goes ahead of the next step
  }

  /** The durable end offset has advanced. */
  abstract void onSynced();

  /** A sync failed, and the log rejects further appends. */
  abstract void onSyncFailed();

  // --- files and the end of the role ---

  /** Schedules the deletion of the files of removed segments, after the configured delay. */
  public final void deleteRemovedFiles() {
    deleteRemovedFiles(log.config().fileDeleteDelayMs());
  }

  final void deleteRemovedFiles(long delayMs) {
    List<String> names = log.files().takeFilesToDelete();
    if (!names.isEmpty()) {
      Directory dir = log.dir();
      context
          .timers()
          .schedule(
              delayMs,
              () ->
                  context
                      .background()
                      .run(
                          "delete",
                          () -> deleteAll(dir, names),
                          Reply.onFailure(this::onDeletionFailed)));
    }
  }

  private static List<String> deleteAll(Directory dir, List<String> names) throws IOException {
    for (String name : names) {
      dir.delete(name);
    }
    return names;
  }

  private void onDeletionFailed(Throwable failure) {
    if (!stopped) {
      LOG.error(
          "Failed to delete the removed segment files of {}; they will be deleted at the next startup",
          log.id(),
          failure);
    }
  }

  /** True once the role has ended. It then serves no more appends or reads. */
  public final boolean isStopped() {
    return stopped;
  }

  /**
   * Ends the role, fails its waiters and notifies the listeners a last time. The log stays open.
   */
  public final void stop() {
    if (!stopped) {
      stopped = true;
      context.writeBack().remove(this);
      onStopped();
      notifyListeners();
    }
  }

  /** The role has ended. */
  abstract void onStopped();

  /** Stops and closes the log without syncing it. */
  @Override
  public final void close() throws IOException {
    stop();
    log.close(false);
  }
}
