package dev.tidemark.cli.backup.transfer;

import dev.tidemark.server.call.Caller;
import dev.tidemark.server.link.TopicFacts;
import dev.tidemark.server.survey.ClusterCalls;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Sends requests to partitions' leaders. Each thread has its own, and so its own connections. */
public final class Leaders implements AutoCloseable {
  /** How long a leader may take to respond. */
  public static final int TIMEOUT_MS = 30_000;

  private final ClusterCalls calls;
  private final Caller caller;
  private final Map<String, KnownTopic> known;

  /** A partition's leader, as the last metadata has named it. */
  public record Leader(Node node, int epoch) {}

  record KnownTopic(Uuid id, Map<Integer, Leader> leaders) {}

  /** All threads share {@code known}, so that one request serves a whole pass. */
  Leaders(ClusterCalls calls, Caller caller, ConcurrentMap<String, KnownTopic> known) {
    this.calls = calls;
    this.caller = caller;
    this.known = known;
  }

  /** Replaces what is known of these topics by their current metadata. */
  public void refresh(Collection<String> topics) throws IOException {
    var response =
        (MetadataResponseData)
            calls.any(ClusterCalls.metadataRequest(topics), Caller.DEFAULT_TIMEOUT_MS);
    Map<Integer, Node> brokers = new HashMap<>();
    response
        .brokers()
        .forEach(one -> brokers.put(one.nodeId(), new Node(one.nodeId(), one.host(), one.port())));
    for (var topic : response.topics()) {
      if (topic.errorCode() == Errors.UNKNOWN_TOPIC_OR_PARTITION.code()) {
        known.remove(topic.name());
        continue;
      }
      ClusterCalls.check("Metadata for " + topic.name(), topic.errorCode(), null);
      Map<Integer, Leader> leaders = new ConcurrentHashMap<>();
      for (var partition : topic.partitions()) {
        Node broker = brokers.get(partition.leaderId());
        if (broker != null) {
          leaders.put(partition.partitionIndex(), new Leader(broker, partition.leaderEpoch()));
        }
      }
      known.put(topic.name(), new KnownTopic(topic.topicId(), leaders));
    }
  }

  /** Whether the last {@link #refresh} of its name has found this very topic. */
  public boolean exists(TopicFacts topic) {
    KnownTopic found = known.get(topic.name());
    return found != null && found.id.equals(topic.id());
  }

  /** The leader as of the last {@link #refresh}, if there was one. */
  public @Nullable Leader find(TopicPartition partition) {
    KnownTopic topic = known.get(partition.topic());
    return topic == null ? null : topic.leaders.get(partition.partition());
  }

  /** Looks the leader up unless it is known. */
  public Leader of(TopicPartition partition) throws IOException {
    if (find(partition) == null) {
      refresh(List.of(partition.topic()));
    }
    Leader leader = find(partition);
    if (leader == null) {
      throw new IOException(partition + " has no leader");
    }
    return leader;
  }

  /** Call after a failed request. */
  public void forget(TopicPartition partition) {
    KnownTopic topic = known.get(partition.topic());
    if (topic != null) {
      topic.leaders.remove(partition.partition());
    }
  }

  public ApiMessage call(Node broker, ApiMessage request, int version) throws IOException {
    return caller.call(broker.host(), broker.port(), request, version, TIMEOUT_MS);
  }

  @Override
  public void close() {
    caller.close();
  }
}
