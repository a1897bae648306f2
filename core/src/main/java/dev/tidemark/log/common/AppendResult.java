package dev.tidemark.log.common;

/**
 * The result of an append.
 *
 * @param baseOffset the offset of the first record; for a duplicate, that of the original
 * @param lastOffset the offset of the last record, inclusive
 * @param logAppendTimeMs the broker's time that was written into the batch, or -1 with CreateTime;
 *     for a duplicate always the batch's max timestamp, as in Kafka
 * @param duplicate true if the batch was already in the log and nothing was written
 */
public record AppendResult(
    long baseOffset,
    long lastOffset,
    long logAppendTimeMs,
    long logStartOffset,
    boolean duplicate) {}
