package dev.tidemark.controller.config;

import dev.tidemark.controller.decision.Decision;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.metadata.MetadataBootstrap;
import dev.tidemark.metadata.RegisteredShards;
import dev.tidemark.metadata.RejectedException;
import dev.tidemark.metadata.TidemarkTopicKeys;
import dev.tidemark.metadata.TierMarks;
import dev.tidemark.protocol.TopicLink;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.FeatureUpdate.UpgradeType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.UpdateFeaturesRequestData;
import org.apache.kafka.common.message.UpdateFeaturesRequestData.FeatureUpdateKey;
import org.apache.kafka.common.message.UpdateFeaturesResponseData;
import org.apache.kafka.common.message.UpdateFeaturesResponseData.UpdatableFeatureResult;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.VersionRange;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.EligibleLeaderReplicasVersion;
import org.apache.kafka.server.common.Feature;
import org.apache.kafka.server.common.MetadataVersion;

/**
 * Decides UpdateFeatures (KIP-584, KIP-1022): either all requested levels are finalized, or none. A
 * level is lowered only if the request allows a downgrade, and metadata.version only if no metadata
 * would be lost.
 */
public final class FeatureUpdate {
  private static final short LAST_VERSION_WITH_RESULTS = 1;
  private static final short OFF = 0;

  private FeatureUpdate() {}

  /** {@code version} is the request version; older responses have a result for each feature. */
  public static Decision<UpdateFeaturesResponseData> decide(
      MetadataImage image, UpdateFeaturesRequestData request, short version) {
    UpdateFeaturesResponseData response = new UpdateFeaturesResponseData().setErrorMessage(null);
    Map<String, Short> proposed = ClusterFeatures.finalizedLevels(image);
    request
        .featureUpdates()
        .forEach(update -> proposed.put(update.feature(), update.maxVersionLevel()));
    List<ApiMessageAndVersion> records = new ArrayList<>();
    for (FeatureUpdateKey update : request.featureUpdates()) {
      try {
        check(image, update, version, proposed);
        addRecord(update, records);
      } catch (RejectedException e) {
        return Decision.of(
            new UpdateFeaturesResponseData()
                .setErrorCode(e.error().code())
                .setErrorMessage("No feature was updated: " + e.message()));
      }
      if (version <= LAST_VERSION_WITH_RESULTS) {
        response
            .results()
            .add(
                new UpdatableFeatureResult()
                    .setFeature(update.feature())
                    .setErrorMessage(Errors.NONE.message()));
      }
    }
    return request.validateOnly() ? Decision.of(response) : new Decision<>(records, response);
  }

  /** Skips kraft.version, whose level is stored in the log's control records. */
  private static void addRecord(FeatureUpdateKey update, List<ApiMessageAndVersion> records) {
    if (!update.feature().equals(Feature.KRAFT_VERSION.featureName())) {
      records.add(
          new ApiMessageAndVersion(
              new FeatureLevelRecord()
                  .setName(update.feature())
                  .setFeatureLevel(update.maxVersionLevel()),
              (short) 0));
    }
  }

  private static void check(
      MetadataImage image, FeatureUpdateKey update, short version, Map<String, Short> proposed) {
    String feature = update.feature();
    short level = update.maxVersionLevel();
    UpgradeType type = type(update, version);
    if (type == UpgradeType.UNKNOWN) {
      throw rejected(update, "the upgrade type " + update.upgradeType() + " is unknown");
    }
    ClusterFeatures.Range supported = ClusterFeatures.supported().get(feature);
    if (supported == null) {
      throw rejected(update, "this release has no feature of that name");
    }
    boolean isOff = level == OFF && !feature.equals(MetadataVersion.FEATURE_NAME);
    if (level < 0 || (!isOff && !supported.contains(level))) {
      throw rejected(
          update, "the supported levels are %d to %d".formatted(supported.min(), supported.max()));
    }
    checkBrokers(image, update);
    short current = ClusterFeatures.finalizedLevels(image).getOrDefault(feature, OFF);
    if (level < current && type == UpgradeType.UPGRADE) {
      throw rejected(
          update,
          "it is at level %d; to lower it, request a safe or an unsafe downgrade"
              .formatted(current));
    }
    if (level > current && type != UpgradeType.UPGRADE) {
      throw rejected(update, "it is at level %d, so this is not a downgrade".formatted(current));
    }
    if (level < current) {
      checkDowngrade(update, current);
      checkUnused(image, update);
    }
    checkDependencies(update, proposed);
  }

  /** Every registered broker must support the level, or it would have to stop. */
  private static void checkBrokers(MetadataImage image, FeatureUpdateKey update) {
    if (update.maxVersionLevel() == OFF) {
      return;
    }
    for (BrokerRegistration broker : new TreeMap<>(image.cluster().brokers()).values()) {
      VersionRange range = broker.supportedFeatures().get(update.feature());
      if (range == null || !range.contains(update.maxVersionLevel())) {
        throw rejected(
            update,
            "broker %d supports %s; upgrade or unregister it"
                .formatted(
                    broker.id(),
                    range == null ? "no level of it" : range.min() + " to " + range.max()));
      }
    }
  }

