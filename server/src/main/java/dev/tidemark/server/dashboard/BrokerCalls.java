package dev.tidemark.server.dashboard;

import dev.tidemark.quorum.QuorumVoter;
import dev.tidemark.server.call.Caller;
import dev.tidemark.server.http.HttpCall;
import dev.tidemark.server.http.HttpException;
import dev.tidemark.server.http.LocalBroker;
import dev.tidemark.server.http.LocalConnection;
import dev.tidemark.server.survey.LostTailCalls;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.metadata.BrokerRegistration;
import org.jspecify.annotations.Nullable;

/**
 * Sends the Kafka requests for one page. A broker that fails is noted and not asked again, so the
 * page shows the rest after one timeout. Calls block.
 */
final class BrokerCalls {
  static final int TIMEOUT_MS = 3_000;

  private final LocalBroker local;
  private final HttpCall call;
  private final ClusterLayout layout;
  private final Executor callers;
  private final Set<Integer> failed = ConcurrentHashMap.newKeySet();
  private final Set<String> gaps = new ConcurrentSkipListSet<>();

  /** One node, and the way to reach it. */
  record Peer(Caller caller, Node node) {
    ApiMessage call(ApiMessage request, int version) throws IOException {
      return caller.call(node.host(), node.port(), request, version, TIMEOUT_MS);
    }

    LostTailCalls lostTails() {
      return new LostTailCalls(
          (host, port, frame, longerMs) -> caller.send(host, port, frame, TIMEOUT_MS));
    }
  }

  @FunctionalInterface
  interface Query<T> {
    T sendTo(Peer peer) throws IOException;
  }

  BrokerCalls(LocalBroker local, HttpCall call, ClusterLayout layout, Executor callers) {
    this.local = local;
    this.call = call;
    this.layout = layout;
    this.callers = callers;
  }

  static void check(short errorCode) throws IOException {
    if (errorCode != Errors.NONE.code()) {
      throw new IOException(Errors.forCode(errorCode).name());
    }
  }

  /** Queries a node that the page cannot do without, or throws a 503 error. */
  <T> T require(int nodeId, Query<T> query) {
    try {
      return query.sendTo(peer(nodeId));
    } catch (IOException e) {
      throw HttpException.unavailable(Errors.BROKER_NOT_AVAILABLE, failure(nodeId, e));
    }
  }

  /** Queries nodes in parallel, and returns the results of those that succeed, by node id. */
  <T> Map<Integer, T> ask(Collection<Integer> nodeIds, Query<T> query) {
    Map<Integer, CompletableFuture<Optional<T>>> pending = new TreeMap<>();
    for (int id : nodeIds) {
      if (id < 0) {
        note("Some partitions have no leader.");
      } else if (!failed.contains(id)) {
        pending.put(id, CompletableFuture.supplyAsync(() -> attempt(id, query), callers));
      }
    }
    Map<Integer, T> results = new TreeMap<>();
    pending.forEach((id, result) -> result.join().ifPresent(value -> results.put(id, value)));
    return results;
  }

  /** Queries each node about those items that {@code owner} assigns to it. */
  <I, T> List<T> askOwners(
      Collection<I> items, Function<I, Integer> owner, Function<List<I>, Query<List<T>>> query) {
    Map<Integer, List<I>> owned = items.stream().collect(Collectors.groupingBy(owner));
    return askAll(
        owned.keySet(),
        peer -> query.apply(owned.getOrDefault(peer.node().id(), List.of())).sendTo(peer));
  }

  /** Like {@link #ask}, and joins the lists. */
  <T> List<T> askAll(Collection<Integer> nodeIds, Query<List<T>> query) {
    return ask(nodeIds, query).values().stream().flatMap(List::stream).toList();
  }

  private <T> Optional<T> attempt(int nodeId, Query<T> query) {
    try {
      return Optional.of(query.sendTo(peer(nodeId)));
    } catch (IOException e) {
      failed.add(nodeId);
      note(failure(nodeId, e));
      return Optional.empty();
    }
  }

  static String failure(int nodeId, IOException cause) {
    return "No data from node %d: %s."
        .formatted(
            nodeId, Objects.requireNonNullElse(cause.getMessage(), "it closed the connection"));
  }

  Peer self() {
    var user =
        new LocalConnection.Sender(
            call.principal().getName(), call.address(), local.config().listeners().get(0).name());
    return new Peer(LocalConnection.caller(local, user), new Node(local.config().nodeId(), "", 0));
  }

  Peer peer(int nodeId) throws IOException {
    if (nodeId == local.config().nodeId()) {
      return self();
    }
    BrokerRegistration broker = layout.image().cluster().broker(nodeId);
    if (broker != null && broker.fenced()) {
      throw new IOException("it is fenced");
    }
    Node address = broker == null ? voterAddress(nodeId) : layout.address(broker);
    if (address == null) {
      throw new IOException("its address is unknown");
    }
    return new Peer(
        broker == null ? local.callers().controllers() : local.callers().brokers(), address);
  }

  List<QuorumVoter> voters() {
    return local
        .<List<QuorumVoter>>call(
            TIMEOUT_MS, (broker, result) -> broker.knownVoters(result::complete))
        .join();
  }

  private @Nullable Node voterAddress(int nodeId) {
    return voters().stream()
        .filter(voter -> voter.nodeId() == nodeId)
        .flatMap(voter -> Stream.ofNullable(voter.address()))
        .map(address -> new Node(nodeId, address.host(), address.port()))
        .findFirst()
        .orElse(null);
  }

  /** Records why the page is incomplete. */
  void note(String gap) {
    gaps.add(gap);
  }

  List<String> gaps() {
    return List.copyOf(gaps);
  }
}
