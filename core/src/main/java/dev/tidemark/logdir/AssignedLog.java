package dev.tidemark.logdir;

import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogId;
import dev.tidemark.shard.ShardPlacement.Share;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.Replicas;

/**
 * A log that the cluster metadata assigns to this broker.
 *
 * @param directoryId the log directory that it is assigned to (KIP-858)
 */
public record AssignedLog(LogId id, Uuid directoryId, LogConfig config) {
  /**
   * The replicas in {@code share} that {@code image} assigns to a broker, sorted by topic and
   * partition.
   */
  public static List<AssignedLog> allOf(
      MetadataImage image, int nodeId, Share share, Function<String, LogConfig> config) {
    List<AssignedLog> assigned = new ArrayList<>();
    for (TopicImage topic : new TreeMap<>(image.topics().topicsByName()).values()) {
      LogConfig topicConfig = config.apply(topic.name());
      new TreeMap<>(topic.partitions())
          .forEach((index, state) -> {
            if (share.owns(topic.name(), index) && Replicas.contains(state.replicas, nodeId)) {
              LogId id = new LogId(topic.name(), index, topic.id());
              assigned.add(new AssignedLog(id, state.directory(nodeId), topicConfig));
            }
          });
    }
    return assigned;
  }
}
