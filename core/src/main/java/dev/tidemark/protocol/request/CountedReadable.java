package dev.tidemark.protocol.request;

import java.nio.ByteBuffer;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Readable;

/**
 * Reads a large request and limits the number of its fields. A field of one byte takes dozens of
 * bytes on the heap and many more in the response, so a limit on the size is not enough. Declared
 * array lengths are checked against the number of fields that remain.
 */
final class CountedReadable implements Readable {
  /** Smaller requests cannot hold enough fields to matter. */
  static final int MIN_REQUEST_BYTES = 2 * KeyHashes.MAX_EQUAL;

  /**
   * The keys are checked only after this many fields, since fewer cannot hold too many equal keys.
   * Most requests are therefore read only once.
   */
  private static final int UNCHECKED_FIELDS = 2 * KeyHashes.MAX_EQUAL;

  /** The most fields in a request. A Fetch request for 100,000 partitions has 900,000. */
  static final int MAX_FIELDS = 1_500_000;

  private final ByteBufferAccessor bytes;
  private final Runnable check;
  private final int checkedAfterFields;
  private int remainingFields = MAX_FIELDS;
  private int longestText;

  /** {@code slices} is the number of slices of the whole request, or 1. */
  CountedReadable(ApiKeys api, short version, ByteBuffer buffer, int slices) {
    int start = buffer.position();
    this.check = () -> RepeatedKeys.check(api, version, buffer.duplicate().position(start), slices);
    this.checkedAfterFields = checkedAfterFields(api);
    this.bytes = new ByteBufferAccessor(buffer);
  }

  private static int checkedAfterFields(ApiKeys api) {
    if (RequestShape.of(api).isInterBroker()) {
      return Integer.MAX_VALUE; // only brokers send these, and MAX_FIELDS bounds their entries
    }
    return RepeatedKeys.KEYED_APIS.contains(api) ? UNCHECKED_FIELDS : RepeatedKeys.MAX_ENTRIES;
  }

  private void count() {
    if (--remainingFields < 0) {
      throw tooManyFields();
    }
    if (MAX_FIELDS - remainingFields == checkedAfterFields) {
      check.run();
    }
  }

  static InvalidRequestException tooManyFields() {
    return new InvalidRequestException(
        "the request has more than " + MAX_FIELDS + " fields; send several requests");
  }

  @Override
  public byte readByte() {
    count();
    return bytes.readByte();
  }

  @Override
  public short readShort() {
    count();
    return bytes.readShort();
  }

  @Override
  public int readInt() {
    count();
    return bytes.readInt();
  }

  @Override
  public long readLong() {
    count();
    return bytes.readLong();
  }

  @Override
  public double readDouble() {
    count();
    return bytes.readDouble();
  }

  @Override
  public byte[] readArray(int length) {
    count();
    return bytes.readArray(length);
  }

  @Override
  public String readString(int length) {
    longestText = Math.max(longestText, length);
    return RequestText.encodable(Readable.super.readString(length));
  }

  /** True if the fields read so far could exceed the limit of {@link RequestText#excess}. */
  boolean mayRepeatLongText() {
    return longestText > RequestText.ORDINARY_LENGTH
        && MAX_FIELDS - remainingFields > UNCHECKED_FIELDS;
  }

  @Override
  public int readUnsignedVarint() {
    count();
    return bytes.readUnsignedVarint();
  }

  @Override
  public ByteBuffer readByteBuffer(int length) {
    count();
    return bytes.readByteBuffer(length);
  }

  @Override
  public int readVarint() {
    count();
    return bytes.readVarint();
  }

  @Override
  public long readVarlong() {
    count();
    return bytes.readVarlong();
  }

  /** Kafka's generated readers check an array's length against this before they allocate it. */
  @Override
  public int remaining() {
    return Math.min(bytes.remaining(), remainingFields);
  }

  @Override
  public Readable slice() {
    return bytes.slice();
  }
}
