package dev.tidemark.protocol.request;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.CompactArrayOf;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.utils.internals.ByteUtils;
import org.jspecify.annotations.Nullable;

/**
 * Scans an encoded message by its schema. Unlike Kafka's readers, it fills no hash table, so its
 * work is linear in the message size. It throws if the message is malformed.
 */
final class OutlineReader {
  private final ByteBuffer bytes;
  private final int maxEntries;
  private final long maxChars;
  private @Nullable CollidingKeys keys;
  private int entries;
  private long chars;

  /**
   * The reader advances {@code bytes}, and throws {@link RequestLimitException} at either limit.
   */
  OutlineReader(ByteBuffer bytes, int maxEntries, long maxChars) {
    this.bytes = bytes;
    this.maxEntries = maxEntries;
    this.maxChars = maxChars;
  }

  /** Also applies {@link CollidingKeys} to the entries that {@link #skipStruct} skips. */
  OutlineReader checkingKeys() {
    keys = new CollidingKeys();
    return this;
  }

  /** The number of array entries and tagged fields so far. */
  int entries() {
    return entries;
  }

  /**
   * Reads the outline of a struct, whose children are the entries of its last array. Recurses for
   * up to {@code depth} levels.
   */
  @SuppressWarnings("ReferenceEquality") // Kafka's primitive types are singletons
  Outline read(Schema schema, int depth) {
    BoundField[] fields = schema.fields();
    int divided = depth == 0 ? -1 : lastArray(fields);
    int start = bytes.position();
    int entriesBefore = entries;
    int arrayStart = -1;
    int arrayEnd = -1;
    List<Outline> children = List.of();
    boolean failed = false;
    for (int i = 0; i < fields.length; i++) {
      Type type = fields[i].def.type;
      if (i == divided) {
        arrayStart = bytes.position();
        children = readEntries(type, depth - 1);
        arrayEnd = bytes.position();
      } else if (type == Type.INT16 && fields[i].def.name.equals("error_code")) {
        failed = bytes.getShort() != 0;
      } else {
        skip(type);
      }
    }
    int end = bytes.position();
    return new Outline(
        bytes,
        start,
        divided < 0 ? end : arrayStart,
        divided < 0 ? end : arrayEnd,
        end,
        children,
        1 + entries - entriesBefore,
        failed);
  }

  private static int lastArray(BoundField[] fields) {
    int last = fields.length - 1;
    while (last >= 0 && !fields[last].def.type.isArray()) {
      last--;
    }
    return last;
  }

  private List<Outline> readEntries(Type array, int depth) {
    Type element = array.arrayElementType().orElseThrow();
    List<Outline> children = new ArrayList<>();
    for (int left = length(array); left > 0; left--) {
      countEntry();
      if (element instanceof Schema struct) {
        children.add(read(struct, depth));
      } else {
        int start = bytes.position();
        skip(element);
        int end = bytes.position();
        children.add(new Outline(bytes, start, end, end, end, List.of(), 1, false));
      }
    }
    return children;
  }

  /** Skips a struct and returns its first field, if that is a plain value. */
  @Nullable Object skipStruct(Schema schema) {
    Object first = null;
    BoundField[] fields = schema.fields();
    for (int i = 0; i < fields.length; i++) {
      Object value = skip(fields[i].def.type, first);
      first = i == 0 ? value : first;
    }
    return first;
  }

  void skip(Type type) {
    Object _ = skip(type, null);
  }

  private @Nullable Object skip(Type type, @Nullable Object outer) {
    if (type instanceof TaggedFields) {
      skipTaggedFields();
      return null;
    }
    if (type.isArray()) {
      skipEntries(type, outer);
      return null;
    }
    Object value = type.read(bytes);
    countChars(value instanceof String text ? text.length() : 0);
    return value;
  }

  private void countChars(int more) {
    chars += more;
    if (chars > maxChars) {
      throw new RequestLimitException(
          "the request's strings and tagged fields have more than %d characters; send several requests"
              .formatted(maxChars));
    }
  }

  private void skipEntries(Type array, @Nullable Object outer) {
    Type element = array.arrayElementType().orElseThrow();
    Consumer<Object> check = keys == null ? key -> {} : keys.forArray(outer);
    for (int left = length(array); left > 0; left--) {
      countEntry();
      Object key = element instanceof Schema struct ? skipStruct(struct) : skip(element, null);
      if (key != null) {
        check.accept(key);
      }
    }
  }

  private void skipTaggedFields() {
    for (int left = ByteUtils.readUnsignedVarint(bytes); left > 0; left--) {
      countEntry();
      int unusedTag = ByteUtils.readUnsignedVarint(bytes);
      int size = ByteUtils.readUnsignedVarint(bytes);
      if (size < 0) {
        throw new IllegalArgumentException("a tagged field has a negative size");
      }
      bytes.position(bytes.position() + size);
      countChars(size);
    }
  }

  private int length(Type array) {
    return array instanceof CompactArrayOf
        ? ByteUtils.readUnsignedVarint(bytes) - 1
        : bytes.getInt();
  }

  private void countEntry() {
    if (++entries > maxEntries) {
      throw RequestLimitException.tooManyEntries(maxEntries);
    }
  }

  /** Encodes the length prefix of an array. */
  static ByteBuffer encodeLength(int length, boolean flexible) {
    ByteBuffer encoded = ByteBuffer.allocate(Integer.BYTES + 1);
    if (flexible) {
      ByteUtils.writeUnsignedVarint(length + 1, encoded);
    } else {
      encoded.putInt(length);
    }
    return encoded.flip();
  }
}
