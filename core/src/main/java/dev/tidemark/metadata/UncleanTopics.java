package dev.tidemark.metadata;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.apache.kafka.common.config.TopicConfig;

/** Tests whether a topic allows unclean elections, quickly enough for every request. */
public final class UncleanTopics implements Predicate<String> {
  private final MetadataView view;
  private final EffectiveConfigs configs;
  private final Map<String, Boolean> known = new HashMap<>();
  private long metadataOffset = -1;

  public UncleanTopics(MetadataView view, EffectiveConfigs configs) {
    this.view = view;
    this.configs = configs;
  }

  @Override
  public boolean test(String topic) {
    if (metadataOffset != view.image().offset()) {
      metadataOffset = view.image().offset();
      known.clear();
    }
    return known.computeIfAbsent(topic, this::lookUp);
  }

  private boolean lookUp(String topic) {
    List<EffectiveConfigs.Level> levels =
        configs.ofTopic(view.image(), topic, TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG);
    return !levels.isEmpty() && Boolean.parseBoolean(levels.get(0).value().trim());
  }
}
