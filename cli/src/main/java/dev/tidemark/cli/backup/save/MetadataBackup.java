package dev.tidemark.cli.backup.save;

import dev.tidemark.cli.backup.store.SavedCluster;
import dev.tidemark.cli.backup.store.SavedTopic;
import dev.tidemark.cli.backup.transfer.ClusterAccess;
import dev.tidemark.cli.backup.transfer.ClusterException;
import dev.tidemark.cli.backup.transfer.Retries;
import dev.tidemark.metadata.BackupKeys;
import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.metadata.MoveKeys;
import dev.tidemark.metadata.RemoteKeys;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.server.link.GroupOffsets;
import dev.tidemark.server.survey.ClusterCalls;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListConfigResourcesOptions;
import org.apache.kafka.clients.admin.ListPartitionReassignmentsOptions;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.quota.ClientQuotaFilter;

/** Reads what a backup holds besides topics and their records. */
record MetadataBackup(ClusterAccess cluster) {
  private static final String ANY_NAME = "(?s).*";
  private static final Map<ConfigResource.Type, ConfigEntry.ConfigSource> OWN_SOURCES =
      Map.of(
          ConfigResource.Type.BROKER, ConfigEntry.ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG,
          ConfigResource.Type.GROUP, ConfigEntry.ConfigSource.DYNAMIC_GROUP_CONFIG,
          ConfigResource.Type.CLIENT_METRICS,
              ConfigEntry.ConfigSource.DYNAMIC_CLIENT_METRICS_CONFIG);

  /**
   * Whether a config means the same after a restore. Links and running moves are not restored, and
   * a rehearsal must not write to the original's bucket.
   */
  static boolean isPortable(String key) {
    return !TopicLink.isLinkKey(key)
        && !key.contains(".replication.throttled.")
        && !BackupKeys.contains(key)
        && !RemoteKeys.isRemoteKey(key)
        && !key.equals(MoveKeys.THROTTLED_RATE)
        && !key.equals(CommitConfig.DRAINING);
  }

  SavedCluster read() throws ClusterException, InterruptedException {
    Set<String> omitted = new TreeSet<>();
    Retries retries = cluster.retries;
    var acls = retries.call("read the ACLs", this::acls);
    var configs = retries.call("read the dynamic configs", () -> configs(omitted));
    List<SavedCluster.Quota> quotas = new ArrayList<>();
    retries
        .call(
            "read the quotas",
            () -> cluster.admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get())
        .forEach((entity, values) -> quotas.add(new SavedCluster.Quota(entity.entries(), values)));
    retries
        .call("list the users", () -> cluster.admin.describeUserScramCredentials().users().get())
        .forEach(user -> omitted.add("the SCRAM user " + user));
    return new SavedCluster(configs, acls, quotas, List.copyOf(omitted));
  }

  private List<SavedCluster.Acl> acls() throws ExecutionException, InterruptedException {
    try {
      return cluster.admin.describeAcls(AclBindingFilter.ANY).values().get().stream()
          .map(SavedCluster.Acl::of)
          .toList();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof SecurityDisabledException) {
        return List.of();
      }
      throw e;
    }
  }

  private List<SavedCluster.Configs> configs(Set<String> omitted)
      throws ExecutionException, InterruptedException {
    List<ConfigResource> resources =
        new ArrayList<>(
            cluster
                .admin
                .listConfigResources(
                    Set.of(ConfigResource.Type.GROUP, ConfigResource.Type.CLIENT_METRICS),
                    new ListConfigResourcesOptions())
                .all()
                .get());
    resources.add(new ConfigResource(ConfigResource.Type.BROKER, ""));
    List<SavedCluster.Configs> saved = new ArrayList<>();
    for (var described : cluster.admin.describeConfigs(resources).all().get().entrySet()) {
      var source = OWN_SOURCES.get(described.getKey().type());
      Map<String, String> values = new TreeMap<>();
      for (ConfigEntry entry :
          described.getValue().entries().stream().filter(one -> one.source() == source).toList()) {
        if (entry.value() != null && isPortable(entry.name())) {
          values.put(entry.name(), entry.value());
        } else if (!BackupKeys.contains(entry.name()) && !entry.name().equals(RemoteKeys.CLAIM)) {
          omitted.add("the config " + entry.name());
        }
      }
      if (!values.isEmpty()) {
        saved.add(
            new SavedCluster.Configs(described.getKey().type(), described.getKey().name(), values));
      }
    }
    return saved;
  }

  /**
   * The replication factors that moving topics will have. Their metadata lists the old replicas and
   * the new ones.
   */
  Map<String, Integer> factorsAfterMoves() throws InterruptedException {
    Map<String, Integer> factors = new HashMap<>();
    var options = new ListPartitionReassignmentsOptions().timeoutMs(ClusterCalls.TIMEOUT_MS);
    try {
      cluster
          .admin
          .listPartitionReassignments(options)
          .reassignments()
          .get()
          .forEach((partition, move) ->
              factors.merge(
                  partition.topic(),
                  move.replicas().size() - move.removingReplicas().size(),
                  Math::min));
    } catch (ExecutionException e) {
      // This needs an active controller. Without one, a backup with too high a factor is better
      // than none.
    }
    return factors;
  }

  /** The groups' offsets by topic. */
  Map<String, List<SavedTopic.GroupOffset>> offsets(Set<String> topics)
      throws IOException, InterruptedException {
    Map<String, List<SavedTopic.GroupOffset>> byTopic = shareOffsets();
    GroupOffsets groups = cluster.groups;
    for (var committed : groups.read(groups.groups(ANY_NAME), topics, false).entrySet()) {
      TopicPartition partition = committed.getKey().partition();
      OffsetAndMetadata offset = committed.getValue();
      byTopic
          .computeIfAbsent(partition.topic(), any -> new ArrayList<>())
          .add(
              new SavedTopic.GroupOffset(
                  committed.getKey().group(),
                  false,
                  partition.partition(),
                  offset.offset(),
                  offset.metadata()));
    }
    return byTopic;
  }

  /** The share groups' start offsets by topic. */
  Map<String, List<SavedTopic.GroupOffset>> shareOffsets()
      throws IOException, InterruptedException {
    requireCoordinators();
    Map<String, List<SavedTopic.GroupOffset>> byTopic = new HashMap<>();
    GroupOffsets groups = cluster.groups;
    for (String group : groups.shareGroups(ANY_NAME)) {
      for (var start : groups.startOffsets(group).entrySet()) {
        byTopic
            .computeIfAbsent(start.getKey().topic(), any -> new ArrayList<>())
            .add(
                new SavedTopic.GroupOffset(
                    group, true, start.getKey().partition(), start.getValue(), ""));
      }
    }
    return byTopic;
  }

  /** ListGroups silently omits the groups that have no coordinator. */
  private void requireCoordinators() throws IOException {
    for (var one : cluster.calls.partitions(List.of(Topic.GROUP_METADATA_TOPIC_NAME)).entrySet()) {
      if (one.getValue().leader() < 0) {
        throw new IOException(one.getKey() + " has no leader");
      }
    }
  }
}
