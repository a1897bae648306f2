package dev.tidemark.virtual;

import java.nio.ByteBuffer;

/**
 * A damaged byte that only the simulated process sees. Checkers still read the intact byte, so they
 * need no exemption for damage that awaits its repair, and still notice every copy of it.
 */
record LatentRot(int position, byte intact, byte damaged) {
  /**
   * Applies the damage to the {@code length} bytes that were just read into {@code target} from
   * position {@code from}.
   */
  void applyTo(ByteBuffer target, long from, int length) {
    if (position >= from && position < from + length) {
      target.put(target.position() - length + (int) (position - from), damaged);
    }
  }

  /**
   * Whether the rot survives a write. A write of the damaged byte is changed to the intact one, to
   * keep it hidden.
   */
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
