package dev.tidemark.replica.fetch;

import dev.tidemark.env.Timers;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.replica.ReplicaContext;
import java.util.ArrayDeque;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.requests.FetchResponse;
import org.jspecify.annotations.Nullable;

/**
 * A fetcher's requests that await a response, with their timeouts and their {@link FetchWindow}.
 */
final class RequestsInFlight {
  /** Identifies a request to its response. */
  static final class Sent {
    private long sentNs;
    private Timers.@Nullable Timer timeout;
  }

  private final ReplicaContext context;
  private final long timeoutMs;
  private final FetchWindow window;
  private final ArrayDeque<Sent> requests = new ArrayDeque<>();
  private Timers.@Nullable Timer pause;

  RequestsInFlight(ReplicaFetcherConfig config, ReplicaContext context) {
    this.context = context;
    this.timeoutMs = config.timeoutMs();
    this.window = new FetchWindow(config.maxInFlight(), config.maxBytes());
  }

  boolean isEmpty() {
    return requests.isEmpty();
  }

  boolean contains(Sent request) {
    return requests.contains(request);
  }

  /** Whether a request has awaited its response for longer than {@code ms}. */
  boolean hasWaitedFor(long ms) {
    return !requests.isEmpty()
        && context.clock().monotonicNs() - requests.getFirst().sentNs > ms * 1_000_000;
  }

  /** Whether a request that is sent now may overlap an earlier or a later one. */
  boolean mayOverlap() {
    return window.size() > 1;
  }

  /** Whether a request may be sent now. If it is only too early, {@code retry} runs later. */
  boolean hasRoom(boolean hasNewPosition, Runnable retry) {
    cancel(pause);
    pause = null;
    if (requests.isEmpty() || requests.size() >= window.size()) {
      return requests.isEmpty();
    }
    long pauseMs =
        window.pauseMs(context.clock().monotonicNs() - requests.getLast().sentNs, hasNewPosition);
    if (pauseMs > 0) {
      pause = context.timers().schedule(pauseMs, retry);
    }
    return pauseMs == 0;
  }

  Sent add(Runnable onTimeout) {
    Sent request = new Sent();
    request.sentNs = context.clock().monotonicNs();
    request.timeout = context.timers().schedule(timeoutMs, onTimeout);
    requests.add(request);
    return request;
  }

  /** Completes the oldest request, since responses arrive in order. */
  void onResponse(FetchResponseData response) {
    Sent request = requests.remove();
    cancel(request.timeout);
    window.onResponse(
        context.clock().monotonicNs() - request.sentNs,
        PrivateField.WAIT_TIME.longIn(response, -1),
        recordBytes(response));
  }

  private static long recordBytes(FetchResponseData response) {
    long bytes = 0;
    for (var topic : response.responses()) {
      for (var partition : topic.partitions()) {
        bytes += FetchResponse.recordsSize(partition);
      }
    }
    return bytes;
  }

  /** Gives up all requests, whose responses must then be ignored. */
  void abandon() {
    requests.forEach(request -> cancel(request.timeout));
    requests.clear();
    cancel(pause);
    window.reset();
  }

  private static void cancel(Timers.@Nullable Timer timer) {
    if (timer != null) {
      timer.cancel();
    }
  }
}
