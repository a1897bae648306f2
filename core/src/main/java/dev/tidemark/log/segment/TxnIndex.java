package dev.tidemark.log.segment;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.FileSlice;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.common.AbortedTxn;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.file.FileNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The index of the aborted transactions whose markers are in one segment, in marker order. The file
 * is created with the first entry. Entries are not kept on the heap, since a segment can have
 * millions.
 *
 * <p>Every read is verified against the segment's {@link TxnIndexSums}. After a mismatch, searches
 * throw {@link CorruptLogException} and changes are ignored, until {@code TxnIndexRepair} or
 * recovery has rebuilt the index from the batches.
 */
public final class TxnIndex {
  static final int ENTRY_BYTES = 34;
  private static final int MARKER_OFFSET_AT = 18;
  private static final short VERSION = 0;

  private final Directory dir;
  private final Segment segment;
  private final String name;
  private @Nullable LogFile file;

  /** Files that a rebuild has replaced. They stay open, since a flush may be syncing them. */
  private final List<LogFile> replaced = new ArrayList<>(0);

  private boolean growing;

  TxnIndex(Directory dir, Segment segment) {
    this.dir = dir;
    this.segment = segment;
    this.name = FileNames.of(segment.baseOffset(), FileNames.TXN_INDEX);
  }

  public String name() {
    return name;
  }

  /** Call before a change to a log's index; see {@link TxnIndexChecksum#markGrowing}. */
  public void markGrowing() throws IOException {
    if (!growing) {
      TxnIndexSums _ = sums(); // loading them needs the final checksum
      TxnIndexChecksum.markGrowing(dir, segment.baseOffset());
      growing = true;
    }
  }

  void onSealed() {
    growing = false;
  }

  /** Only a log that was resumed without a check of its files has to load them here. */
  private TxnIndexSums sums() throws IOException {
    TxnIndexSums sums = segment.txnSums();
    if (sums == null) {
      sums = TxnIndexSums.read(dir, name);
      if (TxnIndexChecksum.contradicts(dir, segment.baseOffset(), sums.whole())) {
        sums = TxnIndexSums.DAMAGED;
      }
      segment.setTxnSums(sums);
    }
    return sums;
  }

