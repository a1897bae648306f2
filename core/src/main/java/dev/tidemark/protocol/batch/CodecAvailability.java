package dev.tidemark.protocol.batch;

import java.io.IOException;
import java.io.OutputStream;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.utils.internals.ByteBufferOutputStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks whether a codec's native library loads. Kafka's codecs throw the same exception for a
 * missing library as for a malformed batch, so each codec is tried once on known input.
 */
final class CodecAvailability {
  private static final Logger LOG = LoggerFactory.getLogger(CodecAvailability.class);

  private CodecAvailability() {}

  /**
   * Returns why the codec is unavailable in this process, or null if it works. Only snappy and zstd
   * need a native library.
   */
  static @Nullable String failure(int id) {
    if (id == CompressionType.SNAPPY.id) {
      return Snappy.FAILURE;
    }
    return id == CompressionType.ZSTD.id ? Zstd.FAILURE : null;
  }

  // Holder classes, so that only a codec in use is loaded.
  private static final class Snappy {
    static final @Nullable String FAILURE = probe(CompressionType.SNAPPY);
  }

  private static final class Zstd {
    static final @Nullable String FAILURE = probe(CompressionType.ZSTD);
  }

  private static @Nullable String probe(CompressionType type) {
    try (OutputStream out =
        Compression.of(type)
            .build()
            .wrapForOutput(new ByteBufferOutputStream(64), BatchHeader.MAGIC_V2)) {
      out.write(0);
      return null;
    } catch (IOException | KafkaException | LinkageError e) {
      String failure =
          "The broker cannot load the native library of the %s codec.".formatted(type.name);
      LOG.error(
          "{} Set -Djava.io.tmpdir in TIDEMARK_JVM_OPTS to a writable directory that is not mounted noexec, and restart. Cause: {}",
          failure,
          e.toString());
      return failure;
    }
  }
}
