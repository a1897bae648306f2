package dev.tidemark.sim.fault;

import dev.tidemark.protocol.batch.BatchHeader;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** The position and header fields of a batch in a segment file. */
record StoredBatch(int position, int bytes, long baseOffset, long lastOffset, int leaderEpoch) {
  /**
   * The valid batches at the start of a segment file. Stops at the first invalid batch, because a
   * power loss may have torn the file.
   */
  static List<StoredBatch> allIn(byte[] segment) {
    ByteBuffer buffer = ByteBuffer.wrap(segment);
    BatchHeader header = new BatchHeader();
    List<StoredBatch> batches = new ArrayList<>();
    for (int at = 0; segment.length - at >= BatchHeader.SIZE; at += (int) header.sizeInBytes()) {
      long size = header.wrap(buffer, at).sizeInBytes();
      if (size < BatchHeader.SIZE || size > segment.length - at || !header.crcMatches()) {
        break;
      }
      batches.add(
          new StoredBatch(
              at, (int) size, header.baseOffset(), header.lastOffset(), header.leaderEpoch()));
    }
    return batches;
  }
}
