package dev.tidemark.link;

import static java.util.Objects.requireNonNull;

import dev.tidemark.config.HostPort;
import dev.tidemark.env.Dialer;
import dev.tidemark.env.Timers;
import dev.tidemark.link.MirrorProblem.Kind;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.protocol.PeerConnection;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * A connection to one broker of a link's source. Before any other request on a new connection, it
 * asks for the broker's API versions and checks the cluster id.
 */
final class SourceConnection {
  /** The timeout of every request but Fetch. It includes the TLS and SASL handshakes. */
  static final long TIMEOUT_MS = 10_000;

  /**
   * The versions that a link can use. The lowest are the first with leader epochs. Fetch also needs
   * zstd, and OffsetForLeaderEpoch must be open to consumers, as it is from Kafka 2.3 on.
   */
  private enum Api {
    METADATA(ApiKeys.METADATA, 7, 12),
    FETCH(ApiKeys.FETCH, 10, 16),
    LIST_OFFSETS(ApiKeys.LIST_OFFSETS, 4, 7),
    OFFSET_FOR_LEADER_EPOCH(ApiKeys.OFFSET_FOR_LEADER_EPOCH, 3, 4);

    final ApiKeys key;
    final short lowest;
    final short highest;

    Api(ApiKeys key, int lowest, int highest) {
      this.key = key;
      this.lowest = (short) lowest;
      this.highest = (short) highest;
    }
  }

  private record Waiting(Runnable action, Consumer<MirrorProblem> onFailure) {}

  private final LinkConfig link;
  private final String address;
  private final PeerConnection peer;
  private final List<Waiting> waiting = new ArrayList<>();
  private final Map<ApiKeys, Short> versions = new EnumMap<>(ApiKeys.class);
  private boolean isChecked;

  SourceConnection(
      LinkConfig link, HostPort broker, Dialer dialer, Timers timers, String clientId) {
    this.link = link;
    this.address = broker.host() + ":" + broker.port();
    this.peer = new PeerConnection(dialer, timers, clientId, broker.host(), broker.port());
    peer.negotiateSaslVersions();
    peer.whenLost(() -> isChecked = false);
  }

  /** The version of a request that is sent now. Call only within {@link #whenReady}. */
  short version(ApiKeys api) {
    return requireNonNull(versions.get(api));
  }

  /**
   * Runs {@code action}, possibly at once, when it may {@link #send}. Neither callback runs after
   * {@link #close}.
   */
  void whenReady(Runnable action, Consumer<MirrorProblem> onFailure) {
    if (isChecked) {
      action.run();
      return;
    }
    waiting.add(new Waiting(action, onFailure));
    if (waiting.size() == 1) {
      // Every broker supports version 0, so no second round trip is needed.
      send(
          new ApiVersionsRequestData(), (short) 0, TIMEOUT_MS, this::onVersions, this::failWaiting);
    }
  }

  /** Sends a request that is the same in all versions. Exactly one callback runs, later. */
  void call(
      ApiMessage request, Consumer<ApiMessage> onResponse, Consumer<MirrorProblem> onFailure) {
    whenReady(
        () ->
            send(
                request,
                version(ApiKeys.forId(request.apiKey())),
                TIMEOUT_MS,
                onResponse,
                onFailure),
        onFailure);
  }

  /** Call only within {@link #whenReady}. A response's records are valid only in the callback. */
  void send(
      ApiMessage request,
      short version,
      long timeoutMs,
      Consumer<ApiMessage> onResponse,
      Consumer<MirrorProblem> onFailure) {
    peer.send(
        ApiKeys.forId(request.apiKey()),
        version,
        request,
        timeoutMs,
        new PeerConnection.ResponseHandler() {
          @Override
          public void onResponse(ApiMessage response) {
            onResponse.accept(response);
          }

          @Override
          public void onFailed(PeerConnection.Failure failure) {
            isChecked = false;
            onFailure.accept(problemOf(failure));
          }
        });
  }

  private void onVersions(ApiMessage response) {
    for (Api api : Api.values()) {
      var supported = ((ApiVersionsResponseData) response).apiKeys().find(api.key.id);
      if (supported == null
          || supported.maxVersion() < api.lowest
          || supported.minVersion() > api.highest) {
        String offered =
            supported == null ? "none" : supported.minVersion() + " to " + supported.maxVersion();
        failWaiting(
            unsupported(
                "none of the versions %d to %d of %s (it offers %s)"
                    .formatted(api.lowest, api.highest, api.key.name, offered)));
        return;
      }
      versions.put(api.key, (short) Math.min(api.highest, supported.maxVersion()));
    }
    send(
        metadataRequest(List.of()),
        version(ApiKeys.METADATA),
        TIMEOUT_MS,
        this::onClusterId,
        this::failWaiting);
  }

  static MetadataRequestData metadataRequest(Collection<String> topics) {
    MetadataRequestData request = new MetadataRequestData().setAllowAutoTopicCreation(false);
    topics.forEach(
        name -> request.topics().add(new MetadataRequestData.MetadataRequestTopic().setName(name)));
    return request;
  }

  private void onClusterId(ApiMessage response) {
    String clusterId = ((MetadataResponseData) response).clusterId();
    if (!link.clusterId().equals(clusterId)) {
      failWaiting(
          new MirrorProblem(
              Kind.WRONG_SOURCE,
              "%s belongs to the cluster %s, but the link follows %s. Correct bootstrap.servers in %s.properties."
                  .formatted(address, clusterId, link.clusterId(), link.name())));
      return;
    }
    isChecked = true;
    takeWaiting().forEach(one -> one.action.run());
  }

  private void failWaiting(MirrorProblem problem) {
    takeWaiting().forEach(one -> one.onFailure.accept(problem));
  }

  private List<Waiting> takeWaiting() {
    List<Waiting> taken = List.copyOf(waiting);
    waiting.clear();
    return taken;
  }

  private MirrorProblem unsupported(String what) {
    return new MirrorProblem(
        Kind.WRONG_SOURCE,
        "%s supports %s. A source must be a broker of Kafka 2.3 or later. Upgrade it, or copy its topics with MirrorMaker 2."
            .formatted(address, what));
  }

  private MirrorProblem problemOf(PeerConnection.Failure failure) {
    if (peer.lacksSaslVersions()) {
      return unsupported("no usable version of SaslAuthenticate");
    }
    if (peer.wasRejected()) {
      return new MirrorProblem(
          Kind.UNAUTHORIZED,
          "Authentication at %s failed: %s. Check the sasl.* settings in %s.properties."
              .formatted(address, peer.failureReason(), link.name()));
    }
    String cause =
        switch (failure) {
          case REFUSED -> "it refused the connection";
          case UNREACHABLE -> Objects.requireNonNullElse(peer.failureReason(), "no route");
          case TIMED_OUT -> "it did not respond in time";
          case DISCONNECTED, UNREADABLE ->
              "the connection broke. If that persists, check security.protocol in %s.properties"
                  .formatted(link.name());
        };
    return new MirrorProblem(
        Kind.UNREACHABLE, "Cannot reach the source at %s: %s.".formatted(address, cause));
  }

  void close() {
    waiting.clear();
    peer.close();
  }
}