  private static UpgradeType type(FeatureUpdateKey update, short version) {
    if (version == 0) {
      return update.allowDowngrade() ? UpgradeType.SAFE_DOWNGRADE : UpgradeType.UPGRADE;
    }
    return UpgradeType.fromCode(update.upgradeType());
  }

  private static void checkDowngrade(FeatureUpdateKey update, short current) {
    if (update.feature().equals(Feature.KRAFT_VERSION.featureName())) {
      throw rejected(update, "the format of the quorum's records cannot be downgraded");
    }
    if (update.feature().equals(MetadataVersion.FEATURE_NAME)
        && MetadataVersion.checkIfMetadataChanged(
            MetadataVersion.fromFeatureLevel(current),
            MetadataVersion.fromFeatureLevel(update.maxVersionLevel()))) {
      throw rejected(
          update, "metadata that was written at level %d might be lost".formatted(current));
    }
  }

  /**
   * Rejects a downgrade while the higher level is in use. A node at the lower level cannot fetch
   * from a leader with several shards, and ignores Tidemark's topic configs.
   */
  private static void checkUnused(MetadataImage image, FeatureUpdateKey update) {
    for (BrokerRegistration broker : new TreeMap<>(image.cluster().brokers()).values()) {
      int shards = RegisteredShards.of(broker).count();
      if (shards > 1 && dropsLevel(update, ClusterFeatures.READ_CONTRACTS_LEVEL)) {
        throw rejected(
            update,
            "broker %d has %d data shards; restart it with tidemark.data.shards=1 first"
                .formatted(broker.id(), shards));
      }
    }
    if (dropsLevel(update, ClusterFeatures.UPGRADED_FORMAT_LEVEL)
        && !TierMarks.topics(image).isEmpty()) {
      throw rejected(
          update,
          "a topic is or was tiered, and an earlier release would lose track of its objects; keep the level");
    }
    SortedMap<String, LinkConfig> links = LinkConfig.all(image);
    if (!links.isEmpty() && dropsLevel(update, ClusterFeatures.LINKS_LEVEL)) {
      throw rejected(update, "the link %s exists; delete it first".formatted(links.firstKey()));
    }
    for (String topic : new TreeSet<>(image.topics().topicsByName().keySet())) {
      ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
      Map<String, String> configs = image.configs().configMapForResource(resource);
      if (ClusterFeatures.hasUnmarkedPromotions(image)
          && dropsLevel(update, ClusterFeatures.UNMARKED_PROMOTIONS_LEVEL)
          && TopicLink.of(configs).isPromoted()) {
        throw rejected(
            update,
            "topic %s was promoted, and a broker of an earlier release could take its new records for duplicates; keep the level"
                .formatted(topic));
      }
      if (dropsLevel(update, ClusterFeatures.UPGRADED_FORMAT_LEVEL)
          && TierConfigRules.isEnabledIn(configs)) {
        throw rejected(
            update,
            "topic %s is tiered, which an earlier release would ignore; keep the level"
                .formatted(topic));
      }
      for (String key : new TreeSet<>(configs.keySet())) {
        if (needs(key, update)) {
          throw rejected(update, "topic %s sets %s; unset it first".formatted(topic, key));
        }
      }
    }
  }

  private static boolean dropsLevel(FeatureUpdateKey update, short tidemarkLevel) {
    return update.feature().equals(MetadataBootstrap.TIDEMARK_FEATURE)
        && update.maxVersionLevel() < tidemarkLevel;
  }

  private static boolean needs(String topicKey, FeatureUpdateKey update) {
    return update.feature().equals(EligibleLeaderReplicasVersion.FEATURE_NAME)
        ? topicKey.equals(CommitConfig.SLACK)
        : TidemarkTopicKeys.hasPrefix(topicKey)
            && dropsLevel(update, ClusterFeatures.levelOf(topicKey));
  }

  /** Checks the dependencies between Kafka's features. The other features have none. */
  private static void checkDependencies(FeatureUpdateKey update, Map<String, Short> proposed) {
    String feature = update.feature();
    if (!MetadataBootstrap.isKafkaFeature(feature)) {
      return;
    }
    try {
      Feature.validateVersion(
          Feature.featureFromName(feature).fromFeatureLevel(update.maxVersionLevel(), false),
          new TreeMap<>(proposed));
    } catch (IllegalArgumentException e) {
      throw rejected(update, String.valueOf(e.getMessage()));
    }
  }

  private static RejectedException rejected(FeatureUpdateKey update, String reason) {
    return new RejectedException(
        Errors.INVALID_UPDATE_VERSION,
        "%s cannot be set to level %d: %s."
            .formatted(update.feature(), update.maxVersionLevel(), reason));
  }
}
