package dev.tidemark.fuzz.generated;

import static dev.tidemark.fuzz.generated.Plan.any;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.coordinator.group.GroupConfig;
import org.apache.kafka.server.config.AbstractKafkaConfig;
import org.apache.kafka.server.metrics.ClientMetricsConfigs;
import org.apache.kafka.storage.internals.log.LogConfig;

/** Config keys from Kafka's definitions, and values that their validators mostly accept. */
final class ConfigValues {
  private static final List<List<ConfigKey>> TOPIC = byType(LogConfig.configKeys().values());
  private static final List<List<ConfigKey>> GROUP =
      byType(GroupConfig.CONFIG_DEF.configKeys().values());
  private static final List<List<ConfigKey>> BROKER =
      byType(AbstractKafkaConfig.CONFIG_DEF.configKeys().values());
  private static final List<List<ConfigKey>> METRICS =
      byType(ClientMetricsConfigs.configDef().configKeys().values());

  /** # stands for a number. */
  private static final List<String> WORDS =
      List.of(
          "0 1 -1 1000 60000 1048576 2147483647 9223372036854775807 0.5 true false delete compact gzip LogAppendTime #:# client_id=# #"
              .split(" "));

  private ConfigValues() {}

  /** So that the few keys of a rare type are drawn as often as all numbers together. */
  private static List<List<ConfigKey>> byType(Collection<ConfigKey> keys) {
    return new ArrayList<>(
        keys.stream()
            .sorted(Comparator.comparing(key -> key.name))
            .collect(Collectors.groupingBy(key -> key.type, TreeMap::new, Collectors.toList()))
            .values());
  }

  static ConfigKey key(ConfigResource.Type resource, SplittableRandom random) {
    List<List<ConfigKey>> keys =
        switch (resource) {
          case GROUP -> GROUP;
          case BROKER -> BROKER;
          case CLIENT_METRICS -> METRICS;
          default -> TOPIC;
        };
    return any(any(keys, random), random);
  }

  static String value(ConfigKey key, long fresh, SplittableRandom random) {
    List<String> accepted = WORDS.stream().filter(word -> accepts(key, word)).toList();
    String word = any(accepted.isEmpty() ? WORDS : accepted, random);
    boolean isLong = key.type == ConfigDef.Type.LIST && word.contains("#") && random.nextInt(4) > 0;
    StringJoiner list = new StringJoiner(",");
    long number = fresh % 100 * 10_000;
    do {
      list.add(word.replace("#", Long.toString(number++)));
    } while (isLong && list.length() < Texts.MAX_BYTES - 100);
    return list.toString();
  }

  private static boolean accepts(ConfigKey key, String word) {
    try {
      Object parsed = ConfigDef.parseType(key.name, word.replace('#', '7'), key.type);
      if (key.validator != null) {
        key.validator.ensureValid(key.name, parsed);
      }
      return true;
    } catch (ConfigException e) {
      return false;
    }
  }
}
