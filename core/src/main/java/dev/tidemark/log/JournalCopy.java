package dev.tidemark.log;

import dev.tidemark.env.FileSlice;
import dev.tidemark.log.journal.JournalEntry;
import dev.tidemark.protocol.batch.BatchHeader;
import java.io.IOException;
import java.nio.ByteBuffer;

/** A log's newest batches on their way from the page cache into the journal. */
final class JournalCopy {
  final JournalMark mark;
  final JournalEntry entry;
  private final FileSlice batches;
  private boolean isCopied;

  /** Takes a slice, which {@link #release} must release. */
  JournalCopy(JournalMark mark, JournalEntry entry) throws IOException {
    this.mark = mark;
    this.entry = entry;
    this.batches = mark.segment.file().slice(entry.position(), entry.length());
    mark.segment.keepOpenUntilSynced();
  }

  /**
   * Adds the entry to a frame, on any thread. It is left out if the batches are unreadable or no
   * longer intact, as after a truncation or when the kernel has failed to write them and dropped
   * them. The log is then synced directly, which reports any such failure.
   */
  void addTo(ByteBuffer frame) {
    int start = frame.position();
    entry.writeTo(frame);
    ByteBuffer target = frame.slice(frame.position(), entry.length());
    try {
      isCopied = batches.read(target, 0) == entry.length() && areIntact(target);
    } catch (IOException e) {
      isCopied = false;
    }
    frame.position(isCopied ? frame.position() + entry.length() : start);
  }

  private static boolean areIntact(ByteBuffer bytes) {
    BatchHeader header = new BatchHeader();
    int at = 0;
    while (bytes.limit() - at >= BatchHeader.SIZE) {
      long size = header.wrap(bytes, at).sizeInBytes();
      if (size < BatchHeader.SIZE || size > bytes.limit() - at || !header.crcMatches()) {
        return false;
      }
      at += (int) size;
    }
    return at == bytes.limit();
  }

  boolean isCopied() {
    return isCopied;
  }

  void release() {
    batches.release();
  }
}
