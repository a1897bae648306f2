package dev.tidemark.partition.request;

import dev.tidemark.env.Timers;
import dev.tidemark.replica.LeaderObserver;
import dev.tidemark.replica.PartitionLeader;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsPartitionResult;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * A DeleteRecords request that waits until no live replica has the deleted records (KIP-107), so
 * that no later leader serves them again. A partition that has not confirmed the deletion by the
 * timeout gets REQUEST_TIMED_OUT, but the deletion still proceeds. Owned by the shard.
 */
final class DelayedDeleteRecords {
  private static final long NO_LOW_WATERMARK = -1;

  private final List<Part> waiting = new ArrayList<>();
  private final Timers timers;
  private final Runnable onComplete;
  private Timers.@Nullable Timer timer;
  private boolean isCanceled;

  /** {@code onComplete} is called once, possibly within {@link #await}. */
  DelayedDeleteRecords(Timers timers, Runnable onComplete) {
    this.timers = timers;
    this.onComplete = onComplete;
  }

  /**
   * Waits until the low watermark reaches {@code offset}, and records the outcome in {@code
   * result}.
   */
  void add(PartitionLeader partition, long offset, DeleteRecordsPartitionResult result) {
    result.setLowWatermark(partition.lowWatermark());
    if (result.lowWatermark() < offset) {
      result.setErrorCode(Errors.REQUEST_TIMED_OUT.code());
      Part part = new Part(partition, offset, result);
      waiting.add(part);
      partition.addObserver(part);
    }
  }

  /** Starts the wait, after the last {@link #add}. */
  void await(int timeoutMs) {
    if (waiting.isEmpty()) {
      onComplete.run();
    } else {
      timer = timers.schedule(Math.max(0, timeoutMs), this::complete);
    }
  }

  /** Ends the wait without responding. */
  void cancel() {
    isCanceled = true;
    waiting.forEach(part -> part.partition.removeObserver(part));
    waiting.clear();
    if (timer != null) {
      timer.cancel();
    }
  }

  boolean isCanceled() {
    return isCanceled;
  }

  private void complete() {
    cancel();
    onComplete.run();
  }

  private void onDone(Part part) {
    part.partition.removeObserver(part);
    if (waiting.remove(part) && waiting.isEmpty()) {
      complete();
    }
  }

  /** One partition of the request. */
  private final class Part implements LeaderObserver {
    private final PartitionLeader partition;
    private final long offset;
    private final DeleteRecordsPartitionResult result;

    Part(PartitionLeader partition, long offset, DeleteRecordsPartitionResult result) {
      this.partition = partition;
      this.offset = offset;
      this.result = result;
    }

    @Override
    public void onLogEnd(PartitionLeader leader) {}

    @Override
    public void onHighWatermark(PartitionLeader leader) {}

    @Override
    public void onLowWatermark(PartitionLeader leader) {
      long lowWatermark = partition.lowWatermark();
      if (lowWatermark >= offset) {
        result.setErrorCode(Errors.NONE.code()).setLowWatermark(lowWatermark);
        onDone(this);
      }
    }

    @Override
    public void onLeadershipChanged(PartitionLeader leader) {
      if (partition.isStopped()) {
        result.setErrorCode(Errors.NOT_LEADER_OR_FOLLOWER.code()).setLowWatermark(NO_LOW_WATERMARK);
        onDone(this);
      }
    }
  }
}
