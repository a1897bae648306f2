package dev.tidemark.testkit;

import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The exact key, value and headers of a record. Immutable; equal if all bytes are equal. */
public final class RecordContent {
  private final byte @Nullable [] key;
  private final byte @Nullable [] value;
  private final List<Header> headers;

  /** Copies its arguments. */
  public RecordContent(byte @Nullable [] key, byte @Nullable [] value, List<Header> headers) {
    this.key = copy(key);
    this.value = copy(value);
    this.headers = List.copyOf(headers);
  }

  /** A copy of the key; null if the record has none. */
  public byte @Nullable [] key() {
    return copy(key);
  }

  /** A copy of the value; null for a tombstone. */
  public byte @Nullable [] value() {
    return copy(value);
  }

  /** The headers in their order. */
  public List<Header> headers() {
    return headers;
  }

  RecordContent withoutHeaders() {
    return headers.isEmpty() ? this : new RecordContent(key, value, List.of());
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof RecordContent that
        && Arrays.equals(key, that.key)
        && Arrays.equals(value, that.value)
        && headers.equals(that.headers);
  }

  @Override
  public int hashCode() {
    return Objects.hash(Arrays.hashCode(key), Arrays.hashCode(value), headers);
  }

  @Override
  public String toString() {
    return "RecordContent[key=%s, value=%s, headers=%s]".formatted(hex(key), hex(value), headers);
  }

  private static byte @Nullable [] copy(byte @Nullable [] bytes) {
    return bytes == null ? null : bytes.clone();
  }

  private static String hex(byte @Nullable [] bytes) {
    return bytes == null ? "null" : "0x" + HexFormat.of().formatHex(bytes);
  }

  /** A record header. Immutable. */
  public static final class Header {
    private final String key;
    private final byte @Nullable [] value;

    /** Copies the value. */
    public Header(String key, byte @Nullable [] value) {
      this.key = key;
      this.value = copy(value);
    }

    /** The name, which need not be unique in a record. */
    public String key() {
      return key;
    }

    /** A copy of the value, which may be null. */
    public byte @Nullable [] value() {
      return copy(value);
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Header that
          && key.equals(that.key)
          && Arrays.equals(value, that.value);
    }

    @Override
    public int hashCode() {
      return Objects.hash(key, Arrays.hashCode(value));
    }

    @Override
    public String toString() {
      return key + "=" + hex(value);
    }
  }
}
