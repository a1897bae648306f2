package dev.tidemark.sim.load;

import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.PartitionHistory;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * A client whose requests never time out. It sends requests whose responses a broker may delay,
 * each over its own connection. Once the faults are over, none may be left waiting.
 */
final class NoTimeoutClient {
  private static final long FOREVER_MS = 86_400_000;
  private static final int MAX_PAUSE_MS = 400;
  private static final int CREATE_VERSION = 7;
  private static final int WAIT_MS = 3_000;
  private static final List<ApiKeys> APIS =
      List.of(
          ApiKeys.PRODUCE,
          ApiKeys.FETCH,
          ApiKeys.DELETE_RECORDS,
          ApiKeys.OFFSET_COMMIT,
          ApiKeys.CREATE_TOPICS);

  private final SimulatedCluster cluster;
  private final ClusterClient client;
  private final int partition;
  private final PartitionHistory history;
  private final Set<Call> open = new LinkedHashSet<>();
  private long number;
  private boolean stopping;

  private record Call(ApiKeys api, int nodeId, int powerLosses, long sentNs) {}

  NoTimeoutClient(SimulatedCluster cluster, String topic, int partition, PartitionHistory history) {
    this.cluster = cluster;
    this.client = new ClusterClient(cluster, "waiter", topic);
    this.partition = partition;
    this.history = history;
    history.allowReordering(client.name());
    client.execute(this::next);
  }

  void stop() {
    stopping = true;
  }

  /**
   * Describes the requests that still await a response. Ignores requests to a machine that has
   * since lost power, because a power loss does not close their connections.
   */
  List<String> waiting() {
    return open.stream()
        .filter(call -> cluster.node(call.nodeId).powerLosses() == call.powerLosses)
        .map(call -> "%s to node %d since %,d ns".formatted(call.api, call.nodeId, call.sentNs))
        .toList();
  }

  private void next() {
    if (stopping) {
      return;
    }
    ApiKeys api = APIS.get(client.randomness().nextInt(APIS.size()));
    Integer leader = client.leaderOf(partition);
    ClusterNode node =
        cluster.node(leader == null || api == ApiKeys.OFFSET_COMMIT ? client.anyNode() : leader);
    if (node.isRunning()) {
      sendRequest(new Call(api, node.id(), node.powerLosses(), client.nowNs()));
    }
    client.refresh();
    client.after(1 + client.randomness().nextInt(MAX_PAUSE_MS), this::next);
  }

  private void sendRequest(Call call) {
    String topic = client.topic();
    String key = client.name() + "-" + number++;
    switch (call.api) {
      case PRODUCE ->
          send(
              call,
              Requests.PRODUCE_VERSION,
              Requests.produce(client, partition, Requests.ACKS_ALL, key),
              key);
      case FETCH -> send(call, PartitionFetch.VERSION, longFetch(), key);
      case DELETE_RECORDS ->
          send(call, Requests.DELETE_VERSION, Requests.deleteBelow(topic, partition, 0), key);
      case OFFSET_COMMIT ->
          send(call, Requests.COMMIT_VERSION, Requests.commit("waiters", topic, partition, 0), key);
      default -> send(call, CREATE_VERSION, validateOnlyCreation(key), key);
    }
  }

  private FetchRequestData longFetch() {
    return PartitionFetch.request(client.topic(), partition, history.acknowledgedEnd())
        .setMinBytes(Integer.MAX_VALUE)
        .setMaxWaitMs(WAIT_MS);
  }

  private static CreateTopicsRequestData validateOnlyCreation(String name) {
    return AdminRequests.createTopic(name, 1, 1, Map.of())
        .setValidateOnly(true)
        .setTimeoutMs(WAIT_MS);
  }

  private void send(Call call, int version, ApiMessage request, String key) {
    open.add(call);
    client.callOnNewConnection(
        call.nodeId,
        call.api,
        version,
        request,
        FOREVER_MS,
        response -> {
          open.remove(call);
          long offset = Requests.producedAt(response);
          if (offset >= 0) {
            history.acknowledged(offset, key);
          }
        });
  }
}
