package dev.tidemark.cut;

import dev.tidemark.log.common.LogId;
import dev.tidemark.peer.InterBroker;
import dev.tidemark.protocol.PeerConnection;
import dev.tidemark.shard.Failures;
import dev.tidemark.shard.Join;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.BrokerRegistration;

/**
 * Coordinates one request of a backup among the brokers. Owned by shard 0.
 *
 * <p>No broker is released before every other one has confirmed its hold or is left out. So at that
 * moment all holds overlap, and the offsets that they report are those of one instant. No clocks
 * are compared.
 */
final class CutRound {
  /** Includes connecting and authenticating. */
  private static final long PROBE_TIMEOUT_MS = 2_000;

  /** Leaves time to release the others before their holds expire. */
  private static final long HOLD_TIMEOUT_MS = ShardCut.MAX_HOLD_MS - 50;

  /** A proof of leadership may have to wait for a controller election. */
  private static final long RELEASE_TIMEOUT_MS = 5_000;

  private final InterBroker peers;
  private final BrokerCut local;
  private final Consumer<RuntimeException> onFailure;
  private final Map<Integer, PeerConnection> others = new TreeMap<>();

  CutRound(InterBroker peers, BrokerCut local, Consumer<RuntimeException> onFailure) {
    this.peers = peers;
    this.local = local;
    this.onFailure =
        e -> {
          close();
          onFailure.accept(e);
        };
    for (BrokerRegistration broker : peers.view().image().cluster().brokers().values()) {
      Endpoint endpoint = broker.listeners().get(peers.listener());
      if (broker.id() != peers.nodeId() && !broker.fenced() && endpoint != null) {
        others.put(
            broker.id(),
            new PeerConnection(
                peers.dialer(),
                peers.shard().timers(),
                "broker-" + peers.nodeId() + "-cut",
                endpoint.host(),
                endpoint.port()));
      }
    }
  }

  void run(CutRequest request, Consumer<CutResult> done) {
    Consumer<CutResult> last =
        result -> {
          close();
          done.accept(result);
        };
    long cutId = request.cutId();
    if (request.step() == CutRequest.Step.FINISH) {
      var resume = new CutRequest(CutRequest.Step.RESUME, cutId, request.partitions());
      callAll(resume, PROBE_TIMEOUT_MS, results -> last.accept(CutResult.join(results.values())));
    } else {
      var probe = CutRequest.of(CutRequest.Step.PROBE, cutId);
      callAll(probe, PROBE_TIMEOUT_MS, results -> hold(cutId, results, last));
    }
  }

  private void hold(long cutId, Map<Integer, CutResult> probes, Consumer<CutResult> done) {
    Optional<CutResult> busy =
        probes.values().stream()
            .filter(one -> one.status() == CutResult.Status.BUSY)
            .max(Comparator.comparingInt(CutResult::durationMs));
    if (busy.isPresent()) {
      done.accept(busy.get());
      return;
    }
    leaveOutFailed(probes);
    callAll(
        CutRequest.of(CutRequest.Step.HOLD, cutId),
        HOLD_TIMEOUT_MS,
        holds -> {
          leaveOutFailed(holds);
          callAll(
              CutRequest.of(CutRequest.Step.RELEASE, cutId),
              RELEASE_TIMEOUT_MS,
              reports -> done.accept(complete(CutResult.join(reports.values()))));
        });
  }

  private void leaveOutFailed(Map<Integer, CutResult> results) {
    results.forEach((id, result) -> {
      PeerConnection failed = result.isOk() ? null : others.remove(id);
      if (failed != null) {
        failed.close();
      }
    });
  }

  /** Names the partitions that nobody has reported, and those that two leaders have. */
  private CutResult complete(CutResult reported) {
    Map<LogId, CutRange> ranges = new LinkedHashMap<>();
    for (CutRange range : reported.partitions()) {
      ranges.merge(range.id(), range, (one, other) -> CutRange.unavailable(one.id()));
    }
    for (TopicImage topic : new TreeMap<>(peers.view().image().topics().topicsByName()).values()) {
      for (int index = 0; index < topic.partitions().size(); index++) {
        ranges.computeIfAbsent(new LogId(topic.name(), index, topic.id()), CutRange::unavailable);
      }
    }
    return new CutResult(CutResult.Status.OK, reported.durationMs(), List.copyOf(ranges.values()));
  }

  /** This broker comes last, so that the others work meanwhile. */
  private void callAll(CutRequest request, long timeoutMs, Consumer<Map<Integer, CutResult>> done) {
    Map<Integer, CutResult> results = new TreeMap<>();
    Join join = Join.of(others.size() + 1, () -> done.accept(results));
    BiConsumer<Integer, CutResult> arrive =
        (id, result) -> {
          results.put(id, result);
          boolean _ = Failures.contain(join::arrive, onFailure);
        };
    ApiMessage message = CutField.request(request);
    others.forEach((id, connection) ->
        connection.send(
            ApiKeys.DESCRIBE_LOG_DIRS,
            CutField.VERSION,
            message,
            timeoutMs,
            new PeerConnection.ResponseHandler() {
              @Override
              public void onResponse(ApiMessage response) {
                arrive.accept(id, CutField.resultIn(response));
              }

              @Override
              public void onFailed(PeerConnection.Failure failure) {
                arrive.accept(id, CutResult.of(CutResult.Status.FAILED));
              }
            }));
    local.run(request, result -> arrive.accept(peers.nodeId(), result), onFailure);
  }

  private void close() {
    others.values().forEach(PeerConnection::close);
    others.clear();
  }
}
