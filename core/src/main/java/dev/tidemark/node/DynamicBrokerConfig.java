package dev.tidemark.node;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.ConfigDefinition;
import dev.tidemark.config.ConfigValues;
import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.config.LogCleanerConfig;
import dev.tidemark.config.SupportedConfigs;
import dev.tidemark.env.ConnectionBounds;
import dev.tidemark.metadata.EffectiveConfigs;
import dev.tidemark.metadata.MetadataListener;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies the dynamic broker configs that are not topic defaults: connection limits and the log cleaner. Owned by the data shard. */
final class DynamicBrokerConfig implements MetadataListener {
  private static final Logger LOG = LoggerFactory.getLogger(DynamicBrokerConfig.class);

  private final BrokerConfig settings;
  private final EffectiveConfigs effective;
  private final ConnectionBounds bounds;
  private Consumer<LogCleanerConfig> cleaner = none -> {};

  DynamicBrokerConfig(BrokerConfig settings, ConnectionBounds bounds) {
    this.settings = settings;
    this.effective = new EffectiveConfigs(settings.nodeId(), settings.texts());
    this.bounds = bounds;
  }

  /** Sets the listener for the log cleaner's config. */
  void onCleanerSettings(Consumer<LogCleanerConfig> told) {
    cleaner = told;
  }

  /** Applies the configs in the image, at startup and after each change. */
  void apply(MetadataImage image) {
    ConfigValues now = new Now(image);
    bounds.maxConnections(now.get(SupportedConfigs.MAX_CONNECTIONS));
    bounds.maxConnectionsPerIp(now.get(SupportedConfigs.MAX_CONNECTIONS_PER_IP));
    bounds.maxConnectionsPerIpOverrides(now.get(SupportedConfigs.MAX_CONNECTIONS_PER_IP_OVERRIDES));
    bounds.maxConnectionCreationRate(now.get(SupportedConfigs.MAX_CONNECTION_CREATION_RATE));
    cleaner.accept(LogCleanerConfig.of(now).cappedBy(settings.heap()));
    warnIfMinIsrDiffers(now);
  }

  private void warnIfMinIsrDiffers(ConfigValues now) {
    ConfigDefinition<Integer> minIsr = SupportedConfigs.MIN_INSYNC_REPLICAS;
    int inFile = settings.get(minIsr);
    int inCluster = now.get(minIsr);
    if (settings.texts().containsKey(minIsr.name()) && inFile != inCluster) {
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
    boolean concerned =
        delta.configsDelta() != null
            && delta.configsDelta().changes().keySet().stream()
                .anyMatch(resource -> resource.type() == ConfigResource.Type.BROKER);
    if (concerned) {
      apply(image);
    }
  }

  /** The effective values under one image. */
  private final class Now implements ConfigValues {
    private final MetadataImage image;

    Now(MetadataImage image) {
      this.image = image;
    }

    @Override
    public <T> T get(ConfigDefinition<T> setting) {
      List<EffectiveConfigs.Level> levels = effective.ofBroker(image, setting.name());
      try {
        if (!levels.isEmpty()) {
          return setting.parse(levels.get(0).value());
        }
      } catch (InvalidConfigException e) {
        LOG.warn("{}; using the value from server.properties", e.getMessage());
      }
      return settings.get(setting);
    }
  }
}
