package dev.tidemark.protocol.request;

import java.nio.ByteBuffer;
import java.util.List;

/**
 * The position of a struct in an encoded message, and the entries of the one array at which the
 * struct can be split or joined. Positions are absolute in {@code bytes}; ends are exclusive.
 *
 * @param arrayStart the position of the array's length; {@code end} without such an array
 * @param children the array's entries; empty without such an array
 * @param entries the number of nested array entries and tagged fields, plus one for the struct
 * @param failed whether the struct's own {@code error_code} is set
 */
record Outline(
    ByteBuffer bytes,
    int start,
    int arrayStart,
    int arrayEnd,
    int end,
    List<Outline> children,
    int entries,
    boolean failed) {

  boolean hasArray() {
    return arrayStart < end;
  }

  /** The fields before the array. */
  ByteBuffer head() {
    return range(start, arrayStart);
  }

  /** The fields after the array. */
  ByteBuffer tail() {
    return range(arrayEnd, end);
  }

  ByteBuffer all() {
    return range(start, end);
  }

  private ByteBuffer range(int from, int to) {
    return bytes.duplicate().limit(to).position(from);
  }
}
