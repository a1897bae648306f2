package dev.tidemark.sim.load;

import dev.tidemark.sim.check.Invariant;
import dev.tidemark.sim.check.Violations;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ListOffsetsResponse;
import org.apache.kafka.common.requests.ProduceResponse;
import org.jspecify.annotations.Nullable;

/** Checks the error codes of Produce, Fetch and ListOffsets responses. */
final class ResponseErrors {
  /**
   * The errors that a fault or an election can cause. Clients retry others too, but an error such
   * as CORRUPT_MESSAGE for a valid batch would come back on every retry.
   */
  private static final Set<Errors> TRANSIENT =
      Set.of(
          Errors.NOT_LEADER_OR_FOLLOWER,
          Errors.LEADER_NOT_AVAILABLE,
          Errors.UNKNOWN_TOPIC_OR_PARTITION,
          Errors.UNKNOWN_TOPIC_ID,
          Errors.FENCED_LEADER_EPOCH,
          Errors.UNKNOWN_LEADER_EPOCH,
          Errors.OFFSET_NOT_AVAILABLE,
          Errors.KAFKA_STORAGE_ERROR,
          Errors.REQUEST_TIMED_OUT,
          Errors.NOT_ENOUGH_REPLICAS,
          Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
          Errors.THROTTLING_QUOTA_EXCEEDED);

  private ResponseErrors() {}

  /**
   * Returns true if the response is missing or has an error. Each error must be transient or {@code
   * expected}.
   */
  static boolean any(
      ClusterClient client,
      @Nullable ApiMessage response,
      Set<Errors> expected,
      Violations violations) {
    if (response == null) {
      return true;
    }
    List<Errors> errors =
        wrap(response).errorCounts().keySet().stream()
            .filter(error -> error != Errors.NONE)
            .sorted()
            .toList();
    for (Errors error : errors) {
      if (!TRANSIENT.contains(error) && !expected.contains(error)) {
        violations.add(
            Invariant.WRONG_ERROR,
            "%s got %s for %s".formatted(client.name(), error, ApiKeys.forId(response.apiKey())));
      }
    }
    return !errors.isEmpty();
  }

  private static AbstractResponse wrap(ApiMessage response) {
    if (response instanceof ProduceResponseData produce) {
      return new ProduceResponse(produce);
    }
    return response instanceof FetchResponseData fetch
        ? FetchResponse.of(fetch)
        : new ListOffsetsResponse((ListOffsetsResponseData) response);
  }
}
