package dev.tidemark.tier;

import dev.tidemark.log.common.LogId;
import java.io.IOException;

/** The store responds, but a partition's records are missing or damaged. */
public final class BadObjectException extends IOException {
  private static final long serialVersionUID = 1L;

  private final transient LogId log;
  private final long endOffset;

  private BadObjectException(LogId log, long endOffset, String message) {
    super(message);
    this.log = log;
    this.endOffset = endOffset;
  }

  LogId log() {
    return log;
  }

  /** Follows the object's records. */
  long endOffset() {
    return endOffset;
  }

  static BadObjectException of(ClusterStore store, LogId log, RemoteObject object, String fault) {
    return new BadObjectException(
        log,
        object.endOffset(),
        "The object %s, with the offsets %d to %d of %s, %s."
            .formatted(
                store.urlOf(object.keyIn(log)),
                object.startOffset(),
                object.endOffset() - 1,
                log,
                fault));
  }
}
