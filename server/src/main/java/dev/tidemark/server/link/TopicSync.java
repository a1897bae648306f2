package dev.tidemark.server.link;

import static dev.tidemark.server.link.Calls.await;

import dev.tidemark.metadata.LinkConfig;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.jspecify.annotations.Nullable;

/**
 * One pass that creates a link's mirrors, and gives them the source's partitions and configs. Every
 * step is idempotent, so two passes at once do no harm.
 */
public final class TopicSync {
  public static final String SOURCE = "the source";
  public static final String LOCAL = "this cluster";

  /** Kafka may read each topic's configs from ZooKeeper, while the group offsets age. */
  private static final int CONFIGS_PER_TURN = 200;

  private static final int MAX_TURNS = 6;

  /** A request may create only so many partitions, and must not time out. */
  private static final int PARTITIONS_PER_CREATION = 100;

  private final LinkConfig link;
  private final Admin local;
  private final List<String> problems = new ArrayList<>();
  private final List<NewTopic> creations = new ArrayList<>();
  private final Map<String, NewPartitions> growths = new TreeMap<>();
  private final Map<ConfigResource, Collection<AlterConfigOp>> alterations = new LinkedHashMap<>();
  private final List<TopicFacts> mirrors = new ArrayList<>();
  private final List<TopicFacts> mirrored = new ArrayList<>();
  private final SortedMap<String, String> skipped = new TreeMap<>();
  private final SortedMap<String, List<String>> configsLeftBehind = new TreeMap<>();
  private @Nullable DeletedTopics deleted;

  private TopicSync(LinkConfig link, Admin local) {
    this.link = link;
    this.local = local;
  }

  /** Compares the clusters and changes nothing. */
  public static TopicSync plan(LinkConfig link, Admin source, Admin local)
      throws IOException, InterruptedException {
    return plan(link, source, local, OptionalInt.empty());
  }

  /**
   * With a {@code turn}, a large link compares the configs of only a share of its existing mirrors.
   */
  static TopicSync plan(LinkConfig link, Admin source, Admin local, OptionalInt turn)
      throws IOException, InterruptedException {
    requireSource(link, source);
    TopicSync sync = new TopicSync(link, local);
    // In this order, a topic that is promoted meanwhile is not taken for a missing one.
    Set<String> existing = TopicFacts.names(local, LOCAL);
    Set<String> originals = TopicFacts.names(source, SOURCE);
    Predicate<String> wanted = TopicPattern.compile(link.topics());
    existing.retainAll(originals);
    Map<String, TopicFacts> own = TopicFacts.describe(local, LOCAL, existing, sync.problems::add);
    for (String name : originals) {
      if (!existing.contains(name) && !wanted.test(name)) {
        sync.skipped.put(
            name,
            name.startsWith(TopicPattern.RESERVED)
                ? "a name that starts with __ needs an alternative of --topics that starts with __"
                : "not matched by --topics");
      }
    }
    originals.removeIf(name ->
        own.containsKey(name)
            ? !own.get(name).isMirrorOf(link.name()) && !wanted.test(name)
            : existing.contains(name) || !wanted.test(name));
    int turns = turn.isEmpty() ? 1 : Math.min(MAX_TURNS, 1 + originals.size() / CONFIGS_PER_TURN);
    Predicate<String> withConfigs =
        name ->
            !own.containsKey(name)
                || !own.get(name).isMirrorOf(link.name())
                || Math.floorMod(name.hashCode() + turn.orElse(0), turns) == 0;
    for (TopicFacts original :
        TopicFacts.describe(source, SOURCE, originals, withConfigs, sync.problems::add).values()) {
      sync.compare(original, own.get(original.name()));
    }
    return sync;
  }

  /** Fails unless {@code source} is connected to the cluster that the link follows. */
  public static void requireSource(LinkConfig link, Admin source)
      throws IOException, InterruptedException {
    String found = await("reach " + SOURCE, source.describeCluster().clusterId());
    if (!link.clusterId().equals(found)) {
      throw new IOException(
          "The source's address belongs to the cluster %s, but the link %s follows %s. Correct the address."
              .formatted(found, link.name(), link.clusterId()));
    }
  }

  private void compare(TopicFacts original, @Nullable TopicFacts own)
      throws IOException, InterruptedException {
    if (own == null) {
      if (original.link().isMirror()) {
        skipped.put(original.name(), "a mirror is not mirrored again");
      } else if (!skipIfDeleted(original)) {
        addOriginal(original, null);
        Map<String, String> configs = MirrorConfigs.copied(original, null);
        configs.putAll(original.mirrorConfigs(link.name()));
        creations.add(
            new NewTopic(original.name(), Optional.of(original.partitions()), Optional.empty())
                .configs(configs));
      }
    } else if (own.isMirrorOf(link.name())) {
      if (own.follows(original)) { // otherwise the mirror itself reports that its source is gone
        update(original, own);
      }
    } else if (!own.follows(original) && !original.follows(own) && !skipIfDeleted(original)) {
      problems.add(
          "%s is not mirrored, since a topic of that name exists here. Delete that topic, or exclude the name from the link's topics."
              .formatted(own.name()));
    }
  }

