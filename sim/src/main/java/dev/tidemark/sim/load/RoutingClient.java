package dev.tidemark.sim.load;

import dev.tidemark.api.LeaderRouting;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.SimulatedCluster;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/**
 * A client of one partition that finds its broker as Kafka's Java client does, with the default
 * timeouts. It asks only the listed brokers to which it is connected, as long as there is one, and
 * believes them. It connects to a leader when it needs it, and has no other knowledge of the
 * cluster. Like most clients, it never bootstraps again. Its application is restarted only where
 * Kafka would leave no way back either: when the listed brokers and the one that listed them are
 * all gone.
 */
public final class RoutingClient {
  private static final long REQUEST_TIMEOUT_MS = 30_000;
  private static final long MIN_BACKOFF_MS = 100;
  private static final long MAX_BACKOFF_MS = 1_000;
  private static final int API_VERSIONS_VERSION = 3;
  private static final int METADATA_VERSION = 12;
  private static final int FIND_COORDINATOR_VERSION = 4;
  private static final int NONE = -1;
  private static final String GROUP = "wayfarers";

  /** What a client does again and again. */
  public enum Work {
    PRODUCE,
    FETCH,
    COMMIT
  }

  private final ClusterClient client;
  private final Work work;
  private final long pauseMs;
  private final Set<Integer> connected = new TreeSet<>();
  private final Map<Integer, Long> connectedAtNs = new HashMap<>();
  private final Map<Integer, Long> failedAtNs = new HashMap<>();
  private final List<Integer> bootstrapServers;
  private List<Integer> listed;
  private int listedBy = NONE;
  private int leader = NONE;
  private int leaderEpoch = NONE;
  private long backoffMs = MIN_BACKOFF_MS;
  private int successes;
  private boolean stopped;

  /** Starts at once, on partition 0 of {@code topic}, and pauses after each success. */
  public RoutingClient(SimulatedCluster cluster, String topic, Work work, long pauseMs) {
    this.client = new ClusterClient(cluster, "routing-" + topic + "-" + work, topic);
    this.work = work;
    this.bootstrapServers = client.nodes().stream().map(ClusterNode::id).toList();
    this.listed = bootstrapServers;
    this.pauseMs = pauseMs;
    client.execute(this::next);
  }

  public int successes() {
    return successes;
  }

  /** The partitions without which it cannot advance, if the offsets topic has one. */
  public List<TopicPartition> partitions() {
    return List.of(work == Work.COMMIT ? Bystander.OFFSETS : new TopicPartition(client.topic(), 0));
  }

  public void stop() {
    stopped = true;
  }

  /**
   * Kafka's client does so after nine minutes. Doing it at once leaves a client that depends on a
   * single broker, as every long-running one does.
   */
  private void closeIdleConnections() {
    for (int nodeId : List.copyOf(connected)) {
      if (nodeId != leader) {
        connected.remove(nodeId);
        client.disconnect(nodeId);
      }
    }
  }

  private void next() {
    if (stopped) {
      return;
    }
    switch (work) {
      case PRODUCE ->
          send(
              ApiKeys.PRODUCE,
              Requests.PRODUCE_VERSION,
              Requests.produce(client, 0, Requests.ACKS_ALL, "k")
                  .setTimeoutMs((int) REQUEST_TIMEOUT_MS));
      case FETCH ->
          send(ApiKeys.FETCH, PartitionFetch.VERSION, PartitionFetch.request(client.topic(), 0, 0));
      case COMMIT ->
          send(
              ApiKeys.OFFSET_COMMIT,
              Requests.COMMIT_VERSION,
              Requests.commit(GROUP, client.topic(), 0, 0));
    }
  }

  private void send(ApiKeys api, int version, ApiMessage request) {
    if (leader == NONE) {
      lookUp();
      return;
    }
    call(
        leader,
        api,
        version,
        request,
        response -> {
          if (ResponseErrors.any(response)) {
            lookUp();
          } else {
            successes++;
            closeIdleConnections();
            backoffMs = MIN_BACKOFF_MS;
            client.after(pauseMs, this::next);
          }
        });
  }

