package dev.tidemark.metadata;

import java.util.Optional;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/**
 * Where the producer ids end that an offline restore has brought back. Producers from before the
 * restore may hold any later epoch of those ids, so a new producer must get none of them.
 */
public final class RestoredProducerIds {
  private static final HiddenConfigs VALUES = new HiddenConfigs("restored producer ids");
  private static final String END = "end";

  private RestoredProducerIds() {}

  /** The ids below this may be restored ones; 0 if the cluster was never restored. */
  public static long end(MetadataImage image) {
    return Long.parseLong(VALUES.valuesIn(image).getOrDefault(END, "0"));
  }

  /** The record, if any, by which all ids that were allocated so far count as restored. */
  public static Optional<ApiMessageAndVersion> coverAll(MetadataImage image) {
    long next = image.producerIds().nextProducerId();
    if (next <= end(image) || !ClusterFeatures.hasUpgradedFormat(image)) {
      return Optional.empty();
    }
    return Optional.of(VALUES.set(END, Long.toString(next)));
  }
}
