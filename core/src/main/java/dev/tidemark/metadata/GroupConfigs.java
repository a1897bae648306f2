package dev.tidemark.metadata;

import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.coordinator.group.GroupCoordinatorConfig;
import org.apache.kafka.coordinator.group.modern.share.ShareGroupConfig;

/** The group coordinator's part of server.properties, as Kafka's own config objects. */
public record GroupConfigs(GroupCoordinatorConfig coordinator, ShareGroupConfig share) {
  /** Throws IllegalArgumentException or KafkaException if values contradict each other. */
  public static GroupConfigs of(Map<String, String> properties) {
    Map<String, String> coordinator = only(properties, GroupCoordinatorConfig.CONFIG_DEF);
    // Default to the minimum interval: Kafka measures it on the wall clock, so a clock that steps
    // back would stall all rebalances.
    coordinator.putIfAbsent(
        "group.consumer.assignment.interval.ms",
        coordinator.getOrDefault("group.consumer.min.assignment.interval.ms", "0"));
    return new GroupConfigs(
        GroupCoordinatorConfig.fromProps(coordinator),
        ShareGroupConfig.fromProps(only(properties, ShareGroupConfig.CONFIG_DEF)));
  }

  private static Map<String, String> only(Map<String, String> properties, ConfigDef definition) {
    Map<String, String> some = new TreeMap<>(properties);
    some.keySet().retainAll(definition.names());
    return some;
  }
}
