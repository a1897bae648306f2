package dev.tidemark.cli.backup.load;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.backup.store.SavedCluster;
import dev.tidemark.cli.backup.transfer.ClusterAccess;
import dev.tidemark.cli.backup.transfer.ClusterException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.ListConfigResourcesOptions;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;

/** Reads the ACLs, configs and quotas that the target of a restore has now. */
record LiveMetadata(ClusterAccess cluster) {
  static final ConfigResource CLUSTER = new ConfigResource(ConfigResource.Type.BROKER, "");

  private static final Set<ConfigEntry.ConfigSource> DYNAMIC =
      Set.of(
          ConfigEntry.ConfigSource.DYNAMIC_GROUP_CONFIG,
          ConfigEntry.ConfigSource.DYNAMIC_CLIENT_METRICS_CONFIG);

  /** Empty if the cluster has no authorizer. */
  Optional<List<SavedCluster.Acl>> acls() throws ClusterException, InterruptedException {
    try {
      var acls =
          cluster.retries.call(
              "read the ACLs",
              () -> cluster.admin.describeAcls(AclBindingFilter.ANY).values().get());
      return Optional.of(acls.stream().map(SavedCluster.Acl::of).toList());
    } catch (ClusterException e) {
      if (e.getCause() instanceof SecurityDisabledException) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /** The dynamic configs of the cluster, its groups and its client metrics. */
  Map<ConfigResource, Map<String, String>> configs() throws ClusterException, InterruptedException {
    var types = Set.of(ConfigResource.Type.GROUP, ConfigResource.Type.CLIENT_METRICS);
    List<ConfigResource> resources =
        new ArrayList<>(
            cluster.retries.call(
                "list the configs",
                () ->
                    cluster
                        .admin
                        .listConfigResources(types, new ListConfigResourcesOptions())
                        .all()
                        .get()));
    resources.add(CLUSTER);
    Map<ConfigResource, Map<String, String>> configs = new HashMap<>();
    for (var described : describe(resources).entrySet()) {
      Map<String, String> values = new TreeMap<>();
      for (ConfigEntry entry : described.getValue().entries()) {
        if (described.getKey().equals(CLUSTER)
            ? entry.source() == ConfigEntry.ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG
            : DYNAMIC.contains(entry.source())) {
          values.put(entry.name(), Objects.requireNonNullElse(entry.value(), "(hidden)"));
        }
      }
      configs.put(described.getKey(), values);
    }
    return configs;
  }

  Map<ClientQuotaEntity, Map<String, Double>> quotas()
      throws ClusterException, InterruptedException {
    return cluster.retries.call(
        "read the quotas",
        () -> cluster.admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get());
  }

  /** The value in one broker's config file, if it has one. */
  Optional<String> staticConfig(String key) throws ClusterException, InterruptedException {
    var brokers =
        cluster.retries.call(
            "list the brokers", () -> cluster.admin.describeCluster().nodes().get());
    var broker =
        new ConfigResource(ConfigResource.Type.BROKER, brokers.iterator().next().idString());
    ConfigEntry entry = requireNonNull(describe(List.of(broker)).get(broker)).get(key);
    return Stream.ofNullable(entry)
        .flatMap(one -> one.synonyms().stream())
        .filter(one -> one.source() == ConfigEntry.ConfigSource.STATIC_BROKER_CONFIG)
        .findFirst()
        .map(ConfigEntry.ConfigSynonym::value);
  }

  private Map<ConfigResource, Config> describe(List<ConfigResource> resources)
      throws ClusterException, InterruptedException {
    var options = new DescribeConfigsOptions().includeSynonyms(true);
    return cluster.retries.call(
        "read the configs", () -> cluster.admin.describeConfigs(resources, options).all().get());
  }
}
