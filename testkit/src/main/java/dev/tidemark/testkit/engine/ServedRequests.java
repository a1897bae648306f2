package dev.tidemark.testkit.engine;

import dev.tidemark.env.Connection;
import dev.tidemark.env.OutboundFrame;
import dev.tidemark.env.Shard;
import dev.tidemark.testkit.ApiTraffic;
import dev.tidemark.testkit.Write;
import dev.tidemark.testkit.spi.Interception;
import dev.tidemark.testkit.spi.LinkState;
import dev.tidemark.testkit.spi.RequestFault;
import dev.tidemark.testkit.spi.WithContent;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * Counts the requests that this node receives, and applies faults to those of clients. Used on the
 * data shard.
 */
final class ServedRequests {
  private final int brokerId;
  private final Shard shard;
  private final BiConsumer<String, String> onInitProducer;
  private final Set<ServedConnection> connections = new LinkedHashSet<>();
  private final Map<CountKey, long[]> counts = new LinkedHashMap<>();
  private Interception interception = Interception.NONE;
  private TopicNames topicNames = TopicNames.NONE;
  private LinkState clients = LinkState.SOUND;

  private record CountKey(String api, String clientId) {}

  ServedRequests(int brokerId, Shard shard, BiConsumer<String, String> onInitProducer) {
    this.onInitProducer = onInitProducer;
    this.brokerId = brokerId;
    this.shard = shard;
  }

  /** Wraps an acceptor, so that its connections are intercepted. */
  Connection.Acceptor wrap(Connection.Acceptor acceptor) {
    return connection -> {
      ServedConnection served = new ServedConnection(connection, this);
      connections.add(served);
      served.listener(acceptor.onConnected(served));
      return served;
    };
  }

  void onClosed(ServedConnection connection) {
    connections.remove(connection);
  }

  Shard shard() {
    return shard;
  }

  /** Replaces the current faults and histories. {@code names} resolves topic ids. */
  void intercept(Interception all, TopicNames names) {
    interception = all;
    topicNames = names;
    List.copyOf(connections).forEach(ServedConnection::sendResponses);
  }

  List<RequestFault> faults() {
    return interception.faults();
  }

  TopicNames topicNames() {
    return topicNames;
  }

  void onInitProducer(String transactionalId, String clientId) {
    onInitProducer.accept(transactionalId, clientId);
  }

  boolean recordsWrites() {
    return !interception.histories().isEmpty();
  }

  /** Adds these records to the histories when their response is sent. */
  void record(SentRecords sent, OutboundFrame response) {
    List<WithContent<Write>> writes = sent.toWrites(brokerId, response);
    interception.histories().forEach(writes::forEach);
  }

  void clientLinks(LinkState state) {
    clients = state;
    List.copyOf(connections).forEach(ServedConnection::applyState);
  }

  LinkState clientLinks() {
    return clients;
  }

  void countRequest(String api, String clientId) {
    count(api, clientId)[0]++;
  }

  void countResponse(String api, String clientId) {
    count(api, clientId)[1]++;
  }

  private long[] count(String api, String clientId) {
    return counts.computeIfAbsent(new CountKey(api, clientId), one -> new long[2]);
  }

  List<ApiTraffic> traffic() {
    return counts.entrySet().stream()
        .map(one ->
            new ApiTraffic(
                brokerId,
                one.getKey().api(),
                one.getKey().clientId(),
                one.getValue()[0],
                one.getValue()[1]))
        .toList();
  }
}
