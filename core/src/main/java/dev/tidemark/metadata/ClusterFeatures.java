package dev.tidemark.metadata;

import dev.tidemark.log.common.LogConfig;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.protocol.field.RestoreField;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.FeatureMetadata;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.VersionRange;
import org.apache.kafka.server.common.Feature;
import org.apache.kafka.server.common.GroupVersion;
import org.apache.kafka.server.common.MetadataVersion;
import org.apache.kafka.server.common.ShareVersion;
import org.apache.kafka.server.common.StreamsVersion;

/** The features that this release supports, and the levels that a cluster has finalized. */
public final class ClusterFeatures {
  /** The level of tidemark.version that adds read contracts and quorum commit. */
  public static final short READ_CONTRACTS_LEVEL = 2;

  /** The level of tidemark.version that adds links. */
  public static final short LINKS_LEVEL = 3;

  /** The level of tidemark.version from which leaders serve without a lease. */
  public static final short REPLICA_ROUNDS_LEVEL = 4;

  /** The level of tidemark.version from which a promotion needs no marker. */
  public static final short UNMARKED_PROMOTIONS_LEVEL = 4;

  /** The level of tidemark.version that adds healing, and the throttle of moves. */
  public static final short HEALING_LEVEL = 4;

  /** The level of tidemark.version from which no node runs release 0.3.0. */
  public static final short UPGRADED_FORMAT_LEVEL = 5;

  /**
   * The level of tidemark.version from which no node runs release 0.4.0. Below it any node may
   * return to that release, so nothing may be stored or sent that it would misread.
   */
  public static final short CURRENT_FORMAT_LEVEL = 6;

  private static final short FIRST_LEVEL_WITH_TRANSACTIONS = 2;
  private static final short FIRST_LEVEL_WITH_COMPACTION_MARKS = 4;

  private static final short FIRST_LEVEL_WITH_RESTORES = 4;
  private static final short OFF = 0;

  private ClusterFeatures() {}

  /** A range of levels, both ends inclusive. */
  public record Range(short min, short max) {
    public boolean contains(short level) {
      return level >= min && level <= max;
    }
  }

  /** The levels that this release supports, by feature. */
  public static SortedMap<String, Range> supported() {
    SortedMap<String, Range> ranges = new TreeMap<>();
    ranges.put(
        MetadataVersion.FEATURE_NAME,
        new Range(
            MetadataVersion.MINIMUM_VERSION.featureLevel(),
            MetadataVersion.LATEST_PRODUCTION.featureLevel()));
    ranges.put(
        Feature.KRAFT_VERSION.featureName(),
        new Range(
            Feature.KRAFT_VERSION.minimumProduction(), Feature.KRAFT_VERSION.latestProduction()));
    MetadataBootstrap.supportedFeatures()
        .forEach((name, level) -> ranges.put(name, new Range((short) 0, level)));
    return ranges;
  }

  /** The finalized levels by feature, without those at level 0. */
  public static Map<String, Short> finalizedLevels(MetadataImage image) {
    Map<String, Short> levels = new TreeMap<>(image.features().finalizedVersions());
    image
        .features()
        .metadataVersion()
        .ifPresent(version -> levels.put(MetadataVersion.FEATURE_NAME, version.featureLevel()));
    // The metadata log starts with a control record that sets this level.
    levels.put(Feature.KRAFT_VERSION.featureName(), Feature.KRAFT_VERSION.latestProduction());
    return levels;
  }

  /** Whether the new consumer group protocol (KIP-848) is enabled. */
  public static boolean hasConsumerGroups(MetadataImage image) {
    return level(image, Feature.GROUP_VERSION.featureName()) >= GroupVersion.GV_1.featureLevel();
  }

  /** Whether share groups (KIP-932) are enabled. */
  public static boolean hasShareGroups(MetadataImage image) {
    return level(image, Feature.SHARE_VERSION.featureName()) >= ShareVersion.SV_1.featureLevel();
  }

  /** Whether share groups may have dead-letter queues (KIP-1191). */
  public static boolean hasDeadLetterQueues(MetadataImage image) {
    return level(image, Feature.SHARE_VERSION.featureName()) >= ShareVersion.SV_2.featureLevel();
  }

  /** Whether Streams groups (KIP-1071) are enabled. */
  public static boolean hasStreamsGroups(MetadataImage image) {
    return level(image, Feature.STREAMS_VERSION.featureName())
        >= StreamsVersion.SV_1.featureLevel();
  }

  /** Whether all brokers can run the coordinator that an internal topic belongs to. */
  public static boolean supportsInternalTopic(MetadataImage image, String topic) {
    return switch (topic) {
      case Topic.GROUP_METADATA_TOPIC_NAME -> true;
      case Topic.TRANSACTION_STATE_TOPIC_NAME -> supportsTransactions(image);
      case Topic.SHARE_GROUP_STATE_TOPIC_NAME -> hasShareGroups(image);
      default -> false;
    };
  }

