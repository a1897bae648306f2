package dev.tidemark.config;

import dev.tidemark.metadata.DefaultReplicationFactor;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.image.MetadataImage;

/**
 * How {@code __consumer_offsets} is created.
 *
 * @param numPartitions offsets.topic.num.partitions
 * @param explicitReplicationFactor offsets.topic.replication.factor; -1 if it is not set
 * @param segmentBytes offsets.topic.segment.bytes
 */
public record OffsetsTopicConfig(
    int numPartitions, int explicitReplicationFactor, int segmentBytes) {
  private static final int NUM_PARTITIONS = 50;

  private static final int SEGMENT_BYTES = 104_857_600;

  /** From the texts of server.properties, which were checked. */
  public static OffsetsTopicConfig of(Map<String, String> properties) {
    return new OffsetsTopicConfig(
        number(properties, "offsets.topic.num.partitions", NUM_PARTITIONS),
        number(properties, "offsets.topic.replication.factor", -1),
        number(properties, "offsets.topic.segment.bytes", SEGMENT_BYTES));
  }

  public static int number(Map<String, String> properties, String key, int defaultValue) {
    String text = properties.get(key);
    return text == null ? defaultValue : Integer.parseInt(text.trim());
  }

  public short replicationFactor(MetadataImage image) {
    return (short)
        (explicitReplicationFactor > 0
            ? explicitReplicationFactor
            : DefaultReplicationFactor.of(image));
  }

  public Map<String, String> configs() {
    Map<String, String> configs = new TreeMap<>();
    configs.put("cleanup.policy", "compact");
    configs.put("compression.type", "producer");
    configs.put("segment.bytes", Integer.toString(segmentBytes));
    return configs;
  }
}
