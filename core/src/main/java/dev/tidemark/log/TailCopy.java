package dev.tidemark.log;

import dev.tidemark.env.Background;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.FileSlice;
import dev.tidemark.env.LogFile;
import dev.tidemark.protocol.BatchHeader;
import dev.tidemark.protocol.EpochMarker;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Looks through what a truncation is about to remove, and copies the first of it into a file beside
 * the log: raw batches, as in a segment. It goes part by part, so that nobody waits for the whole:
 * the shard that owns the log finds a part, the background takes it in.
 */
public final class TailCopy {
  /** The name of the list of such files. */
  public static final String LIST = FileNames.LOST_TAILS;

  private static final int PART_BYTES = 1 << 20;

  private final PartitionLog log;
  private final Directory folder;
  private final String name;
  private final long highWatermark;
  private final long maxBytes;
  private final BatchHeader header = new BatchHeader();
  private long nextOffset;
  private long firstOffset = -1;
  private long lastOffset;
  private int firstEpoch;
  private int lastEpoch;
  private long records;
  private long recordsBelow;
  private long bytes;
  private long keptBytes;
  private boolean full;
  private boolean hasData;

  /**
   * A copy that has not begun, of what {@link PartitionLog#truncateTo} would remove.
   *
   * @param offset where the log is about to be cut
   * @param leaderEpoch of the leader that has it cut
   * @param highWatermark what is below it is counted apart
   * @param maxBytes so much is copied, in whole batches
   */
  public TailCopy(
      PartitionLog log, long offset, int leaderEpoch, long highWatermark, long maxBytes) {
    this.log = log;
    this.folder = log.folder();
    this.nextOffset = Math.max(offset, log.logStartOffset());
    this.name = FileNames.of(nextOffset, "-" + leaderEpoch + FileNames.LOST_TAIL);
    this.highWatermark = highWatermark;
    this.maxBytes = maxBytes;
  }

  /** True for the list and the files of removed batches. */
  public static boolean isKept(String fileName) {
    return fileName.equals(LIST) || fileName.endsWith(FileNames.LOST_TAIL);
  }

  /** The file that {@link #finish} leaves, if anything is kept. */
  public String fileName() {
    return name;
  }

  private String unfinishedName() {
    return name + FileNames.TEMPORARY;
  }

  /** Runs {@code action} once {@link #nextPart} would not wait for the disk. */
  public void whenNextPartIsCached(Background background, Runnable action) {
    Prefetch.before(log, nextOffset, PART_BYTES, background, action);
  }

  /** The next part, for {@link #take}; null at the end. On the shard that owns the log. */
  public @Nullable FileSlice nextPart() throws IOException {
    if (nextOffset >= log.logEndOffset()) {
      return null;
    }
    try {
      LogRead read = log.read(nextOffset, PART_BYTES, true, log.logEndOffset());
      nextOffset = read.nextOffset();
      return read.slice(); // null: a gap up to the end
    } catch (OffsetOutOfRange e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /** Takes a part in and releases it. Blocks. */
  public void take(FileSlice part) throws IOException {
    ByteBuffer batches = ByteBuffer.allocate(part.length());
    try {
      part.read(batches, 0);
    } finally {
      part.release();
    }
    int keep = note(batches.flip());
    if (keep > 0) {
      try (LogFile file = folder.open(unfinishedName(), OpenMode.READ_WRITE)) {
        file.truncate(keptBytes);
        file.write(batches.limit(keep).position(0), keptBytes);
      }
      keptBytes += keep;
    }
  }

  /** Counts batches; returns how many bytes of them are to be kept. */
  private int note(ByteBuffer batches) throws CorruptLog {
    int keep = 0;
    int at = 0;
    while (at < batches.limit()) {
      int left = batches.limit() - at;
      if (left < BatchHeader.SIZE
          || header.wrap(batches, at).sizeInBytes() < BatchHeader.SIZE
          || header.sizeInBytes() > left) {
        throw new CorruptLog("the tail of " + log.id() + " has a batch with an invalid length");
      }
      int size = (int) header.sizeInBytes();
      note(size);
      at += size;
      full |= keptBytes + at > maxBytes;
      keep = full ? keep : at;
    }
    return keep;
  }

  private void note(int size) {
    if (firstOffset < 0) {
      firstOffset = header.baseOffset();
      firstEpoch = header.leaderEpoch();
    }
    lastOffset = header.lastOffset();
    lastEpoch = header.leaderEpoch();
    bytes += size;
    if (!EpochMarker.is(header)) {
      hasData = true;
      records += header.recordCount();
      recordsBelow +=
          Math.min(header.recordCount(), Math.max(0, highWatermark - header.baseOffset()));
    }
  }

  /**
   * Makes what was taken in durable. Blocks.
   *
   * @return null when there is nothing to remove but epoch markers; there is no file then
   */
  public @Nullable RemovedTail finish() throws IOException {
    if (!hasData) {
      abandon();
      return null;
    }
    if (keptBytes > 0) {
      folder.syncFile(unfinishedName());
      folder.rename(unfinishedName(), name);
      folder.sync();
    }
    return new RemovedTail(
        firstOffset, lastOffset, firstEpoch, lastEpoch, records, recordsBelow, bytes, keptBytes);
  }

  /** Whether an earlier copy has kept all records that were taken in here. */
  public boolean isContainedIn(RemovedTail earlier) {
    return earlier.keptBytes() == earlier.bytes()
        && firstOffset == earlier.firstOffset()
        && firstEpoch == earlier.firstEpoch()
        && lastOffset <= earlier.lastOffset()
        && lastEpoch <= earlier.lastEpoch();
  }

  /** Deletes what was copied so far: the log is not cut. Blocks. */
  public void abandon() throws IOException {
    folder.delete(unfinishedName());
  }
}
