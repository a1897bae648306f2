package dev.tidemark.log.common;

import java.util.function.Consumer;

/**
 * The topic configs that apply to a log. Times are in milliseconds and sizes in bytes. Immutable:
 * {@code withX} returns a modified copy. The caller validates the values.
 */
public final class LogConfig implements Cloneable {
  /** The flush.messages that syncs each record before it is acknowledged. */
  public static final long SYNC_EACH = 1;

  /** The config that says from when {@code retention.ms} counts, and its values. */
  public static final String RETENTION_TIME = "tidemark.retention.time";

  public static final String BY_ARRIVAL = "arrival";
  public static final String BY_RECORD = "record";

  private static final long DAY_MS = 86_400_000;
  private static final LogConfig DEFAULTS = new LogConfig();

  private int segmentBytes = 1 << 30;
  private long segmentMs = 7 * DAY_MS;
  private long segmentJitterMs = 0;
  private int indexBytes = 10 << 20;
  private int indexIntervalBytes = 4096;
  private long retentionMs = 7 * DAY_MS;
  private long retentionBytes = -1;
  private boolean retentionByArrival = true;
  private int copiedBelowEpoch = 0;
  private boolean delete = true;
  private boolean compact = false;
  private double minCleanableDirtyRatio = 0.5;
  private long minCompactionLagMs = 0;
  private long maxCompactionLagMs = Long.MAX_VALUE;
  private long deleteRetentionMs = DAY_MS;
  private int maxMessageBytes = 1048588;
  private int maxDecompressedMessageBytes = Integer.MAX_VALUE - 8;
  private boolean logAppendTime = false;
  private long timestampBeforeMaxMs = Long.MAX_VALUE;
  private long timestampAfterMaxMs = 3_600_000;
  private String compressionType = "producer";
  private int gzipLevel = -1;
  private int lz4Level = 9;
  private int zstdLevel = 3;
  private long flushMessages = Long.MAX_VALUE;
  private long flushMs = Long.MAX_VALUE;
  private long fileDeleteDelayMs = 60_000;
  private long producerIdExpirationMs = DAY_MS;
  private String restoreId = "";
  private TierConfig tier = TierConfig.DEFAULT;

  private LogConfig() {}

  /** Kafka's defaults, except that retention counts from arrival. */
  public static LogConfig defaults() {
    return DEFAULTS;
  }

  private LogConfig with(Consumer<LogConfig> change) {
    try {
      LogConfig copy = (LogConfig) clone();
      change.accept(copy);
      return copy;
    } catch (CloneNotSupportedException e) {
      throw new AssertionError(e);
    }
  }

  /** Whether records are synced before they are acknowledged: flush.messages = 1. */
  public boolean syncBeforeAck() {
    return flushMessages == SYNC_EACH;
  }

  /** tidemark.restore; empty for none. */
  public String restoreId() {
    return restoreId;
  }

  /** Whether only a restore may append. Nothing expires meanwhile. */
  public boolean isRestoring() {
    return !restoreId.isEmpty();
  }

  public LogConfig withRestoreId(String value) {
    return with(s -> s.restoreId = value);
  }

  public TierConfig tier() {
    return tier;
  }

  /** Whether old records move to a bucket. The log then applies no retention by itself. */
  public boolean isTiered() {
    return tier.isEnabled();
  }

  public LogConfig withTier(TierConfig value) {
    return with(s -> s.tier = value);
  }

  /** segment.bytes. */
  public int segmentBytes() {
    return segmentBytes;
  }

  public LogConfig withSegmentBytes(int value) {
    return with(s -> s.segmentBytes = value);
  }

  /** segment.ms. */
  public long segmentMs() {
    return segmentMs;
  }

  public LogConfig withSegmentMs(long value) {
    return with(s -> s.segmentMs = value);
  }

  /**
   * The age at which a segment rolls. For a compacted topic it is at most max.compaction.lag.ms,
   * since the active segment is never compacted.
   */
  public long rollMs() {
    return compact ? Math.min(segmentMs, maxCompactionLagMs) : segmentMs;
  }

  /** min.cleanable.dirty.ratio, 0 to 1. */
  public double minCleanableDirtyRatio() {
    return minCleanableDirtyRatio;
  }

  public LogConfig withMinCleanableDirtyRatio(double value) {
    return with(s -> s.minCleanableDirtyRatio = value);
  }

  /** min.compaction.lag.ms. */
  public long minCompactionLagMs() {
    return minCompactionLagMs;
  }

  public LogConfig withMinCompactionLagMs(long value) {
    return with(s -> s.minCompactionLagMs = value);
  }

  /** max.compaction.lag.ms. */
  public long maxCompactionLagMs() {
    return maxCompactionLagMs;
  }

  public LogConfig withMaxCompactionLagMs(long value) {
    return with(s -> s.maxCompactionLagMs = value);
  }

  /** delete.retention.ms: how long tombstones are kept after they were compacted. */
  public long deleteRetentionMs() {
    return deleteRetentionMs;
  }

  public LogConfig withDeleteRetentionMs(long value) {
    return with(s -> s.deleteRetentionMs = value);
  }

  /** segment.jitter.ms. */
  public long segmentJitterMs() {
    return segmentJitterMs;
  }

