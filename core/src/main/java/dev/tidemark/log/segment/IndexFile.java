package dev.tidemark.log.segment;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.FileSlice;
import dev.tidemark.env.LogFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * A file of sorted entries of fixed size. New entries are buffered and written in chunks, since a
 * lost index can be rebuilt from the log. Written entries are read in blocks, of which one is
 * cached. An idle index needs neither an open file nor heap.
 */
public final class IndexFile {
  private static final int INITIAL_TAIL_ENTRIES = 32;
  private static final int MAX_TAIL_ENTRIES = 512;
  private static final int UNKNOWN = -1;

  private static final int BLOCK_ENTRIES = 512;

  private final Directory dir;
  private final String name;
  private final int entryBytes;
  private int written = UNKNOWN;
  private @Nullable ByteBuffer tail;
  private @Nullable LogFile file;

  /** Caches the first entry of each block that a binary search has probed. */
  private @Nullable ByteBuffer firstEntries;

  private final BitSet cachedFirstEntries = new BitSet(1);
  private @Nullable ByteBuffer cachedBlock;
  private int cachedBlockNumber;

  IndexFile(Directory dir, String name, int entryBytes) {
    this.dir = dir;
    this.name = name;
    this.entryBytes = entryBytes;
  }

  String name() {
    return name;
  }

  int count() throws IOException {
    return written() + (tail == null ? 0 : tail.position() / entryBytes);
  }

  private int written() throws IOException {
    if (written == UNKNOWN) {
      written = dir.exists(name) ? Math.toIntExact(dir.size(name) / entryBytes) : 0;
    }
    return written;
  }

  /** Whether the file exists and has no partial entry. */
  boolean looksValid() throws IOException {
    return dir.exists(name) && hasWholeEntries();
  }

  private boolean hasWholeEntries() throws IOException {
    return dir.size(name) % entryBytes == 0;
  }

  /** A copy of the entries that are not in the file yet. */
  ByteBuffer copyUnwritten() {
    return tail == null
        ? ByteBuffer.allocate(0)
        : ByteBuffer.allocate(tail.position()).put(tail.duplicate().flip()).flip();
  }

  /** Returns the buffer into which the caller must put one new entry. */
  ByteBuffer add() throws IOException {
    written();
    ByteBuffer buffer = tail;
    if (buffer == null) {
      buffer = ByteBuffer.allocate(INITIAL_TAIL_ENTRIES * entryBytes);
    } else if (!buffer.hasRemaining()) {
      if (buffer.capacity() < MAX_TAIL_ENTRIES * entryBytes) {
        buffer = ByteBuffer.allocate(buffer.capacity() * 2).put(buffer.flip());
      } else {
        writeOut();
      }
    }
    tail = buffer;
    return buffer;
  }

  long longAt(int entry, int at) throws IOException {
    int inTail = entry - written();
    return inTail >= 0 && tail != null
        ? tail.getLong(inTail * entryBytes + at)
        : valueInFile(entry, at, true);
  }

  int intAt(int entry, int at) throws IOException {
    int inTail = entry - written();
    return inTail >= 0 && tail != null
        ? tail.getInt(inTail * entryBytes + at)
        : (int) valueInFile(entry, at, false);
  }

  private long valueInFile(int entry, int at, boolean isLong) throws IOException {
    ByteBuffer block = block(entry / BLOCK_ENTRIES);
    int index = entry % BLOCK_ENTRIES * entryBytes + at;
    return isLong ? block.getLong(index) : block.getInt(index);
  }

  /** Extracts the field by which entries are compared. */
  interface Key {
    long of(ByteBuffer entries, int index);
  }

  /**
   * Whether {@link #floor} would find its result among the buffered entries, without reading the
   * file.
   */
  boolean isInMemory(Key key, long target) {
    return tail != null && tail.position() > 0 && key.of(tail, 0) <= target;
  }

  /** The written entries, for a {@code Prefetch}; null if a search would not wait for the disk. */
  public @Nullable FileSlice sliceUnlessResident() throws IOException {
    int bytes = written() * entryBytes;
    return bytes == 0 || open().isResident(0, bytes) ? null : open().slice(0, bytes);
  }

