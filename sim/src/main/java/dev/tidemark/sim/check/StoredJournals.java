package dev.tidemark.sim.check;

import dev.tidemark.log.common.LogId;
import dev.tidemark.virtual.StoredFiles;
import dev.tidemark.virtual.VirtualDisk;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;

/**
 * Finds one replica's batches in the journal files of its log directory. It parses the format by
 * itself, so that it shares no mistake with the broker, and normally reads only the new frames.
 */
final class StoredJournals {
  private static final String PREFIX = "tidemark-journal.";
  private static final String MARK_PREFIX = "tidemark-journaled-";
  private static final int BLOCK_BYTES = 4096;
  private static final int FRAME_HEADER_BYTES = 40;
  private static final int LENGTH_AT = 12;
  private static final int NUMBER_AT = 16;

  private final VirtualDisk disk;
  private final LogId id;
  private final String partitionPath;
  private final String logDirPath;
  private final Map<String, Cursor> cursors = new HashMap<>();

  /** By the segment's base offset, and then by the position in it. */
  private final Map<Long, TreeMap<Integer, Entry>> entries = new HashMap<>();

  private record Entry(String file, int filePosition, long token) {}

  /** Where the next frame is expected, unless the ring has wrapped. */
  private record Cursor(int position, long number) {}

  StoredJournals(VirtualDisk disk, LogId id, String partitionPath) {
    this.disk = disk;
    this.id = id;
    this.partitionPath = partitionPath;
    this.logDirPath = partitionPath.substring(0, partitionPath.lastIndexOf('/'));
  }

  /** Whether a replay after a power loss would find this batch, and be allowed to write it. */
  boolean hasDurable(long segmentBaseOffset, int position, ByteBuffer batch) {
    if (isIndexed(segmentBaseOffset, position, batch)) {
      return true;
    }
    index(false);
    if (isIndexed(segmentBaseOffset, position, batch)) {
      return true;
    }
    index(true);
    return isIndexed(segmentBaseOffset, position, batch);
  }

  private boolean isIndexed(long segmentBaseOffset, int position, ByteBuffer batch) {
    TreeMap<Integer, Entry> ofSegment = entries.get(segmentBaseOffset);
    Map.Entry<Integer, Entry> found = ofSegment == null ? null : ofSegment.floorEntry(position);
    if (found == null) {
      return false;
    }
    Entry entry = found.getValue();
    int from = entry.filePosition + position - found.getKey();
    return disk.peek(logDirPath).read(entry.file, from, batch.remaining()).equals(batch)
        && disk.isDurable(logDirPath + "/" + entry.file, from, from + batch.remaining())
        && disk.peek(partitionPath).isNameDurable(MARK_PREFIX + Long.toUnsignedString(entry.token));
  }

  private void index(boolean everyBlock) {
    StoredFiles files = disk.peek(logDirPath);
    for (String name : files.names().subSet(PREFIX, PREFIX + '~')) {
      if (everyBlock) {
        indexAll(files, name);
      } else {
        indexNew(files, name);
      }
    }
  }

  private void indexNew(StoredFiles files, String name) {
    Cursor next = cursors.getOrDefault(name, new Cursor(BLOCK_BYTES, 0));
    while (true) {
      int position =
          numberAt(files, name, next.position) == next.number ? next.position : BLOCK_BYTES;
      if (numberAt(files, name, position) != next.number) {
        cursors.put(name, next);
        return;
      }
      next = indexFrame(files, name, position);
    }
  }

  private void indexAll(StoredFiles files, String name) {
    TreeMap<Long, Integer> positions = new TreeMap<>();
    for (int at = BLOCK_BYTES; files.read(name, at, 1).hasRemaining(); at += BLOCK_BYTES) {
      positions.put(numberAt(files, name, at), at);
    }
    positions.tailMap(0L).values().forEach(at -> cursors.put(name, indexFrame(files, name, at)));
  }

  /** The number of the durable frame at this position, or -1. */
  private long numberAt(StoredFiles files, String name, int position) {
    ByteBuffer header = files.read(name, position, FRAME_HEADER_BYTES);
    if (header.remaining() < FRAME_HEADER_BYTES
        || !files.read(name, 0, Long.BYTES).equals(header.slice(0, Long.BYTES))) {
      return -1;
    }
    int end = position + header.getInt(LENGTH_AT);
    return disk.isDurable(logDirPath + "/" + name, position, end) ? header.getLong(NUMBER_AT) : -1;
  }

  private Cursor indexFrame(StoredFiles files, String name, int position) {
    int length = files.read(name, position, FRAME_HEADER_BYTES).getInt(LENGTH_AT);
    ByteBuffer frame = files.read(name, position, length).position(FRAME_HEADER_BYTES);
    try {
      while (frame.hasRemaining()) {
        indexEntry(frame, name, position);
      }
    } catch (BufferUnderflowException | IllegalArgumentException | NegativeArraySizeException e) {
      // A failed write has left part of a frame, in which nothing was acknowledged.
    }
    int blocks = (length + BLOCK_BYTES - 1) / BLOCK_BYTES;
    return new Cursor(position + blocks * BLOCK_BYTES, frame.getLong(NUMBER_AT) + 1);
  }

  private void indexEntry(ByteBuffer frame, String file, int framePosition) {
    byte[] topic = new byte[frame.getShort()];
    frame.get(topic);
    LogId owner =
        new LogId(
            new String(topic, StandardCharsets.US_ASCII),
            frame.getInt(),
            new Uuid(frame.getLong(), frame.getLong()));
    long token = frame.getLong();
    long segmentBaseOffset = frame.getLong();
    int position = frame.getInt();
    int length = frame.getInt();
    int batchesAt = frame.position() + Long.BYTES;
    frame.position(batchesAt + length);
    if (owner.equals(id)) {
      TreeMap<Integer, Entry> ofSegment =
          entries.computeIfAbsent(segmentBaseOffset, key -> new TreeMap<>());
      ofSegment.subMap(position, position + length).clear();
      ofSegment.put(position, new Entry(file, framePosition + batchesAt, token));
    }
  }
}
