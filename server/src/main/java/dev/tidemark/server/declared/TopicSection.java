package dev.tidemark.server.declared;

import dev.tidemark.env.SuggestedCommand;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.metadata.DefaultReplicaMarks;
import dev.tidemark.server.declared.Change.Action;
import dev.tidemark.server.declared.ClusterReader.ExistingTopic;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreatePartitionsOptions;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.jspecify.annotations.Nullable;

/** Creates, changes and deletes topics. */
final class TopicSection implements Section {
  private final Difference difference;
  private final List<NewTopic> created = new ArrayList<>();
  private final Map<String, NewPartitions> grown = new LinkedHashMap<>();
  private final Map<ConfigResource, Collection<AlterConfigOp>> configured = new LinkedHashMap<>();
  private final Map<String, Integer> awaitedReplicas = new HashMap<>();
  private final List<String> deleted = new ArrayList<>();

  TopicSection(Map<String, DeclaredTopic> declared, ClusterView cluster, Difference difference)
      throws DeclarationException, InterruptedException {
    this.difference = difference;
    Set<String> names = cluster.topicNames();
    names.removeIf(name ->
        !declared.containsKey(name)
            && (ClusterReader.isSystemTopic(name) || !difference.deletes(Kind.TOPICS, name)));
    Map<String, ExistingTopic> existing = cluster.topics(names);
    declared.forEach((name, topic) -> {
      ExistingTopic found = existing.remove(name);
      if (found == null) {
        add(name, topic);
      } else {
        comparePartitions(name, topic, found);
        compareReplicas(name, topic, found);
        compareConfigs(name, topic.configs(), found);
      }
    });
    existing.forEach(this::prune);
  }

  private void add(String name, DeclaredTopic topic) {
    Optional<Integer> partitions = Optional.ofNullable(topic.partitions());
    Optional<Short> replicas =
        Optional.ofNullable(topic.replicationFactor()).map(Integer::shortValue);
    created.add(new NewTopic(name, partitions, replicas).configs(topic.configs()));
    if (topic.awaitedReplicas() != DefaultReplicaMarks.NONE) {
      awaitedReplicas.put(name, topic.awaitedReplicas());
    }
    List<String> details = new ArrayList<>();
    partitions.ifPresent(count -> details.add(DeclarationFile.PARTITIONS + " " + count));
    replicas.ifPresent(count -> details.add(DeclarationFile.REPLICATION_FACTOR + " " + count));
    topic.configs().forEach((key, value) -> details.add(key + " " + value));
    difference.changes.add(Change.of(Action.ADD, Kind.TOPICS, name, String.join(", ", details)));
  }

  private void comparePartitions(String name, DeclaredTopic topic, ExistingTopic found) {
    int partitions = Objects.requireNonNullElse(topic.partitions(), found.partitions());
    if (partitions < found.partitions()) {
      difference.problems.add(
          "topic %s has %d partitions, and none can be removed; raise its %d in the file"
              .formatted(name, found.partitions(), partitions));
    } else if (partitions > found.partitions()) {
      grown.put(name, NewPartitions.increaseTo(partitions));
      String detail =
          "partitions %d -> %d, so keys map to other partitions"
              .formatted(found.partitions(), partitions);
      difference.changes.add(Change.of(Action.CHANGE, Kind.TOPICS, name, detail));
    }
  }

  private void compareReplicas(String name, DeclaredTopic topic, ExistingTopic found) {
    if (topic.replicationFactor() == null) {
      return;
    }
    int replicas = topic.replicationFactor();
    int declared = Math.max(replicas, topic.awaitedReplicas());
    if (found.mark() == declared) {
      return; // it gains the replicas that it lacks by itself
    }
    if (replicas != found.replicationFactor()) {
      difference.problems.add(
          "topic %s has replication factor %d, not %d; correct the file, or first copy the replicas with '%s'"
              .formatted(
                  name,
                  found.replicationFactor(),
                  replicas,
                  SuggestedCommand.of("topic set-replication-factor " + replicas, name, "")));
    } else if (found.mark() != DefaultReplicaMarks.NONE) {
      replaceMark(name, topic, found, declared);
    }
  }

  /** The topic would otherwise grow away from the file. */
  private void replaceMark(String name, DeclaredTopic topic, ExistingTopic found, int declared) {
    String mark = DefaultReplicaMarks.text(topic.awaitedReplicas());
    configured
        .computeIfAbsent(ClusterReader.resource(name), resource -> new ArrayList<>())
        .add(
            new AlterConfigOp(
                new ConfigEntry(DefaultReplicaMarks.REQUESTED, mark), AlterConfigOp.OpType.SET));
    String before =
        Objects.toString(found.chosenReplicas(), found.replicationFactor() + " by default");
    String detail = "%s %s -> %d".formatted(DeclarationFile.REPLICATION_FACTOR, before, declared);
    difference.changes.add(Change.of(Action.CHANGE, Kind.TOPICS, name, detail));
  }

