package dev.tidemark.metadata;

import java.util.Map;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.image.ConfigurationImage;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.jspecify.annotations.Nullable;

/**
 * A named set of values that Tidemark keeps in the metadata. They are config records of a resource
 * type that no API reads or writes, so no client sees or overwrites them, and snapshots keep them.
 */
public record HiddenConfigs(String name) {
  private static final ConfigResource.Type TYPE = ConfigResource.Type.UNKNOWN;

  /** Whether a resource or record is one of these, rather than a user's config. */
  public static boolean is(ConfigResource resource) {
    return resource.type() == TYPE;
  }

  public static boolean is(ConfigRecord record) {
    return record.resourceType() == TYPE.id();
  }

  /** Whether the delta changes a user's config. Hidden ones can change many times a second. */
  public static boolean changesOtherConfigs(MetadataDelta delta) {
    return delta.configsDelta() != null
        && !delta.configsDelta().changes().keySet().stream().allMatch(HiddenConfigs::is);
  }

  Map<String, String> valuesIn(MetadataImage image) {
    ConfigurationImage values = image.configs().resourceData().get(new ConfigResource(TYPE, name));
    return values == null ? Map.of() : values.data();
  }

  boolean areChangedBy(MetadataDelta delta) {
    return delta.configsDelta() != null
        && delta.configsDelta().changes().containsKey(new ConfigResource(TYPE, name));
  }

  /** The record that sets a value, or removes it if it is null or empty. */
  ApiMessageAndVersion set(String key, @Nullable String value) {
    ConfigRecord record =
        new ConfigRecord()
            .setResourceType(TYPE.id())
            .setResourceName(name)
            .setName(key)
            .setValue(value == null || value.isEmpty() ? null : value);
    return new ApiMessageAndVersion(record, (short) 0);
  }
}
