package dev.tidemark.cli.topic;

import dev.tidemark.cli.cluster.CommitRule;
import dev.tidemark.cli.cluster.Topics;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.topic.LeaderLogs.Figures;
import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.server.survey.HiddenTopics;
import dev.tidemark.tier.RemoteStatus;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark topic describe}. */
@Command(
    name = "describe",
    description =
        "Prints a topic's config overrides, and its partitions with their replicas, offsets and sizes.")
final class TopicDescribeCommand extends AdminCommand {
  @Mixin OutputOptions output = new OutputOptions();

  @Parameters(
      arity = "0..1",
      paramLabel = "NAME",
      description = "The topic's name. Default: all topics, as a list in JSON.")
  @Nullable String name;

  @Option(
      names = "--under-replicated",
      description = "Only partitions that have a replica outside the ISR, or no leader.")
  boolean underReplicated;

  private final Map<TopicPartition, Figures> figures = new HashMap<>();
  private final Set<String> hiddenConfigs = new HashSet<>();

  @Override
  protected void validateArguments() throws CommandException {
    if (name != null) {
      Topics.requireName(name);
    }
  }

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    Map<TopicDescription, Map<String, String>> topics = new LinkedHashMap<>();
    for (TopicDescription topic :
        name == null ? Topics.describeAll(admin) : List.of(Topics.describe(admin, name))) {
      if (name != null || !selected(topic).isEmpty()) {
        topics.put(topic, visibleConfigs(admin, topic.name()));
      }
    }
    queryLeaders(admin, topics);
    boolean isPartial = name == null && Topics.areSomeHidden(bootstrap.calls());
    List<Object> documents = new ArrayList<>();
    topics.forEach((topic, configs) -> documents.add(document(topic, configs)));
    output.print(
        name == null ? documents : documents.get(0),
        () -> {
          topics.forEach(this::printText);
          if (!isPartial && topics.keySet().stream().allMatch(topic -> selected(topic).isEmpty())) {
            System.err.println(
                underReplicated ? "No partition is under-replicated." : "No topics.");
          }
        });
    if (figures.values().stream().anyMatch(log -> log.endOffset() == null)) {
      System.err.println(
          "A leader did not report its offsets, so the leaders and ISRs shown may be stale; see 'tidemark doctor'.");
    }
    if (isPartial && underReplicated) {
      throw CommandException.failed(
          HiddenTopics.CAUSE + ", which may be under-replicated; " + HiddenTopics.REMEDY);
    }
    if (isPartial) {
      System.err.println(HiddenTopics.CAUSE + "; they are left out.");
    }
  }

  private Map<String, String> visibleConfigs(Admin admin, String topic)
      throws CommandException, InterruptedException {
    try {
      return Topics.ownConfigs(admin, topic);
    } catch (CommandException e) {
      if (!(e.getCause() instanceof TopicAuthorizationException)) {
        throw e;
      }
      hiddenConfigs.add(topic);
      System.err.println(
          "The configs of " + topic + " are left out; they need describe-configs on the topic.");
      return Map.of();
    }
  }

  private void queryLeaders(Admin admin, Map<TopicDescription, Map<String, String>> topics)
      throws CommandException, InterruptedException {
    List<TopicPartition> tiered = new ArrayList<>();
    Map<TopicPartition, Integer> leaders = new HashMap<>();
    for (TopicDescription topic : topics.keySet()) {
      for (TopicPartitionInfo one : selected(topic)) {
        if (one.leader() != null) {
          leaders.put(new TopicPartition(topic.name(), one.partition()), one.leader().id());
          if (Boolean.parseBoolean(
              topics
                  .getOrDefault(topic, Map.of())
                  .get(TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG))) {
            tiered.add(new TopicPartition(topic.name(), one.partition()));
          }
        }
      }
    }
    LeaderLogs logs = new LeaderLogs(admin, leaders);
    if (!tiered.isEmpty()) {
      logs.queryTiers(bootstrap.calls(), tiered);
    }
    for (TopicPartition partition : leaders.keySet()) {
      figures.put(partition, logs.of(partition));
    }
  }

  private Figures figuresOf(TopicDescription topic, TopicPartitionInfo partition) {
    return figures.getOrDefault(
        new TopicPartition(topic.name(), partition.partition()),
        new Figures(null, null, null, null));
  }

  private List<TopicPartitionInfo> selected(TopicDescription topic) {
    return topic.partitions().stream()
        .filter(one ->
            !underReplicated || one.leader() == null || one.isr().size() < one.replicas().size())
        .toList();
  }

  private Map<String, Object> document(TopicDescription topic, Map<String, String> configs) {
    Map<String, Object> document = new LinkedHashMap<>();
    document.put("name", topic.name());
    document.put("id", topic.topicId().toString());
    if (!hiddenConfigs.contains(topic.name())) {
      document.put("configs", configs);
      document.put("commit", commitRule(topic, configs).name());
    }
    document.put(
        "partitions",
        selected(topic).stream().map(one -> document(one, figuresOf(topic, one))).toList());
    return document;
  }

  private static Map<String, @Nullable Object> document(TopicPartitionInfo partition, Figures log) {
    Map<String, @Nullable Object> document = new LinkedHashMap<>();
    document.put("partition", partition.partition());
    document.put("leader", partition.leader() == null ? null : partition.leader().id());
    document.put("replicas", partition.replicas().stream().map(Node::id).toList());
    document.put("isr", partition.isr().stream().map(Node::id).toList());
    document.put("elr", elr(partition).stream().map(Node::id).toList());
    document.put("startOffset", log.startOffset());
    document.put("endOffset", log.endOffset());
    document.put("sizeBytes", log.sizeBytes());
    ReplicaStatus leader = log.tiered();
    if (leader != null && leader.remote() != null) {
      document.put("localStartOffset", leader.logStartOffset());
      document.put("remoteBytes", leader.remote().remoteBytes());
      document.put("uploadLagBytes", leader.remote().lagBytes());
      document.put("uploadOverdueMs", leader.remote().overdueMs());
    }
    return document;
  }

  private void printText(TopicDescription topic, Map<String, String> configs) {
    System.out.printf(
        "%s  id %s  partitions %d%s%n",
        topic.name(),
        topic.topicId(),
        topic.partitions().size(),
        configs.isEmpty() ? "" : "  " + configs);
    CommitRule commit = commitRule(topic, configs);
    if (commit.isQuorum()) {
      System.out.println(
          "  commit "
              + commit.name()
              + (CommitConfig.of(configs).draining() ? ", switching to isr" : ""));
    }
    for (TopicPartitionInfo partition : selected(topic)) {
      Figures log = figuresOf(topic, partition);
      System.out.printf(
          "  %d  leader %s  replicas %s  in sync %s%s  offsets %s  bytes %s%s%n",
          partition.partition(),
          partition.leader() == null ? "none" : partition.leader().idString(),
          ids(partition.replicas()),
          ids(partition.isr()),
          elr(partition).isEmpty() ? "" : "  eligible " + ids(elr(partition)),
          log.startOffset() == null || log.endOffset() == null
              ? "unknown"
              : log.startOffset() + " to " + log.endOffset(),
          log.sizeBytes() == null ? "unknown" : log.sizeBytes(),
          tiers(log.tiered()));
    }
  }

  /** Continues the local size. */
  private static String tiers(@Nullable ReplicaStatus leader) {
    RemoteStatus remote = leader == null ? null : leader.remote();
    return leader == null || remote == null
        ? ""
        : " local, %d remote, %d to upload  local from offset %d"
            .formatted(remote.remoteBytes(), remote.lagBytes(), leader.logStartOffset());
  }

  /** The admin client has null for a broker without DescribeTopicPartitions. */
  private static List<Node> elr(TopicPartitionInfo partition) {
    return Objects.requireNonNullElse(partition.elr(), List.of());
  }

  private static CommitRule commitRule(TopicDescription topic, Map<String, String> configs) {
    return CommitRule.of(configs, Topics.replicationFactor(topic));
  }

  private static String ids(List<Node> nodes) {
    return nodes.stream().map(Node::idString).collect(Collectors.joining(","));
  }
}
