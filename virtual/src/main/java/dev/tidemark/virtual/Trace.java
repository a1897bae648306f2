package dev.tidemark.virtual;

import java.nio.ByteBuffer;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A hash of all events in order: two runs with equal hashes behaved the same. Text is produced only
 * if there is a reader.
 */
public final class Trace {
  private static final long FNV_OFFSET = 0xCBF29CE484222325L;
  private static final long FNV_PRIME = 0x100000001B3L;

  private final @Nullable Consumer<String> reader;
  private long hash = FNV_OFFSET;
  private final CRC32C crc = new CRC32C();
  private long events;

  /**
   * Creates an empty trace.
   *
   * @param reader gets a line for each event; null to compute only the hash
   */
  public Trace(@Nullable Consumer<String> reader) {
    this.reader = reader;
  }

  void add(long nowNs, String where, String what) {
    events++;
    mix(nowNs);
    mix(where);
    mix(what);
    print(nowNs, where, what);
  }

  /** Adds a sent frame, including its length prefix. */
  void addFrame(long nowNs, String connection, ByteBuffer frame) {
    events++;
    crc.reset();
    crc.update(frame.duplicate());
    mix(nowNs);
    mix(connection);
    mix(crc.getValue());
    if (reader != null) {
      print(nowNs, connection, "sends %d bytes, CRC %x".formatted(frame.limit(), crc.getValue()));
    }
  }

  private void print(long nowNs, String where, String what) {
    if (reader != null) {
      reader.accept("%,15d us  %s  %s".formatted(nowNs / 1000, where, what));
    }
  }

  /**
   * Adds text to the hash. {@link String#hashCode} is specified, so it is the same in every JVM.
   */
  private void mix(String text) {
    mix(text.hashCode());
  }

  private void mix(long value) {
    hash = (hash ^ value) * FNV_PRIME;
    hash ^= hash >>> Integer.SIZE;
  }

  /** The hash of all events so far. */
  public long hash() {
    return hash;
  }

  /** The number of events so far. */
  public long events() {
    return events;
  }
}
