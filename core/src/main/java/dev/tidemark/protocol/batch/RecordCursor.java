package dev.tidemark.protocol.batch;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the records of one batch and validates their structure, skipping keys and values.
 * An uncompressed batch is read in place. A compressed one is streamed through a small buffer, so
 * memory use does not depend on its decompressed size. Nothing is allocated per record.
 */
final class RecordCursor implements AutoCloseable {
  private static final int WINDOW_BYTES = 8192;
  private static final int MAX_VARINT_SHIFT = 28;
  private static final int MAX_VARLONG_SHIFT = 63;

  private final ByteBuffer window;
  private final int compressionId;
  private final @Nullable ByteBuffer payload;
  private final long maxDecompressedBytes;
  private @Nullable InputStream decompressed;
  private int maxRecordBytes = Integer.MAX_VALUE;
  private int at;
  private int end;
  private long consumedBefore;
  private @Nullable String fault;
  private boolean exceedsBudget;

  private boolean sawIrregularNull;
  private boolean hasKey;
  private int keySize;
  private long timestampDelta;
  private int offsetDelta;

  private RecordCursor(
      ByteBuffer window,
      int at,
      int end,
      int compressionId,
      @Nullable ByteBuffer payload,
      long maxDecompressedBytes) {
    this.maxDecompressedBytes = maxDecompressedBytes;
    this.window = window;
    this.at = at;
    this.end = end;
    this.compressionId = compressionId;
    this.payload = payload;
    this.consumedBefore = -at;
  }

  /** Returns a cursor over the batch at {@code header}, all of which must be in {@code buffer}. */
  static RecordCursor over(ByteBuffer buffer, BatchHeader header) {
    return over(buffer, header, DecompressionBudget.MAX_BATCH_BYTES);
  }

  /** Returns a cursor that fails if the records decompress to more than the given size. */
  static RecordCursor over(ByteBuffer buffer, BatchHeader header, long maxDecompressedBytes) {
    int start = header.position() + BatchHeader.SIZE;
    int end = header.position() + (int) header.sizeInBytes();
    if (header.compressionId() == 0) {
      return new RecordCursor(buffer, start, end, 0, null, 0);
    }
    ByteBuffer payload = buffer.duplicate().limit(end).position(start).slice();
    return new RecordCursor(
        ByteBuffer.allocate(WINDOW_BYTES),
        0,
        0,
        header.compressionId(),
        payload,
        maxDecompressedBytes);
  }

  /**
   * Makes the cursor reject a record that declares more than {@code maxBytes}, before decompressing
   * it.
   */
  void limitRecordBytes(int maxBytes) {
    maxRecordBytes = maxBytes;
  }

  /** Advances to the next record. Returns false if it is malformed; see {@link #fault}. */
  boolean next() {
    try {
      return readRecord();
    } catch (IOException | KafkaException e) {
      return fail("its records cannot be decompressed: " + e.getMessage());
    } catch (IndexOutOfBoundsException | IllegalArgumentException e) {
      return fail("its records cannot be decompressed: " + e);
    }
  }

  private boolean readRecord() throws IOException {
    int length = readVarint();
    if (fault != null) {
      return false;
    }
    if (length < 0) {
      return fail("a record has the invalid length " + length);
    }
    if (length > maxRecordBytes) {
      return fail(
          "a record of %d bytes is larger than max.decompressed.message.bytes = %d"
              .formatted(length, maxRecordBytes));
    }
    long start = consumed();
    readByte(); // attributes: none are defined
    timestampDelta = readVarlong();
    offsetDelta = readVarint();
    keySize = readVarint();
    hasKey = keySize >= 0;
    skip(keySize, true, "key");
    skip(readVarint(), true, "value");
    int headers = readVarint();
    if (fault == null && (headers < 0 || headers > length)) {
      return fail("a record declares " + headers + " headers");
    }
    for (int i = 0; i < headers && fault == null; i++) {
      skip(readVarint(), false, "header key");
      skip(readVarint(), true, "header value");
    }
    if (fault == null && consumed() - start != length) {
      fail("a record declares " + length + " bytes but has " + (consumed() - start));
    }
    return fault == null;
  }

