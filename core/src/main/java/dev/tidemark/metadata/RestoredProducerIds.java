package dev.tidemark.metadata;

import java.util.Optional;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.image.ConfigurationImage;
import org.apache.kafka.image.MetadataImage;

/**
 * Where the producer ids end that an offline restore has brought back. Producers from before the
 * restore may hold any later epoch of those ids, so a new producer must get none of them.
 *
 * <p>Like {@link TierMarks}, this is a config record of a resource type that no API reads or
 * writes.
 */
public final class RestoredProducerIds {
  private static final ConfigResource RESOURCE =
      new ConfigResource(ConfigResource.Type.UNKNOWN, "restored producer ids");
  private static final String END = "end";

  private RestoredProducerIds() {}

  /** The ids below this may be restored ones; 0 if the cluster was never restored. */
  public static long end(MetadataImage image) {
    ConfigurationImage values = image.configs().resourceData().get(RESOURCE);
    return values == null ? 0 : Long.parseLong(values.data().getOrDefault(END, "0"));
  }

  /** The record, if any, by which all ids that were allocated so far count as restored. */
  public static Optional<ConfigRecord> coverAll(MetadataImage image) {
    long next = image.producerIds().nextProducerId();
    if (next <= end(image) || !ClusterFeatures.hasUpgradedFormat(image)) {
      return Optional.empty();
    }
    return Optional.of(
        new ConfigRecord()
            .setResourceType(RESOURCE.type().id())
            .setResourceName(RESOURCE.name())
            .setName(END)
            .setValue(Long.toString(next)));
  }
}
