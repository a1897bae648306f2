package dev.tidemark.logdir;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Timers;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsTopic;
import org.apache.kafka.common.protocol.Errors;

/**
 * Queries the total and usable bytes of log directories in parallel (KIP-827). A query that fails
 * or times out leaves an error in its result.
 */
public final class VolumeQueries {
  private static final long MAX_WAIT_MS = 10_000;

  private final Timers.Timer timeout;
  private final Runnable onDone;
  private boolean listsStrays;
  private int pending = 1; // the extra 1 is released once all queries have been started
  private boolean done;

  private record Volume(long totalBytes, long usableBytes, StraysField strays) {
    static Volume of(Directory directory, boolean listsStrays) throws IOException {
      return new Volume(
          directory.totalBytes(),
          directory.usableBytes(),
          listsStrays ? StraysField.list(directory) : StraysField.NONE);
    }
  }

  /** {@code onDone} is called once, from {@link #onAllStarted} or later. */
  public VolumeQueries(Timers timers, Runnable onDone) {
    this.onDone = onDone;
    this.timeout = timers.schedule(MAX_WAIT_MS, this::finish);
  }

  /** Adds a {@link StraysField} to each result. Call before the first query. */
  public void includeStrays() {
    listsStrays = true;
  }

  /** Queries one log directory, unless it is offline. */
  public void query(LogDirStatus dir, DescribeLogDirsResult result) {
    if (!dir.online()) {
      return;
    }
    pending++;
    List<DescribeLogDirsTopic> topics = result.topics();
    result
        .setErrorCode(Errors.KAFKA_STORAGE_ERROR.code())
        .setTopics(List.of()); // until the query succeeds
    dir.work()
        .run(
            CopySpace.QUEUE,
            () -> Volume.of(dir.directory(), listsStrays),
            Reply.of(
                volume -> {
                  if (!done) {
                    result
                        .setErrorCode(Errors.NONE.code())
                        .setTopics(topics)
                        .setTotalBytes(volume.totalBytes())
                        .setUsableBytes(volume.usableBytes());
                    volume.strays().putIn(result);
                  }
                },
                failure -> {},
                this::onQueryDone));
  }

  public void onAllStarted() {
    onQueryDone();
  }

  private void onQueryDone() {
    pending--;
    if (pending == 0) {
      finish();
    }
  }

  private void finish() {
    if (!done) {
      done = true;
      timeout.cancel();
      onDone.run();
    }
  }
}
