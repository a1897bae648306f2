package dev.tidemark.api.produce;

import dev.tidemark.api.CurrentLeaders;
import dev.tidemark.env.Timers;
import dev.tidemark.network.Request;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Collects the results of one Produce request, and delays the response until the appends are
 * acknowledged.
 */
final class DelayedProduce {
  private static final short ACKS_NONE = 0;

  private final Request request;
  private final short acks;
  private final ProduceResponseData response = new ProduceResponseData();
  private final Timers timers;
  private final CurrentLeaders leaders;
  private final int timeoutMs;
  private Timers.@Nullable Timer timeout;
  private int waitingPartitions;
  private boolean allAppended;
  private boolean completed;

  DelayedProduce(
      Request request, short acks, int timeoutMs, Timers timers, CurrentLeaders leaders) {
    this.request = request;
    this.acks = acks;
    this.timeoutMs = timeoutMs;
    this.timers = timers;
    this.leaders = leaders;
  }

  /** Runs {@code action} after the request's timeout, but no sooner than {@code minMs}. */
  Timers.Timer afterTimeout(long minMs, Runnable action) {
    return timers.schedule(Math.max(minMs, timeoutMs), action);
  }

  /** Adds a topic, and returns the list for the results of its partitions. */
  List<PartitionProduceResponse> nextTopic(String name, Uuid id) {
    TopicProduceResponse topic = new TopicProduceResponse().setName(name).setTopicId(id);
    response.responses().add(topic);
    return topic.partitionResponses();
  }

  /** Records a result that the caller has added to its topic's list. */
  void onResult(PartitionProduceResponse partition, boolean awaitsAck) {
    if (awaitsAck) {
      waitingPartitions++;
      partition.setErrorCode(Errors.REQUEST_TIMED_OUT.code()); // unless it is acknowledged in time
    }
  }

  void acknowledged(PartitionProduceResponse result, short successCode, Errors error) {
    result.setErrorCode(error == Errors.NONE ? successCode : error.code());
    if (error != Errors.NONE) {
      result.setBaseOffset(-1);
    }
    waitingPartitions--;
    if (allAppended && waitingPartitions == 0) {
      if (timeout != null) {
        timeout.cancel();
      }
      respondOnce();
    }
  }

  /** Called after the last append. Responds now, or once all partitions are acknowledged. */
  void allAppended() {
    allAppended = true;
    if (acks == ACKS_NONE) {
      completeWithoutResponse();
    } else if (waitingPartitions == 0) {
      respondOnce();
    } else {
      timeout = timers.schedule(Math.max(0, timeoutMs), this::respondOnce);
    }
  }

  /**
   * Responds unless a response was already sent, since the last acknowledgment can race with the
   * timeout.
   */
  private void respondOnce() {
    if (!completed) {
      completed = true;
      leaders.addTo(request, response);
      request.respond(response);
    }
  }

  /** With acks=0, an error is signaled by closing the connection, as in Kafka. */
  private void completeWithoutResponse() {
    for (TopicProduceResponse failed : response.responses()) {
      for (PartitionProduceResponse partition : failed.partitionResponses()) {
        if (partition.errorCode() != Errors.NONE.code()) {
          request.closeConnection(
              "Produce with acks=0 failed with %s: %s"
                  .formatted(Errors.forCode(partition.errorCode()), partition.errorMessage()));
          request.completeWithoutResponse();
          return;
        }
      }
    }
    request.completeWithoutResponse();
  }
}