  private void compareConfigs(String name, Map<String, String> configs, ExistingTopic found) {
    configs.forEach((key, value) -> {
      String own = found.configs().get(key);
      // The controller stores no slack of 0.
      boolean isUnset = own == null && key.equals(CommitConfig.SLACK) && isSame("0", value);
      if (!isUnset && (own == null || !isSame(own, value))) {
        configure(name, key, value, found);
      }
    });
    // The controller gives a topic under quorum commit a min ISR of its own.
    boolean needsMinIsr =
        !isSame("0", configs.getOrDefault(CommitConfig.SLACK, "0"))
            || found.configs().containsKey(CommitConfig.SLACK);
    for (String key : found.configs().keySet()) {
      if (!configs.containsKey(key)
          && !(needsMinIsr && key.equals(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG))
          && !found.isMirror()
          && difference.deletes(Kind.CONFIGS, key + " of " + name)) {
        configure(name, key, null, found);
      }
    }
  }

  /** Kafka reports a value as it has parsed it, so "0.50" comes back as "0.5". */
  private static boolean isSame(String one, String other) {
    try {
      return new BigDecimal(one.strip()).compareTo(new BigDecimal(other)) == 0;
    } catch (NumberFormatException e) {
      return other.matches("(?i)true|false")
          ? one.strip().equalsIgnoreCase(other)
          : RecordLoss.elements(one).equals(RecordLoss.elements(other));
    }
  }

  private void configure(String name, String key, @Nullable String value, ExistingTopic found) {
    var type = value == null ? AlterConfigOp.OpType.DELETE : AlterConfigOp.OpType.SET;
    configured
        .computeIfAbsent(ClusterReader.resource(name), resource -> new ArrayList<>())
        .add(new AlterConfigOp(new ConfigEntry(key, value), type));
    String before = found.effective().get(key);
    String detail =
        "%s %s%s -> %s"
            .formatted(
                key,
                Objects.requireNonNullElse(before, "unset"),
                before == null || found.configs().containsKey(key) ? "" : " by default",
                Objects.requireNonNullElse(value, "the default"));
    boolean drops = RecordLoss.canFollow(key, value, found.effective());
    difference.changes.add(new Change(Action.CHANGE, Kind.CONFIGS, name, detail, drops));
  }

  private void prune(String name, ExistingTopic found) {
    if (found.isMirror()) {
      difference.notes.add("Topic " + name + " stays, since a link manages it.");
      return;
    }
    if (!found.mayDelete()) {
      difference.problems.add("topic " + name + ": the ACLs do not allow this user to delete it");
    }
    deleted.add(name);
    difference.changes.add(new Change(Action.DELETE, Kind.TOPICS, name, "", true));
  }

  @Override
  public void validate(Admin admin, Problems problems)
      throws DeclarationException, InterruptedException {
    create(admin, problems, true);
    alter(admin, problems, true);
  }

  @Override
  public void change(Admin admin, Problems problems)
      throws DeclarationException, InterruptedException {
    alter(admin, problems, false);
  }

  @Override
  public void put(Admin admin, Problems problems)
      throws DeclarationException, InterruptedException {
    create(admin, problems, false);
  }

  private void create(Admin admin, Problems problems, boolean validateOnly)
      throws DeclarationException, InterruptedException {
    if (!awaitedReplicas.isEmpty()
        && ClusterFeatures.hasCurrentFormat(
            AdminCalls.await(admin.describeFeatures().featureMetadata(), "list the features"))) {
      for (NewTopic topic : created) {
        Integer awaited = awaitedReplicas.get(topic.name());
        if (awaited != null) {
          Map<String, String> configs = new HashMap<>(topic.configs());
          configs.put(DefaultReplicaMarks.REQUESTED, DefaultReplicaMarks.text(awaited));
          topic.configs(configs);
        }
      }
    }
    AdminCalls.inBatches(
        created,
        one -> 1 + Math.max(1, one.numPartitions()) + one.configs().size(),
        batch ->
            admin
                .createTopics(batch, new CreateTopicsOptions().validateOnly(validateOnly))
                .values(),
        TopicSection::label,
        problems);
  }

  private void alter(Admin admin, Problems problems, boolean validateOnly)
      throws DeclarationException, InterruptedException {
    AdminCalls.inBatches(
        configured.entrySet(),
        one -> one.getValue().size(),
        batch ->
            admin
                .incrementalAlterConfigs(
                    mapOf(batch), new AlterConfigsOptions().validateOnly(validateOnly))
                .values(),
        resource -> label(resource.name()),
        problems);
    AdminCalls.inBatches(
        grown.entrySet(),
        one -> one.getValue().totalCount(),
        batch ->
            admin
                .createPartitions(
                    mapOf(batch), new CreatePartitionsOptions().validateOnly(validateOnly))
                .values(),
        TopicSection::label,
        problems);
  }

  private static <K, V> Map<K, V> mapOf(List<Map.Entry<K, V>> entries) {
    return entries.stream().collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  private static String label(String topic) {
    return "topic " + topic;
  }

  @Override
  public void delete(Admin admin, Problems problems)
      throws DeclarationException, InterruptedException {
    AdminCalls.inBatches(
        deleted,
        name -> 1,
        batch -> admin.deleteTopics(batch).topicNameValues(),
        TopicSection::label,
        problems);
  }
}
