package dev.tidemark.metadata;

import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;

/**
 * The brokers on which new partitions are not placed if it can be avoided. Unlike in Kafka, {@code
 * cordoned.log.dirs} can cordon only a whole broker, not a single log directory.
 */
public final class CordonedBrokers {
  public static final String KEY = "cordoned.log.dirs";
  public static final String ALL = "*";

  private CordonedBrokers() {}

  public static boolean contains(MetadataImage image, int brokerId) {
    ConfigResource broker =
        new ConfigResource(ConfigResource.Type.BROKER, String.valueOf(brokerId));
    return ALL.equals(image.configs().configMapForResource(broker).get(KEY));
  }

  /** Checks a value for a broker, or for the cluster if the name is empty. */
  static void check(String resourceName, String value) {
    if (resourceName.isEmpty() || !(value.isEmpty() || value.equals(ALL))) {
      throw new RejectedException(
          Errors.INVALID_REQUEST,
          KEY + " can only cordon one whole broker: set it to * on that broker, or remove it.");
    }
  }
}
