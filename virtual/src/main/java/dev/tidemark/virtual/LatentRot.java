package dev.tidemark.virtual;

import java.nio.ByteBuffer;

/**
 * A damaged byte that only the simulated process sees. Checkers still read the intact byte, so they
 * need not tolerate damage that is not repaired yet, and they still detect the damage if the
 * process copies it elsewhere.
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
   * Whether the damage is still there after a write. If the write stores the damaged value again,
   * that value is replaced in {@code written} by the intact one, so that checkers still do not see
   * it.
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
