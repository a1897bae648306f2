package dev.tidemark.cli.records;

import dev.tidemark.cli.cluster.ClusterState;
import dev.tidemark.cli.cluster.Reassignments;
import dev.tidemark.cli.cluster.Topics;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.WaitNotice;
import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.monitor.SnapshotQuery;
import dev.tidemark.replica.stats.FollowerStatus;
import dev.tidemark.replica.stats.LeaderStatus;
import dev.tidemark.server.call.SnapshotCall;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.survey.ClusterCalls;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Finds out why writes are not acknowledged. Kafka's producer retries in silence, and its timeout
 * does not name the error that it got.
 *
 * @param partition null if the writes may go to any partition
 */
record WriteStall(
    Admin admin,
    ClusterCalls calls,
    String topic,
    @Nullable Integer partition,
    boolean waitsForIsr) {
  static final String NO_RESPONSE = "a broker does not respond; see 'tidemark doctor'";

  private static final int TIMEOUT_MS = 1_500;

  /** As long as the commit latency that {@code doctor} warns of. */
  private static final int STALLED_MS = 500;

  /** Returns the cause with its remedy, or null if the cluster shows none. */
  @Nullable String cause() throws InterruptedException {
    try {
      Optional<String> silence = WaitNotice.silence(calls);
      if (silence.isPresent()) {
        return silence.get() + "; see 'tidemark doctor'";
      }
    } catch (IOException e) {
      return NO_RESPONSE;
    }
    try {
      var options = new DescribeTopicsOptions().timeoutMs(TIMEOUT_MS);
      Map<String, TopicDescription> topics =
          AdminCommand.await(admin.describeTopics(List.of(topic), options).allTopicNames());
      return causeIn(Objects.requireNonNull(topics.get(topic)).partitions());
    } catch (CommandException e) {
      return e.getCause() instanceof TimeoutException ? NO_RESPONSE : null;
    }
  }

  private @Nullable String causeIn(List<TopicPartitionInfo> partitions)
      throws InterruptedException {
    int minIsr = waitsForIsr ? minIsr() : 0;
    for (TopicPartitionInfo one : partitions) {
      if (partition != null && partition != one.partition()) {
        continue;
      }
      String name = topic + "-" + one.partition();
      if (one.leader() == null || one.leader().isEmpty()) {
        return name + " has no leader; see 'tidemark doctor'";
      }
      if (one.isr().size() < Math.min(minIsr, one.replicas().size())) {
        List<Integer> missing = new ArrayList<>(ClusterState.ids(one.replicas()));
        missing.removeAll(ClusterState.ids(one.isr()));
        return "%s has %d of the %d in-sync replicas that min.insync.replicas requires; start broker %s or let it catch up"
            .formatted(
                name,
                one.isr().size(),
                Math.min(minIsr, one.replicas().size()),
                Reassignments.text(missing));
      }
    }
    return waitsForIsr ? laggingFollower(partitions) : null;
  }

  /** Asks the leaders, since a follower that does not replicate stays in the ISR for a while. */
  private @Nullable String laggingFollower(List<TopicPartitionInfo> partitions) {
    Map<Node, List<TopicPartition>> byLeader = new LinkedHashMap<>();
    for (TopicPartitionInfo one : partitions) {
      if ((partition == null || partition == one.partition()) && one.isr().size() > 1) {
        byLeader
            .computeIfAbsent(one.leader(), any -> new ArrayList<>())
            .add(new TopicPartition(topic, one.partition()));
      }
    }
    List<ReplicaStatus> replicas = new ArrayList<>();
    try {
      for (var led : byLeader.entrySet()) {
        var query = new SnapshotQuery(led.getValue(), null, Long.MAX_VALUE, false);
        SnapshotCall.fetch(calls.caller(), led.getKey(), query, TIMEOUT_MS)
            .ifPresent(snapshot -> replicas.addAll(snapshot.replicas()));
      }
    } catch (IOException | KafkaException e) {
      return null; // for example, this user may not describe the cluster
    }
    return replicas.stream()
        .map(WriteStall::awaitedFollowers)
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(null);
  }

  static @Nullable String awaitedFollowers(ReplicaStatus replica) {
    LeaderStatus leader = replica.leader();
    if (leader == null || leader.stalledMs() < STALLED_MS) {
      return null;
    }
    List<Integer> behind =
        leader.followers().stream()
            .filter(one -> one.inSync() && one.logEndOffset() <= replica.highWatermark())
            .map(FollowerStatus::brokerId)
            .toList();
    return behind.isEmpty()
        ? null
        : "%s cannot commit until it is replicated to %s, or the ISR shrinks; see 'tidemark doctor'"
            .formatted(replica.topicPartition(), Phrases.brokers(behind));
  }

  /** Returns 0 if the config cannot be read. */
  private int minIsr() throws InterruptedException {
    String value =
        Topics.effectiveConfig(admin, topic, TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG, TIMEOUT_MS);
    return value == null ? 0 : Integer.parseInt(value);
  }
}
