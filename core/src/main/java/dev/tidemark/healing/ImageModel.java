package dev.tidemark.healing;

import dev.tidemark.metadata.CordonedBrokers;
import dev.tidemark.plan.ClusterModel;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.Replicas;

/** Builds the planner's input from the metadata. Callable on any thread. */
final class ImageModel {
  private ImageModel() {}

  static ClusterModel of(
      MetadataImage image,
      Collection<String> topics,
      Map<Integer, DescribeLogDirsResponseData> logDirs) {
    List<ClusterModel.Broker> brokers = new ArrayList<>();
    for (BrokerRegistration broker : image.cluster().brokers().values()) {
      DescribeLogDirsResponseData response = logDirs.get(broker.id());
      brokers.add(
          new ClusterModel.Broker(
              broker.id(),
              broker.rack().orElse(""),
              state(image, broker),
              response == null ? List.of() : ClusterModel.LogDir.allIn(response)));
    }
    List<ClusterModel.Partition> partitions = new ArrayList<>();
    for (String name : topics) {
      TopicImage topic = image.topics().getTopic(name);
      if (topic != null) {
        topic
            .partitions()
            .forEach((index, one) ->
                partitions.add(
                    new ClusterModel.Partition(
                        new TopicPartition(name, index),
                        Replicas.toList(one.replicas),
                        Replicas.toList(one.addingReplicas),
                        Replicas.toList(one.removingReplicas),
                        Replicas.toList(one.isr),
                        one.leader)));
      }
    }
    return new ClusterModel(brokers, partitions);
  }

  private static ClusterModel.State state(MetadataImage image, BrokerRegistration broker) {
    if (!BrokerHistory.isUp(broker)) {
      return ClusterModel.State.DOWN;
    }
    return CordonedBrokers.contains(image, broker.id())
        ? ClusterModel.State.CORDONED
        : ClusterModel.State.ACTIVE;
  }
}
