package dev.tidemark.log;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.FileSlice;
import dev.tidemark.env.LogFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The index of the aborted transactions whose markers are in one segment, in marker order. The file
 * is created with the first entry. Entries are not kept on the heap, since a segment can have
 * millions.
 */
final class TxnIndex {
  private static final int ENTRY_BYTES = 34;
  private static final int READ_ENTRIES = 120;
  private static final short VERSION = 0;

  private final Directory dir;
  private final String name;
  private long count = -1; // -1 until the file size has been read
  private @Nullable LogFile file;
  private boolean growing;

  TxnIndex(Directory dir, long baseOffset) {
    this.dir = dir;
    this.name = FileNames.of(baseOffset, FileNames.TXN_INDEX);
  }

  String name() {
    return name;
  }

  /** Returns true on the first call after the index was loaded or its segment was sealed. */
  boolean startsGrowing() {
    boolean starts = !growing;
    growing = true;
    return starts;
  }

  void onSealed() {
    growing = false;
  }

  long count() throws IOException {
    if (count < 0) {
      count = dir.exists(name) ? dir.size(name) / ENTRY_BYTES : 0;
    }
    return count;
  }

  /**
   * Adds the transactions that overlap the range to {@code found}.
   *
   * @return true if no later segment can have any
   */
  boolean collect(long startOffset, long endOffsetExclusive, List<AbortedTxn> found)
      throws IOException {
    for (long next = firstEndingAtOrAfter(startOffset); next < count(); next += READ_ENTRIES) {
      ByteBuffer entries = read(next, (int) Math.min(READ_ENTRIES, count() - next));
      while (entries.hasRemaining()) {
        AbortedTxn txn = decode(entries);
        if (txn.firstOffset() < endOffsetExclusive) {
          found.add(txn);
        }
        if (txn.lastStableOffset() >= endOffsetExclusive) {
          return true;
        }
      }
    }
    return false;
  }

  /** The entries, for a {@link Prefetch}; null if they are cached or exceed {@code maxBytes}. */
  @Nullable FileSlice sliceUnlessResident(int maxBytes) throws IOException {
    long bytes = count() * ENTRY_BYTES;
    return bytes == 0 || bytes > maxBytes || open().isResident(0, (int) bytes)
        ? null
        : open().slice(0, (int) bytes);
  }

  private long firstEndingAtOrAfter(long offset) throws IOException {
    long low = 0;
    long high = count();
    long probe = high - 1; // probe the last entry first, since most reads start after it
    while (low < high) {
      if (decode(read(probe, 1)).lastOffset() < offset) {
        low = probe + 1;
      } else {
        high = probe;
      }
      probe = (low + high) >>> 1;
    }
    return low;
  }

  private ByteBuffer read(long first, int entries) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(entries * ENTRY_BYTES);
    if (open().read(bytes, first * ENTRY_BYTES) < bytes.capacity()) {
      throw new IOException("The transaction index " + dir.path() + "/" + name + " has shrunk");
    }
    return bytes.flip();
  }

  private AbortedTxn decode(ByteBuffer bytes) throws IOException {
    short version = bytes.getShort();
    if (version != VERSION) {
      throw new IOException(
          "The transaction index " + dir.path() + "/" + name + " has version " + version);
    }
    return new AbortedTxn(bytes.getLong(), bytes.getLong(), bytes.getLong(), bytes.getLong());
  }

  void append(AbortedTxn txn) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(ENTRY_BYTES).putShort(VERSION);
    bytes.putLong(txn.producerId()).putLong(txn.firstOffset());
    bytes.putLong(txn.lastOffset()).putLong(txn.lastStableOffset());
    long position = count() * ENTRY_BYTES;
    open().write(bytes.flip(), position);
    count++;
  }

  /**
   * Removes the transactions whose marker is at or above {@code offset}. Returns true if there were
   * any. The file must then be synced before the next append, since an entry that reappeared would
   * make consumers drop valid records.
   */
  boolean truncate(long offset) throws IOException {
    long kept = firstEndingAtOrAfter(offset);
    if (kept == count()) {
      return false;
    }
    open().truncate(kept * ENTRY_BYTES);
    count = kept;
    return true;
  }

  /** Empties the index before it is rebuilt from the log. */
  void reset() throws IOException {
    if (dir.exists(name) && dir.size(name) > 0) {
      open().truncate(0);
      open().sync();
    }
    count = -1;
  }

  private LogFile open() throws IOException {
    if (file == null) {
      file = dir.open(name, OpenMode.READ_WRITE);
    }
    return file;
  }

  /** The file to sync, or null if the index is empty. */
  @Nullable LogFile fileIfAny() throws IOException {
    return count() == 0 ? null : open();
  }

  void close() throws IOException {
    count = -1;
    if (file != null) {
      file.close();
      file = null;
    }
  }
}
