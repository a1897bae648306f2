package dev.tidemark.config;

import dev.tidemark.log.cleaner.CleanerBounds;

/**
 * The configs of the log cleaner.
 *
 * @param enabled log.cleaner.enable
 * @param threads log.cleaner.threads, the most logs that are compacted at a time; at least 1
 * @param backoffMs log.cleaner.backoff.ms, the wait when no log needs cleaning
 * @param maxBytesPerSecond log.cleaner.io.max.bytes.per.second, for reads and writes together
 * @param bounds the buffer limits of all passes together
 */
public record LogCleanerConfig(
    boolean enabled, int threads, long backoffMs, double maxBytesPerSecond, CleanerBounds bounds) {

  public static LogCleanerConfig of(ConfigValues values) {
    return new LogCleanerConfig(
        values.get(SupportedConfigs.LOG_CLEANER_ENABLE),
        Math.max(1, values.get(SupportedConfigs.LOG_CLEANER_THREADS)),
        values.get(SupportedConfigs.LOG_CLEANER_BACKOFF_MS),
        values.get(SupportedConfigs.LOG_CLEANER_IO_MAX_BYTES_PER_SECOND),
        new CleanerBounds(
            Math.max(1024, values.get(SupportedConfigs.LOG_CLEANER_DEDUPE_BUFFER_SIZE)),
            values.get(SupportedConfigs.LOG_CLEANER_IO_BUFFER_LOAD_FACTOR),
            values.get(SupportedConfigs.LOG_CLEANER_IO_BUFFER_SIZE)));
  }

  /** Caps the buffers to fit the heap. Smaller buffers only make compaction take more passes. */
  public LogCleanerConfig cappedBy(HeapBudget heap) {
    long dedupeBytes =
        HeapBudget.cap(
            SupportedConfigs.LOG_CLEANER_DEDUPE_BUFFER_SIZE,
            bounds.dedupeBufferBytes(),
            heap.dedupeBufferBytes());
    long ioBytes =
        HeapBudget.cap(
            SupportedConfigs.LOG_CLEANER_IO_BUFFER_SIZE,
            bounds.ioBufferBytes(),
            heap.cleanerIoBufferBytes());
    return new LogCleanerConfig(
        enabled,
        threads,
        backoffMs,
        maxBytesPerSecond,
        new CleanerBounds(dedupeBytes, bounds.loadFactor(), (int) ioBytes));
  }
}