  private static short level(MetadataImage image, String feature) {
    return image.features().finalizedVersions().getOrDefault(feature, OFF);
  }

  /** The finalized level of {@code transaction.version} (KIP-890). */
  public static short transactionVersion(MetadataImage image) {
    return level(image, Feature.TRANSACTION_VERSION.featureName());
  }

  /**
   * Whether all registered brokers can coordinate transactions and write markers. That needs no
   * finalized level, since no metadata record changes.
   */
  public static boolean supportsTransactions(MetadataImage image) {
    return image.cluster().brokers().values().stream()
        .map(broker -> broker.supportedFeatures().get(MetadataBootstrap.TIDEMARK_FEATURE))
        .allMatch(range -> range != null && range.max() >= FIRST_LEVEL_WITH_TRANSACTIONS);
  }

  /** Whether all brokers can fetch from a leader with several data shards. */
  public static boolean hasDataShards(MetadataImage image) {
    return hasReadContracts(image); // the same level adds both
  }

  /** Whether all nodes implement read contracts and quorum commit. */
  public static boolean hasReadContracts(MetadataImage image) {
    return tidemarkLevel(image) >= READ_CONTRACTS_LEVEL;
  }

  /** Whether a replica round can take the place of the lease. */
  public static boolean hasReplicaRounds(MetadataImage image) {
    return tidemarkLevel(image) >= REPLICA_ROUNDS_LEVEL;
  }

  /** Whether all brokers throttle moves, and can take over healing. */
  public static boolean hasHealing(MetadataImage image) {
    return tidemarkLevel(image) >= HEALING_LEVEL;
  }

  /** Whether all brokers recognize a promotion by its leader epochs. */
  public static boolean hasUnmarkedPromotions(MetadataImage image) {
    return tidemarkLevel(image) >= UNMARKED_PROMOTIONS_LEVEL;
  }

  /** Whether a node may store and send what release 0.3.0 would misread. */
  public static boolean hasUpgradedFormat(MetadataImage image) {
    return tidemarkLevel(image) >= UPGRADED_FORMAT_LEVEL;
  }

  /** Whether a node may store and send what release 0.4.0 would misread. */
  public static boolean hasCurrentFormat(MetadataImage image) {
    return tidemarkLevel(image) >= CURRENT_FORMAT_LEVEL;
  }

  /** Like {@link #hasCurrentFormat(MetadataImage)}, from what an admin client reports. */
  public static boolean hasCurrentFormat(FeatureMetadata features) {
    var level = features.finalizedFeatures().get(MetadataBootstrap.TIDEMARK_FEATURE);
    return level != null && level.maxVersionLevel() >= CURRENT_FORMAT_LEVEL;
  }

  /** Whether a broker's release knows compaction marks. That needs no finalized level. */
  public static boolean supportsCompactionMarks(MetadataImage image, int brokerId) {
    BrokerRegistration broker = image.cluster().broker(brokerId);
    VersionRange range =
        broker == null ? null : broker.supportedFeatures().get(MetadataBootstrap.TIDEMARK_FEATURE);
    return range != null && range.max() >= FIRST_LEVEL_WITH_COMPACTION_MARKS;
  }

  private static short tidemarkLevel(MetadataImage image) {
    return level(image, MetadataBootstrap.TIDEMARK_FEATURE);
  }

  /** The level of tidemark.version that adds one of Tidemark's topic or link configs. */
  public static short levelOf(String key) {
    if (key.equals(DefaultReplicaMarks.REQUESTED)) {
      return CURRENT_FORMAT_LEVEL;
    }
    if (key.equals(RestoreField.CONFIG)) {
      return FIRST_LEVEL_WITH_RESTORES;
    }
    if (key.equals(LogConfig.RETENTION_TIME)) {
      return CURRENT_FORMAT_LEVEL;
    }
    if (key.equals(SchemasTopic.MANAGED)
        || key.equals(TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG)) {
      return UPGRADED_FORMAT_LEVEL;
    }
    return TopicLink.isLinkKey(key) ? LINKS_LEVEL : READ_CONTRACTS_LEVEL;
  }

  /** Throws {@link RejectedException} unless the cluster has the {@linkplain #levelOf level}. */
  public static void requireLevelOf(MetadataImage image, String key) {
    if (tidemarkLevel(image) < levelOf(key)) {
      throw new RejectedException(
          Errors.INVALID_CONFIG,
          "%s needs level %d of tidemark.version. Upgrade all nodes, then run 'tidemark feature upgrade'."
              .formatted(key, levelOf(key)));
    }
  }
}
