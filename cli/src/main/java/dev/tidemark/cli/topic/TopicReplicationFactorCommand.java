package dev.tidemark.cli.topic;

import dev.tidemark.cli.cluster.Brokers;
import dev.tidemark.cli.cluster.CommitRule;
import dev.tidemark.cli.cluster.DefaultReplicas;
import dev.tidemark.cli.cluster.Topics;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.move.LiveCluster;
import dev.tidemark.cli.move.MoveCommand;
import dev.tidemark.cli.move.Moves;
import dev.tidemark.metadata.HealingConfig;
import dev.tidemark.metadata.ReplicaTargets;
import dev.tidemark.plan.Goal;
import dev.tidemark.plan.Plan;
import dev.tidemark.server.diagnosis.Phrases;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.common.config.ConfigResource;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark topic set-replication-factor}. */
@Command(
    name = "set-replication-factor",
    description = "Adds or removes replicas until each partition of the topics has N.")
final class TopicReplicationFactorCommand extends MoveCommand {
  private static final String DEFAULT = "default";

  @Parameters(
      index = "0",
      paramLabel = "N",
      description =
          "The replication factor, which then stays. With 'default', the topics gain replicas by themselves as the cluster grows.")
  String wanted = "";

  private int factor;

  @Parameters(
      index = "1..*",
      paramLabel = "NAME",
      arity = "0..*",
      description = "The topics' names.")
  List<String> names = new ArrayList<>();

  @Option(names = "--all", description = "All topics, including the internal ones.")
  boolean all;

  @Override
  protected void validateArguments() throws CommandException {
    factor = wanted.matches("\\d{1,9}") ? Integer.parseInt(wanted) : 0;
    if ((factor < 1 && !wanted.equals(DEFAULT)) || all != names.isEmpty()) {
      throw CommandException.usage(
          "give a replication factor of 1 or more or 'default', and either topics or --all");
    }
    for (String name : names) {
      Topics.requireName(name);
    }
  }

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    Topics.requireAll(admin, names);
    if (wanted.equals(DEFAULT)) {
      followDefault(admin);
      return;
    }
    LiveCluster cluster = LiveCluster.fetch(admin, bootstrap.calls());
    Map<String, Integer> factors = new TreeMap<>();
    Set<String> named = Set.copyOf(names);
    cluster
        .partitions(one -> all || named.contains(one.id().topic()))
        .forEach(one -> factors.put(one.id().topic(), factor));
    Plan plan = options.plan(cluster, Goal.resize(factors));
    cluster.requireCanEnd(plan);
    checkMinIsr(admin, plan);
    stopGrowth(admin, cluster, plan);
    if (!options.dryRun) {
      // The controller sees the choice only in a topic that moves.
      Set<String> unmoved = new TreeSet<>(factors.keySet());
      plan.moves().forEach(move -> unmoved.remove(move.partition().topic()));
      DefaultReplicas.pin(admin, unmoved);
    }
    moves(admin, Moves.Style.SUMMARY)
        .start(cluster, plan, one -> factors.containsKey(one.id().topic()))
        .awaitIfAsked();
  }

  private void followDefault(Admin admin) throws CommandException, InterruptedException {
    if (options.waits) {
      throw CommandException.usage(
          "the cluster starts these moves itself, so --wait does not apply; follow them with 'tidemark topic moves'");
    }
    Collection<String> topics =
        all ? await(admin.listTopics(new ListTopicsOptions().listInternal(true)).names()) : names;
    if (!options.dryRun) {
      DefaultReplicas.set(admin, topics, true);
    }
    System.out.printf(
        "Topics that %s the default replication factor: %d. They gain replicas once there are enough brokers.%n",
        options.dryRun ? "would follow" : "now follow", topics.size());
  }

  /**
   * Brokers cap min ISR at the replication factor, so too low a factor would silently weaken
   * acks=all.
   */
  private void checkMinIsr(Admin admin, Plan plan) throws CommandException, InterruptedException {
    Map<String, Boolean> isLowered = new TreeMap<>();
    plan.moves()
        .forEach(move ->
            isLowered.merge(
                move.partition().topic(), move.from().size() > factor, Boolean::logicalOr));
    List<ConfigResource> topics =
        isLowered.keySet().stream()
            .map(name -> new ConfigResource(ConfigResource.Type.TOPIC, name))
            .toList();
    Map<ConfigResource, Config> configs = await(admin.describeConfigs(topics).all());
    List<String> fragile = new ArrayList<>();
    for (ConfigResource topic : topics) {
      ConfigEntry entry = Objects.requireNonNull(configs.get(topic)).get(CommitRule.MIN_ISR);
      int minIsr = Integer.parseInt(entry.value().strip());
      if (minIsr > factor && isLowered.getOrDefault(topic.name(), false)) {
        String where =
            entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG || !all
                ? "--topic=" + topic.name()
                : "--cluster";
        throw CommandException.failed(
            "%s has a min ISR of %s, which needs as many replicas; to accept fewer copies, first run 'tidemark config set %s %s=%s'; no move was started"
                .formatted(topic.name(), minIsr, where, CommitRule.MIN_ISR, factor));
      }
      if (minIsr >= factor && factor > 1) {
        fragile.add(topic.name());
      }
    }
    if (!fragile.isEmpty()) {
      System.err.printf(
          "Warning: the min ISR of %s needs all %s replicas, so acks=all writes fail whenever one is down.%n",
          Phrases.firstAndCount(fragile), factor);
    }
  }

  /** The cluster would otherwise raise a lowered internal topic again, and could never shrink. */
  private void stopGrowth(Admin admin, LiveCluster cluster, Plan plan)
      throws CommandException, InterruptedException {
    boolean wouldGrow =
        plan.moves().stream()
            .filter(move -> move.from().size() > factor)
            .anyMatch(move ->
                factor
                    < ReplicaTargets.ofInternalTopics(cluster.brokerConfigs())
                        .getOrDefault(move.partition().topic(), 0));
    if (wouldGrow && Moves.isUpgraded(admin)) {
      String key = HealingConfig.GROW_INTERNAL_TOPICS;
      if (!options.dryRun) {
        Brokers.set(admin, new ConfigResource(ConfigResource.Type.BROKER, ""), key, "false");
      }
      System.out.printf(
          "Internal topics no longer grow by themselves, until 'tidemark config set --cluster %s=true'.%n",
          key);
    }
  }
}
