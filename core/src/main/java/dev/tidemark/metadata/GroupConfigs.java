package dev.tidemark.metadata;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.coordinator.group.GroupCoordinatorConfig;
import org.apache.kafka.coordinator.group.modern.share.ShareGroupConfig;
import org.apache.kafka.coordinator.share.ShareCoordinatorConfig;

/** The group and share coordinators' part of server.properties, as Kafka's own config objects. */
public record GroupConfigs(
    GroupCoordinatorConfig coordinator,
    ShareGroupConfig share,
    ShareCoordinatorConfig shareCoordinator) {
  public static final String OFFSETS_RETENTION_MINUTES = "offsets.retention.minutes";

  /** Whether a group starts an added partition at offset 0, whatever its auto.offset.reset. */
  public static final String READ_ADDED_PARTITIONS = "tidemark.group.read.added.partitions";

  /** Throws IllegalArgumentException or KafkaException if values contradict each other. */
  public static GroupConfigs of(Map<String, String> properties) {
    Map<String, String> coordinator = only(properties, GroupCoordinatorConfig.CONFIG_DEF);
    // Default to the minimum interval: Kafka measures it on the wall clock, so a clock that steps
    // back would stall all rebalances.
    for (String type : List.of("group.consumer", "group.share", "group.streams")) {
      coordinator.putIfAbsent(
          type + ".assignment.interval.ms",
          coordinator.getOrDefault(type + ".min.assignment.interval.ms", "0"));
    }
    Map<String, String> share = only(properties, ShareGroupConfig.CONFIG_DEF);
    share.putAll(coordinator); // some of its limits depend on the coordinator's
    return new GroupConfigs(
        new GroupCoordinatorConfig(
            new AbstractConfig(GroupCoordinatorConfig.CONFIG_DEF, coordinator, false)) {
          @Override
          public long offsetsRetentionMs() {
            return coordinator.containsKey(OFFSETS_RETENTION_MINUTES)
                ? super.offsetsRetentionMs()
                : Long.MAX_VALUE;
          }
        },
        ShareGroupConfig.fromProps(share),
        new ShareCoordinatorConfig(
            new AbstractConfig(
                ShareCoordinatorConfig.CONFIG_DEF,
                only(properties, ShareCoordinatorConfig.CONFIG_DEF),
                false)));
  }

  private static Map<String, String> only(Map<String, String> properties, ConfigDef definition) {
    Map<String, String> some = new TreeMap<>(properties);
    some.keySet().retainAll(definition.names());
    some.keySet().removeIf(key -> !BrokerKeys.isForGroups(key));
    return some;
  }
}
