package dev.tidemark.link;

import dev.tidemark.env.Shard;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.replica.fetch.ReplicaFetcherConfig;
import dev.tidemark.shard.Failures;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.FetchSessionHandler;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.utils.internals.LogContext;

/**
 * Fetches from one source broker as a {@code read_uncommitted} consumer, with one request in flight
 * for all of its mirrors. Kafka's client keeps the fetch session.
 */
final class SourceFetcher {
  /** How long the source may hold a request while some mirror is about to need the next one. */
  private static final int SHORT_WAIT_MS = 10;

  private static final short LAST_VERSION_WITH_NAMES = 12;
  private static final short FIRST_VERSION_WITH_TAGS = 12;

  /** Bounds a pause, so that a changed rate takes effect. */
  private static final long MAX_PAUSE_MS = 1_000;

  private final SourceCluster source;
  private final Set<Mirror> mirrors;
  private final SourceConnection connection;
  private final Runnable wake;
  private final Shard shard;
  private FetchSessionHandler session = newSession();
  private boolean isBusy;
  private long throttledUntilMs = Long.MIN_VALUE;

  SourceFetcher(
      SourceCluster source, Set<Mirror> mirrors, SourceConnection connection, Runnable wake) {
    this.source = source;
    this.mirrors = mirrors;
    this.connection = connection;
    this.wake = wake;
    this.shard = source.context().shard();
  }

  private static FetchSessionHandler newSession() {
    return new FetchSessionHandler(new LogContext("[Link] "), -1);
  }

  void maybeSend() {
    // Waiting for conversions bounds their memory to one response.
    if (isBusy
        || mirrors.stream().noneMatch(Mirror::wantsFetch)
        || mirrors.stream().anyMatch(Mirror::isConverting)) {
      return;
    }
    long nowMs = shard.clock().monotonicMs();
    long pauseMs =
        source.config().bytesPerSecond() == 0
            ? MAX_PAUSE_MS
            : Math.max(
                source.quota().throttleTimeMs(nowMs), Math.max(throttledUntilMs, nowMs) - nowMs);
    isBusy = true;
    if (pauseMs > 0) {
      shard.timers().schedule(Math.min(pauseMs, MAX_PAUSE_MS), this::onIdle);
    } else {
      connection.whenReady(this::send, this::onFailure);
    }
  }

  private void onIdle() {
    isBusy = false;
    wake.run();
  }

  private void send() {
    ReplicaFetcherConfig config = source.context().fetching();
    List<Mirror.Ticket> sent = new ArrayList<>(mirrors.size());
    FetchSessionHandler.Builder wanted = session.newBuilder();
    boolean mayWait = true;
    for (Mirror mirror : mirrors) {
      if (mirror.wantsFetch()) {
        sent.add(mirror.ticket());
        wanted.add(
            mirror.partition(),
            new FetchRequest.PartitionData(
                mirror.sourceTopicId(),
                mirror.fetchOffset(),
                FetchRequest.INVALID_LOG_START_OFFSET,
                config.partitionMaxBytes(),
                Optional.of(mirror.sourceEpoch())));
      }
      mayWait &= mirror.wantsFetch() && mirror.state() == Mirror.State.COPYING;
    }
    FetchSessionHandler.FetchRequestData data = wanted.build();
    short highest = connection.version(ApiKeys.FETCH);
    short version =
        data.canUseTopicIds() ? highest : (short) Math.min(highest, LAST_VERSION_WITH_NAMES);
    if (sent.isEmpty() || !data.toReplace().isEmpty()) {
      session = newSession(); // an older source cannot replace a topic within a session
      onIdle();
      return;
    }
    FetchRequest request =
        FetchRequest.Builder.forConsumer(
                version, mayWait ? config.maxWaitMs() : SHORT_WAIT_MS, 1, data.toSend())
            .setMaxBytes(
                (int) Math.max(1, Math.min(config.maxBytes(), source.config().bytesPerSecond())))
            .metadata(data.metadata())
            .removed(data.toForget())
            .build(version);
    if (version >= FIRST_VERSION_WITH_TAGS) {
      PrivateField.ARRIVALS.putFlag(request.data());
    }
    connection.send(
        request.data(),
        version,
        config.timeoutMs(),
        response -> onResponse(sent, FetchResponse.of((FetchResponseData) response), version),
        this::onFailure);
  }

  private void onResponse(List<Mirror.Ticket> sent, FetchResponse response, short version) {
    long nowMs = shard.clock().monotonicMs();
    throttledUntilMs = nowMs + response.throttleTimeMs();
    if (!session.handleResponse(response, version)) {
      // A lost session starts again with the next request, but the error may also persist.
      throttledUntilMs = Math.max(throttledUntilMs, nowMs + SHORT_WAIT_MS);
      onIdle();
      return;
    }
    try {
      // The source takes the rest of the response as seen, so a failure needs a new session.
      Failures.change(
          () -> deliver(sent, response.responseData(session.sessionTopicNames(), version), nowMs),
          e -> session = newSession());
    } finally {
      onIdle();
    }
  }

  private void deliver(
      List<Mirror.Ticket> sent, Map<TopicPartition, PartitionData> parts, long nowMs) {
    for (Mirror.Ticket ticket : sent) {
      Mirror mirror = ticket.mirror();
      PartitionData data = parts.get(mirror.partition());
      int bytes = data == null ? 0 : FetchResponse.recordsSize(data);
      if (bytes > 0) {
        source.quota().record(nowMs, bytes);
        if (mirrors.remove(mirror)) {
          mirrors.add(mirror); // so that the others come first if the next response is full
        }
      }
      if (ticket.isValid()) {
        mirror.onFetched(data);
      }
    }
  }

  /** Another connection may lead to other logs, so every mirror compares its own again. */
  private void onFailure(MirrorProblem problem) {
    session = newSession();
    isBusy = false;
    List.copyOf(mirrors).forEach(mirror -> mirror.fail(problem));
  }

  void close() {
    connection.close();
  }
}
