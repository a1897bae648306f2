package dev.tidemark.cli.backup.load;

import dev.tidemark.cli.backup.store.SavedCluster;
import dev.tidemark.cli.backup.transfer.ClusterAccess;
import dev.tidemark.cli.backup.transfer.ClusterException;
import dev.tidemark.metadata.HealingConfig;
import dev.tidemark.metadata.MetadataBootstrap;
import dev.tidemark.metadata.RemoteKeys;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.AlterClientQuotasOptions;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;

/**
 * The ACLs, configs and quotas of a backup that a cluster lacks. A value that somebody has set in
 * that cluster is never replaced.
 */
final class MetadataRestore {
  private static final String MIN_ISR = TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG;

  private final ClusterAccess cluster;
  private final PlanText text;
  private final Map<SavedCluster.Acl, Change> acls = new LinkedHashMap<>();
  private final Map<ConfigResource, List<Change>> configs = new LinkedHashMap<>();
  private final Map<ClientQuotaEntity, List<Change>> quotas = new LinkedHashMap<>();

  /** Where the cluster has another value than the backup. */
  private final List<Change> conflicts = new ArrayList<>();

  /** What a new cluster would not have, in words. */
  private final List<String> own = new ArrayList<>();

  private MetadataRestore(ClusterAccess cluster, PlanText text) {
    this.cluster = cluster;
    this.text = text;
  }

  /** Changes nothing, as for the restore of a topic. */
  static MetadataRestore none(ClusterAccess cluster) {
    return new MetadataRestore(cluster, new PlanText());
  }

  static MetadataRestore compare(ClusterAccess cluster, SavedCluster saved, PlanText text)
      throws ClusterException, InterruptedException {
    MetadataRestore restore = new MetadataRestore(cluster, text);
    LiveMetadata live = new LiveMetadata(cluster);
    restore.compareAcls(saved.acls(), live);
    restore.compareConfigs(saved.configs(), live);
    restore.compareQuotas(saved.quotas(), live);
    return restore;
  }

  private void compareAcls(List<SavedCluster.Acl> saved, LiveMetadata live)
      throws ClusterException, InterruptedException {
    Optional<List<SavedCluster.Acl>> current = live.acls();
    if (current.isPresent()) {
      current.get().forEach(acl -> own.add(adding(acl).subject()));
      saved.stream()
          .sorted(Comparator.comparing(Object::toString))
          .forEach(acl -> acls.put(acl, adding(acl)));
      current.get().forEach(acls::remove);
    } else if (!saved.isEmpty()) {
      text.warn(
          "this cluster has no authorizer, so the ACLs are not restored and everyone can read the topics");
    }
  }

  static Change adding(SavedCluster.Acl acl) {
    return new Change(
        "acl",
        acl.type() == ResourceType.CLUSTER
            ? "cluster"
            : Change.word(acl.type())
                + (acl.pattern() == PatternType.PREFIXED ? " prefix " : " ")
                + acl.name(),
        acl.principal() + " from " + acl.host(),
        null,
        Change.word(acl.permission()) + " " + Change.word(acl.operation()));
  }

  private void compareConfigs(List<SavedCluster.Configs> saved, LiveMetadata live)
      throws ClusterException, InterruptedException {
    var current = live.configs();
    // Formatting copies the static min ISR into the cluster's dynamic configs, and a node that
    // joins lets the internal topics grow.
    String minIsr =
        live.staticConfig(MIN_ISR).orElse(MetadataBootstrap.MIN_INSYNC_REPLICAS).strip();
    Map<String, String> seeded =
        Map.of(MIN_ISR, minIsr, HealingConfig.GROW_INTERNAL_TOPICS, "true");
    Predicate<Change> isSeeded =
        one -> seeded.containsKey(one.key()) && seeded.get(one.key()).equals(one.oldValue());
    current.forEach((resource, values) ->
        values.entrySet().stream()
            .map(one -> new Change("config", nameOf(resource), one.getKey(), one.getValue(), ""))
            // A new cluster gets its bucket before the restore.
            .filter(one -> !isSeeded.test(one) && !RemoteKeys.isRemoteKey(one.key()))
            .forEach(one -> own.add(one.subject())));
    for (SavedCluster.Configs wanted : saved) {
      ConfigResource resource = wanted.resource();
      List<Change> changes =
          differences(
              "config",
              nameOf(resource),
              current.getOrDefault(resource, Map.of()),
              wanted.values(),
              isSeeded);
      if (!changes.isEmpty()
          && setIfValid(cluster, resource, valuesOf(changes), true, text::warn)) {
        configs.put(resource, changes);
      }
    }
  }

  private void compareQuotas(List<SavedCluster.Quota> saved, LiveMetadata live)
      throws ClusterException, InterruptedException {
    var current = live.quotas();
    current.keySet().forEach(entity -> own.add("the quotas of " + nameOf(entity)));
    for (SavedCluster.Quota wanted : saved) {
      ClientQuotaEntity entity = new ClientQuotaEntity(wanted.entity());
      List<Change> changes =
          differences(
              "quota",
              nameOf(entity),
              texts(current.getOrDefault(entity, Map.of())),
              texts(wanted.values()),
              any -> false);
      if (!changes.isEmpty()) {
        quotas.put(entity, changes);
      }
    }
  }

