package dev.tidemark.api.admin;

import dev.tidemark.metadata.EffectiveConfigs.Level;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsSynonym;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigType;
import org.jspecify.annotations.Nullable;

/**
 * A config key and its values from each source.
 *
 * @param levels the values by source, in order of precedence; reported as the synonyms
 * @param fallback the value if {@code levels} is empty
 * @param readOnly whether a change requires a restart
 */
record ConfigDescription(
    ConfigKey key, List<Level> levels, @Nullable String fallback, boolean readOnly) {

  ConfigDescription(ConfigKey key, List<Level> levels, boolean readOnly) {
    this(key, levels, null, readOnly);
  }

  /** A key without a definition may hold a plugin's secret, so its value is hidden. */
  static DescribeConfigsResourceResult ofUnknownKey(
      String name, List<Level> levels, ConfigDescriptions.Detail detail) {
    ConfigDef secret =
        new ConfigDef().define(name, ConfigDef.Type.PASSWORD, ConfigDef.Importance.LOW, null);
    return new ConfigDescription(
            Objects.requireNonNull(secret.configKeys().get(name)), levels, true)
        .describe(detail)
        .setConfigType(ConfigType.UNKNOWN.id());
  }

  /** The default as text, or null if there is none. */
  static @Nullable String defaultOf(ConfigKey key) {
    return key.hasDefault() ? ConfigDef.convertToString(key.defaultValue, key.type) : null;
  }

  DescribeConfigsResourceResult describe(ConfigDescriptions.Detail detail) {
    boolean sensitive = key.type == ConfigDef.Type.PASSWORD;
    DescribeConfigsResourceResult result =
        new DescribeConfigsResourceResult()
            .setName(key.name)
            .setReadOnly(readOnly)
            .setIsSensitive(sensitive)
            .setConfigType(type().id())
            .setConfigSource(ConfigSource.DEFAULT_CONFIG.id())
            .setValue(sensitive ? null : fallback)
            .setDocumentation(null);
    if (!levels.isEmpty()) {
      Level effective = levels.get(0);
      result
          .setValue(sensitive ? null : effective.value())
          .setConfigSource(effective.source().id());
    }
    if (detail.synonyms()) {
      for (Level level : levels) {
        result
            .synonyms()
            .add(
                new DescribeConfigsSynonym()
                    .setName(level.name())
                    .setValue(sensitive ? null : level.text())
                    .setSource(level.source().id()));
      }
    }
    if (detail.documentation()) {
      result.setDocumentation(key.documentation);
    }
    return result;
  }

  private ConfigType type() {
    return switch (key.type) {
      case BOOLEAN -> ConfigType.BOOLEAN;
      case STRING -> ConfigType.STRING;
      case INT -> ConfigType.INT;
      case SHORT -> ConfigType.SHORT;
      case LONG -> ConfigType.LONG;
      case DOUBLE -> ConfigType.DOUBLE;
      case LIST -> ConfigType.LIST;
      case CLASS -> ConfigType.CLASS;
      case PASSWORD -> ConfigType.PASSWORD;
    };
  }
}
