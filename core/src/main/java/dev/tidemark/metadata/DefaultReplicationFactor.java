package dev.tidemark.metadata;

import java.util.Map;
import org.apache.kafka.image.MetadataImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The replication factor of a topic for which neither the request nor a config sets one. */
public final class DefaultReplicationFactor {
  private static final Logger LOG = LoggerFactory.getLogger(DefaultReplicationFactor.class);

  /** What a cluster with enough brokers uses. */
  public static final int PREFERRED = 3;

  private DefaultReplicationFactor() {}

  /** Three, or the number of registered brokers if that is lower. Retired ones do not count. */
  public static int of(MetadataImage image) {
    return Math.max(1, Math.min(PREFERRED, MoveKeys.brokersInUse(image).size()));
  }

  /**
   * Warns that a new topic got fewer than three replicas, except on a standalone node, which no
   * broker can join, and unless it will gain them by itself.
   */
  public static void warnIfLowered(
      MetadataImage image, String topic, int replicas, Map<String, String> properties) {
    if (replicas < PREFERRED
        && !ClusterFeatures.hasCurrentFormat(image)
        && !properties.getOrDefault("controller.listener.names", "").isEmpty()) {
      LOG.warn(
          "Topic {} gets replication factor {} instead of {} because too few brokers are registered."
              + " When more have joined, run 'tidemark topic set-replication-factor {} {}'.",
          topic,
          replicas,
          PREFERRED,
          PREFERRED,
          topic);
    }
  }
}
