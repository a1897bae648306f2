package dev.tidemark.log;

import static java.util.Objects.requireNonNull;

import dev.tidemark.log.journal.JournalEntry;
import dev.tidemark.log.journal.MarkFiles;
import dev.tidemark.log.segment.Segment;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** One log's use of a {@link Journal}: its mark, and which appends the journal may take. */
final class JournaledAppends {
  private final PartitionLog log;
  private final Journal journal;
  private @Nullable JournalMark mark;
  private boolean expectsSyncs;

  /**
   * What one flush does to the log's marks.
   *
   * @param ended the mark to end
   * @param started the mark to create
   * @param current the mark whose segment the flush makes durable up to {@code segmentBytes}
   */
  record MarkChange(
      @Nullable JournalMark ended,
      @Nullable JournalMark started,
      @Nullable JournalMark current,
      int segmentBytes) {
    static final MarkChange NONE = new MarkChange(null, null, null, 0);

    boolean changesFiles() {
      return ended != null || started != null;
    }

    void onSynced() {
      if (current != null) {
        current.onDurable(segmentBytes);
      }
    }
  }

  JournaledAppends(PartitionLog log, Journal journal) {
    this.log = log;
    this.journal = journal;
  }

  void expectSyncs() {
    expectsSyncs = true;
  }

  private boolean syncsOften() {
    return expectsSyncs || log.config().syncBeforeAck();
  }

  /** Ends and starts marks for a flush that is being prepared, before it takes any segment. */
  MarkChange onFlush() {
    Segment active = log.state().segments.active();
    JournalMark ended = mark != null && mark.hasEnded() ? mark : null;
    JournalMark started = null;
    if (mark == null || ended != null) {
      boolean isNeeded = syncsOften() && active.isDirty() && !log.isClosedOrFailed();
      started = isNeeded ? journal.newMark(log) : null;
      mark = started;
    }
    return new MarkChange(ended, started, mark, active.size());
  }

  /**
   * The mark to end before a segment is created, or null. If the segment reuses the name of the
   * mark's segment, a replay before the next flush would fill it with that segment's records.
   */
  @Nullable String markReusedBy(long baseOffset) {
    return mark != null && mark.segment.baseOffset() == baseOffset ? mark.fileName() : null;
  }

  /** Syncs what the journal has of this log, and ends its mark. Blocks. */
  void onClosing() throws IOException {
    if (mark != null) {
      mark.segment.syncIfKeptOpen();
      MarkFiles.end(log.dir(), mark.fileName());
      mark = null;
    }
  }

  boolean offer(Journal.Listener listener) {
    return isJournalable() && journal.offer(log, listener);
  }

  /**
   * Whether the log has new batches, and copying them would do all that a flush does for recovery.
   * Recovery rebuilds the leader epochs and the active segment's indexes, but no other file.
   */
  private boolean isJournalable() {
    return mark != null
        && mark.durableBytes() >= 0
        && !mark.hasEnded()
        && mark.durableBytes() < mark.segment.size()
        && syncsOften()
        && !log.isClosedOrFailed()
        && log.state().flushes.areOnlyBatchesUnsynced();
  }

  /** The batches that are not durable yet; null if there are none or they need a flush. */
  @Nullable JournalEntry nextEntry() {
    if (mark == null || !isJournalable()) {
      return null;
    }
    int position = mark.durableBytes();
    Segment segment = mark.segment;
    return new JournalEntry(
        log.id(),
        mark.token,
        segment.baseOffset(),
        position,
        segment.size() - position,
        log.logEndOffset());
  }

  /** Starts to copy the {@link #nextEntry}. */
  JournalCopy copy(JournalEntry entry) throws IOException {
    log.activity().touch();
    JournalCopy copy = new JournalCopy(requireNonNull(mark), entry);
    log.state().flushes.onJournaling();
    return copy;
  }

  /**
   * Updates the log after its entry was synced. Returns false if it has changed too much for that.
   */
  static boolean onDurable(JournalCopy copy) {
    JournalMark mark = copy.mark;
    if (mark.hasEnded() || mark.log.isClosedOrFailed()) {
      return false;
    }
    mark.onDurable(copy.entry.position() + copy.entry.length());
    mark.log.state().flushes.onJournaled(copy.entry.endOffset());
    return true;
  }
}
