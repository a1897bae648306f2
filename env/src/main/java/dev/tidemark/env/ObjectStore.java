package dev.tidemark.env;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The objects below a prefix of a bucket. Any thread may call it, and each call blocks until it
 * succeeds or its retries have timed out. An object appears whole, and a finished write is visible
 * to all later calls. A write or deletion that has failed may still take effect, at any later time.
 */
public interface ObjectStore extends AutoCloseable {
  /** An object. {@code modifiedMs} is by the store's clock, and may be rounded to seconds. */
  record Entry(String key, long bytes, long modifiedMs) {}

  /** The bytes of an object, which a write may read several times. */
  interface Content {
    InputStream open() throws IOException;

    static Content of(byte[] bytes) {
      return () -> new ByteArrayInputStream(bytes);
    }
  }

  /** The store does not accept the credentials, or they do not allow the request. */
  final class DeniedException extends IOException {
    private static final long serialVersionUID = 1L;

    public DeniedException(String message, @Nullable Throwable cause) {
      super(message, cause);
    }
  }

  /** Creates or replaces an object. The store checks a digest of what it has received. */
  void put(String key, Content content) throws IOException;

  /**
   * Returns false if the object exists, perhaps from an attempt of this very call whose response
   * was lost. Some stores ignore the condition, so a caller that depends on it tries it first.
   */
  boolean putIfAbsent(String key, Content content) throws IOException;

  /** Reads up to {@code bytes} from {@code position} on. Returns null if there is no object. */
  @Nullable InputStream get(String key, long position, long bytes) throws IOException;

  /** Visits the objects whose keys start with {@code prefix}, until the visitor returns false. */
  void list(String prefix, Predicate<Entry> visitor) throws IOException;

  /** Also succeeds if there is no such object. */
  void delete(String key) throws IOException;

  /** The requests so far, including retries, by their kind: PUT, GET, LIST and DELETE. */
  Map<String, Long> requestCounts();

  @Override
  void close();
}
