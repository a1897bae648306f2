package dev.tidemark.tier;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A read needs something from the bucket that is not here: it is being downloaded, or the download
 * has failed. Either way the read can be repeated.
 */
public final class HistoryException extends IOException {
  private static final long serialVersionUID = 1L;

  private final transient Download<?> download;
  private final boolean isPending;

  HistoryException(Download<?> download, @Nullable String failure) {
    super(failure == null ? "The records are being downloaded from the bucket." : failure);
    this.download = download;
    this.isPending = failure == null;
  }

  /** False if the download has failed. */
  public boolean isPending() {
    return isPending;
  }

  /**
   * Runs {@code action} in a later event, when another attempt may have another result. Returns an
   * action that cancels the wait.
   */
  public Runnable whenWorthRetrying(Runnable action) {
    return download.await(action, isPending);
  }

  /** Every read of history starts with one of these, so it must be cheap. */
  @Override
  public synchronized Throwable fillInStackTrace() {
    return this;
  }
}
