package dev.tidemark.node;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.ConfigDefinition;
import dev.tidemark.config.ConfigValues;
import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.config.LogCleanerConfig;
import dev.tidemark.config.SupportedConfigs;
import dev.tidemark.env.ConnectionBounds;
import dev.tidemark.metadata.BackupKeys;
import dev.tidemark.metadata.EffectiveConfigs;
import dev.tidemark.metadata.MetadataListener;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the dynamic broker configs that are not topic defaults: connection limits and the log
 * cleaner. Owned by the data shard.
 */
final class DynamicBrokerConfig implements MetadataListener {
  private static final Logger LOG = LoggerFactory.getLogger(DynamicBrokerConfig.class);

  private final BrokerConfig config;
  private final EffectiveConfigs effective;
  private final ConnectionBounds bounds;
  private Consumer<LogCleanerConfig> cleaner = none -> {};

  DynamicBrokerConfig(BrokerConfig config, ConnectionBounds bounds) {
    this.config = config;
    this.effective = new EffectiveConfigs(config.nodeId(), config.texts());
    this.bounds = bounds;
  }

  /** Sets the listener for the log cleaner's config. */
  void onCleanerConfig(Consumer<LogCleanerConfig> listener) {
    cleaner = listener;
  }

  /** Applies the configs in the image, at startup and after each change. */
  void apply(MetadataImage image) {
    ConfigValues values = new ImageValues(image);
    bounds.maxConnections(values.get(SupportedConfigs.MAX_CONNECTIONS));
    bounds.maxConnectionsPerIp(values.get(SupportedConfigs.MAX_CONNECTIONS_PER_IP));
    bounds.maxConnectionsPerIpOverrides(
        values.get(SupportedConfigs.MAX_CONNECTIONS_PER_IP_OVERRIDES));
    bounds.maxConnectionCreationRate(values.get(SupportedConfigs.MAX_CONNECTION_CREATION_RATE));
    cleaner.accept(LogCleanerConfig.of(values).cappedBy(config.heap()));
    warnIfMinIsrDiffers(values);
  }

  private void warnIfMinIsrDiffers(ConfigValues values) {
    ConfigDefinition<Integer> minIsr = SupportedConfigs.MIN_INSYNC_REPLICAS;
    int inFile = config.get(minIsr);
    int inCluster = values.get(minIsr);
    if (config.texts().containsKey(minIsr.name()) && inFile != inCluster) {
      LOG.warn(
          "min.insync.replicas is {} in server.properties, but the cluster's value {} applies."
              + " Change it with 'tidemark config set --cluster min.insync.replicas={}'.",
          inFile,
          inCluster,
          inFile);
    }
  }

  @Override
  public void onMetadataUpdate(MetadataDelta delta, MetadataImage image) {
    boolean isAffected =
        delta.configsDelta() != null
            && delta.configsDelta().changes().keySet().stream()
                .filter(resource -> resource.type() == ConfigResource.Type.BROKER)
                .anyMatch(resource -> !BackupKeys.isOnlyChange(delta, resource));
    if (isAffected) {
      apply(image);
    }
  }

  /** The effective config values for one metadata image. */
  private final class ImageValues implements ConfigValues {
    private final MetadataImage image;

    ImageValues(MetadataImage image) {
      this.image = image;
    }

    @Override
    public <T> T get(ConfigDefinition<T> definition) {
      List<EffectiveConfigs.Level> levels = effective.ofBroker(image, definition.name());
      try {
        if (!levels.isEmpty()) {
          return definition.parse(levels.get(0).value());
        }
      } catch (InvalidConfigException e) {
        LOG.warn("{}; using the value from server.properties", e.getMessage());
      }
      return config.get(definition);
    }
  }
}
