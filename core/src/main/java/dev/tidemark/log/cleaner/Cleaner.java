package dev.tidemark.log.cleaner;

import dev.tidemark.log.manifest.LogEdit;
import dev.tidemark.log.manifest.LogEditor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One compaction pass over one log, in bounded steps. It first builds the offset map of the dirty
 * section, and then rewrites all segments up to the section's end without the superseded records.
 * Steps run one at a time in the background. Between steps, the shard swaps in each finished
 * segment ({@code Compaction#onStep}).
 */
public final class Cleaner {
  /** Rewritten batches can grow, and a segment cannot exceed 2 GiB. */
  private static final int MAX_GROUP_BYTES = 1 << 30;

  private final CleaningPlan plan;
  private final CleanerBounds bounds;
  private final LogEditor manifest;
  private final BatchReader reader;
  private final OffsetMap map;
  private final KeyScan scan;
  private final CleanedTransactions transactions;
  private final Deque<List<CleaningPlan.Source>> groups = new ArrayDeque<>();
  private long bytesWritten;
  private @Nullable SourceCheck check;
  private boolean scanned;
  private boolean finished;
  private @Nullable SegmentRewrite rewrite;
  private @Nullable CleanedSegment ready;

  public Cleaner(CleaningPlan plan, CleanerBounds bounds, LogEditor manifest) {
    this.plan = plan;
    this.manifest = manifest;
    this.bounds = bounds;
    this.reader = new BatchReader(bounds.ioBufferBytes(), plan.rules());
    this.map = new OffsetMap(maxKeys(plan, bounds), bounds.loadFactor());
    this.scan = new KeyScan(plan, map, reader);
    this.transactions = new CleanedTransactions(plan.aborted());
  }

  /**
   * Sizes the offset map. A section has no more keys than offsets, so a small one needs little
   * memory.
   */
  private static int maxKeys(CleaningPlan plan, CleanerBounds bounds) {
    long fit =
        (long) ((double) bounds.dedupeBufferBytes() / OffsetMap.ENTRY_BYTES * bounds.loadFactor());
    long offsets = plan.endOffset() - plan.firstDirtyOffset();
    return (int) Math.max(1, Math.min(Math.min(fit, offsets), Integer.MAX_VALUE / 32));
  }

  /** The result of a step. */
  public enum Progress {
    /** More steps must follow. */
    MORE,
    /** The sources were read without damage. The mark must be decided before the next step. */
    SCANNED,
    /** The next segment lacks tombstones or markers, which the manifest must show first. */
    PURGED,
    /** A segment is ready to be swapped in, and more steps must follow. */
    SEGMENT_READY,
    /** The pass is complete. */
    DONE
  }

  /** Reads about {@code maxBytes} and writes at most as much. Blocks. */
  public Progress step(int maxBytes) throws IOException {
    try {
      return stepOrThrow(maxBytes);
    } catch (UncheckedIOException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  private Progress stepOrThrow(int maxBytes) throws IOException {
    if (ready != null) {
      manifest.commit(); // the purge

      return Progress.SEGMENT_READY;
    }
    if (!scanned) {
      return scan(maxBytes);
    }
    if (rewrite == null) {
      manifest.commit(); // the mark and the log start offset
    }
    SegmentRewrite current = finished ? null : rewrite;
    if (current == null) {
      List<CleaningPlan.Source> next = groups.poll();
      if (next == null) {
        // Makes the swaps durable. Otherwise a crash could bring back old segments below the
        // cleaner offset, and their records would outlive the tombstones that delete them.
        plan.dir().sync();
        return Progress.DONE;
      }
      current =
          new SegmentRewrite(
              plan, next, map, scan.endOffset(), reader, transactions, bounds.ioBufferBytes());
      rewrite = current;
      finished = false;
      current.start();
    }
    if (current.step(maxBytes)) {
      return Progress.MORE;
    }
    CleanedSegment written = current.finish();
    ready = written;
    bytesWritten += written.summary().size();
    finished = true;
    return current.purge().removedEndOffset() > 0 ? Progress.PURGED : Progress.SEGMENT_READY;
  }

  private Progress scan(int maxBytes) throws IOException {
    if (check == null) {
      if (scan.step(maxBytes)) {
        return Progress.MORE;
      }
      check =
          new SourceCheck(
              plan.dir(),
              plan.sources().stream()
                  .filter(one -> plan.checksSources() && !isScanned(one))
                  .toList(),
              reader);
    }
    if (check.step(maxBytes)) {
      return Progress.MORE;
    }
    scanned = true;
    groupSegments();
    return Progress.SCANNED;
  }

  private boolean isScanned(CleaningPlan.Source source) {
    return plan.firstDirtyOffset() < source.endOffset() && source.endOffset() <= scan.endOffset();
  }

  public CleaningPlan plan() {
    return plan;
  }

  /** Groups adjacent segments that fit into one. */
  private void groupSegments() {
    List<CleaningPlan.Source> group = new ArrayList<>();
    long bytes = 0;
    for (CleaningPlan.Source source : plan.sources()) {
      if (source.baseOffset() >= scan.endOffset()) {
        break;
      }
      boolean fits =
          group.isEmpty()
              || (bytes + source.size() <= Math.min(plan.config().segmentBytes(), MAX_GROUP_BYTES)
                  && source.endOffset() - 1 - group.get(0).baseOffset() <= Integer.MAX_VALUE);
      if (!fits) {
        groups.add(group);
        group = new ArrayList<>();
        bytes = 0;
      }
      group.add(source);
      bytes += source.size();
    }
    if (!group.isEmpty()) {
      groups.add(group);
    }
  }

  /** Call after {@link Progress#PURGED}. */
  public LogEdit purge() {
    return Objects.requireNonNull(rewrite).purge();
  }

  /** Call after {@link Progress#DONE}. */
  public LogEdit result(long nowMs) {
    return new LogEdit.FinishPass(scan.endOffset(), plan.purgedBelow(), nowMs);
  }

  /** The size of the segments that the pass rewrites. */
  public long sourceBytes() {
    return plan.sources().stream()
        .filter(one -> one.baseOffset() < scan.endOffset())
        .mapToLong(CleaningPlan.Source::size)
        .sum();
  }

  public CleanedSegment takeReady() {
    CleanedSegment segment = ready;
    if (segment == null) {
      throw new IllegalStateException("No segment of " + plan.id() + " is ready");
    }
    ready = null;
    return segment;
  }

  /** The abort marker whose missing index entry has failed a step, or -1. */
  public long unlistedAbortOffset() {
    return scan.unlistedAbortOffset();
  }

  public int truncations() {
    return plan.truncations();
  }

  public long bytesWritten() {
    return bytesWritten;
  }

  /** The source segments that have not been replaced yet. Call between steps. */
  public List<CleaningPlan.Source> remainingSources() {
    if (!scanned) {
      return plan.sources();
    }
    List<CleaningPlan.Source> remaining = new ArrayList<>();
    SegmentRewrite current = finished ? null : rewrite;
    if (current != null) {
      remaining.addAll(current.sources());
    }
    groups.forEach(remaining::addAll);
    return remaining;
  }

  /** The log's first dirty offset, once the pass is complete. */
  public long cleanEndOffset() {
    return scan.endOffset();
  }

  /** Deletes the files that were not swapped in. No step may follow. Blocks. */
  public void abandon() throws IOException {
    SegmentRewrite current = rewrite;
    rewrite = null;
    if (current != null) {
      current.abandon();
    }
  }
}