  /** The last entry whose key is at most {@code target}, -1 without one. */
  int floor(Key key, long target) throws IOException {
    int inFile = written();
    int inTail = tail == null ? 0 : tail.position() / entryBytes;
    if (tail != null && inTail > 0 && key.of(tail, 0) <= target) {
      return inFile + floorIn(tail, inTail, key, target);
    }
    int low = 0;
    int high = (inFile - 1) / BLOCK_ENTRIES;
    if (inFile == 0) {
      return -1;
    }
    while (low <= high) {
      int middle = (low + high) >>> 1;
      if (key.of(firstOf(middle), middle * entryBytes) <= target) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    if (high < 0) {
      return -1;
    }
    int first = high * BLOCK_ENTRIES;
    int entries = Math.min(BLOCK_ENTRIES, inFile - first);
    return first + floorIn(block(high), entries, key, target);
  }

  private int floorIn(ByteBuffer entries, int count, Key key, long target) {
    int low = 0;
    int high = count - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      if (key.of(entries, middle * entryBytes) <= target) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return high;
  }

  /** The first entries of all blocks, of which at least this block's is filled in. */
  private ByteBuffer firstOf(int block) throws IOException {
    ByteBuffer all = firstEntries;
    int needed = (block + 1) * entryBytes;
    if (all == null || all.capacity() < needed) {
      int capacity = Math.max(needed, ((written() - 1) / BLOCK_ENTRIES + 1) * entryBytes);
      all = ByteBuffer.allocate(capacity);
      firstEntries = all;
      cachedFirstEntries.clear();
    }
    if (!cachedFirstEntries.get(block)) {
      all.limit(needed).position(block * entryBytes);
      readFully(all, (long) block * BLOCK_ENTRIES * entryBytes);
      all.clear();
      cachedFirstEntries.set(block);
    }
    return all;
  }

  private ByteBuffer block(int block) throws IOException {
    ByteBuffer buffer = cachedBlock;
    if (buffer == null || cachedBlockNumber != block) {
      buffer = buffer == null ? ByteBuffer.allocate(BLOCK_ENTRIES * entryBytes) : buffer;
      int entries = Math.min(BLOCK_ENTRIES, written() - block * BLOCK_ENTRIES);
      cachedBlock = null;
      buffer.clear().limit(entries * entryBytes);
      readFully(buffer, (long) block * BLOCK_ENTRIES * entryBytes);
      buffer.clear();
      cachedBlock = buffer;
      cachedBlockNumber = block;
    }
    return buffer;
  }

  private void readFully(ByteBuffer target, long position) throws IOException {
    int wanted = target.remaining();
    if (open().read(target, position) != wanted) {
      throw new IOException(
          "The index "
              + open().path()
              + " is too short for a read of "
              + wanted
              + " bytes at position "
              + position);
    }
  }

  private void clearCache() {
    firstEntries = null;
    cachedFirstEntries.clear();
    cachedBlock = null;
  }

  /** Keeps the first {@code count} entries. */
  void truncate(int count) throws IOException {
    clearCache();
    if (tail != null && count > written()) {
      tail.position((count - written()) * entryBytes);
    } else {
      tail = null;
      if (count < written() || (dir.exists(name) && !hasWholeEntries())) {
        open().truncate((long) count * entryBytes);
        written = count;
      }
    }
  }

  /** Writes the buffered entries to the file. */
  void writeOut() throws IOException {
    if (tail != null && tail.position() > 0) {
      LogFile target = open();
      int entries = tail.position() / entryBytes;
      ByteBuffer bytes = tail.duplicate().flip(); // reads still use the tail if the write fails
      target.write(bytes, (long) written() * entryBytes);
      written += entries;
      cachedBlock = null;
      tail.clear();
    }
  }

  /** Writes the buffered entries, creating the file if necessary, and frees the buffer. */
  void complete() throws IOException {
    writeOut();
    long excess = open().size() - (long) written() * entryBytes;
    if (excess > 0 && excess < entryBytes) { // the file was shortened while the broker was down
      open().truncate((long) written() * entryBytes);
    } else if (excess != 0) {
      throw new IOException(
          open().path() + " has the wrong size for its " + written() + " entries");
    }
    tail = null;
  }

  LogFile open() throws IOException {
    written();
    if (file == null) {
      file = dir.open(name, OpenMode.READ_WRITE);
    }
    return file;
  }

  void close() throws IOException {
    clearCache();
    if (file != null) {
      file.close();
      file = null;
    }
  }
}
