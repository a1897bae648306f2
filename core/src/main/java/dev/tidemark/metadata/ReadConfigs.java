package dev.tidemark.metadata;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.image.ConfigurationImage;
import org.apache.kafka.image.ConfigurationsImage;

/** The read configs of all topics, derived once per change of configs instead of once per read. */
public final class ReadConfigs {
  private final MetadataView view;
  private final Map<String, ReadConfig> nonDefault = new HashMap<>();
  private ConfigurationsImage derivedFrom = ConfigurationsImage.EMPTY;

  public ReadConfigs(MetadataView view) {
    this.view = view;
  }

  public ReadConfig of(String topic) {
    return current().getOrDefault(topic, ReadConfig.DEFAULT);
  }

  public boolean areAllDefault() {
    return current().isEmpty();
  }

  @SuppressWarnings("ReferenceEquality") // an image without changes is reused
  private Map<String, ReadConfig> current() {
    if (view.image().configs() != derivedFrom) {
      derivedFrom = view.image().configs();
      nonDefault.clear();
      derivedFrom.resourceData().forEach(this::derive);
    }
    return nonDefault;
  }

  private void derive(ConfigResource resource, ConfigurationImage configs) {
    EffectiveTopicConfig config = EffectiveTopicConfig.defaults();
    for (String key : List.of(ReadConfig.MAX_STALENESS_MS, ReadConfig.CONFIRM)) {
      String value = configs.data().get(key);
      if (value != null && resource.type() == ConfigResource.Type.TOPIC) {
        config = config.with(key, value);
      }
    }
    if (!config.reads().equals(ReadConfig.DEFAULT)) {
      nonDefault.put(resource.name(), config.reads());
    }
  }
}
