package dev.tidemark.quorum;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Dialer;
import dev.tidemark.env.Shard;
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
import java.util.function.BiConsumer;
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
 * means that it has abandoned the previous one. It gets a new connection, since otherwise a Vote
 * could wait behind a Fetch that the peer is holding. One abandoned connection per node stays open:
 * a late response on it shows that the node is slow, and raises the {@link TimeoutFloor}.
 *
 * <p>While its leader is unresponsive, Raft polls other nodes for the leader without any backoff. A
 * response that names no new leader is therefore delayed by the retry backoff. A Fetch request that
 * gets no response at all starts a {@link LeaderSearch}. Votes and failed Fetch requests also make
 * the {@link VoterLocator} check whether their destination has moved.
 */
final class RaftChannel implements NetworkChannel {
  /** A Fetch response is overdue this long after the peer should have sent it. */
  private static final long OVERDUE_MS = 200;

  /**
   * After this many futile requests in a row, retries slow down, or they would take the CPU from
   * clients.
   */
  private static final int MAX_FAST_RETRIES = 200;

  private static final long SLOW_RETRY_MS = 200;

  private final Dialer dialer;
  private final Timers timers;
  private final Clock clock;
  private final TimeoutFloor floor;
  private final Supplier<LeaderAndEpoch> knownLeader;
  private final RaftOutbox outbox;
  private final ListenerName listenerName;
  private final String clientId;
  private final long timeoutMs;
  private final long retryMs;
  private final QuorumNodeConfig config;
  private final VoterLocator locator;
  private final Map<QuorumAddress, PeerConnection> peers = new LinkedHashMap<>();
  private final Map<QuorumAddress, PeerConnection> abandoned = new LinkedHashMap<>();
  private final Set<Integer> destinations = new TreeSet<>();
  private final PeerTraffic traffic = new PeerTraffic();
  private Predicate<ApiMessage> isDropped = response -> false;
  private Consumer<ApiMessage> signer = request -> {};
  private Supplier<List<QuorumVoter>> voters = List::of;
  private @Nullable LeaderSearch search;
  private @Nullable LeaderSearch bootstrapPoll;
  private Runnable onLeaderRefused = () -> {};
  private BiConsumer<Integer, ApiMessage> onFetched = (leaderId, response) -> {};
  private Predicate<ApiMessage> isWithheld = request -> false;
  private int refusedEpoch = -1;
  private int correlationId;
  private long futileRequests;

