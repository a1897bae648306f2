package dev.tidemark.metadata;

/**
 * A shard failed to apply a committed metadata change. The broker's state then differs from the
 * log, so the process must exit; the next start replays the log.
 */
public final class MetadataApplyException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  MetadataApplyException(MetadataListener listener, long offset, Throwable cause) {
    super(
        "%s failed to apply the metadata up to offset %d: %s"
            .formatted(listener.getClass().getSimpleName(), offset, cause),
        cause);
  }

  MetadataApplyException(long appliedOffset, long expectedOffset) {
    super(
        "Cannot apply the metadata after offset %d: this shard has applied it up to offset %d"
            .formatted(expectedOffset, appliedOffset));
  }
}