  public LogConfig withSegmentJitterMs(long value) {
    return with(s -> s.segmentJitterMs = value);
  }

  /** segment.index.bytes. */
  public int indexBytes() {
    return indexBytes;
  }

  public LogConfig withIndexBytes(int value) {
    return with(s -> s.indexBytes = value);
  }

  /** index.interval.bytes. */
  public int indexIntervalBytes() {
    return indexIntervalBytes;
  }

  public LogConfig withIndexIntervalBytes(int value) {
    return with(s -> s.indexIntervalBytes = value);
  }

  /** retention.ms, -1 = unlimited. */
  public long retentionMs() {
    return retentionMs;
  }

  public LogConfig withRetentionMs(long value) {
    return with(s -> s.retentionMs = value);
  }

  /**
   * Whether retention applies, and counts from arrival if the timestamps are older.
   *
   * @param leaderEpoch that of the first record of a segment or an object; -1 if it is unknown
   */
  public boolean expiresByArrival(int leaderEpoch) {
    return delete && (retentionByArrival || Math.max(0, leaderEpoch) < copiedBelowEpoch);
  }

  /** Records of lower leader epochs are a link's copies, and expire by arrival in any case. */
  public LogConfig withCopiedBelowEpoch(int value) {
    return with(s -> s.copiedBelowEpoch = value);
  }

  public LogConfig withRetentionByArrival(boolean value) {
    return with(s -> s.retentionByArrival = value);
  }

  /** retention.bytes, -1 = unlimited. */
  public long retentionBytes() {
    return retentionBytes;
  }

  public LogConfig withRetentionBytes(long value) {
    return with(s -> s.retentionBytes = value);
  }

  /** Whether the log's start may rise: cleanup.policy contains delete, or a bucket has the rest. */
  public boolean delete() {
    return delete || (compact && isTiered());
  }

  /** Whether retention applies. A key that compaction would keep must not expire in a bucket. */
  public boolean expires() {
    return delete;
  }

  public LogConfig withDelete(boolean value) {
    return with(s -> s.delete = value);
  }

  /** cleanup.policy contains compact. A tiered topic ignores a broker's default of compact. */
  public boolean compact() {
    return compact && !isTiered();
  }

  public LogConfig withCompact(boolean value) {
    return with(s -> s.compact = value);
  }

  /** max.message.bytes. */
  public int maxMessageBytes() {
    return maxMessageBytes;
  }

  public LogConfig withMaxMessageBytes(int value) {
    return with(s -> s.maxMessageBytes = value);
  }

  /** max.decompressed.message.bytes. */
  public int maxDecompressedMessageBytes() {
    return maxDecompressedMessageBytes;
  }

  public LogConfig withMaxDecompressedMessageBytes(int value) {
    return with(s -> s.maxDecompressedMessageBytes = value);
  }

  /** message.timestamp.type = LogAppendTime. */
  public boolean logAppendTime() {
    return logAppendTime;
  }

  public LogConfig withLogAppendTime(boolean value) {
    return with(s -> s.logAppendTime = value);
  }

  /** message.timestamp.before.max.ms. */
  public long timestampBeforeMaxMs() {
    return timestampBeforeMaxMs;
  }

  public LogConfig withTimestampBeforeMaxMs(long value) {
    return with(s -> s.timestampBeforeMaxMs = value);
  }

  /** message.timestamp.after.max.ms. */
  public long timestampAfterMaxMs() {
    return timestampAfterMaxMs;
  }

  public LogConfig withTimestampAfterMaxMs(long value) {
    return with(s -> s.timestampAfterMaxMs = value);
  }

  /** compression.type: producer, uncompressed, gzip, snappy, lz4 or zstd. */
  public String compressionType() {
    return compressionType;
  }

  public LogConfig withCompressionType(String value) {
    return with(s -> s.compressionType = value);
  }

  /** compression.gzip.level. */
  public int gzipLevel() {
    return gzipLevel;
  }

  public LogConfig withGzipLevel(int value) {
    return with(s -> s.gzipLevel = value);
  }

  /** compression.lz4.level. */
  public int lz4Level() {
    return lz4Level;
  }

  public LogConfig withLz4Level(int value) {
    return with(s -> s.lz4Level = value);
  }

  /** compression.zstd.level. */
  public int zstdLevel() {
    return zstdLevel;
  }

  public LogConfig withZstdLevel(int value) {
    return with(s -> s.zstdLevel = value);
  }

  /** flush.messages. */
  public long flushMessages() {
    return flushMessages;
  }

  public LogConfig withFlushMessages(long value) {
    return with(s -> s.flushMessages = value);
  }

  /** flush.ms. */
  public long flushMs() {
    return flushMs;
  }

  public LogConfig withFlushMs(long value) {
    return with(s -> s.flushMs = value);
  }

  /** file.delete.delay.ms. */
  public long fileDeleteDelayMs() {
    return fileDeleteDelayMs;
  }

  public LogConfig withFileDeleteDelayMs(long value) {
    return with(s -> s.fileDeleteDelayMs = value);
  }

  /** producer.id.expiration.ms. */
  public long producerIdExpirationMs() {
    return producerIdExpirationMs;
  }

  public LogConfig withProducerIdExpirationMs(long value) {
    return with(s -> s.producerIdExpirationMs = value);
  }
}