  RaftChannel(
      Dialer dialer,
      Shard shard,
      TimeoutFloor floor,
      RaftOutbox outbox,
      Supplier<LeaderAndEpoch> knownLeader,
      QuorumNodeConfig config) {
    this.knownLeader = knownLeader;
    this.config = config;
    this.dialer = dialer;
    this.locator = new VoterLocator(config, dialer, shard);
    this.timers = shard.timers();
    this.clock = shard.clock();
    this.floor = floor;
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

  /** Sets the action that adds private fields to each of Raft's requests. */
  void signRequestsWith(Consumer<ApiMessage> action) {
    signer = action;
  }

  /** Sets the voters that a leader search polls in addition to the bootstrap servers. */
  void searchAmong(Supplier<List<QuorumVoter>> knownVoters) {
    voters = knownVoters;
  }

  /** Sets the action for when the leader's port starts to refuse connections. */
  void whenLeaderRefuses(Runnable action) {
    onLeaderRefused = action;
  }

  /** Sets the action for a timely Fetch response from the leader. */
  void whenLeaderResponds(BiConsumer<Integer, ApiMessage> action) {
    onFetched = action;
  }

  /** Reports matching requests to Raft as failed, without sending them. Raft retries them. */
  void withholdRequestsIf(Predicate<ApiMessage> condition) {
    isWithheld = condition;
  }

  private long requestTimeoutMs() {
    return Math.max(timeoutMs, floor.ms());
  }

  VoterLocator locator() {
    return locator;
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
    signer.accept(request.data());
    outbox.request(request.destination().id(), () -> sendNow(request, future));
    return future;
  }

  private void sendNow(
      RaftRequest.Outbound request, CompletableFuture<RaftResponse.Inbound> future) {
    cancelSearch();
    Call call = new Call(request, future);
    if (isWithheld.test(request.data())) {
      call.onFailed(PeerConnection.Failure.UNREACHABLE);
      return;
    }
    if (request.data() instanceof FetchRequestData fetch) {
      // Allow for the fetch wait only at the leader. Any other node should respond at once, unless
      // it is the unresponsive one.
      long heldMs = knownLeader.get().isLeader(request.destination().id()) ? fetch.maxWaitMs() : 0;
      call.search(fetch, heldMs + OVERDUE_MS);
    } else if (call.api == ApiKeys.VOTE) {
      // Not only after a failure, since another node may have taken over the address.
      locator.search(addressOf(request.destination()));
    }
    call.send();
  }

  /** Polls the bootstrap servers for one request timeout, unless such a poll is already running. */
  void pollBootstrapServers(FetchRequestData fetch, Consumer<ApiMessage> onResponse) {
    if (bootstrapPoll == null) {
      Supplier<List<PeerConnection>> all = () -> connect(config.bootstrapServers().stream());
      bootstrapPoll = new LeaderSearch(timers, fetch, 0, timeoutMs, all, onResponse);
      var _ = timers.schedule(timeoutMs, this::endBootstrapPoll);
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
            .filter(address -> !address.equals(addressOf(unresponsive))));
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
    private final QuorumAddress routed;
    private final PeerConnection peer;
    private final long sentMs = clock.monotonicMs();
    private final long floorLimitMs = floor.nextLimitMs();
    private Timers.@Nullable Timer timeout;

    Call(RaftRequest.Outbound request, CompletableFuture<RaftResponse.Inbound> future) {
      this.request = request;
      this.api = ApiKeys.forId(request.data().apiKey());
      this.future = future;
      this.routed = locator.route(request.destination().id(), addressOf(request.destination()));
      this.peer = peer(routed);
    }

    void send() {
      timeout = timers.schedule(requestTimeoutMs(), this::onTimeout);
      peer.send(
          api, RaftApis.sentVersion(api), request.data(), timeoutMs + TimeoutFloor.MAX_MS, this);
    }

    private void onTimeout() {
      long remainingMs = sentMs + requestTimeoutMs() - clock.monotonicMs();
      if (remainingMs > 0) {
        timeout = timers.schedule(remainingMs, this::onTimeout);
      } else if (isAbandoned()) {
        complete(RaftUtil.errorResponse(api, Errors.BROKER_NOT_AVAILABLE));
      } else {
        onFailed(PeerConnection.Failure.TIMED_OUT);
        abandon(routed);
      }
    }

    private void cancelTimeout() {
      if (timeout != null) {
        timeout.cancel();
      }
    }

    private boolean isAbandoned() {
      return !peer.equals(peers.get(routed));
    }

    private boolean isFetchFromLeader() {
      return api == ApiKeys.FETCH && knownLeader.get().isLeader(request.destination().id());
    }

    private void recordDelay(ApiMessage response) {
      long heldMs = request.data() instanceof FetchRequestData fetch ? fetch.maxWaitMs() : 0;
      long delayMs = clock.monotonicMs() - sentMs - heldMs;
      if (isAbandoned() || api == ApiKeys.VOTE) {
        floor.raiseFor(delayMs, floorLimitMs);
      } else if (isFetchFromLeader()) {
        floor.lowerFor(delayMs);
        refusedEpoch = -1;
        onFetched.accept(request.destination().id(), response);
      }
    }

    @Override
    public void onResponse(ApiMessage response) {
      recordDelay(response);
      if (isAbandoned()) {
        peer.close();
        return;
      }
      cancelTimeout();
      RaftApis.copyRecords(response);
      if (isDropped.test(response)) {
        complete(RaftUtil.errorResponse(api, Errors.BROKER_NOT_AVAILABLE));
      } else if (RaftApis.isErrorWithoutNewLeader(response, knownLeader.get())
          || RaftApis.isMisdirectedVote(response)) {
        long backoffMs =
            ++futileRequests > MAX_FAST_RETRIES ? Math.max(retryMs, SLOW_RETRY_MS) : retryMs;
        var _ = timers.schedule(backoffMs, () -> complete(response));
      } else {
        futileRequests = 0;
        complete(response);
      }
    }

    void onSearchResponse(ApiMessage response) {
      if (!isDropped.test(response) && RaftApis.revealsElection(response, knownLeader.get())) {
        RaftApis.copyRecords(response);
        complete(response);
      }
    }

    @Override
    public void onFailed(PeerConnection.Failure failure) {
      if (isAbandoned()) {
        return;
      }
      cancelTimeout();
      if (api == ApiKeys.FETCH) {
        locator.search(addressOf(request.destination()));
      }
      int epoch = knownLeader.get().epoch();
      if (failure == PeerConnection.Failure.REFUSED
          && isFetchFromLeader()
          && refusedEpoch != epoch) {
        refusedEpoch = epoch;
        onLeaderRefused.run();
      }
      ApiMessage error = RaftUtil.errorResponse(api, Errors.BROKER_NOT_AVAILABLE);
      if (request.data() instanceof FetchRequestData fetch
          && !future.isDone()
          && isBeyondBootstrapServers()) {
        search(fetch, 0);
        var _ = timers.schedule(OVERDUE_MS, () -> complete(error));
      } else if (failure == PeerConnection.Failure.REFUSED && ++futileRequests > MAX_FAST_RETRIES) {
        var _ = timers.schedule(SLOW_RETRY_MS, () -> complete(error));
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
              requestTimeoutMs(),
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

  private static QuorumAddress addressOf(Node node) {
    return new QuorumAddress(node.host(), node.port());
  }

  /** Keeps the oldest abandoned request, which is the first that a slow node responds to. */
  private void abandon(QuorumAddress address) {
    PeerConnection peer = peers.remove(address);
    if (peer == null) {
      return;
    }
    PeerConnection older = abandoned.get(address);
    if (older != null && older.inFlight() > 0) {
      peer.close();
    } else {
      abandoned.put(address, peer);
    }
  }

  private PeerConnection peer(QuorumAddress address) {
    PeerConnection peer = peers.get(address);
    if (peer == null || peer.inFlight() > 0) {
      abandon(address);
      peer = new PeerConnection(dialer, timers, clientId, address.host(), address.port());
      peer.countIn(traffic);
      peers.put(address, peer);
    }
    return peer;
  }

  @Override
  public void close() {
    endBootstrapPoll();
    cancelSearch();
    locator.close();
    peers.values().forEach(PeerConnection::close);
    peers.clear();
    abandoned.values().forEach(PeerConnection::close);
    abandoned.clear();
  }
}