  private void lookUp() {
    List<Integer> ready = listed.stream().filter(connected::contains).toList();
    int asked = ready.isEmpty() ? leastRecentlyTried() : client.pick(ready);
    if (work == Work.COMMIT) {
      var request = new FindCoordinatorRequestData().setCoordinatorKeys(List.of(GROUP));
      call(
          asked,
          ApiKeys.FIND_COORDINATOR,
          FIND_COORDINATOR_VERSION,
          request,
          response -> onLookedUp(asked, response));
    } else {
      var request = new MetadataRequestData().setAllowAutoTopicCreation(false);
      request.topics().add(new MetadataRequestData.MetadataRequestTopic().setName(client.topic()));
      call(
          asked,
          ApiKeys.METADATA,
          METADATA_VERSION,
          request,
          response -> onLookedUp(asked, response));
    }
  }

  private int leastRecentlyTried() {
    List<Integer> all = new ArrayList<>(listed);
    int first = client.randomness().nextInt(all.size());
    all.add(0, all.remove(/* index */ first));
    return all.stream()
        .min(Comparator.comparingLong(id -> connectedAtNs.getOrDefault(id, Long.MIN_VALUE)))
        .orElseThrow();
  }

  private void onLookedUp(int asked, @Nullable ApiMessage response) {
    int before = leader;
    if (response instanceof FindCoordinatorResponseData found) {
      leader = found.coordinators().isEmpty() ? NONE : found.coordinators().get(0).nodeId();
    } else if (response instanceof MetadataResponseData metadata) {
      if (!metadata.brokers().isEmpty()) {
        listed = metadata.brokers().stream().map(broker -> broker.nodeId()).toList();
        listedBy = ClusterClient.nodeOf(asked);
      }
      metadata.topics().stream()
          .flatMap(topic -> topic.partitions().stream())
          .filter(one -> one.partitionIndex() == 0 && one.leaderEpoch() >= leaderEpoch)
          .forEach(one -> {
            // A consumer keeps fetching from its last leader until it learns of another.
            leader = one.leaderId() == NONE && work == Work.FETCH ? leader : one.leaderId();
            leaderEpoch = one.leaderEpoch();
          });
    }
    backoffMs = leader == before ? Math.min(MAX_BACKOFF_MS, 2 * backoffMs) : MIN_BACKOFF_MS;
    client.after(backoffMs, this::next);
  }

  private void onFailed(int nodeId) {
    connected.remove(nodeId);
    long nowNs = client.nowNs();
    failedAtNs.put(nodeId, nowNs);
    failedAtNs.values().removeIf(atNs -> nowNs - atNs > MAX_BACKOFF_MS * 1_000_000);
    if (failedAtNs.keySet().containsAll(listed)
        && listed.stream().noneMatch(connected::contains)
        && failedAtNs.keySet().stream().anyMatch(id -> ClusterClient.nodeOf(id) == listedBy)) {
      listed = bootstrapServers;
      leader = NONE;
    }
  }

  private void call(
      int nodeId,
      ApiKeys api,
      int version,
      ApiMessage request,
      Consumer<@Nullable ApiMessage> then) {
    if (connected.add(nodeId)) {
      connectedAtNs.put(nodeId, client.nowNs());
      client.whenDisconnected(nodeId, () -> connected.remove(nodeId));
      var hello =
          new ApiVersionsRequestData()
              .setClientSoftwareName(LeaderRouting.JAVA_CLIENT)
              .setClientSoftwareVersion("3.4.1");
      client.call(
          nodeId, ApiKeys.API_VERSIONS, API_VERSIONS_VERSION, hello, REQUEST_TIMEOUT_MS, _ -> {});
    }
    client.call(
        nodeId,
        api,
        version,
        request,
        REQUEST_TIMEOUT_MS,
        response -> {
          if (response == null) {
            onFailed(nodeId);
          }
          // A later event, since the callback for a lost connection follows this one.
          client.execute(() -> then.accept(response));
        });
  }
}
