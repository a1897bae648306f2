package dev.tidemark.partition.request;

import dev.tidemark.env.Timers;
import dev.tidemark.replica.HighWatermarkListener;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.tier.HistoryException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.jspecify.annotations.Nullable;

/**
 * A consumer fetch that waits for data (long poll). It counts the bytes that become readable on its
 * partitions, and completes when there are enough, when a download of history ends, or when it
 * times out.
 */
final class DelayedFetch {
  private final List<Part> parts = new ArrayList<>();
  private final List<HistoryException> downloads = new ArrayList<>(0);
  private final List<Runnable> cancellations = new ArrayList<>(0);
  private final boolean readCommitted;
  private final Runnable onComplete;
  private long missingBytes;
  private Timers.@Nullable Timer timer;
  private boolean done;

  /**
   * Prepares the wait.
   *
   * @param read the result of the first read; only bytes that become readable after it are counted
   * @param readCommitted true if only bytes below the last stable offset are counted
   * @param missingBytes the bytes that must arrive before the fetch completes, at least 1
   * @param onComplete called once
   */
  DelayedFetch(
      List<FetchAttempt.Part> read, boolean readCommitted, long missingBytes, Runnable onComplete) {
    this.readCommitted = readCommitted;
    this.missingBytes = missingBytes;
    this.onComplete = onComplete;
    for (FetchAttempt.Part part : read) {
      if (part.awaited() != null) {
        downloads.add(part.awaited());
      } else if (part.partition() != null) {
        PartitionData data = part.data();
        parts.add(
            new Part(
                part.partition(), readCommitted ? data.lastStableOffset() : data.highWatermark()));
      }
    }
  }

  void start(Timers timers, long maxWaitMs) {
    timer = timers.schedule(maxWaitMs, this::finish); // first, so that a failure leaves no listener
    parts.forEach(Part::register);
    downloads.forEach(download -> cancellations.add(download.whenWorthRetrying(this::finish)));
  }

  /**
   * Completes the fetch if enough bytes arrived, or a role ended, between the first read and {@link
   * #start}. Needed if those ran in separate events.
   */
  void catchUp() {
    if (parts.stream().anyMatch(Part::endsWait)) {
      finish();
    }
  }

  private void finish() {
    if (!done) {
      cancel();
      onComplete.run();
    }
  }

  /** Ends the wait without responding. */
  void cancel() {
    done = true;
    if (timer != null) {
      timer.cancel();
    }
    parts.forEach(Part::unregister);
    cancellations.forEach(Runnable::run);
  }

  /** One partition, and the offset up to which its readable bytes have been counted. */
  private final class Part implements HighWatermarkListener {
    private final PartitionReplica partition;
    private long countedTo;

    Part(PartitionReplica partition, long countedTo) {
      this.countedTo = countedTo;
      this.partition = partition;
    }

    void register() {
      partition.addListener(this);
    }

    void unregister() {
      partition.removeListener(this);
    }

    private long readableEnd() {
      return readCommitted ? partition.lastStableOffset() : partition.highWatermark();
    }

    @Override
    public boolean onHighWatermark(PartitionReplica replica) {
      if (done) {
        return false;
      }
      if (endsWait()) {
        finish();
        return false;
      }
      return true;
    }

    boolean endsWait() {
      return partition.isStopped() || hasEnough();
    }

    private boolean hasEnough() {
      long end = readableEnd();
      if (end > countedTo) { // otherwise an open transaction holds back the new records
        missingBytes -= bytesTo(end);
        countedTo = end;
      }
      return missingBytes <= 0;
    }

    private long bytesTo(long end) {
      try {
        return partition.log().lookups().bytesBetween(countedTo, end);
      } catch (IOException e) {
        return missingBytes; // completes the fetch, whose read reports the error
      }
    }
  }
}
