package dev.tidemark.records;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Timers;
import dev.tidemark.freshness.RecordResult;
import dev.tidemark.freshness.RecordResult.Redirect;
import dev.tidemark.freshness.RecordResult.Rejected;
import dev.tidemark.freshness.RecordResult.Written;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.partition.request.AppendListener;
import dev.tidemark.partition.request.PartitionRouter;
import dev.tidemark.partition.request.ProduceBatch;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.shard.Failures;
import java.io.IOException;
import java.util.Objects;
import java.util.function.Consumer;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;

/**
 * One write through {@link RecordAccess}, from the append until it is acknowledged with its
 * position.
 */
final class PendingWrite implements AppendListener {
  private static final long RETRY_BACKOFF_MS = 20;

  /** An unknown topic is retried, since the metadata of a new topic may not have arrived yet. */
  private static final int UNKNOWN_TOPIC_RETRIES = 3;

  private final int nodeId;
  private final PartitionRouter router;
  private final MetadataView view;
  private final Timers timers;
  private final ProduceBatch batch;
  private final String topic;
  private final int batchAt;
  private final Consumer<RecordResult> done;
  private Timers.@Nullable Timer timeout;
  private @Nullable Written appended;
  private int retries;
  private boolean mayBeWritten;
  private boolean completed;

  PendingWrite(
      int nodeId,
      PartitionRouter router,
      MetadataView view,
      Timers timers,
      ProduceBatch batch,
      Consumer<RecordResult> done) {
    this.nodeId = nodeId;
    this.router = router;
    this.view = view;
    this.timers = timers;
    this.batch = batch;
    this.done = done;
    this.topic = requireNonNull(batch.topic());
    this.batchAt = requireNonNull(batch.records()).position();
  }

  void start(long timeoutMs) {
    timeout =
        timers.schedule(
            timeoutMs,
            () ->
                complete(
                    appended == null
                        ? new Rejected(
                            Errors.LEADER_NOT_AVAILABLE,
                            "No leader accepted the write in time, and nothing was written. Retry, or use another broker.")
                        : unknownOutcome(Errors.REQUEST_TIMED_OUT)));
    append();
  }

  private void append() {
    if (!completed) {
      Failures.contain(() -> router.append(batch, this), this::onFailure);
    }
  }

  @Override
  public void onMayBeWritten() {
    mayBeWritten = true;
  }

  @Override
  public void onResult(PartitionProduceResponse result, boolean awaitsAck) {
    Errors error = Errors.forCode(result.errorCode());
    if (error != Errors.NONE && mayBeWritten) {
      complete(unknownOutcome(error));
    } else if (error == Errors.NOT_LEADER_OR_FOLLOWER
        || error == Errors.UNKNOWN_TOPIC_OR_PARTITION) {
      findLeader();
    } else if (error != Errors.NONE) {
      complete(
          new Rejected(error, Objects.requireNonNullElse(result.errorMessage(), error.message())));
    } else {
      onAppended(result.baseOffset(), awaitsAck);
    }
  }

  /** Reads the position at once, since after a failover another record may have this offset. */
  private void onAppended(long baseOffset, boolean awaitsAck) {
    long lastOffset =
        baseOffset
            + new BatchHeader().wrap(requireNonNull(batch.records()), batchAt).lastOffsetDelta();
    try {
      appended =
          new Written(
              baseOffset,
              batch.options().acks() == 0
                  ? null
                  : router.position(topic, batch.partition(), lastOffset));
    } catch (IOException e) {
      complete(unknownOutcome(Errors.KAFKA_STORAGE_ERROR));
      return;
    }
    if (!awaitsAck) {
      onAcknowledged(Errors.NONE);
    }
  }

  private void findLeader() {
    TopicImage known = view.image().topics().getTopic(topic);
    PartitionRegistration state = known == null ? null : known.partitions().get(batch.partition());
    if (state == null && retries++ >= UNKNOWN_TOPIC_RETRIES) {
      complete(Rejected.unknownPartition(topic, batch.partition()));
    } else if (state != null && state.hasLeader() && state.leader != nodeId) {
      complete(new Redirect(state.leader));
    } else {
      timers.schedule(RETRY_BACKOFF_MS, this::append);
    }
  }

  @Override
  public void onAcknowledged(Errors error) {
    if (completed) {
      return;
    }
    if (error != Errors.NONE) {
      complete(unknownOutcome(error));
    } else if (!batch.options().mayRespond(router)) {
      complete(unknownOutcome(Errors.NOT_LEADER_OR_FOLLOWER));
    } else {
      complete(requireNonNull(appended));
    }
  }

  /**
   * The result of a write that may still commit. It is an error, since a client would follow a
   * redirect and write the records twice.
   */
  private static Rejected unknownOutcome(Errors error) {
    return new Rejected(
        error,
        "The records were not acknowledged, but may still be committed. A retry can duplicate them.",
        true);
  }

  @Override
  public void onFailure(RuntimeException cause) {
    complete(RecordAccess.unexpected(cause));
  }

  /** The result must arrive in the append's event, before a timeout or a role change can. */
  @Override
  public boolean startsFurtherAppends() {
    return false;
  }

  @Override
  public boolean isCancelled() {
    return completed;
  }

  private void complete(RecordResult result) {
    if (!completed) {
      completed = true;
      requireNonNull(timeout).cancel();
      done.accept(result);
    }
  }
}
