package dev.tidemark.replica.fetch;

import dev.tidemark.env.Probe;
import dev.tidemark.env.Timers;
import dev.tidemark.protocol.FetchedPartitionData;
import dev.tidemark.replica.ReplicaContext;
import dev.tidemark.shard.Failures;
import java.util.ArrayDeque;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.requests.FetchResponse;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the partitions of a fetcher's responses on in order, in several events if they take long.
 * After a restart, each log's first append reads from the disk. Thousands of those in one event
 * would delay the broker's heartbeats until it is fenced. To a partition, a later step looks like a
 * response that arrived later.
 */
final class ReceivedResponses {
  private static final Logger LOG = LoggerFactory.getLogger(ReceivedResponses.class);

  /**
   * A step has at most one partition per this many bytes of the response size limit. Events take no
   * time in the simulator, which gets small steps from a small limit.
   */
  private static final int LIMIT_BYTES_PER_PARTITION = 4_096;

  private static final int MIN_PARTITIONS = 4;

  /** Processes the responses. */
  interface Listener {
    void onPartition(Uuid topicId, PartitionData data);

    /** All partitions of the oldest response have been passed on. */
    void onProcessed(int sessionId);

    /** Processing has thrown, and the listener must {@link #clear} the rest. */
    void onException();
  }

  private record Part(Uuid topicId, PartitionData data) {}

  private record Response(int sessionId, ArrayDeque<Part> remaining) {}

  private final StepBudget budget;
  private final ReplicaContext context;
  private final Listener listener;
  private final int maxPartitions;
  private final ArrayDeque<Response> responses = new ArrayDeque<>();
  private long remainingBytes;
  private Timers.@Nullable Timer nextStep;

  ReceivedResponses(int maxBytes, StepBudget budget, ReplicaContext context, Listener listener) {
    this.budget = budget;
    this.context = context;
    this.listener = listener;
    this.maxPartitions = Math.max(MIN_PARTITIONS, maxBytes / LIMIT_BYTES_PER_PARTITION);
  }

  boolean isEmpty() {
    return responses.isEmpty();
  }

  /** Takes a response whose records are valid only during this call. */
  void add(FetchResponseData data) {
    boolean isAdded = false;
    try {
      Response response = enqueue(data);
      if (responses.size() == 1 || !budget.tryReserve(this, remainingBytes)) {
        runStep();
      }
      response.remaining.forEach(part -> FetchedPartitionData.copyRecords(part.data));
      isAdded = true;
    } finally {
      if (!isAdded) {
        listener.onException();
      }
    }
  }

  private Response enqueue(FetchResponseData data) {
    Response response = new Response(data.sessionId(), new ArrayDeque<>());
    for (var topic : data.responses()) {
      for (PartitionData partition : topic.partitions()) {
        response.remaining.add(new Part(topic.topicId(), partition));
        remainingBytes += FetchResponse.recordsSize(partition);
      }
    }
    responses.add(response);
    return response;
  }

  /** A step continues past its end until the remaining records fit the budget. */
  private void runStep() {
    cancelNextStep();
    long endMs = context.clock().monotonicMs() + budget.startStep(this);
    int processed = 0;
    while (!responses.isEmpty()) {
      Response oldest = responses.element();
      if (oldest.remaining.isEmpty()) {
        responses.remove();
        listener.onProcessed(oldest.sessionId);
      } else if (isStepOver(processed, endMs) && budget.tryReserve(this, remainingBytes)) {
        Probe.FETCH_RESPONSE_IN_STEPS.reached();
        nextStep = context.timers().schedule(0, () -> Failures.contain(this::runStep, this::fail));
        return;
      } else {
        Part part = oldest.remaining.remove();
        remainingBytes -= FetchResponse.recordsSize(part.data);
        processed++;
        listener.onPartition(part.topicId, part.data);
      }
    }
  }

  private boolean isStepOver(int processed, long endMs) {
    return processed >= maxPartitions || (processed > 0 && context.clock().monotonicMs() >= endMs);
  }

  private void fail(RuntimeException cause) {
    LOG.error("Failed to process a Fetch response", cause);
    listener.onException();
  }

  /** Drops what is left, as if it had been lost with the connection. */
  void clear() {
    responses.clear();
    remainingBytes = 0;
    budget.release(this);
    cancelNextStep();
  }

  private void cancelNextStep() {
    if (nextStep != null) {
      nextStep.cancel();
      nextStep = null;
    }
  }
}
