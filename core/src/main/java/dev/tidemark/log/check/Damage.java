package dev.tidemark.log.check;

/**
 * Bytes of a segment that are not valid batches. Component names are part of the wire format.
 *
 * @param startOffset the offset after the last valid batch before the damage
 * @param endOffset the base offset of the next valid batch or the next segment
 * @param cause a phrase such as "checksum mismatch"
 */
public record Damage(
    String file, int position, int bytes, long startOffset, long endOffset, String cause) {
  @Override
  public String toString() {
    return "offsets %d to %d (%s at position %d of %s)"
        .formatted(startOffset, endOffset - 1, cause, position, file);
  }
}
