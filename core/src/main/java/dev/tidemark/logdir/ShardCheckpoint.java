package dev.tidemark.logdir;

import dev.tidemark.env.Background;
import dev.tidemark.env.Reply;
import dev.tidemark.log.LogSummary;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.LogId;
import dev.tidemark.shard.Failures;
import dev.tidemark.shard.ShardPlacement.Share;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One data shard's share of a log directory's checkpoint files. Writes reach the disk in the order
 * of the calls. Owned by that shard; every callback runs on it, and receives the failure or null.
 *
 * <p>A log is truncated only after its checkpointed offsets have been lowered. A checkpoint that is
 * collected between the lowering and the truncation still has the longer log's offsets and would
 * undo the lowering, so its entries are capped at the same end offset.
 */
public final class ShardCheckpoint {
  /**
   * The maximum number of {@link #lower} calls that are combined into one write. Their truncations
   * then all run in one shard event.
   */
  private static final int MAX_BATCH = 128;

  private final LogDirectory logDir;
  private final CheckpointFiles files;
  private final Share share;
  private final Background queues;
  private final ArrayDeque<Lowering> waiting = new ArrayDeque<>(0);
  private Map<LogId, CheckpointLimit> inFlight = Map.of();
  private Consumer<LogId> editListener = id -> {};

  private record Lowering(LogId id, CheckpointLimit limit, Consumer<@Nullable Throwable> done) {}

  private interface Write {
    void run(Map<LogId, CheckpointLimit> limits) throws IOException;
  }

  /** {@code queues} are the directory's {@linkplain LogDirWork#shared shared queues}. */
  public ShardCheckpoint(LogDirectory logDir, Share share, Background queues) {
    this.logDir = logDir;
    this.files = logDir.checkpoint();
    this.share = share;
    this.queues = queues;
  }

  /** The checkpoint entry of a log that has just been opened, or null. */
  public LogDirCheckpoint.@Nullable Entry entry(LogId id) {
    return logDir.checkpointEntry(id);
  }

  /** Whether the checkpoint that was read at startup is from a clean shutdown. */
  public boolean isFromCleanShutdown() {
    return logDir.cleanShutdown();
  }

  /** False until {@link #writeAll} has succeeded, and again after the file was lost. */
  public boolean isComplete() {
    return files.isComplete(share);
  }

  /**
   * Replaces the listener that is notified of each log whose entry is added, lowered or removed. An
   * entry that was collected before such an edit is stale and must not be written.
   */
  public void onEdit(Consumer<LogId> listener) {
    editListener = listener;
  }

  public void writeAll(List<LogDirCheckpoint.Entry> entries, Consumer<@Nullable Throwable> done) {
    submit(limits -> files.writeAll(share, entries, limits), done);
  }

  public void writeChanges(
      List<LogId> gone, List<LogDirCheckpoint.Entry> entries, Consumer<@Nullable Throwable> done) {
    submit(limits -> files.writeChanges(gone, entries, limits), done);
  }

  /** Adds a log that is about to arrive from another log directory. */
  public void add(LogDirCheckpoint.Entry entry, Consumer<@Nullable Throwable> done) {
    editListener.accept(entry.id());
    submit(limits -> files.add(entry), done);
  }

  /** See {@link CleanerCheckpoint#update}. */
  public void writeCleaned(LogId id, long offset, Consumer<@Nullable Throwable> done) {
    submit(limits -> CleanerCheckpoint.update(logDir, id, offset), done);
  }

  /**
   * Lowers the log's checkpointed offsets to {@code endOffset}. Truncate the log within {@code
   * done}.
   */
  public void lower(LogId id, long endOffset, Consumer<@Nullable Throwable> done) {
    lower(id, endOffset, endOffset, done);
  }

  /** Likewise, but lowers the log start offset only to {@code startOffset}. */
  public void lower(
      LogId id, long startOffset, long endOffset, Consumer<@Nullable Throwable> done) {
    lower(id, new CheckpointLimit(startOffset, endOffset), done);
  }

  private void lower(LogId id, CheckpointLimit limit, Consumer<@Nullable Throwable> done) {
    waiting.add(new Lowering(id, limit, done));
    lowerNext();
  }

  /**
   * Lowers the checkpoint of a log that has opened shorter than it was. New records will take the
   * lost offsets, and the old high watermark and summary would apply to them after the next crash.
   * Serve the log within {@code done}, which runs immediately if the log is long enough.
   *
   * @param formerEndOffset the log end offset when this process closed the log, or 0
   */
  public void lowerToEndOf(
      PartitionLog opened, long formerEndOffset, Consumer<@Nullable Throwable> done) {
    LogDirCheckpoint.Entry entry = entry(opened.id());
    LogSummary summary = entry == null ? null : entry.summary();
    long knownEndOffset =
        summary == null ? logDir.checkpointedHighWatermark(opened.id()) : summary.logEndOffset();
    if (Math.max(knownEndOffset, formerEndOffset) > opened.logEndOffset()) {
      lower(opened.id(), opened.logEndOffset(), done);
    } else {
      done.accept(null);
    }
  }

  /**
   * Removes a log that leaves the directory, so that the next startup does not report it as
   * missing.
   */
  public void forget(LogId id, Consumer<@Nullable Throwable> done) {
    lower(id, CheckpointLimit.GONE, done);
  }

  private void lowerNext() {
    if (!inFlight.isEmpty() || waiting.isEmpty()) {
      return;
    }
    List<Lowering> batch = new ArrayList<>();
    Map<LogId, CheckpointLimit> limits = new LinkedHashMap<>();
    while (batch.size() < MAX_BATCH && !waiting.isEmpty()) {
      Lowering lowering = waiting.remove();
      batch.add(lowering);
      limits.merge(lowering.id(), lowering.limit(), CheckpointLimit::min);
    }
    inFlight = limits;
    submit(
        files::lower,
        failure -> {
          limits.keySet().forEach(editListener);
          complete(batch, failure);
        });
  }

  /** A bug in one log's truncation must not leave the directory's other logs waiting. */
  private void complete(List<Lowering> batch, @Nullable Throwable failure) {
    try {
      Failures.notifyEach(batch, lowering -> lowering.done().accept(failure));
    } finally {
      inFlight = Map.of();
      lowerNext();
    }
  }

  private void submit(Write write, Consumer<@Nullable Throwable> done) {
    Map<LogId, CheckpointLimit> limits = inFlight;
    queues.run(
        LogDirWork.CHECKPOINTS,
        () -> {
          write.run(limits);
          return limits;
        },
        Reply.whenDone(done));
  }
}
