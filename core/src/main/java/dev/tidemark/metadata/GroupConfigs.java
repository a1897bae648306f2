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
    return new GroupConfigs(
        GroupCoordinatorConfig.fromProps(only(properties, GroupCoordinatorConfig.CONFIG_DEF)),
        ShareGroupConfig.fromProps(only(properties, ShareGroupConfig.CONFIG_DEF)));
  }

  private static Map<String, String> only(Map<String, String> properties, ConfigDef definition) {
    Map<String, String> some = new TreeMap<>(properties);
    some.keySet().retainAll(definition.names());
    return some;
  }
}
