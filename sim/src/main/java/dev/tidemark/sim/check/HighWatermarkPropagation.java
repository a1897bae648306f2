package dev.tidemark.sim.check;

import dev.tidemark.log.common.LogId;
import dev.tidemark.node.NodeInsight;
import dev.tidemark.protocol.request.ReceivedRequest;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.virtual.SentFrame;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.image.TopicImage;

/**
 * Checks on the wire that a follower learns its leader's new high watermark within one round trip,
 * without waiting for the next record. Follower reads depend on that.
 */
public final class HighWatermarkPropagation implements Consumer<SentFrame> {
  private final Violations violations;
  private final Map<String, ClusterNode> brokers = new HashMap<>();
  private final Map<Integer, ArrayDeque<Fetch>> byConnection = new HashMap<>();

  /**
   * An in-flight Fetch, and the partitions for which it has an older high watermark than the
   * leader.
   */
  private record Fetch(RequestHeader header, List<LogId> behind) {}

  public HighWatermarkPropagation(List<ClusterNode> nodes, Violations violations) {
    this.violations = violations;
    nodes.forEach(node -> brokers.put(node.host(), node));
  }

  @Override
  public void accept(SentFrame frame) {
    ClusterNode receiver = brokers.get(frame.to());
    if (receiver == null || !brokers.containsKey(frame.from())) {
      return;
    }
    ArrayDeque<Fetch> inFlight = byConnection.get(frame.connection());
    Fetch before = inFlight == null ? null : inFlight.peek();
    NodeInsight leader = receiver.insight();
    if (inFlight != null && before != null && frame.isResponseTo(before.header)) {
      inFlight.remove();
      onResponse(frame, before);
    } else if (leader != null
        && frame.isRequest(ApiKeys.FETCH)
        && frame.listenerName().equals("PLAINTEXT")) {
      ReceivedRequest request = ReceivedRequest.parse(frame.payload());
      List<LogId> behind = behind((FetchRequestData) request.body().data(), leader);
      if (!behind.isEmpty()) {
        byConnection
            .computeIfAbsent(frame.connection(), id -> new ArrayDeque<>())
            .add(new Fetch(request.header(), behind));
      }
    }
  }

  private static List<LogId> behind(FetchRequestData request, NodeInsight leader) {
    List<LogId> behind = new ArrayList<>();
    for (var topic : request.topics()) {
      TopicImage known = leader.applied().topics().getTopic(topic.topicId());
      for (var requested : topic.partitions()) {
        PartitionReplica replica =
            known == null ? null : leader.replica(known.name(), requested.partition());
        if (replica instanceof PartitionLeader
            && replica.leaderEpoch() == requested.currentLeaderEpoch()
            && replica.highWatermark() > requested.highWatermark()) {
          behind.add(replica.log().id());
        }
      }
    }
    return behind;
  }

  private void onResponse(SentFrame frame, Fetch fetch) {
    FetchResponseData response = (FetchResponseData) frame.parseResponse(fetch.header);
    for (var topic : response.responses()) {
      for (var partition : topic.partitions()) {
        fetch.behind.removeIf(id ->
            id.topicId().equals(topic.topicId()) && id.partition() == partition.partitionIndex());
      }
    }
    if (response.errorCode() == Errors.NONE.code() && !fetch.behind.isEmpty()) {
      violations.add(
          Invariant.HIGH_WATERMARK_IS_TOLD,
          "%s responded to %s without the new high watermark of %s"
              .formatted(frame.from(), frame.to(), fetch.behind));
    }
  }
}
