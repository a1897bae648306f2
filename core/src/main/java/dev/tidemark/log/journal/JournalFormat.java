package dev.tidemark.log.journal;

import dev.tidemark.env.LogFile;
import dev.tidemark.log.file.FileNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The layout of a journal file: a {@link Header} and a {@link MinSize} in the first block, and then
 * frames in any order. A frame is a {@link Frame} header followed by {@link JournalEntry entries}.
 * It starts at a block boundary, so that a torn write cannot damage an earlier frame. Numbers are
 * big-endian.
 */
public final class JournalFormat {
  public static final int BLOCK_BYTES = 4096;
  public static final int MAX_FRAME_BYTES = 1 << 20;

  /** Has a dot before the shard's index, since a dash would make it a partition's name. */
  public static final String FILE_PREFIX = FileNames.TIDEMARK_PREFIX + "journal.";

  /** A frame starts with the file's id and a CRC of all that follows. */
  private static final int CRC_AT = Long.BYTES;

  private static final int CRC_COVERS_FROM = CRC_AT + Integer.BYTES;

  private JournalFormat() {}

  public static int alignedUp(int bytes) {
    return (bytes + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES;
  }

  private static int crcOf(ByteBuffer bytes, int from, int to) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.slice(from, to - from));
    return (int) crc.getValue();
  }

  /**
   * The start of a journal file, which never changes.
   *
   * @param fileId a random number that starts each frame, so that no record can pass for a frame
   * @param files how many journal files the log directory has
   */
  public record Header(long fileId, int files) {
    static final int BYTES = Long.BYTES + 2 * Integer.BYTES;

    public byte[] encode() {
      ByteBuffer bytes = ByteBuffer.allocate(BYTES).putLong(fileId).putInt(files);
      return bytes.putInt(crcOf(bytes, 0, bytes.position())).array();
    }

    /** Returns null if the bytes are damaged. */
    static @Nullable Header parse(ByteBuffer bytes) {
      if (bytes.limit() < BYTES) {
        return null;
      }
      Header header = new Header(bytes.getLong(0), bytes.getInt(Long.BYTES));
      return bytes.slice(0, BYTES).equals(ByteBuffer.wrap(header.encode())) ? header : null;
    }
  }

  /**
   * The size that the file is known to have, which reveals a shortened one. It is apart from the
   * header because it is overwritten, and so may be damaged by a failed write.
   */
  public record MinSize(long bytes) {
    public static final int END = Header.BYTES + Long.BYTES + Integer.BYTES;
    public static final MinSize EMPTY = new MinSize(END);

    public ByteBuffer encode() {
      ByteBuffer field = ByteBuffer.allocate(END - Header.BYTES).putLong(bytes);
      return field.putInt(crcOf(field, 0, Long.BYTES)).flip();
    }

    /** Reads the field from the start of a file. One that is damaged counts as {@link #EMPTY}. */
    static MinSize parse(ByteBuffer file) {
      if (file.limit() < END) {
        return EMPTY;
      }
      MinSize size = new MinSize(file.getLong(Header.BYTES));
      return size.encode().equals(file.slice(Header.BYTES, END - Header.BYTES)) ? size : EMPTY;
    }

    public void writeTo(LogFile file) throws IOException {
      file.write(encode(), Header.BYTES);
    }

    /** Durably truncates the file to this size, which needs no free space. */
    public void shorten(LogFile file) throws IOException {
      writeTo(file);
      file.sync();
      file.truncate(bytes);
      file.sync();
    }
  }

  /**
   * The header of a frame. Its last two fields let a replay tell damage from an interrupted write.
   *
   * @param length the size of the header and the entries, without padding
   * @param number counts the frames
   * @param firstNeeded the frames below this number are in synced segments, and may be overwritten
   * @param syncedBelow the frames below this number were synced before this one was written
   */
  public record Frame(int length, long number, long firstNeeded, long syncedBelow) {
    public static final int BYTES = CRC_COVERS_FROM + Integer.BYTES + 3 * Long.BYTES;

    /** Writes the header before the entries, which {@code frame} must already have. */
    public void seal(ByteBuffer frame, long fileId) {
      ByteBuffer header = frame.slice(0, BYTES).putLong(fileId).putInt(0).putInt(length);
      header.putLong(number).putLong(firstNeeded).putLong(syncedBelow);
      header.putInt(CRC_AT, crcOf(frame, CRC_COVERS_FROM, length));
    }

    /** The frame at the start of {@code bytes}; null if there is none, or it is incomplete. */
    public static @Nullable Frame parse(ByteBuffer bytes, long fileId) {
      if (bytes.limit() < BYTES || bytes.getLong(0) != fileId) {
        return null;
      }
      ByteBuffer fields = bytes.slice(CRC_COVERS_FROM, BYTES - CRC_COVERS_FROM);
      int length = fields.getInt();
      if (length < BYTES
          || length > bytes.limit()
          || crcOf(bytes, CRC_COVERS_FROM, length) != bytes.getInt(CRC_AT)) {
        return null;
      }
      return new Frame(length, fields.getLong(), fields.getLong(), fields.getLong());
    }
  }
}
