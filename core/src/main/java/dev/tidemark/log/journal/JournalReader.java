package dev.tidemark.log.journal;

import static dev.tidemark.log.journal.JournalFormat.BLOCK_BYTES;
import static dev.tidemark.log.journal.JournalFormat.MAX_FRAME_BYTES;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.journal.JournalFormat.Frame;
import dev.tidemark.log.journal.JournalFormat.Header;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the needed entries of one journal file, in the order in which they were written. It looks
 * for frames in every block, so that a damaged frame hides no later one. Blocks.
 */
final class JournalReader {
  private static final int WINDOW_BYTES = 4 * MAX_FRAME_BYTES;

  private final LogFile file;
  private final long fileBytes;
  private final ByteBuffer window;
  private long windowStart;

  /** Receives an entry, whose batches are valid only during the call. */
  interface Visitor {
    void visit(JournalEntry entry, ByteBuffer batches) throws IOException;
  }

  /**
   * What a file has shown.
   *
   * @param files how many journal files there should be; 0 if unknown
   * @param damage what is wrong with it, beyond an interrupted last write; or null
   */
  record Result(int files, @Nullable String damage) {}

  private record Found(Frame frame, long position) {}

  private JournalReader(LogFile file) throws IOException {
    this.file = file;
    this.fileBytes = file.size();
    this.window = ByteBuffer.allocate((int) Math.min(WINDOW_BYTES, fileBytes)).limit(0);
  }

  static Result read(Directory logDir, String name, Visitor visitor) throws IOException {
    try (LogFile file = logDir.open(name, Directory.OpenMode.READ)) {
      return new JournalReader(file).read(visitor);
    }
  }

  private Result read(Visitor visitor) throws IOException {
    Header header = Header.parse(bytesAt(0));
    if (header == null) {
      return new Result(0, file.path() + " has a damaged header");
    }
    long minBytes = JournalFormat.MinSize.parse(bytesAt(0)).bytes();
    List<Found> frames = findFrames(header.fileId());
    long expected = frames.stream().mapToLong(one -> one.frame().firstNeeded()).max().orElse(0);
    long syncedBelow = frames.stream().mapToLong(one -> one.frame().syncedBelow()).max().orElse(0);
    long firstNeeded = expected;
    String damage =
        fileBytes < minBytes
            ? "%s has %d of its %d bytes".formatted(file.path(), fileBytes, minBytes)
            : null;
    for (Found found : frames) {
      Frame frame = found.frame();
      if (frame.number() < firstNeeded) {
        continue;
      }
      if (frame.number() > expected && expected < syncedBelow) {
        damage = "%s is damaged before position %d".formatted(file.path(), found.position());
      }
      expected = frame.number() + 1;
      visitEntries(found, header.fileId(), visitor);
    }
    return new Result(header.files(), damage);
  }

  /** All intact frames, by number. Those of a failed write may share numbers with later ones. */
  private List<Found> findFrames(long fileId) throws IOException {
    List<Found> frames = new ArrayList<>();
    long position = BLOCK_BYTES;
    while (position < fileBytes) {
      Frame frame = Frame.parse(bytesAt(position), fileId);
      if (frame != null) {
        frames.add(new Found(frame, position));
      }
      position += frame == null ? BLOCK_BYTES : JournalFormat.alignedUp(frame.length());
    }
    frames.sort(Comparator.comparingLong(found -> found.frame().number()));
    return frames;
  }

  private void visitEntries(Found found, long fileId, Visitor visitor) throws IOException {
    ByteBuffer bytes = bytesAt(found.position());
    // While the broker runs, a frame that is no longer needed may have been overwritten meanwhile.
    if (!found.frame().equals(Frame.parse(bytes, fileId))) {
      return;
    }
    bytes.limit(found.frame().length()).position(Frame.BYTES);
    while (bytes.hasRemaining()) {
      JournalEntry entry = JournalEntry.readFrom(bytes);
      visitor.visit(entry, bytes.slice(bytes.position(), entry.length()));
      bytes.position(bytes.position() + entry.length());
    }
  }

  /** The bytes from {@code position} on: enough for any frame, or all up to the file's end. */
  private ByteBuffer bytesAt(long position) throws IOException {
    long end = Math.min(fileBytes, position + MAX_FRAME_BYTES);
    if (position < windowStart || end > windowStart + window.limit()) {
      file.read(window.clear(), position);
      window.flip();
      windowStart = position;
    }
    int at = (int) (position - windowStart);
    return window.slice(at, window.limit() - at);
  }
}
