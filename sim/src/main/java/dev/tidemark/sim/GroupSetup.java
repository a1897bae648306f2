package dev.tidemark.sim;

import static java.util.Objects.requireNonNull;

import dev.tidemark.metadata.ShareDefaults;
import dev.tidemark.sim.check.ClusterChecks;
import dev.tidemark.sim.check.Invariant;
import dev.tidemark.sim.check.ShareHistory;
import dev.tidemark.sim.check.ShareHistory.Queue;
import dev.tidemark.sim.check.TaskHistory;
import dev.tidemark.sim.check.TransactionHistory;
import dev.tidemark.sim.check.Violations;
import dev.tidemark.sim.load.ShareWorker;
import dev.tidemark.sim.load.StreamsMember;
import dev.tidemark.sim.load.TopicChanges;
import dev.tidemark.virtual.SeededRandomness;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The share groups and the Streams group of a run, if the seed draws them. */
final class GroupSetup {
  private static final int PERCENT_SHARE_GROUPS = 25;
  private static final int PERCENT_STREAMS_GROUP = 15;
  private static final int PERCENT_KEEPS_FAILED = 85;
  private static final String QUEUE_NAME = "errors.deadletterqueue.topic.name";
  private static final int DEFAULT_LOCK_MS = 30_000;
  private static final int DEFAULT_DELIVERY_LIMIT = 5;

  /** More would exceed the limit on share partitions that the smallest heaps set. */
  private static final int MAX_PARTITIONS = 5;

  private final SimulatedCluster cluster;
  private final SeededRandomness randomness;
  private final boolean hasDefaults;
  private final boolean hasShareGroups;
  private final boolean hasStreamsGroup;
  private final boolean keepsFailed;
  private final int partitions;
  private final List<ShareHistory> histories = new ArrayList<>();
  private final List<Runnable> quiescers = new ArrayList<>();
  private @Nullable TaskHistory tasks;

  GroupSetup(SimulatedCluster cluster, boolean hasDefaults, int partitions) {
    this.cluster = cluster;
    this.randomness = cluster.randomness("groups");
    this.hasDefaults = hasDefaults;
    this.partitions = partitions;
    this.hasShareGroups = randomness.chance(PERCENT_SHARE_GROUPS) && partitions <= MAX_PARTITIONS;
    this.hasStreamsGroup = randomness.chance(PERCENT_STREAMS_GROUP);
    this.keepsFailed =
        hasDefaults || cluster.randomness("failed records").chance(PERCENT_KEEPS_FAILED);
  }

  boolean hasShareGroups() {
    return hasShareGroups;
  }

  boolean hasStreamsGroup() {
    return hasStreamsGroup;
  }

  Map<String, String> nodeConfigs() {
    Map<String, String> configs = new TreeMap<>();
    if (hasShareGroups) {
      configs.put("errors.deadletterqueue.auto.create.topics.enable", "true");
      configs.put("share.coordinator.state.topic.num.partitions", "2");
    }
    if (hasShareGroups && !keepsFailed) {
      configs.put(ShareDefaults.KEEP_FAILED_RECORDS, "false");
      configs.put(ShareDefaults.AUTO_OFFSET_RESET, "latest");
      configs.put(ShareDefaults.ISOLATION_LEVEL, "read_uncommitted");
    }
    if (hasShareGroups && !hasDefaults) {
      configs.put("group.share.min.record.lock.duration.ms", "1000");
      configs.put("group.share.initialize.retry.interval.ms", "5000");
      configs.put(
          "share.coordinator.snapshot.update.records.per.snapshot",
          String.valueOf(randomness.nextInt(50)));
      configs.put(
          "share.coordinator.state.topic.prune.interval.ms",
          String.valueOf(1_000 + randomness.nextInt(10_000)));
      configs.put(
          "share.coordinator.cold.partition.snapshot.interval.ms",
          String.valueOf(1_000 + randomness.nextInt(10_000)));
    }
    if (hasStreamsGroup && !hasDefaults) {
      configs.put("group.streams.min.session.timeout.ms", "6000");
      configs.put("group.streams.session.timeout.ms", "6000");
    }
    return configs;
  }

  void start(String topic, boolean hasTransactions, ClusterChecks checks, Violations violations) {
    if (hasShareGroups) {
      if (!hasDefaults && randomness.chance(50)) {
        createStateTopic();
      }
      startShareGroup(draw("crew", topic, partitions, false), checks, violations);
      if (hasTransactions) {
        startShareGroup(
            draw(
                "clerks",
                TransactionHistory.TOPIC,
                TransactionHistory.PARTITIONS,
                randomness.chance(80)),
            checks,
            violations);
      }
    }
    if (hasStreamsGroup) {
      tasks = new TaskHistory(violations);
      for (int i = 0; i < 3; i++) {
        quiescers.add(new StreamsMember(cluster, "miller-" + i, topic, tasks, violations)::quiesce);
      }
    }
  }

  /** Adds a share group on the topic that may lose records. Call after {@link #start}. */
  void startOnUnsafeTopic(ClusterChecks checks, Violations violations) {
    if (hasShareGroups) {
      startShareGroup(draw("salvagers", ClusterChecks.UNSAFE_TOPIC, 1, false), checks, violations);
    }
  }

