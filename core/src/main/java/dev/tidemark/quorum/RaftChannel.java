package dev.tidemark.quorum;

import dev.tidemark.env.Dialer;
import dev.tidemark.env.Timers;
import dev.tidemark.protocol.PeerConnection;
import dev.tidemark.protocol.PeerTraffic;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.apache.kafka.raft.NetworkChannel;
import org.apache.kafka.raft.RaftRequest;
import org.apache.kafka.raft.RaftResponse;
import org.apache.kafka.raft.RaftUtil;
import org.jspecify.annotations.Nullable;

/**
 * Sends Raft's requests to other nodes. Raft has one request in flight per node, so a new request
 * means that it has abandoned the previous one. The connection is then reopened, since otherwise a
 * Vote could wait behind a Fetch that the peer is holding.
 *
 * <p>While its leader is unresponsive, Raft polls other nodes for the leader without any backoff. A
 * response that names no new leader is therefore delayed by the retry backoff. A Fetch request that
 * gets no response at all starts a {@link LeaderSearch}.
 */
final class RaftChannel implements NetworkChannel {
  /** A Fetch response is overdue this long after the peer should have sent it. */
  private static final long OVERDUE_MS = 200;

  private final Dialer dialer;
  private final Timers timers;
  private final Supplier<LeaderAndEpoch> knownLeader;
  private final RaftOutbox outbox;
  private final ListenerName listenerName;
  private final String clientId;
  private final long timeoutMs;
  private final long retryMs;
  private final QuorumNodeConfig config;
  private final Map<String, PeerConnection> peers = new LinkedHashMap<>();
  private final Set<Integer> destinations = new TreeSet<>();
  private final PeerTraffic traffic = new PeerTraffic();
  private Predicate<ApiMessage> isDropped = response -> false;
  private Supplier<List<QuorumVoter>> voters = List::of;
  private @Nullable LeaderSearch search;
  private @Nullable LeaderSearch bootstrapPoll;
  private int correlationId;

  RaftChannel(
      Dialer dialer,
      Timers timers,
      RaftOutbox outbox,
      Supplier<LeaderAndEpoch> knownLeader,
      QuorumNodeConfig config) {
    this.knownLeader = knownLeader;
    this.config = config;
    this.dialer = dialer;
    this.timers = timers;
    this.outbox = outbox;
    this.listenerName = ListenerName.normalised(config.listenerName());
    this.clientId = "raft-" + config.nodeId();
    this.timeoutMs = config.timeouts().requestTimeoutMs();
    this.retryMs = config.timeouts().retryBackoffMs();
  }

  /** Reports matching responses to Raft as failed requests. */
  void dropResponsesIf(Predicate<ApiMessage> condition) {
    isDropped = condition;
  }

  /** Sets the voters that a leader search polls in addition to the bootstrap servers. */
  void searchAmong(Supplier<List<QuorumVoter>> knownVoters) {
    voters = knownVoters;
  }

  PeerTraffic traffic() {
    return traffic;
  }

  /** The node ids that Raft has sent requests to; negative for bootstrap servers. */
  Set<Integer> destinations() {
    return destinations;
  }

  @Override
  public int newCorrelationId() {
    return correlationId++;
  }

  @Override
  public ListenerName listenerName() {
    return listenerName;
  }

  @Override
  public CompletionStage<RaftResponse.Inbound> send(RaftRequest.Outbound request) {
    CompletableFuture<RaftResponse.Inbound> future = new CompletableFuture<>();
    destinations.add(request.destination().id());
    outbox.request(request.destination().id(), () -> sendNow(request, future));
    return future;
  }

  private void sendNow(
      RaftRequest.Outbound request, CompletableFuture<RaftResponse.Inbound> future) {
    cancelSearch();
    Call call = new Call(request, future);
    if (request.data() instanceof FetchRequestData fetch) {
      // Allow for the fetch wait only at the leader. Any other node should respond at once, unless
      // it is the unresponsive one.
      long heldMs = knownLeader.get().isLeader(request.destination().id()) ? fetch.maxWaitMs() : 0;
      call.search(fetch, heldMs + OVERDUE_MS);
    }
    peer(request.destination())
        .send(call.api, RaftApis.sentVersion(call.api), request.data(), timeoutMs, call);
  }

