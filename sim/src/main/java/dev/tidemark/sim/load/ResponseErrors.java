package dev.tidemark.sim.load;

import dev.tidemark.sim.check.Invariant;
import dev.tidemark.sim.check.Violations;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.errors.RetriableException;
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
  private ResponseErrors() {}

  /**
   * Returns true if the response is missing or has an error. Each error must be retriable or {@code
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
      if (!(error.exception() instanceof RetriableException) && !expected.contains(error)) {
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
