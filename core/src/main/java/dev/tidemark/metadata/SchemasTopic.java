package dev.tidemark.metadata;

import java.util.Map;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.image.MetadataImage;

/** The topic in which a schema registry keeps its schemas: the built-in one, or any other. */
public final class SchemasTopic {
  public static final String NAME = "_schemas";

  /** The topic config that gives the topic to the built-in registry. */
  public static final String MANAGED = "tidemark.schemas.managed";

  private SchemasTopic() {}

  public static Map<String, String> configs(MetadataImage image) {
    return image
        .configs()
        .configMapForResource(new ConfigResource(ConfigResource.Type.TOPIC, NAME));
  }

  /** Whether the built-in registry has created this topic, or was told to adopt it. */
  public static boolean isManaged(MetadataImage image, String topic) {
    return topic.equals(NAME) && isManaged(configs(image));
  }

  public static boolean isManaged(Map<String, String> configs) {
    return Boolean.parseBoolean(configs.getOrDefault(MANAGED, "").trim());
  }
}
