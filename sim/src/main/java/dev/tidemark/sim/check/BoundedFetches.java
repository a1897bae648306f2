package dev.tidemark.sim.check;

import dev.tidemark.protocol.ReceivedRequest;
import dev.tidemark.virtual.SentFrame;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestHeader;

/**
 * Checks every consumer's Fetch response for a topic with {@code tidemark.read.max.staleness.ms}.
 */
public final class BoundedFetches implements Consumer<SentFrame> {
  private record Fetch(RequestHeader header, ReadChecks.Arrival sent) {}

  private final ReadChecks checks;
  private final String topic;
  private final long boundMs;
  private final Map<Integer, ArrayDeque<Fetch>> byConnection = new HashMap<>();

  public BoundedFetches(ReadChecks checks, String topic, long boundMs) {
    this.checks = checks;
    this.topic = topic;
    this.boundMs = boundMs;
  }

  @Override
  public void accept(SentFrame frame) {
    ArrayDeque<Fetch> inFlight = byConnection.get(frame.connection());
    if (inFlight != null && !inFlight.isEmpty() && frame.answers(inFlight.element().header())) {
      Fetch fetch = inFlight.remove();
      for (var response : ((FetchResponseData) frame.answerTo(fetch.header())).responses()) {
        var data = response.partitions().get(0);
        if (data.errorCode() == Errors.NONE.code()) {
          checks.requireFresh(frame.from(), fetch.sent(), boundMs, data.highWatermark());
        }
      }
    } else if (frame.asks(ApiKeys.FETCH)) {
      ReceivedRequest request = ReceivedRequest.parse(frame.payload());
      // Simulated consumers fetch one partition by topic name; followers use topic ids.
      var topics = ((FetchRequestData) request.body().data()).topics();
      if (!topics.isEmpty() && topics.get(0).topic().equals(topic)) {
        ReadChecks.Arrival sent =
            checks.arrive(topic, topics.get(0).partitions().get(0).partition());
        byConnection
            .computeIfAbsent(frame.connection(), id -> new ArrayDeque<>())
            .add(new Fetch(request.header(), sent));
      }
    }
  }
}