  /** With short segments, which pruning deletes, and with reassignments. */
  private void createStateTopic() {
    String name = Topic.SHARE_GROUP_STATE_TOPIC_NAME;
    cluster.requireTopic(
        name,
        1,
        3,
        Map.of(
            "cleanup.policy",
            "delete",
            "retention.ms",
            "-1",
            "retention.bytes",
            "-1",
            "internal.segment.bytes",
            "20000"));
    quiescers.add(
        new TopicChanges(cluster, name, List.of(0), List.of(TopicChanges.Change.REASSIGN))::stop);
  }

  private ShareHistory.Group draw(String id, String topic, int count, boolean readCommitted) {
    // Without a queue, the records that Kafka's rule drops would leave no trace to check.
    List<Queue> queues =
        keepsFailed
            ? List.of(Queue.NONE, Queue.NONE, Queue.HEADERS, Queue.RECORDS, Queue.MISNAMED)
            : List.of(Queue.HEADERS, Queue.RECORDS);
    long nowMs = cluster.violations.nowMs();
    return new ShareHistory.Group(
        id,
        topic,
        count,
        hasDefaults ? DEFAULT_LOCK_MS : 1_000 + randomness.nextInt(4_000),
        hasDefaults ? DEFAULT_DELIVERY_LIMIT : 2 + randomness.nextInt(5),
        readCommitted,
        keepsFailed,
        queues.get(randomness.nextInt(queues.size())),
        new ShareHistory.Failures(
            randomness.nextInt(100),
            randomness.chance(60) ? 1 + randomness.nextInt(3) : 0,
            nowMs + randomness.nextInt(10_000),
            randomness.chance(30) ? randomness.nextInt(8_000) : 0));
  }

  private void startShareGroup(
      ShareHistory.Group group, ClusterChecks checks, Violations violations) {
    Map<String, Object> configs = new TreeMap<>();
    if (!keepsFailed) {
      configs.put("share.auto.offset.reset", "earliest");
    }
    if (group.readCommitted() != keepsFailed) {
      configs.put(
          "share.isolation.level", group.readCommitted() ? "read_committed" : "read_uncommitted");
    }
    configs.put("share.record.lock.duration.ms", group.lockMs());
    configs.put("share.delivery.count.limit", group.deliveryLimit());
    configs.put(
        "share.partition.max.record.locks", hasDefaults || randomness.chance(50) ? 2_000 : 100);
    if (group.queue() != Queue.NONE) {
      configs.put(
          QUEUE_NAME, group.queue() == Queue.MISNAMED ? "misnamed" : group.deadLetterTopic());
    }
    boolean copies = group.queue() != Queue.HEADERS;
    if (copies != keepsFailed) {
      configs.put("errors.deadletterqueue.copy.record.enable", copies);
    }
    configure(group, configs);
    long offset = cluster.metadataEnd(1);
    cluster.await(
        "the configs of " + group.id(),
        () ->
            cluster.brokers().stream()
                .allMatch(node -> requireNonNull(node.insight()).applied().offset() >= offset - 1));
    ShareHistory history = new ShareHistory(checks, violations, group);
    histories.add(history);
    for (int i = 0; i < 2; i++) {
      quiescers.add(new ShareWorker(cluster, i, history)::quiesce);
    }
  }

  private void configure(ShareHistory.Group group, Map<String, Object> configs) {
    var resource =
        new IncrementalAlterConfigsRequestData.AlterConfigsResource()
            .setResourceType(ConfigResource.Type.GROUP.id())
            .setResourceName(group.id());
    configs.forEach((key, value) ->
        resource
            .configs()
            .add(
                new IncrementalAlterConfigsRequestData.AlterableConfig()
                    .setName(key)
                    .setValue(value.toString())));
    var request = new IncrementalAlterConfigsRequestData();
    request.resources().add(resource);
    // A connection of its own, since a power loss may have left the shared one half open.
    var sent = cluster.send(1, ClusterNode.PORT, ApiKeys.INCREMENTAL_ALTER_CONFIGS, 1, request);
    cluster.await("the configs of group " + group.id(), () -> !sent.isPending());
    var response = (IncrementalAlterConfigsResponseData) requireNonNull(sent.response());
    Errors.forCode(response.responses().getFirst().errorCode()).maybeThrow();
  }

  void quiesce() {
    quiescers.forEach(Runnable::run);
  }

  /** All other records must finish while the poison ones still fail, and then those too. */
  void verify(Convergence end) {
    for (ShareHistory history : histories) {
      if (history.group().queue() == Queue.MISNAMED) {
        configure(history.group(), Map.of(QUEUE_NAME, history.group().deadLetterTopic()));
      }
    }
    histories.forEach(history -> awaitBacklog(history, end));
    histories.forEach(ShareHistory::cure);
    histories.forEach(history -> awaitBacklog(history, end));
    TaskHistory running = tasks;
    if (running != null) {
      boolean _ =
          end.await(
              () -> "a member for each task of the Streams group",
              () -> running.areAllRunning(partitions));
    }
  }

  /** Waits for the backlog, however long it is, as long as the group gets on. */
  private static void awaitBacklog(ShareHistory history, Convergence end) {
    List<Long> ends = history.endOffsets();
    boolean getsOn = true;
    while (getsOn && history.firstUnfinished(ends) != null) {
      long before = history.progress();
      getsOn =
          end.await(
              () ->
                  "%s: share group %s to finish %s"
                      .formatted(
                          Invariant.SHARE_COMPLETE.word(),
                          history.group().id(),
                          history.firstUnfinished(ends)),
              () -> history.firstUnfinished(ends) == null || history.progress() > before);
    }
  }
}
