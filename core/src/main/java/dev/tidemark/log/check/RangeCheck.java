package dev.tidemark.log.check;

import org.jspecify.annotations.Nullable;

/**
 * The result of one {@link RangeScan}. A batch belongs to the range that contains its last offset.
 * Component names are part of the wire format.
 *
 * @param nextOffset where the next scan continues; after the damage, if there is any
 * @param isAtLogEnd whether the log has no batch from {@code nextOffset} on; always false from
 *     release 0.1.0, whose scans stop at the high watermark
 * @param checksum the sum of a hash of each batch's offset, leader epoch and CRC, so that the
 *     checksums of adjacent ranges can be added
 * @param compactedEndOffset the offset after the last missing or rewritten record, or -1
 * @param batches the valid batches, if they were requested
 * @param source comes with requested batches, except from release 0.2.0 and earlier, and with a
 *     range below the compaction mark of a topic that is no longer compacted
 */
// Never compared, and a byte array can be serialized as JSON.
@SuppressWarnings("ArrayRecordComponent")
public record RangeCheck(
    String topicId,
    long logStartOffset,
    long highWatermark,
    long nextOffset,
    boolean isAtLogEnd,
    long bytesRead,
    long checksum,
    long compactedEndOffset,
    @Nullable Damage damage,
    byte[] batches,
    @Nullable BatchSource source) {
  public RangeCheck withSource(BatchSource log) {
    return new RangeCheck(
        topicId,
        logStartOffset,
        highWatermark,
        nextOffset,
        isAtLogEnd,
        bytesRead,
        checksum,
        compactedEndOffset,
        damage,
        batches,
        log);
  }
}
