package dev.tidemark.metadata;

import dev.tidemark.env.Reply;
import dev.tidemark.protocol.field.PrivateName;
import dev.tidemark.quorum.MetadataLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.Feature;
import org.apache.kafka.server.common.MetadataVersion;

/** The bootstrap records of a cluster: its feature levels and its stored default configs. */
public final class MetadataBootstrap {
  /** The name of Tidemark's feature; Kafka's names are in {@link Feature}. */
  public static final String TIDEMARK_FEATURE = PrivateName.VERSION_FEATURE.text();

  /** The highest level of {@link #TIDEMARK_FEATURE} that this release supports. */
  public static final short TIDEMARK_LEVEL = ClusterFeatures.CURRENT_FORMAT_LEVEL;

  /** The default min ISR of a new cluster; capped by each partition's replication factor. */
  public static final String MIN_INSYNC_REPLICAS = "2";

  /** Kafka's features that a new cluster enables, apart from metadata.version. */
  static final List<Feature> FEATURES =
      List.of(
          Feature.GROUP_VERSION,
          Feature.TRANSACTION_VERSION,
          Feature.ELIGIBLE_LEADER_REPLICAS_VERSION,
          Feature.SHARE_VERSION,
          Feature.STREAMS_VERSION);

  private MetadataBootstrap() {}

  /** The highest supported level of each feature, apart from metadata.version. */
  public static SortedMap<String, Short> supportedFeatures() {
    SortedMap<String, Short> levels = new TreeMap<>();
    for (Feature feature : FEATURES) {
      levels.put(feature.featureName(), feature.latestProduction());
    }
    levels.put(TIDEMARK_FEATURE, TIDEMARK_LEVEL);
    return levels;
  }

  /** Whether this is one of Kafka's features in {@link #supportedFeatures}. */
  public static boolean isKafkaFeature(String feature) {
    return FEATURES.stream().anyMatch(one -> one.featureName().equals(feature));
  }

  /** Starts the log, and appends the bootstrap records if it is empty. */
  public static void writeIfMissing(
      MetadataLog log, List<ApiMessageAndVersion> records, MetadataLog.Listener listener)
      throws IOException {
    boolean[] found = {false};
    log.start(batch -> {
      found[0] = true;
      listener.onCommit(batch);
    });
    if (found[0]) {
      return;
    }
    IOException[] failure = {null};
    log.append(
        records,
        Reply.of(
            lastOffset -> {
              // The caller closes the log; nothing waits for the commit.
            },
            cause ->
                failure[0] =
                    new IOException("Failed to write the bootstrap metadata records", cause)));
    if (failure[0] != null) {
      throw failure[0];
    }
  }

  /** The bootstrap records, followed by the extra records given to {@code format}. */
  public static List<ApiMessageAndVersion> records(
      Map<String, String> properties, List<ApiMessageAndVersion> extra) {
    List<ApiMessageAndVersion> records = records(properties);
    records.addAll(extra);
    return records;
  }

  /**
   * The bootstrap records. metadata.version is first, because it determines how the others are
   * read.
   *
   * @param properties server.properties, which seeds the cluster's min ISR
   */
  public static List<ApiMessageAndVersion> records(Map<String, String> properties) {
    List<ApiMessageAndVersion> records = new ArrayList<>();
    records.add(
        feature(MetadataVersion.FEATURE_NAME, MetadataVersion.LATEST_PRODUCTION.featureLevel()));
    for (Feature feature : FEATURES) {
      records.add(feature(feature.featureName(), feature.latestProduction()));
    }
    records.add(feature(TIDEMARK_FEATURE, TIDEMARK_LEVEL));
    records.add(
        new ApiMessageAndVersion(
            new ConfigRecord()
                .setResourceType(ConfigResource.Type.BROKER.id())
                .setResourceName("")
                .setName(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG)
                .setValue(
                    properties.getOrDefault(
                        TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG, MIN_INSYNC_REPLICAS)),
            (short) 0));
    return records;
  }

  private static ApiMessageAndVersion feature(String name, short level) {
    return new ApiMessageAndVersion(
        new FeatureLevelRecord().setName(name).setFeatureLevel(level), (short) 0);
  }
}
