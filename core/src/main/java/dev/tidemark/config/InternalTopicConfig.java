package dev.tidemark.config;

import dev.tidemark.metadata.DefaultReplicationFactor;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.image.MetadataImage;

/**
 * The layout and configs with which a coordinator's topic is created.
 *
 * @param explicitReplicationFactor -1 if server.properties sets none
 * @param configs the topic's own configs
 */
public record InternalTopicConfig(
    int numPartitions, int explicitReplicationFactor, Map<String, String> configs) {
  private static final int NUM_PARTITIONS = 50;
  private static final int SEGMENT_BYTES = 104_857_600;
  private static final int MIN_SEGMENT_BYTES = 1 << 20;

  /** {@code properties} are the validated values of server.properties. */
  public static InternalTopicConfig offsets(Map<String, String> properties) {
    return new InternalTopicConfig(
        number(properties, "offsets.topic.num.partitions", NUM_PARTITIONS),
        number(properties, "offsets.topic.replication.factor", -1),
        compacted("producer", number(properties, "offsets.topic.segment.bytes", SEGMENT_BYTES)));
  }

  /** {@code properties} are the validated values of server.properties. */
  public static InternalTopicConfig transactions(Map<String, String> properties) {
    Map<String, String> configs =
        compacted(
            "uncompressed",
            Math.max(
                MIN_SEGMENT_BYTES,
                number(properties, TransactionConfigs.LOG_SEGMENT_BYTES.name(), SEGMENT_BYTES)));
    configs.put("unclean.leader.election.enable", "false");
    configs.put(
        "min.insync.replicas",
        Integer.toString(number(properties, TransactionConfigs.LOG_MIN_ISR.name(), 2)));
    return new InternalTopicConfig(
        number(properties, TransactionConfigs.LOG_PARTITIONS.name(), NUM_PARTITIONS),
        number(properties, TransactionConfigs.LOG_REPLICATION_FACTOR.name(), -1),
        configs);
  }

  /** {@code properties} are the validated values of server.properties. */
  public static InternalTopicConfig shareState(Map<String, String> properties) {
    String prefix = "share.coordinator.state.topic.";
    Map<String, String> configs =
        compacted(
            "producer",
            Math.max(
                MIN_SEGMENT_BYTES, number(properties, prefix + "segment.bytes", SEGMENT_BYTES)));
    // A record updates earlier ones, so only the coordinator knows which can be deleted.
    configs.put("cleanup.policy", "delete");
    configs.put("retention.ms", "-1");
    configs.put("retention.bytes", "-1");
    configs.put("unclean.leader.election.enable", "false");
    configs.put("min.insync.replicas", Integer.toString(number(properties, prefix + "min.isr", 2)));
    return new InternalTopicConfig(
        number(properties, prefix + "num.partitions", NUM_PARTITIONS),
        number(properties, prefix + "replication.factor", -1),
        configs);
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

  private static Map<String, String> compacted(String compression, int segmentBytes) {
    Map<String, String> configs = new TreeMap<>();
    configs.put("cleanup.policy", "compact");
    configs.put("compression.type", compression);
    configs.put("segment.bytes", Integer.toString(segmentBytes));
    return configs;
  }
}
