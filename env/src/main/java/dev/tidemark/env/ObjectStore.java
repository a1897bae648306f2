package dev.tidemark.env;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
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

  /** Yields the same bytes each time, since a write may need several attempts. */
  interface Source {
    InputStream open() throws IOException;
  }

  /**
   * What is written. The store rejects it unless it matches the digest, so a digest that is taken
   * before the bytes go to a temporary file also reveals damage there.
   *
   * @param md5 in Base64
   */
  record Content(Source source, long bytes, String md5) {
    public static Content of(byte[] bytes) {
      MessageDigest digest = newDigest();
      digest.update(bytes);
      return of(() -> new ByteArrayInputStream(bytes), bytes.length, digest);
    }

    /** Completes a {@link #newDigest} that has seen all the bytes. */
    public static Content of(Source source, long bytes, MessageDigest digest) {
      return new Content(source, bytes, Base64.getEncoder().encodeToString(digest.digest()));
    }

    public static MessageDigest newDigest() {
      try {
        return MessageDigest.getInstance("MD5");
      } catch (NoSuchAlgorithmException e) {
        throw new IllegalStateException("this JVM has no MD5, which uploads need", e);
      }
    }
  }

  /** The store does not accept the credentials, or they do not allow the request. */
  final class DeniedException extends IOException {
    private static final long serialVersionUID = 1L;

    public DeniedException(String message, @Nullable Throwable cause) {
      super(message, cause);
    }
  }

  /** Creates or replaces an object. */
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
