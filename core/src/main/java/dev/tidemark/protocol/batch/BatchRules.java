package dev.tidemark.protocol.batch;

/**
 * The topic configs that apply to produced batches.
 *
 * @param partition the partition's name, for messages
 * @param keysRequired true on a compacted topic
 * @param maxMessageBytes the largest batch
 * @param logAppendTime true if the broker's time replaces the producer's
 * @param timestampBeforeMaxMs how far a record's timestamp may be in the past
 * @param timestampAfterMaxMs how far it may be in the future
 * @param compressionId the codec for stored batches; -1 keeps the producer's
 * @param maxDecompressedRecordBytes the largest record in a compressed batch, not counting its
 *     length field
 */
public record BatchRules(
    String partition,
    boolean keysRequired,
    int maxMessageBytes,
    boolean logAppendTime,
    long timestampBeforeMaxMs,
    long timestampAfterMaxMs,
    int compressionId,
    int gzipLevel,
    int lz4Level,
    int zstdLevel,
    int maxDecompressedRecordBytes) {
  /** Rules without a limit for single records. */
  public BatchRules(
      String partition,
      boolean keysRequired,
      int maxMessageBytes,
      boolean logAppendTime,
      long timestampBeforeMaxMs,
      long timestampAfterMaxMs,
      int compressionId,
      int gzipLevel,
      int lz4Level,
      int zstdLevel) {
    this(
        partition,
        keysRequired,
        maxMessageBytes,
        logAppendTime,
        timestampBeforeMaxMs,
        timestampAfterMaxMs,
        compressionId,
        gzipLevel,
        lz4Level,
        zstdLevel,
        Integer.MAX_VALUE);
  }

  /** The {@code compressionId} for a value of compression.type. */
  public static int compressionIdOf(String compressionType) {
    return Codecs.idOf(compressionType);
  }
}