  /** Returns what may be set, and remembers the conflicts. */
  private List<Change> differences(
      String kind,
      String resource,
      Map<String, String> current,
      Map<String, String> wanted,
      Predicate<Change> isReplaceable) {
    List<Change> changes = new ArrayList<>();
    for (var one : new TreeMap<>(wanted).entrySet()) {
      Change change =
          new Change(kind, resource, one.getKey(), current.get(one.getKey()), one.getValue());
      if (!one.getValue().equals(change.oldValue())) {
        (change.oldValue() == null || isReplaceable.test(change) ? changes : conflicts).add(change);
      }
    }
    return changes;
  }

  private static Map<String, String> texts(Map<String, Double> values) {
    Map<String, String> texts = new HashMap<>();
    values.forEach((key, value) ->
        texts.put(key, BigDecimal.valueOf(value).stripTrailingZeros().toPlainString()));
    return texts;
  }

  private static Map<String, String> valuesOf(List<Change> changes) {
    return changes.stream().collect(Collectors.toMap(Change::key, Change::newValue));
  }

  static String nameOf(ConfigResource resource) {
    return resource.equals(LiveMetadata.CLUSTER)
        ? "cluster"
        : Change.word(resource.type()) + " " + resource.name();
  }

  private static String nameOf(ClientQuotaEntity entity) {
    return new TreeMap<>(entity.entries())
        .entrySet().stream()
            .map(one ->
                one.getValue() == null
                    ? "default " + one.getKey()
                    : one.getKey() + " " + one.getValue())
            .collect(Collectors.joining(", "));
  }

  /** The ACLs, configs and quotas that somebody has given the cluster, in words. */
  List<String> ownOfCluster() {
    return own.stream().sorted().toList();
  }

  boolean lacksAclsOrConfigs() {
    return !acls.isEmpty() || !configs.isEmpty();
  }

  boolean differs() {
    return lacksAclsOrConfigs() || !quotas.isEmpty() || !conflicts.isEmpty();
  }

  /** For a run whose predecessor has set them, so that what is missing was removed since. */
  void skipAclsAndConfigs() {
    acls.values().forEach(this::noteSkipped);
    acls.clear();
    skip(configs);
  }

  void skipQuotas() {
    skip(quotas);
  }

  private void skip(Map<?, List<Change>> changes) {
    changes.values().forEach(some -> some.forEach(this::noteSkipped));
    changes.clear();
  }

  private void noteSkipped(Change change) {
    text.note(
        "Unchanged: %s is %s in the backup, and stays %s."
            .formatted(
                change.subject(),
                change.newValue(),
                Objects.requireNonNullElse(change.oldValue(), "unset")));
  }

  void describe() {
    acls.values().forEach(text::add);
    configs.values().forEach(some -> some.forEach(text::add));
    quotas.values().forEach(some -> some.forEach(text::add));
    conflicts.forEach(this::noteSkipped);
  }

  /** The configs that the cluster will get. */
  Map<String, String> clusterConfigs() {
    return valuesOf(configs.getOrDefault(LiveMetadata.CLUSTER, List.of()));
  }

  /** Fails if the cluster would deny or reject the quotas. The configs have been validated. */
  void validateQuotas() throws ClusterException, InterruptedException {
    alterQuotas(true);
  }

  void restoreAclsAndConfigs() throws ClusterException, InterruptedException {
    for (var some :
        ClusterAccess.inRequests(acls.keySet().stream().map(SavedCluster.Acl::binding).toList())) {
      cluster.retries.call("create the ACLs", () -> cluster.admin.createAcls(some).all().get());
    }
    for (var one : configs.entrySet()) {
      cluster.alter(Map.of(one.getKey(), ClusterAccess.setting(valuesOf(one.getValue()))));
    }
  }

  void restoreQuotas() throws ClusterException, InterruptedException {
    alterQuotas(false);
  }

  private void alterQuotas(boolean validatesOnly) throws ClusterException, InterruptedException {
    List<ClientQuotaAlteration> alterations = new ArrayList<>();
    quotas.forEach((entity, changes) ->
        alterations.add(
            new ClientQuotaAlteration(
                entity,
                changes.stream()
                    .map(one ->
                        new ClientQuotaAlteration.Op(one.key(), Double.valueOf(one.newValue())))
                    .toList())));
    var options = new AlterClientQuotasOptions().validateOnly(validatesOnly);
    for (var some : ClusterAccess.inRequests(alterations)) {
      cluster.retries.call(
          "set the quotas", () -> cluster.admin.alterClientQuotas(some, options).all().get());
    }
  }

  /** A config that does not fit this cluster must not keep the records from being restored. */
  static boolean setIfValid(
      ClusterAccess cluster,
      ConfigResource resource,
      Map<String, String> configs,
      boolean validatesOnly,
      Consumer<String> warning)
      throws ClusterException, InterruptedException {
    var options = new AlterConfigsOptions().validateOnly(validatesOnly);
    try {
      cluster.retries.call(
          "change configs",
          () ->
              cluster
                  .admin
                  .incrementalAlterConfigs(
                      Map.of(resource, ClusterAccess.setting(configs)), options)
                  .all()
                  .get());
      return true;
    } catch (ClusterException e) {
      if (e.error() != Errors.INVALID_CONFIG && e.error() != Errors.INVALID_REQUEST) {
        throw e;
      }
      warning.accept(
          "%s of %s is not restored: %s"
              .formatted(
                  configs,
                  resource.name().isEmpty() ? "the cluster" : resource.name(),
                  e.getMessage()));
      return false;
    }
  }
}
