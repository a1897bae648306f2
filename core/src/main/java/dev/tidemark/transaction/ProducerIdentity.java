package dev.tidemark.transaction;

/**
 * The producer id and epoch that own a transactional id.
 *
 * @param lastEpoch the epoch before the last bump, by which a retry is recognized (KIP-360); or -1
 * @param previousId the id before the epochs ran out, for the same purpose; or -1
 * @param nextId the id that takes over once the markers are written; or -1
 */
record ProducerIdentity(long id, short epoch, short lastEpoch, long previousId, long nextId) {
  static final short NONE = -1;

  /** The last epoch that a producer gets. The one above it is kept for markers that fence it. */
  static final short LAST_USABLE_EPOCH = Short.MAX_VALUE - 1;

  static ProducerIdentity first(long id) {
    return new ProducerIdentity(id, (short) 0, NONE, NONE, NONE);
  }

  boolean isExhausted() {
    return epoch >= LAST_USABLE_EPOCH;
  }

  /** The next epoch; with {@code retriable}, a request in the current one counts as a retry. */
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

  /** The producer has used this identity, so no retry with an older one can follow. */
  ProducerIdentity inUse() {
    return new ProducerIdentity(id, epoch, NONE, NONE, NONE);
  }

  ProducerIdentity afterMarkers() {
    return nextId == NONE ? this : new ProducerIdentity(nextId, (short) 0, lastEpoch, id, NONE);
  }

  /** Whether these are the id and epoch that ran out. */
  boolean replaces(long oldId, short oldEpoch) {
    return previousId == oldId && oldId != id && oldEpoch >= LAST_USABLE_EPOCH && epoch == 0;
  }
}
