package dev.tidemark.metadata;

import java.util.Map;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.image.ConfigurationImage;
import org.apache.kafka.image.MetadataImage;
import org.jspecify.annotations.Nullable;

/**
 * A topic's commit rule; see docs/run/quorum-commit.md.
 *
 * @param slack how many members of ISR and ELR may lack a committed record; 0 for the ISR rule,
 *     under which a commit waits for the whole ISR
 * @param draining whether the topic is switching back to the ISR rule; meanwhile leaders obey both
 *     rules, and elections still use the slack
 */
public record CommitConfig(int slack, boolean draining) {
  public static final String SLACK = "tidemark.commit.slack";
  public static final String DRAINING = "tidemark.commit.draining";
  public static final CommitConfig ISR = new CommitConfig(0, false);

  /** The rule of a topic under {@code image}. */
  public static CommitConfig of(MetadataImage image, String topic) {
    ConfigurationImage own =
        image.configs().resourceData().get(new ConfigResource(ConfigResource.Type.TOPIC, topic));
    return own == null ? ISR : of(own.data());
  }

  /** The rule in a topic's validated configs. */
  public static CommitConfig of(Map<String, ? extends @Nullable String> configs) {
    String slack = configs.get(SLACK);
    return slack == null
        ? ISR
        : new CommitConfig(Integer.parseInt(slack.trim()), configs.containsKey(DRAINING));
  }

  public boolean isQuorum() {
    return slack > 0;
  }
}