  private boolean skipIfDeleted(TopicFacts original) throws IOException, InterruptedException {
    // Read after the topics, so that it includes the deletion of one that was missing.
    if (deleted == null) {
      deleted = new DeletedTopics(local, link.clusterId());
    }
    String key = deleted.keyOf(original);
    if (key != null) {
      skipped.put(
          original.name(),
          "deleted here after its promotion; to mirror it again, remove the cluster config " + key);
    }
    return key != null;
  }

  private void addOriginal(TopicFacts original, @Nullable TopicFacts own) {
    mirrored.add(original);
    for (String config : MirrorConfigs.leftBehind(original, own)) {
      configsLeftBehind.computeIfAbsent(config, any -> new ArrayList<>()).add(original.name());
    }
  }

  private void update(TopicFacts original, TopicFacts own) {
    addOriginal(original, own);
    mirrors.add(
        new TopicFacts(
            own.name(),
            own.id(),
            Math.max(own.partitions(), original.partitions()),
            own.replicationFactor(),
            own.configs(),
            own.explicitKeys()));
    if (own.partitions() < original.partitions()) {
      growths.put(own.name(), NewPartitions.increaseTo(original.partitions()));
    }
    if (original.configs().isEmpty()) {
      return; // it is not their turn
    }
    Map<String, String> changed = MirrorConfigs.copied(original, own);
    changed.entrySet().removeAll(own.configs().entrySet());
    if (!changed.isEmpty()) {
      alterations.put(TopicFacts.resource(own.name()), setting(changed));
    }
  }

  /** The operations that set these configs. */
  public static List<AlterConfigOp> setting(Map<String, String> configs) {
    return configs.entrySet().stream()
        .map(one ->
            new AlterConfigOp(
                new ConfigEntry(one.getKey(), one.getValue()), AlterConfigOp.OpType.SET))
        .toList();
  }

  /** The source's topics that have or get a mirror. */
  public List<TopicFacts> originals() {
    return mirrored;
  }

  /** The source's topics that are left out on purpose, with the reasons. */
  public SortedMap<String, String> skipped() {
    return skipped;
  }

  /** The explicit configs that do not follow, as key=value, with their topics. */
  public SortedMap<String, List<String>> configsLeftBehind() {
    return configsLeftBehind;
  }

  /** The mirrors whose pending config changes are invalid here, with the reasons. */
  public SortedMap<String, String> rejectedConfigs() throws InterruptedException {
    SortedMap<String, String> rejected = new TreeMap<>();
    if (alterations.isEmpty()) {
      return rejected;
    }
    var options = new AlterConfigsOptions().validateOnly(true);
    for (var change : local.incrementalAlterConfigs(alterations, options).values().entrySet()) {
      try {
        await("copy the changed configs", change.getValue());
      } catch (IOException e) {
        // A right that only the caller lacks does not keep the link from copying them.
        if (e.getCause() instanceof InvalidConfigurationException
            && !(e.getCause() instanceof AuthorizationException)) {
          rejected.put(change.getKey().name(), String.valueOf(e.getCause().getMessage()));
        }
      }
    }
    return rejected;
  }

  /** The topics that {@link #apply} creates. */
  public List<String> newTopics() {
    return creations.stream().map(NewTopic::name).toList();
  }

  /** Whether the mirrors have all of the source's topics, partitions and configs. */
  public boolean isComplete() {
    return creations.isEmpty() && growths.isEmpty() && alterations.isEmpty();
  }

  /** The mirrors whose source topics exist, with the source's partition counts, but no new ones. */
  public List<TopicFacts> mirrors() {
    return mirrors;
  }

  /** What was skipped or has failed so far, each with its remedy. */
  public List<String> problems() {
    return problems;
  }

  /** One topic's failure does not stop the others. */
  public void apply() throws InterruptedException {
    List<NewTopic> batch = new ArrayList<>();
    for (NewTopic topic : creations) {
      if (batch.stream().mapToInt(NewTopic::numPartitions).sum() + topic.numPartitions()
          > PARTITIONS_PER_CREATION) {
        create(batch);
        batch.clear();
      }
      batch.add(topic);
    }
    create(batch);
    for (var growth : local.createPartitions(growths).values().entrySet()) {
      attempt("add partitions to " + growth.getKey(), growth.getValue());
    }
    copyConfigs();
  }

  private void create(List<NewTopic> topics) throws InterruptedException {
    for (var creation : local.createTopics(topics).values().entrySet()) {
      attempt("create the mirror " + creation.getKey(), creation.getValue());
    }
  }

  /** The part of {@link #apply} that changes the configs of existing mirrors. */
  public void copyConfigs() throws InterruptedException {
    if (!alterations.isEmpty()) {
      for (var change : local.incrementalAlterConfigs(alterations).values().entrySet()) {
        attempt("copy the configs of " + change.getKey().name(), change.getValue());
      }
    }
  }

  private void attempt(String action, KafkaFuture<Void> result) throws InterruptedException {
    try {
      await(action, result);
    } catch (IOException e) {
      // After a concurrent pass, or with outdated metadata. The next pass sees the result.
      if (!(e.getCause() instanceof TopicExistsException)) {
        problems.add(e.getMessage());
      }
    }
  }
}
