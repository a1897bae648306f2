package dev.tidemark.server.dashboard;

import dev.tidemark.server.http.HttpException;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * A change that has been checked and authorized, but not made.
 *
 * @param basis the state that the effects start from. If that differs from the preview's, the
 *     change is not made.
 * @param apply makes the change, and returns what only its response tells, such as an offset
 */
record Change(
    List<String> effects, List<String> warnings, String basis, Supplier<Map<String, ?>> apply) {
  /** Longer than a read's timeout, since a change waits for a commit. */
  static final int TIMEOUT_MS = 15_000;

  private static final int PRODUCE_VERSION = 12;

  /** A change whose effects say all. */
  static Change of(List<String> effects, List<String> warnings, String basis, Runnable apply) {
    return new Change(
        effects,
        warnings,
        basis,
        () -> {
          apply.run();
          return Map.of();
        });
  }

  /** Throws a 400 error for a topic that belongs to a coordinator. */
  static void requireWritable(String topic) {
    if (Topic.isInternal(topic)) {
      throw HttpException.invalid("Only its coordinator can write to " + topic + ".");
    }
  }

  /** Appends one batch with acks=all, and returns its base offset. */
  static long produce(BrokerCalls.Peer leader, TopicPartition partition, MemoryRecords batch) {
    var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(TIMEOUT_MS);
    var data =
        new ProduceRequestData.PartitionProduceData()
            .setIndex(partition.partition())
            .setRecords(batch);
    request
        .topicData()
        .add(
            new ProduceRequestData.TopicProduceData()
                .setName(partition.topic())
                .setPartitionData(List.of(data)));
    var response = (ProduceResponseData) send(leader, request, PRODUCE_VERSION);
    var result = response.responses().iterator().next().partitionResponses().get(0);
    Errors error = Errors.forCode(result.errorCode());
    if (error == Errors.REQUEST_TIMED_OUT
        || error == Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND
        || error == Errors.NOT_LEADER_OR_FOLLOWER) {
      throw HttpException.unknownOutcome(
          error,
          "The write was not acknowledged (%s), but may still commit. Look for it before you repeat it."
              .formatted(error.name()));
    }
    check(result.errorCode(), result.errorMessage());
    return result.baseOffset();
  }

  /** Sends a request that changes something. */
  static ApiMessage send(BrokerCalls.Peer peer, ApiMessage request, int version) {
    try {
      return peer.caller()
          .call(
              peer.node().host(),
              peer.node().port(),
              request,
              version,
              TIMEOUT_MS + BrokerCalls.TIMEOUT_MS);
    } catch (IOException e) {
      throw HttpException.unknownOutcome(
          Errors.NETWORK_EXCEPTION,
          "Broker %d did not respond (%s). Check whether the change was made before you repeat it."
              .formatted(peer.node().id(), e.getMessage()));
    }
  }

  /** Throws the broker's error, if there is one. */
  static void check(short errorCode, @Nullable String message) {
    Errors error = Errors.forCode(errorCode);
    if (error != Errors.NONE) {
      throw new HttpException(
          error.exception() instanceof AuthorizationException
              ? HttpResponseStatus.FORBIDDEN
              : HttpResponseStatus.CONFLICT,
          error.name(),
          Objects.requireNonNullElse(message, error.message()));
    }
  }
}
