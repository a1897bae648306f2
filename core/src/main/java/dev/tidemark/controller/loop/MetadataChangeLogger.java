package dev.tidemark.controller.loop;

import dev.tidemark.metadata.BrokerKeys;
import dev.tidemark.metadata.DynamicOnlyKeys;
import dev.tidemark.metadata.HiddenConfigs;
import java.util.List;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.metadata.AccessControlEntryRecord;
import org.apache.kafka.common.metadata.BrokerRegistrationChangeRecord;
import org.apache.kafka.common.metadata.ClientQuotaRecord;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.common.metadata.RemoveAccessControlEntryRecord;
import org.apache.kafka.common.metadata.RemoveTopicRecord;
import org.apache.kafka.common.metadata.RemoveUserScramCredentialRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.common.metadata.UnregisterBrokerRecord;
import org.apache.kafka.common.metadata.UserScramCredentialRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.image.ClientQuotaImage;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.BrokerRegistrationFencingChange;
import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.authorizer.StandardAcl;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs each committed metadata change that an operator may look for. */
final class MetadataChangeLogger {
  private static final Logger LOG = LoggerFactory.getLogger(MetadataChangeLogger.class);

  private static final int MAX_ACLS_ON_SHARD = 1_000;

  private MetadataChangeLogger() {}

  /**
   * Whether the batch has too many ACLs to log on the shard. A batch with ACLs has no other
   * records.
   */
  static boolean hasManyAcls(List<ApiMessageAndVersion> records) {
    return records.size() > MAX_ACLS_ON_SHARD
        && (records.get(0).message() instanceof AccessControlEntryRecord
            || records.get(0).message() instanceof RemoveAccessControlEntryRecord);
  }

  /** Logs a committed batch. {@code before} is the image that the batch changes. */
  static void log(List<ApiMessageAndVersion> records, MetadataImage before) {
    int unclean = 0;
    int singleReplica = 0;
    for (ApiMessageAndVersion record : records) {
      log(record.message());
      if (record.message() instanceof RemoveAccessControlEntryRecord removed) {
        LOG.info("Removed {}", before.acls().acls().get(removed.id()));
      }
      if (record.message() instanceof PartitionChangeRecord change
          && change.leaderRecoveryState() == LeaderRecoveryState.RECOVERING.value()) {
        if (isSingleReplica(change, before)) {
          singleReplica++;
        } else {
          unclean++;
        }
      }
    }
    if (singleReplica > 0) {
      LOG.info("{} partitions start a new leader epoch after an unclean shutdown", singleReplica);
    }
    if (unclean > 0) {
      LOG.warn(
          "{} partitions are led by a replica that may lack acknowledged records (unclean election)",
          unclean);
    }
  }

  /**
   * Whether the partition has one replica. Its election needs no warning: there is no other
   * candidate, and log recovery reports what a power loss destroyed.
   */
  private static boolean isSingleReplica(PartitionChangeRecord change, MetadataImage before) {
    TopicImage topic = before.topics().getTopic(change.topicId());
    PartitionRegistration state =
        topic == null ? null : topic.partitions().get(change.partitionId());
    return state != null && state.replicas.length == 1;
  }

  private static void log(ApiMessage record) {
    if (record instanceof TopicRecord topic) {
      LOG.info("Created topic {} with topic ID {}.", topic.name(), topic.topicId());
    } else if (record instanceof RemoveTopicRecord removed) {
      LOG.info("Removed topic with ID {}.", removed.topicId());
    } else if (record instanceof ConfigRecord config && !HiddenConfigs.is(config)) {
      log(config);
    } else if (record instanceof RegisterBrokerRecord broker) {
      LOG.info("Registered broker {} with epoch {}", broker.brokerId(), broker.brokerEpoch());
    } else if (record instanceof BrokerRegistrationChangeRecord change) {
      log(change);
    } else if (record instanceof UnregisterBrokerRecord broker) {
      LOG.info("Unregistered broker {} with epoch {}", broker.brokerId(), broker.brokerEpoch());
    } else if (record instanceof AccessControlEntryRecord acl) {
      LOG.info("Added {}", StandardAcl.fromRecord(acl));
    } else if (record instanceof UserScramCredentialRecord set) {
      LOG.info(
          "Set the {} credential of user {}",
          ScramMechanism.fromType(set.mechanism()).mechanismName(),
          set.name());
    } else if (record instanceof RemoveUserScramCredentialRecord removed) {
      LOG.info(
          "Removed the {} credential of user {}",
          ScramMechanism.fromType(removed.mechanism()).mechanismName(),
          removed.name());
    } else if (record instanceof ClientQuotaRecord quota) {
      LOG.info(
          "Set the quota {} of {} to {}",
          quota.key(),
          ClientQuotaImage.dataToEntity(quota.entity()).entries(),
          quota.remove() ? "none" : quota.value());
    } else if (record instanceof FeatureLevelRecord feature) {
      LOG.info("Set the feature level of {} to {}", feature.name(), feature.featureLevel());
    }
  }

  private static void log(ConfigRecord config) {
    ConfigResource.Type type = ConfigResource.Type.forId(config.resourceType());
    String resource =
        config.resourceName().isEmpty() ? "Cluster" : type + " '" + config.resourceName() + "'";
    if (config.value() == null) {
      LOG.info("{}: removed configuration {}", resource, config.name());
    } else {
      boolean isHidden = type == ConfigResource.Type.BROKER && mayBeSecret(config.name());
      LOG.info(
          "{}: set configuration {} to {}",
          resource,
          config.name(),
          isHidden ? "[hidden]" : config.value());
    }
  }

  private static boolean mayBeSecret(String brokerKey) {
    if (brokerKey.equals(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG)) {
      return false; // every first start sets it, and should not have to load Kafka's definitions
    }
    ConfigDef.ConfigKey known = BrokerKeys.find(brokerKey);
    return known == null
        ? DynamicOnlyKeys.find(brokerKey) == null
        : known.type == ConfigDef.Type.PASSWORD;
  }

  private static void log(BrokerRegistrationChangeRecord change) {
    if (change.fenced() == BrokerRegistrationFencingChange.FENCE.value()) {
      LOG.info("Fenced broker {} with epoch {}", change.brokerId(), change.brokerEpoch());
    } else if (change.fenced() == BrokerRegistrationFencingChange.UNFENCE.value()) {
      LOG.info("Unfenced broker {} with epoch {}", change.brokerId(), change.brokerEpoch());
    }
  }
}