  /**
   * Adds the transactions that overlap the range to {@code found}.
   *
   * @return true if no later segment can have any
   */
  public boolean collect(long startOffset, long endOffsetExclusive, List<AbortedTxn> found)
      throws IOException {
    for (int block = firstBlockFor(startOffset); block < sums().blocks(); block++) {
      ByteBuffer entries = skipBelow(startOffset, read(block));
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

  /** Whether each of these markers, which are ascending and at least one, has an entry. */
  public boolean hasEntriesFor(List<Long> markerOffsets) throws IOException {
    int block = firstBlockFor(markerOffsets.get(0));
    ByteBuffer entries = ByteBuffer.allocate(0);
    for (long offset : markerOffsets) {
      while (!skipBelow(offset, entries).hasRemaining() && block < sums().blocks()) {
        entries = read(block++);
      }
      if (!entries.hasRemaining() || decode(entries).lastOffset() != offset) {
        return false;
      }
    }
    return true;
  }

  /** The entries, for a {@code Prefetch}; null if they are cached or exceed {@code maxBytes}. */
  public @Nullable FileSlice sliceUnlessResident(int maxBytes) throws IOException {
    if (TxnIndexSums.EMPTY.equals(segment.txnSums())) {
      return null;
    }
    long bytes = file != null || dir.exists(name) ? open().size() : 0;
    return bytes == 0 || bytes > maxBytes || open().isResident(0, (int) bytes)
        ? null
        : open().slice(0, (int) bytes);
  }

  /** The block at which a search for markers from {@code offset} on starts. */
  private int firstBlockFor(long offset) throws IOException {
    TxnIndexSums sums = sums();
    if (sums.isDamaged()) {
      throw onDamage();
    }
    if (offset > sums.maxMarkerOffset()) {
      return sums.blocks();
    }
    int low = 0;
    int high = sums.blocks() - 1;
    int probe = high - 1; // most reads start in the last block
    while (low < high) {
      if (lastMarkerOffsetIn(read(probe)) < offset) {
        low = probe + 1;
      } else {
        high = probe;
      }
      probe = (low + high) >>> 1;
    }
    return low;
  }

  static long lastMarkerOffsetIn(ByteBuffer entries) {
    return entries.getLong(entries.limit() - ENTRY_BYTES + MARKER_OFFSET_AT);
  }

  private static ByteBuffer skipBelow(long offset, ByteBuffer entries) {
    while (entries.hasRemaining()
        && entries.getLong(entries.position() + MARKER_OFFSET_AT) < offset) {
      entries.position(entries.position() + ENTRY_BYTES);
    }
    return entries;
  }

  private ByteBuffer read(int block) throws IOException {
    ByteBuffer entries = ByteBuffer.allocate(sums().bytesIn(block));
    if (file != null || dir.exists(name)) {
      LogFile opened = open();
      try {
        opened.read(entries, (long) block * TxnIndexSums.BLOCK_BYTES);
      } catch (IOException e) {
        CorruptLogException damage = onDamage(); // a new file avoids a bad sector
        damage.initCause(e);
        throw damage;
      }
    }
    if (!sums().matches(block, entries.flip())) {
      throw onDamage();
    }
    return entries;
  }

  private CorruptLogException onDamage() {
    segment.setTxnSums(TxnIndexSums.DAMAGED);
    return new CorruptLogException(
        "The transaction index %s/%s is missing or damaged, and has not been rebuilt yet"
            .formatted(dir.path(), name));
  }

  private AbortedTxn decode(ByteBuffer bytes) throws IOException {
    if (bytes.getShort() != VERSION) {
      throw onDamage();
    }
    return new AbortedTxn(bytes.getLong(), bytes.getLong(), bytes.getLong(), bytes.getLong());
  }

  public void append(AbortedTxn txn) throws IOException {
    if (!sums().isDamaged()) {
      segment.setTxnSums(append(open(), sums(), txn));
    }
  }

  /** Appends to a file that has these sums, and returns its new sums. */
  public static TxnIndexSums append(LogFile to, TxnIndexSums sums, AbortedTxn txn)
      throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(ENTRY_BYTES).putShort(VERSION);
    bytes.putLong(txn.producerId()).putLong(txn.firstOffset());
    bytes.putLong(txn.lastOffset()).putLong(txn.lastStableOffset());
    to.write(bytes.flip().duplicate(), sums.bytes());
    return sums.plus(bytes);
  }

  /**
   * Removes the transactions whose marker is at or above {@code offset}. Returns true if there were
   * any. The file must then be synced before the next append, since an entry that reappeared would
   * make consumers drop valid records.
   */
  public boolean truncate(long offset) throws IOException {
    TxnIndexSums kept = sums();
    try {
      int block = firstBlockFor(offset);
      if (block < kept.blocks()) {
        kept = kept.before(block).plus(skipBelow(offset, read(block)).flip());
      }
    } catch (CorruptLogException e) {
      markGrowing(); // the rebuild will see only the remaining markers
      return false;
    }
    if (kept.bytes() == sums().bytes()) {
      return false;
    }
    open().truncate(kept.bytes());
    segment.setTxnSums(kept);
    return true;
  }

  /** Empties the index before it is rebuilt from the log. */
  public void reset() throws IOException {
    if (dir.exists(name) && dir.size(name) > 0) {
      open().truncate(0);
      open().sync();
    }
    segment.setTxnSums(TxnIndexSums.EMPTY);
  }

  /** A rebuilt file with a final checksum has taken this index's name. */
  public void onReplaced(TxnIndexSums sums) {
    if (file != null) {
      replaced.add(file);
      file = null;
    }
    growing = false;
    segment.setTxnSums(sums);
  }

  private LogFile open() throws IOException {
    if (file == null) {
      file = dir.open(name, OpenMode.READ_WRITE);
    }
    return file;
  }

  /** The file to sync, or null if the index is empty or damaged. */
  @Nullable LogFile fileIfAny() throws IOException {
    return sums().bytes() == 0 ? null : open();
  }

  void close() throws IOException {
    while (!replaced.isEmpty()) {
      replaced.remove(0).close();
    }
    if (file != null) {
      file.close();
      file = null;
    }
  }
}
