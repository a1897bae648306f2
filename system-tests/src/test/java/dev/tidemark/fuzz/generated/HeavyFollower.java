package dev.tidemark.fuzz.generated;

import java.util.List;
import java.util.function.BiConsumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.common.message.BrokerRegistrationResponseData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.requests.FetchMetadata;
import org.apache.kafka.image.TopicImage;

/**
 * A second broker that follows 20,000 partitions of a {@link VirtualNode}, for {@link ShardTimes}.
 */
final class HeavyFollower {
  private static final int BROKER_ID = 2;
  private static final int PARTITIONS_PER_TOPIC = 10_000;
  private static final List<String> TOPICS = List.of("followed-a", "followed-b");

  private HeavyFollower() {}

  /** Passes each step to {@code measure}, with its description. */
  static void run(VirtualNode node, BiConsumer<String, Runnable> measure) {
    Administrator administrator = new Administrator(node);
    long epoch = register(node, administrator);
    FetchRequestData fetch =
        new FetchRequestData()
            .setReplicaState(
                new FetchRequestData.ReplicaState().setReplicaId(BROKER_ID).setReplicaEpoch(epoch))
            .setSessionEpoch(FetchMetadata.INITIAL_EPOCH);
    for (String name : TOPICS) {
      administrator.succeed(create(name));
      TopicImage topic = node.image().topics().getTopic(name);
      var fetched = new FetchRequestData.FetchTopic().setTopicId(topic.id());
      topic
          .partitions()
          .forEach((id, partition) ->
              fetched
                  .partitions()
                  .add(
                      new FetchRequestData.FetchPartition()
                          .setPartition(id)
                          .setCurrentLeaderEpoch(partition.leaderEpoch)
                          .setPartitionMaxBytes(1 << 20)));
      fetch.topics().add(fetched);
    }
    node.advanceMs(500);
    for (int run = 1; run <= 3; run++) {
      measure.accept(
          "Fetch: a follower's 20,000 partitions, run " + run, () -> administrator.succeed(fetch));
    }
  }

  private static long register(VirtualNode node, Administrator administrator) {
    var request =
        new BrokerRegistrationRequestData()
            .setBrokerId(BROKER_ID)
            .setClusterId(VirtualNode.CLUSTER_ID)
            .setIncarnationId(new Uuid(2, 2))
            .setLogDirs(List.of(new Uuid(2, 3)));
    request
        .listeners()
        .mustAdd(
            new BrokerRegistrationRequestData.Listener()
                .setName("PLAINTEXT")
                .setHost("localhost")
                .setPort(9094));
    node.image()
        .cluster()
        .broker(1)
        .supportedFeatures()
        .forEach((name, range) ->
            request
                .features()
                .mustAdd(
                    new BrokerRegistrationRequestData.Feature()
                        .setName(name)
                        .setMinSupportedVersion(range.min())
                        .setMaxSupportedVersion(range.max())));
    return ((BrokerRegistrationResponseData) administrator.call(request).data()).brokerEpoch();
  }

  private static CreateTopicsRequestData create(String name) {
    var topic =
        new CreateTopicsRequestData.CreatableTopic()
            .setName(name)
            .setNumPartitions(-1)
            .setReplicationFactor((short) -1);
    for (int i = 0; i < PARTITIONS_PER_TOPIC; i++) {
      topic
          .assignments()
          .mustAdd(
              new CreateTopicsRequestData.CreatableReplicaAssignment()
                  .setPartitionIndex(i)
                  .setBrokerIds(List.of(1, BROKER_ID)));
    }
    CreateTopicsRequestData request = new CreateTopicsRequestData().setTimeoutMs(60_000);
    request.topics().mustAdd(topic);
    return request;
  }
}
