package dev.tidemark.sim.load;

import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.protocol.field.ElectionTargetField;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.virtual.SeededRandomness;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsAssignment;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableReplicaAssignment;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.message.UnregisterBrokerRequestData;
import org.apache.kafka.common.protocol.ApiMessage;

/** Draws the {@link Operator}'s requests that change its own topics or trigger elections. */
final class TopicRequests {
  /** The two names collide, since metric names do not distinguish a dot from an underscore. */
  static final List<String> OWN = List.of("silt.1", "silt_1");

  private static final int PERCENT_WRONG = 15;
  private static final int MAX_PARTITIONS = 3;
  private static final int REPLICAS = 3;
  private static final int UNKNOWN_BROKER = 99;

  private final ClusterClient client;
  private final SeededRandomness randomness;
  private final List<String> others;
  private final List<String> lossy;

  TopicRequests(ClusterClient client, List<String> others, List<String> lossy) {
    this.client = client;
    this.randomness = client.randomness();
    this.others = others;
    this.lossy = lossy;
  }

  List<Supplier<ApiMessage>> all() {
    return List.of(
        this::create,
        this::create,
        this::addPartitions,
        this::delete,
        this::reassign,
        this::elect,
        this::deleteRecords,
        this::move,
        () -> new UnregisterBrokerRequestData().setBrokerId(UNKNOWN_BROKER));
  }

  private boolean isWrong() {
    return randomness.chance(PERCENT_WRONG);
  }

  private String name() {
    return client.pick(isWrong() ? List.of("", "no spaces", "__cluster_metadata") : OWN);
  }

  private int partition() {
    return randomness.nextInt(MAX_PARTITIONS + 1);
  }

  /** Runs an action once, or occasionally twice. */
  private void mostlyOnce(Runnable action) {
    action.run();
    if (isWrong()) {
      action.run();
    }
  }

  /**
   * Draws a replica list, which is sometimes invalid. A valid list has three brokers, because every
   * topic has to survive the loss of a disk.
   */
  private List<Integer> replicas() {
    List<Integer> ids = new ArrayList<>(client.nodes().stream().map(ClusterNode::id).toList());
    Collections.rotate(ids, randomness.nextInt(ids.size()));
    return isWrong()
        ? client.pick(List.of(List.of(), List.of(1, 2, 2), List.of(1, 2, UNKNOWN_BROKER)))
        : ids.subList(0, REPLICAS);
  }

  private ApiMessage create() {
    var request = new CreateTopicsRequestData().setValidateOnly(isWrong());
    mostlyOnce(() -> request.topics().add(newTopic()));
    return request.setTimeoutMs(Requests.WAIT_MS);
  }

  private CreatableTopic newTopic() {
    var topic = new CreatableTopic().setName(name());
    if (randomness.chance(50)) {
      topic.setNumPartitions(client.pick(List.of(-2, -1, 0, 1, 1, 2)));
      topic.setReplicationFactor((short) (isWrong() ? client.pick(List.of(-2, 0, 9)) : REPLICAS));
    } else {
      topic.setNumPartitions(isWrong() ? 1 : -1).setReplicationFactor((short) (isWrong() ? 1 : -1));
      for (int index = randomness.nextInt(2); index >= 0; index--) {
        topic
            .assignments()
            .add(
                new CreatableReplicaAssignment()
                    .setPartitionIndex(isWrong() ? 1 : index)
                    .setBrokerIds(replicas()));
      }
    }
    if (randomness.chance(50)) {
      ConfigRequests.Config config = client.pick(ConfigRequests.OF_TOPICS);
      topic
          .configs()
          .add(new CreatableTopicConfig().setName(config.key()).setValue(config.value()));
    }
    return topic;
  }

  private ApiMessage addPartitions() {
    var request = new CreatePartitionsRequestData().setValidateOnly(isWrong());
    mostlyOnce(() ->
        request
            .topics()
            .add(
                new CreatePartitionsTopic()
                    .setName(name())
                    .setCount(1 + randomness.nextInt(MAX_PARTITIONS))
                    .setAssignments(
                        randomness.chance(50)
                            ? null
                            : List.of(new CreatePartitionsAssignment().setBrokerIds(replicas())))));
    return request.setTimeoutMs(Requests.WAIT_MS);
  }

  private ApiMessage delete() {
    var request = new DeleteTopicsRequestData().setTimeoutMs(Requests.WAIT_MS);
    mostlyOnce(() -> {
      boolean byId = randomness.chance(50);
      request
          .topics()
          .add(
              new DeleteTopicState()
                  .setName(byId == isWrong() ? name() : null)
                  .setTopicId(byId ? client.topicId() : Uuid.ZERO_UUID));
    });
    client.refresh(); // to learn the topic id once the topic is recreated
    return request;
  }

  private ApiMessage reassign() {
    int partition = partition();
    List<Integer> replicas = isWrong() ? null : replicas();
    boolean mayChangeFactor = randomness.chance(50);
    return AdminRequests.reassign(name(), partition, replicas)
        .setAllowReplicationFactorChange(mayChangeFactor)
        .setTimeoutMs(Requests.WAIT_MS);
  }

  private ApiMessage elect() {
    boolean isUnclean = !lossy.isEmpty() && randomness.chance(50);
    String topic = isUnclean ? client.pick(lossy) : isWrong() ? name() : client.pick(others);
    var partitions = List.of(new TopicPartition(topic, 0), new TopicPartition(topic, partition()));
    var request = AdminRequests.elect(isUnclean, partitions).setTimeoutMs(Requests.WAIT_MS);
    if (isUnclean && randomness.chance(50)) {
      ElectionTargetField.put(request, isWrong() ? UNKNOWN_BROKER : client.anyNode());
    }
    return request;
  }

  private ApiMessage deleteRecords() {
    int partition = partition();
    long offset = client.pick(List.of(-2L, 0L, 1_000L));
    return Requests.deleteBelow(name(), partition, offset);
  }

  /**
   * A request to move a replica to another log directory. Often the path, the topic or the
   * partition does not exist.
   */
  private ApiMessage move() {
    String target = client.pick(List.of("/second", "/nowhere"));
    return AdminRequests.moveReplica(name(), partition(), target);
  }
}
