package dev.tidemark.transaction;

/**
 * The producer id and epoch that own a transactional id.
 *
 * @param lastEpoch the epoch before the last bump, used to recognize a retry (KIP-360); or -1
 * @param previousId the producer id that was replaced when its epochs ran out, also used to
 *     recognize a retry; or -1
 * @param nextId the producer id that takes over once the markers are written; or -1
 */
record ProducerIdentity(long id, short epoch, short lastEpoch, long previousId, long nextId) {
  static final short NONE = -1;

  /**
   * The highest epoch that a producer gets. The epoch above it is reserved for the markers that
   * fence that producer.
   */
  static final short LAST_USABLE_EPOCH = Short.MAX_VALUE - 1;

  static ProducerIdentity first(long id) {
    return new ProducerIdentity(id, (short) 0, NONE, NONE, NONE);
  }

  boolean isExhausted() {
    return epoch >= LAST_USABLE_EPOCH;
  }

  /**
   * Returns this identity with the next epoch. If {@code retriable}, a later request with the old
   * epoch is treated as a retry.
   */
  ProducerIdentity bumped(boolean retriable) {
    short next = (short) Math.min(epoch + 1, Short.MAX_VALUE);
    return new ProducerIdentity(id, next, retriable ? epoch : NONE, NONE, NONE);
  }

  ProducerIdentity replacedBy(long newId, boolean retriable) {
    return new ProducerIdentity(newId, (short) 0, retriable ? epoch : NONE, id, NONE);
  }

  ProducerIdentity followedBy(long newId) {
    return new ProducerIdentity(id, epoch, lastEpoch, previousId, newId);
  }

  /**
   * Returns this identity without the previous id and epoch. Once the producer has used this
   * identity, it cannot retry with an older one.
   */
  ProducerIdentity inUse() {
    return new ProducerIdentity(id, epoch, NONE, NONE, NONE);
  }

  ProducerIdentity afterMarkers() {
    return nextId == NONE ? this : new ProducerIdentity(nextId, (short) 0, lastEpoch, id, NONE);
  }

  /** Whether this identity directly replaced the given producer id, whose epochs ran out. */
  boolean replaces(long oldId, short oldEpoch) {
    return previousId == oldId && oldId != id && oldEpoch >= LAST_USABLE_EPOCH && epoch == 0;
  }
}