  /** Polls the bootstrap servers for one request timeout, unless such a poll is already running. */
  void pollBootstrapServers(FetchRequestData fetch, Consumer<ApiMessage> onResponse) {
    if (bootstrapPoll == null) {
      Supplier<List<PeerConnection>> all = () -> connect(config.bootstrapServers().stream());
      bootstrapPoll = new LeaderSearch(timers, fetch, 0, timeoutMs, all, onResponse);
      var unused = timers.schedule(timeoutMs, this::endBootstrapPoll);
    }
  }

  private void endBootstrapPoll() {
    if (bootstrapPoll != null) {
      bootstrapPoll.cancel();
      bootstrapPoll = null;
    }
  }

  private List<PeerConnection> connectToAllBut(Node unresponsive) {
    return connect(
        Stream.concat(config.bootstrapServers().stream(), voterAddresses())
            .filter(
                address ->
                    !address.equals(new QuorumAddress(unresponsive.host(), unresponsive.port()))));
  }

  private List<PeerConnection> connect(Stream<QuorumAddress> addresses) {
    return addresses
        .distinct()
        .filter(address -> !address.equals(config.address()))
        .map(
            address -> new PeerConnection(dialer, timers, clientId, address.host(), address.port()))
        .toList();
  }

  private Stream<QuorumAddress> voterAddresses() {
    return voters.get().stream()
        .flatMap(voter -> Stream.ofNullable(voter.address()))
        .filter(address -> !address.equals(config.address()));
  }

  private void cancelSearch() {
    if (search != null) {
      search.cancel();
      search = null;
    }
  }

  /** One request. Raft gets the first response that completes it. */
  private final class Call implements PeerConnection.ResponseHandler {
    private final RaftRequest.Outbound request;
    private final ApiKeys api;
    private final CompletableFuture<RaftResponse.Inbound> future;
    private @Nullable LeaderSearch ownSearch;

    Call(RaftRequest.Outbound request, CompletableFuture<RaftResponse.Inbound> future) {
      this.request = request;
      this.api = ApiKeys.forId(request.data().apiKey());
      this.future = future;
    }

    @Override
    public void onResponse(ApiMessage response) {
      RaftApis.copyRecords(response);
      if (isDropped.test(response)) {
        complete(RaftUtil.errorResponse(api, Errors.BROKER_NOT_AVAILABLE));
      } else if (RaftApis.isErrorWithoutNewLeader(response, knownLeader.get())) {
        var unused = timers.schedule(retryMs, () -> complete(response));
      } else {
        complete(response);
      }
    }

    void onSearchResponse(ApiMessage response) {
      if (RaftApis.revealsElection(response, knownLeader.get()) && !isDropped.test(response)) {
        RaftApis.copyRecords(response);
        complete(response);
      }
    }

    @Override
    public void onFailed(PeerConnection.Failure failure) {
      ApiMessage error = RaftUtil.errorResponse(api, Errors.BROKER_NOT_AVAILABLE);
      if (request.data() instanceof FetchRequestData fetch
          && !future.isDone()
          && isBeyondBootstrapServers()) {
        search(fetch, 0);
        var unused = timers.schedule(OVERDUE_MS, () -> complete(error));
      } else {
        complete(error);
      }
    }

    /**
     * Whether no leader is known and some voter is not a bootstrap server. Raft then tries only the
     * bootstrap servers, which may all have been replaced, so a search is needed.
     */
    private boolean isBeyondBootstrapServers() {
      return search == ownSearch
          && knownLeader.get().leaderId().isEmpty()
          && !voterAddresses().allMatch(config.bootstrapServers()::contains);
    }

    void search(FetchRequestData fetch, long delayMs) {
      cancelSearch();
      ownSearch =
          new LeaderSearch(
              timers,
              fetch,
              delayMs,
              timeoutMs,
              () -> connectToAllBut(request.destination()),
              this::onSearchResponse);
      search = ownSearch;
    }

    private void complete(ApiMessage response) {
      if (ownSearch != null) {
        ownSearch.cancel();
      }
      future.complete(
          new RaftResponse.Inbound(request.correlationId(), response, request.destination()));
    }
  }

  private PeerConnection peer(Node node) {
    String address = node.host() + ":" + node.port();
    PeerConnection peer = peers.get(address);
    if (peer == null || peer.inFlight() > 0) {
      if (peer != null) {
        peer.close();
      }
      peer = new PeerConnection(dialer, timers, clientId, node.host(), node.port());
      peer.countIn(traffic);
      peers.put(address, peer);
    }
    return peer;
  }

  @Override
  public void close() {
    endBootstrapPoll();
    cancelSearch();
    peers.values().forEach(PeerConnection::close);
    peers.clear();
  }
}
