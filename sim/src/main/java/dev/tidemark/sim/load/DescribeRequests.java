package dev.tidemark.sim.load;

import dev.tidemark.virtual.SeededRandomness;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.protocol.ApiMessage;

/** Draws the {@link Operator}'s read-only requests. */
final class DescribeRequests {
  private static final List<String> TRANSACTIONAL_IDS =
      List.of("teller1", "teller2", "mill", "none");

  private final ClusterClient client;
  private final SeededRandomness randomness;
  private final List<String> topics;

  DescribeRequests(ClusterClient client, List<String> others) {
    this.client = client;
    this.randomness = client.randomness();
    this.topics = Stream.concat(others.stream(), TopicRequests.OWN.stream()).toList();
  }

  List<Supplier<ApiMessage>> all() {
    return List.of(
        this::reassignments,
        this::transactions,
        this::producers,
        this::logDirs,
        this::configs,
        this::epochEnd,
        () -> new DescribeTransactionsRequestData().setTransactionalIds(TRANSACTIONAL_IDS),
        () ->
            client.pick(
                List.of(
                    new DescribeClusterRequestData(),
                    new DescribeTopicPartitionsRequestData(),
                    new DescribeClientQuotasRequestData(),
                    new DescribeUserScramCredentialsRequestData(),
                    new ListGroupsRequestData(),
                    new ConsumerGroupDescribeRequestData()
                        .setGroupIds(List.of(GroupMember.GROUP)))));
  }

  private List<Integer> partitions() {
    return List.of(0, 1 + randomness.nextInt(3));
  }

  private ApiMessage reassignments() {
    var topic =
        new ListPartitionReassignmentsRequestData.ListPartitionReassignmentsTopics()
            .setName(client.pick(topics))
            .setPartitionIndexes(partitions());
    return new ListPartitionReassignmentsRequestData()
        .setTopics(randomness.chance(50) ? null : List.of(topic));
  }

  private ApiMessage transactions() {
    return new ListTransactionsRequestData()
        .setStateFilters(randomness.chance(50) ? List.of() : List.of("Ongoing", "Asleep"))
        .setProducerIdFilters(randomness.chance(70) ? List.of() : List.of(0L, 1L, 1_000L))
        .setDurationFilter(randomness.chance(50) ? -1 : randomness.nextInt(1_000))
        .setTransactionalIdPattern(randomness.chance(50) ? null : "teller.*");
  }

  private ApiMessage producers() {
    var request = new DescribeProducersRequestData();
    request
        .topics()
        .add(
            new DescribeProducersRequestData.TopicRequest()
                .setName(client.pick(topics))
                .setPartitionIndexes(partitions()));
    return request;
  }

  private ApiMessage logDirs() {
    return new DescribeLogDirsRequestData().setTopics(null);
  }

  private ApiMessage configs() {
    return new DescribeConfigsRequestData()
        .setResources(
            List.of(
                new DescribeConfigsRequestData.DescribeConfigsResource()
                    .setResourceType(ConfigResource.Type.TOPIC.id())
                    .setResourceName(client.pick(topics))
                    .setConfigurationKeys(List.of("min.insync.replicas"))));
  }

  private ApiMessage epochEnd() {
    var partition =
        new OffsetForLeaderEpochRequestData.OffsetForLeaderPartition()
            .setLeaderEpoch(randomness.nextInt(10));
    var request = new OffsetForLeaderEpochRequestData().setReplicaId(-1);
    request
        .topics()
        .add(
            new OffsetForLeaderEpochRequestData.OffsetForLeaderTopic()
                .setTopic(client.pick(topics))
                .setPartitions(List.of(partition)));
    return request;
  }
}