  private void skip(int size, boolean nullable, String description) throws IOException {
    if (fault != null) {
      return;
    }
    sawIrregularNull |= size < -1;
    if (size < 0 && !nullable) {
      fail("a record has the invalid " + description + " length " + size);
      return;
    }
    int remaining = Math.max(size, 0);
    while (remaining > end - at) {
      remaining -= end - at;
      at = end;
      if (!refill()) {
        fail("a record's " + description + " extends beyond the batch");
        return;
      }
    }
    at += remaining;
  }

  /** True when no byte is left after the last record. */
  boolean atEnd() {
    try {
      return at == end && !refill();
    } catch (IOException
        | KafkaException
        | IndexOutOfBoundsException
        | IllegalArgumentException e) {
      fail("its records cannot be decompressed: " + e.getMessage());
      return false;
    }
  }

  private @Nullable InputStream stream() throws IOException {
    if (decompressed == null && payload != null) {
      if (compressionId == Codecs.SNAPPY_ID && !SnappyLengths.arePossible(payload)) {
        throw new IOException("a snappy block declares an impossible size");
      }
      decompressed = Codecs.decompress(compressionId, payload);
    }
    return decompressed;
  }

  private boolean refill() throws IOException {
    InputStream stream = stream();
    if (stream == null) {
      return false;
    }
    consumedBefore += at;
    at = 0;
    end = 0;
    if (consumedBefore >= maxDecompressedBytes) {
      exceedsBudget = true;
      fail("its records decompress to more than " + maxDecompressedBytes + " bytes");
      return false;
    }
    int read = stream.read(window.array(), window.arrayOffset(), WINDOW_BYTES);
    end = Math.max(read, 0);
    return read > 0;
  }

  private long consumed() {
    return consumedBefore + at;
  }

  private int readByte() throws IOException {
    if (at == end && !refill()) {
      if (fault == null) {
        fail("the batch ends in the middle of a record");
      }
      return 0;
    }
    return window.get(at++);
  }

  private int readVarint() throws IOException {
    int b = readByte();
    int raw = b & 0x7f;
    for (int shift = 7; b < 0; shift += 7) {
      if (shift > MAX_VARINT_SHIFT) {
        fail("a varint has more than five bytes");
        return 0;
      }
      b = readByte();
      raw |= (b & 0x7f) << shift;
    }
    return (raw >>> 1) ^ -(raw & 1);
  }

  private long readVarlong() throws IOException {
    int b = readByte();
    long raw = b & 0x7f;
    for (int shift = 7; b < 0; shift += 7) {
      if (shift > MAX_VARLONG_SHIFT) {
        fail("a varlong has more than ten bytes");
        return 0;
      }
      b = readByte();
      raw |= (long) (b & 0x7f) << shift;
    }
    return (raw >>> 1) ^ -(raw & 1);
  }

  private boolean fail(String description) {
    if (fault == null) {
      fault = description;
    }
    return false;
  }

  /** Returns why the batch is malformed, or null. */
  @Nullable String fault() {
    return fault;
  }

  /** True if decompression stopped at the limit. The records may or may not be valid. */
  boolean exceedsBudget() {
    return exceedsBudget;
  }

  /** The bytes decompressed so far; 0 for an uncompressed batch. */
  long decompressedBytes() {
    return payload == null ? 0 : consumedBefore + end;
  }

  /** Whether a key or value so far had a length below -1, which Kafka reads as null. */
  boolean sawIrregularNull() {
    return sawIrregularNull;
  }

  boolean hasKey() {
    return hasKey;
  }

  long timestampDelta() {
    return timestampDelta;
  }

  int offsetDelta() {
    return offsetDelta;
  }

  @Override
  public void close() {
    if (decompressed != null) {
      Codecs.close(decompressed);
    }
  }
}
