package dev.tidemark.sim.check;

import dev.tidemark.log.PartitionLog;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.virtual.StoredFiles;
import dev.tidemark.virtual.VirtualDisk;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.Records;
import org.jspecify.annotations.Nullable;

/**
 * Reads the batches in a replica's files. A read that continues where the last one ended reads only
 * the new bytes.
 */
final class SegmentReader {
  private static final String SUFFIX = ".log";
  private static final int NAME_DIGITS = 20;

  private final VirtualDisk disk;
  private final PartitionLog log;
  private String segment = "";
  private @Nullable StoredJournals journals;
  private int position;
  private int size;

  SegmentReader(VirtualDisk disk, PartitionLog log) {
    this.disk = disk;
    this.log = log;
  }

  /**
   * Calls {@code reader} for each batch whose last offset is in the range. After a damaged header,
   * the rest of that segment is skipped.
   */
  void read(long startOffset, long endOffset, Consumer<RecordBatch> reader) {
    if (startOffset >= endOffset) {
      return;
    }
    StoredFiles files = disk.peek(log.dir().path());
    ByteBuffer next = files.read(segment, position, Long.BYTES);
    boolean continues = next.remaining() == Long.BYTES && next.getLong() == startOffset;
    long offset = continues ? readSegment(files, startOffset, endOffset, reader) : startOffset;
    if (offset >= endOffset) {
      return;
    }
    for (String name : files.names().tailSet(segmentOf(files, offset), true)) {
      if (name.endsWith(SUFFIX)) {
        segment = name;
        position = 0;
        offset = readSegment(files, offset, endOffset, reader);
        if (offset >= endOffset) {
          return;
        }
      }
    }
  }

  /** The name of the last segment that starts at or below the offset; empty if there is none. */
  private static String segmentOf(StoredFiles files, long offset) {
    String digits = Long.toString(offset);
    String highest = "0".repeat(NAME_DIGITS - digits.length()) + digits + SUFFIX;
    for (String name : files.names().headSet(highest, true).descendingSet()) {
      if (name.endsWith(SUFFIX)) {
        return name;
      }
    }
    return "";
  }

  /** Whether the current batch would survive a power loss, in its segment or in the journal. */
  boolean isDurable() {
    String path = log.dir().path();
    if (disk.isDurable(path + "/" + segment, position, position + size)) {
      return true;
    }
    if (journals == null) {
      journals = new StoredJournals(disk, log.id(), path);
    }
    long baseOffset = Long.parseLong(segment.substring(0, NAME_DIGITS));
    return journals.hasDurable(baseOffset, position, disk.peek(path).read(segment, position, size));
  }

  /** Returns the next offset to read. */
  private long readSegment(
      StoredFiles files, long startOffset, long endOffset, Consumer<RecordBatch> reader) {
    BatchHeader header = new BatchHeader();
    long offset = startOffset;
    for (; offset < endOffset; position += size) {
      ByteBuffer bytes = files.read(segment, position, BatchHeader.SIZE);
      if (bytes.remaining() < BatchHeader.SIZE
          || header.wrap(bytes, 0).sizeInBytes() < BatchHeader.SIZE
          || bytes.get(Records.MAGIC_OFFSET) != RecordBatch.MAGIC_VALUE_V2) {
        break;
      }
      if (header.lastOffset() >= endOffset) {
        return endOffset;
      }
      size = (int) Math.min(Integer.MAX_VALUE - position, header.sizeInBytes());
      if (header.lastOffset() >= offset) {
        bytes = files.read(segment, position, size);
        if (bytes.remaining() < size) {
          break;
        }
        reader.accept(MemoryRecords.readableRecords(bytes).firstBatch());
        offset = header.lastOffset() + 1;
      }
    }
    return offset;
  }
}
