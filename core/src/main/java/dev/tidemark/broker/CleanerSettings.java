package dev.tidemark.broker;

import static java.util.Objects.requireNonNull;

import dev.tidemark.broker.settings.HonouredSettings;
import dev.tidemark.broker.settings.Setting;
import dev.tidemark.broker.settings.SettingValues;
import dev.tidemark.log.CleanerBounds;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How this broker compacts.
 *
 * @param enabled log.cleaner.enable
 * @param backoffMs how long nothing is done when there is nothing to do, log.cleaner.backoff.ms
 * @param maxBytesPerSecond read and written, log.cleaner.io.max.bytes.per.second
 * @param bounds for one log
 */
record CleanerSettings(
    boolean enabled, long backoffMs, double maxBytesPerSecond, CleanerBounds bounds) {

  private static final Logger LOG = LoggerFactory.getLogger(CleanerSettings.class);

  static CleanerSettings of(SettingValues settings) {
    return new CleanerSettings(
        settings.get(HonouredSettings.LOG_CLEANER_ENABLE),
        settings.get(HonouredSettings.LOG_CLEANER_BACKOFF_MS),
        settings.get(HonouredSettings.LOG_CLEANER_IO_MAX_BYTES_PER_SECOND),
        new CleanerBounds(
            Math.max(1024, settings.get(HonouredSettings.LOG_CLEANER_DEDUPE_BUFFER_SIZE)),
            settings.get(HonouredSettings.LOG_CLEANER_IO_BUFFER_LOAD_FACTOR),
            settings.get(HonouredSettings.LOG_CLEANER_IO_BUFFER_SIZE)));
  }

  /** Smaller buffers only make compaction take more passes. */
  CleanerSettings cappedBy(HeapBudget heap) {
    long dedupeBytes =
        cap(
            HonouredSettings.LOG_CLEANER_DEDUPE_BUFFER_SIZE,
            bounds.dedupeBufferBytes(),
            heap.dedupeBufferBytes());
    long ioBytes =
        cap(
            HonouredSettings.LOG_CLEANER_IO_BUFFER_SIZE,
            bounds.ioBufferBytes(),
            heap.cleanerIoBufferBytes());
    return new CleanerSettings(
        enabled,
        backoffMs,
        maxBytesPerSecond,
        new CleanerBounds(dedupeBytes, bounds.loadFactor(), (int) ioBytes));
  }

  private static long cap(Setting<? extends Number> config, long bytes, long maxBytes) {
    if (bytes > maxBytes && bytes != requireNonNull(config.defaultValue()).longValue()) {
      LOG.warn(
          "{}={} does not fit the heap and is capped at {}. Raise -Xmx in TIDEMARK_HEAP_OPTS.",
          config.name(),
          bytes,
          maxBytes);
    }
    return Math.min(bytes, maxBytes);
  }
}
