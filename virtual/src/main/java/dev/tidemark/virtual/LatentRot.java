package dev.tidemark.virtual;

import java.nio.ByteBuffer;

/**
 * A damaged byte that only the machine's process sees. Checkers still read the intact byte, so they
 * need no exemption for damage that awaits its repair, and still notice every copy of it.
 */
record LatentRot(int position, byte intact, byte damaged) {
  /** Changes what was just read into {@code target}: {@code length} bytes from {@code from} on. */
  void show(ByteBuffer target, long from, int length) {
    if (position >= from && position < from + length) {
      target.put(target.position() - length + (int) (position - from), damaged);
    }
  }

  /** Whether it outlasts a write. A rewrite of the damaged byte is changed to keep it hidden. */
  boolean survives(byte[] written, int from) {
    int index = position - from;
    if (index < 0 || index >= written.length) {
      return true;
    }
    if (written[index] != damaged) {
      return false;
    }
    written[index] = intact;
    return true;
  }
}
