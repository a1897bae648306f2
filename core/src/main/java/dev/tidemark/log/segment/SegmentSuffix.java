package dev.tidemark.log.segment;

import java.io.IOException;

/**
 * The batches of a sealed segment that end at or after an offset.
 *
 * @param position that of the first such batch, or the segment's size
 * @param firstMs that batch's timestamp; negative if there is none
 */
public record SegmentSuffix(long offset, int position, long firstMs) {
  static SegmentSuffix of(Segment segment, long offset) throws IOException {
    int position = segment.positionOf(offset);
    BatchScanner scanner = segment.shortScan(position);
    return new SegmentSuffix(
        offset, position, scanner.next() ? scanner.header().maxTimestampMs() : -1);
  }
}
