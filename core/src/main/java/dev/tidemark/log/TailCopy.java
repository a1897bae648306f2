package dev.tidemark.log;

import dev.tidemark.env.Background;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.FileSlice;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import dev.tidemark.log.common.LogRead;
import dev.tidemark.log.common.RemovedTail;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.protocol.batch.EpochMarker;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Scans the batches that a truncation is about to remove, and saves them, up to a size limit, as a
 * lost tail: a file of raw batches in the partition directory. The copy proceeds in parts, so that
 * it blocks no thread for long: the log's shard finds each part, and a background thread copies it.
 */
public final class TailCopy {
  /** The name of the file that lists the lost tails. */
  public static final String LIST = FileNames.LOST_TAILS;

  private static final int PART_BYTES = 1 << 20;

  /** A copy leaves a tenth of its size free, up to this, for the disk's other logs. */
  private static final long MAX_HEADROOM_BYTES = 64 << 20;

  private final PartitionLog log;
  private final Directory dir;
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
  private long bytesLeft;
  private long awaitedFreeBytes;
  private boolean full;
  private boolean hasData;

  /**
   * Prepares a copy of the batches that {@link LogTruncation#truncateTo} would remove.
   *
   * @param offset the truncation offset
   * @param leaderEpoch the epoch of the leader that causes the truncation
   * @param highWatermark records below it are counted separately
   * @param maxBytes the limit for the saved batches
   */
  public TailCopy(
      PartitionLog log, long offset, int leaderEpoch, long highWatermark, long maxBytes) {
    this.log = log;
    this.dir = log.dir();
    this.nextOffset = Math.max(offset, log.logStartOffset());
    this.name = FileNames.of(nextOffset, "-" + leaderEpoch + FileNames.LOST_TAIL);
    this.highWatermark = highWatermark;
    this.maxBytes = maxBytes;
  }

  /** Whether the file is a lost tail or the list of them. */
  public static boolean isLostTailFile(String fileName) {
    return fileName.equals(LIST) || fileName.endsWith(FileNames.LOST_TAIL);
  }

  /** The file that {@link #finish} creates, if any batch is saved. */
  public String fileName() {
    return name;
  }

  private String temporaryName() {
    return name + FileNames.TEMPORARY;
  }

  /** Runs {@code action} once {@link #nextPart} would not wait for the disk. */
  public void whenNextPartIsCached(Background background, Runnable action) {
    Prefetch.before(log, nextOffset, PART_BYTES, background, action);
  }

  /** The next part for {@link #copyPart}, or null at the end. Call on the log's shard. */
  public @Nullable FileSlice nextPart() throws IOException {
    if (nextOffset >= log.logEndOffset()) {
      return null;
    }
    try {
      bytesLeft = log.lookups().bytesBetween(nextOffset, log.logEndOffset());
      LogRead read = log.read(nextOffset, PART_BYTES, true, log.logEndOffset());
      nextOffset = read.nextOffset();
      return read.slice(); // null if only an offset gap remains
    } catch (LogOffsetOutOfRangeException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /** Copies a part and releases it. Blocks. */
  public void copyPart(FileSlice part) throws IOException {
    ByteBuffer batches = ByteBuffer.allocate(part.length());
    try {
      part.read(batches, 0);
    } finally {
      part.release();
    }
    int keep = count(batches.flip());
    if (keep > 0) {
      requireSpace(Math.min(bytesLeft, maxBytes - keptBytes));
      try (LogFile file = dir.open(temporaryName(), OpenMode.READ_WRITE)) {
        file.truncate(keptBytes);
        file.write(batches.limit(keep).position(0), keptBytes);
      }
      keptBytes += keep;
    }
  }

  /** Runs before each part, since other copies and appends take space meanwhile. */
  private void requireSpace(long bytesToSave) throws IOException {
    long neededBytes = bytesToSave + Math.min(bytesToSave / 10, MAX_HEADROOM_BYTES);
    long usableBytes = dir.usableBytes();
    if (usableBytes < neededBytes) {
      awaitedFreeBytes = keptBytes + neededBytes;
      // The first words make this a Shortage.DISK_SPACE.
      throw new IOException(
          "No space left for a lost tail in %s: it needs %d free bytes, and the volume has %d"
              .formatted(dir.path(), neededBytes, usableBytes));
    }
  }

  /** The free space that another attempt needs, if this one has found too little; otherwise 0. */
  public long awaitedFreeBytes() {
    return awaitedFreeBytes;
  }

  /** Counts the batches, and returns how many of their bytes to save. */
  private int count(ByteBuffer batches) throws CorruptLogException {
    int keep = 0;
    int at = 0;
    while (at < batches.limit()) {
      int left = batches.limit() - at;
      if (left < BatchHeader.SIZE
          || header.wrap(batches, at).sizeInBytes() < BatchHeader.SIZE
          || header.sizeInBytes() > left) {
        throw new CorruptLogException(
            "the tail of " + log.id() + " has a batch with an invalid length");
      }
      int size = (int) header.sizeInBytes();
      count(size);
      at += size;
      full |= keptBytes + at > maxBytes;
      keep = full ? keep : at;
    }
    return keep;
  }

  private void count(int size) {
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
   * Makes the copy durable. Blocks.
   *
   * @return null if the tail has only epoch markers, in which case no file is created
   */
  public @Nullable RemovedTail finish() throws IOException {
    if (!hasData) {
      abandon();
      return null;
    }
    if (keptBytes > 0) {
      dir.syncFile(temporaryName());
      dir.rename(temporaryName(), name);
      dir.sync();
    }
    return new RemovedTail(
        firstOffset, lastOffset, firstEpoch, lastEpoch, records, recordsBelow, bytes, keptBytes);
  }

  /** Whether an earlier copy has saved all records of this one. */
  public boolean isContainedIn(RemovedTail earlier) {
    return earlier.keptBytes() == earlier.bytes()
        && firstOffset == earlier.firstOffset()
        && firstEpoch == earlier.firstEpoch()
        && lastOffset <= earlier.lastOffset()
        && lastEpoch <= earlier.lastEpoch();
  }

  /** Deletes the partial copy. Blocks. */
  public void abandon() throws IOException {
    dir.delete(temporaryName());
  }
}
