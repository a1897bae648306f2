package dev.tidemark.log.cleaner;

/**
 * The memory limits of a compaction pass.
 *
 * @param dedupeBufferBytes log.cleaner.dedupe.buffer.size, the size of the offset map
 * @param loadFactor log.cleaner.io.buffer.load.factor, the load factor of the offset map
 * @param ioBufferBytes log.cleaner.io.buffer.size, the read size; exceeded for a larger batch
 */
public record CleanerBounds(long dedupeBufferBytes, double loadFactor, int ioBufferBytes) {}
