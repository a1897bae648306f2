package dev.tidemark.log;

import dev.tidemark.env.Background;
import dev.tidemark.env.Reply;
import dev.tidemark.shard.Failures;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A flush to pass to {@link Background#run}: {@link #run()} syncs the files on any thread, and
 * {@link #complete} updates the log on its shard. After a failed sync the log rejects appends until
 * it is reopened, because the kernel may have dropped the unsynced pages.
 */
public final class FlushTask implements Background.Work<Boolean>, Reply<Boolean> {
  private final Flushes flushes;
  private final LogStatus status;
  private final LogFlush flush;

  FlushTask(Flushes flushes, LogStatus status, LogFlush flush) {
    this.flushes = flushes;
    this.status = status;
    this.flush = flush;
  }

  /** The offset below which the log is synced once this task completes. */
  public long endOffsetExclusive() {
    return flush.endOffset();
  }

  /** True if everything was already synced, so that {@link #run()} does nothing. */
  public boolean isEmpty() {
    return flush.isEmpty();
  }

  /**
   * Runs {@code submission}, which queues this task. If a bug makes that throw, the log fails,
   * since no later flush could complete behind this one.
   */
  public void submit(Runnable submission) {
    Failures.change(
        submission::run,
        bug -> {
          if (flush.hasTruncation()) {
            status.onTruncationFailed();
          }
          complete(status.failUnexpectedly("flush", bug));
        });
  }

  @Override
  public Boolean run() throws IOException {
    flush.syncFiles();
    return true;
  }

  @Override
  public void succeed(Boolean result) {
    complete(null);
  }

  @Override
  public void fail(Throwable cause) {
    complete(cause);
  }

  /** Updates the log after the sync. {@code failure} is null if it succeeded. */
  public void complete(@Nullable Throwable failure) {
    if (flush.isDone()) {
      return;
    }
    try {
      if (!flushes.finish(flush, failure) && failure != null) {
        if (flush.hasTruncation()) {
          status.onTruncationFailed();
        }
        status.fail(
            (flush.hasTruncation() ? "truncation failed, " : "a sync failed, ")
                + failure.getMessage());
      }
    } catch (IOException e) {
      status.fail("closing a file failed, " + e.getMessage());
    }
  }

  /** Whether it syncs a segment that has rolled, as well as the next. */
  public boolean followsRoll() {
    return flush.followsRoll();
  }

  LogFlush flush() {
    return flush;
  }

  /** Runs and completes the sync on the calling thread. */
  public void runAndComplete() throws IOException {
    try {
      run();
    } catch (IOException e) {
      fail(e);
      throw e;
    }
    succeed(true);
  }
}
