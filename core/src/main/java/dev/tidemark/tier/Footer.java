package dev.tidemark.tier;

import dev.tidemark.log.common.AbortedTxn;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.epoch.EpochStart;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * The index at the end of a {@link RemoteObject}. The format is in docs/internals/tiering.md.
 *
 * @param ranges divide the batches into the units of download and caching
 * @param epochs where each leader epoch starts among the batches
 * @param aborted every aborted transaction that overlaps them
 */
public record Footer(List<Range> ranges, List<EpochStart> epochs, List<AbortedTxn> aborted) {
  private static final int MAGIC = 0x544d524f; // TMRO
  private static final int VERSION = 1;
  private static final int FIXED_BYTES = 32;
  private static final int RANGE_BYTES = 24;
  private static final int EPOCH_BYTES = 12;
  private static final int ABORTED_BYTES = 32;

  /** Far above what an upload writes. It bounds the read of a foreign object. */
  private static final int MAX_BYTES = 16 << 20;

  /**
   * Whole batches.
   *
   * @param endOffset follows the last batch
   * @param crc the CRC-32C of all bytes, which also covers what a batch's own CRC leaves out
   */
  public record Range(int position, int bytes, long endOffset, long maxTimestampMs, int crc) {}

  private static int crcOf(byte[] bytes, int length) {
    return crcOf(ByteBuffer.wrap(bytes, 0, length));
  }

  public static int crcOf(ByteBuffer bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    return (int) crc.getValue();
  }

  int size() {
    return FIXED_BYTES
        + RANGE_BYTES * ranges.size()
        + EPOCH_BYTES * epochs.size()
        + ABORTED_BYTES * aborted.size();
  }

  /** The id ties the footer to its object's name. */
  public byte[] toBytes(long objectId) {
    ByteBuffer out = ByteBuffer.allocate(size()).putInt(MAGIC).putInt(VERSION).putLong(objectId);
    out.putInt(ranges.size());
    for (Range range : ranges) {
      out.putInt(range.bytes).putLong(range.endOffset).putLong(range.maxTimestampMs);
      out.putInt(range.crc);
    }
    out.putInt(epochs.size());
    epochs.forEach(epoch -> out.putInt(epoch.epoch()).putLong(epoch.startOffset()));
    out.putInt(aborted.size());
    for (AbortedTxn txn : aborted) {
      out.putLong(txn.producerId()).putLong(txn.firstOffset());
      out.putLong(txn.lastOffset()).putLong(txn.lastStableOffset());
    }
    return out.putInt(crcOf(out.array(), out.position())).array();
  }

  /** Downloads and verifies an object's footer. Blocks. */
  public static Footer read(ClusterStore store, LogId log, RemoteObject object) throws IOException {
    byte[] bytes;
    // One byte of the batches too, so that an object that lacks its footer still has the range.
    try (InputStream in = open(store, log, object, object.bytes() - 1, MAX_BYTES)) {
      bytes = in.read() < 0 ? new byte[0] : in.readAllBytes();
    }
    ByteBuffer in = ByteBuffer.wrap(bytes);
    int checked = bytes.length - Integer.BYTES;
    if (bytes.length < FIXED_BYTES
        || in.getInt(checked) != crcOf(bytes, checked)
        || in.getInt() != MAGIC) {
      throw BadObjectException.of(store, log, object, "is damaged in its footer");
    }
    if (in.getInt() != VERSION) {
      throw BadObjectException.of(store, log, object, "was written by a later release");
    }
    if (in.getLong() != object.id()) {
      throw BadObjectException.of(store, log, object, "has the content of another object");
    }
    return parse(in);
  }

  private static Footer parse(ByteBuffer in) {
    List<Range> ranges = new ArrayList<>();
    int position = 0;
    for (int left = in.getInt(); left > 0; left--) {
      Range range = new Range(position, in.getInt(), in.getLong(), in.getLong(), in.getInt());
      ranges.add(range);
      position += range.bytes;
    }
    List<EpochStart> epochs = new ArrayList<>();
    for (int left = in.getInt(); left > 0; left--) {
      epochs.add(new EpochStart(in.getInt(), in.getLong()));
    }
    List<AbortedTxn> aborted = new ArrayList<>();
    for (int left = in.getInt(); left > 0; left--) {
      aborted.add(new AbortedTxn(in.getLong(), in.getLong(), in.getLong(), in.getLong()));
    }
    return new Footer(ranges, epochs, aborted);
  }

  /** Downloads and verifies consecutive ranges with one request. Blocks. */
  static List<byte[]> download(
      ClusterStore store, LogId log, RemoteObject object, List<Range> ranges) throws IOException {
    long total = ranges.stream().mapToLong(Range::bytes).sum();
    List<byte[]> contents = new ArrayList<>();
    try (InputStream in = open(store, log, object, ranges.get(0).position, total)) {
      for (Range range : ranges) {
        byte[] content = new byte[range.bytes];
        if (in.readNBytes(content, 0, range.bytes) < range.bytes
            || crcOf(content, range.bytes) != range.crc) {
          throw BadObjectException.of(
              store, log, object, "is damaged below offset " + range.endOffset);
        }
        contents.add(content);
      }
    }
    return contents;
  }

  private static InputStream open(
      ClusterStore store, LogId log, RemoteObject object, long position, long bytes)
      throws IOException {
    InputStream in = store.get(object.keyIn(log), position, bytes);
    if (in == null) {
      throw BadObjectException.of(store, log, object, "is missing");
    }
    return in;
  }

  /** The ranges with records from {@code startOffset} on and below {@code endOffsetExclusive}. */
  List<Range> rangesBetween(long startOffset, long endOffsetExclusive) {
    return ranges.subList(indexOf(startOffset), indexOf(endOffsetExclusive - 1) + 1);
  }

  /** The first range that ends above {@code offset}, which the object must hold. */
  private int indexOf(long offset) {
    int found =
        Collections.binarySearch(
            ranges, new Range(0, 0, offset + 1, 0, 0), Comparator.comparingLong(Range::endOffset));
    return found >= 0 ? found : -found - 1;
  }

  /** The aborted transactions that overlap the offsets, sorted by first offset. */
  List<AbortedTxn> abortedIn(long startOffset, long endOffsetExclusive) {
    return aborted.stream()
        .filter(txn -> txn.lastOffset() >= startOffset && txn.firstOffset() < endOffsetExclusive)
        .toList();
  }
}
