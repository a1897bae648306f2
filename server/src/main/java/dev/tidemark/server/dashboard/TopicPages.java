package dev.tidemark.server.dashboard;

import static org.apache.kafka.common.acl.AclOperation.ALTER_CONFIGS;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE_CONFIGS;
import static org.apache.kafka.common.acl.AclOperation.WRITE;
import static org.apache.kafka.common.resource.ResourceType.TOPIC;

import dev.tidemark.server.contract.Contract;
import dev.tidemark.server.contract.PartitionFacts;
import dev.tidemark.server.contract.TopicRules;
import dev.tidemark.server.dashboard.ClusterLayout.TopicLayout;
import dev.tidemark.server.http.Viewer;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData.DescribableLogDirTopic;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.jspecify.annotations.Nullable;

/** The list of topics, and one topic's contract and configs. */
record TopicPages(ClusterLayout layout, BrokerCalls calls, Viewer viewer) {
  /**
   * A topic in the list.
   *
   * @param sizeBytes the sum of the replicas on the brokers that responded; null without Describe
   *     on the cluster
   * @param rules null without DescribeConfigs on the topic
   */
  record Row(
      ClusterLayout.TopicCounts counts, @Nullable Long sizeBytes, @Nullable TopicRules rules) {}

  /** The contract, configs and retention are null without DescribeConfigs on the topic. */
  record Detail(
      Row topic,
      @Nullable Contract contract,
      @Nullable Map<String, String> configs,
      @Nullable String retention,
      boolean mayWrite,
      boolean mayConfigure) {}

  /** An offset is null if the leader did not respond. */
  record PartitionRow(
      PartitionFacts facts, @Nullable Long logStartOffset, @Nullable Long highWatermark) {}

  /** Lists users' topics before internal ones, each with the worst first. */
  Page<Row> list(String filter, int requestedPage) {
    List<String> names =
        layout.topics().stream()
            .map(TopicLayout::name)
            .filter(one -> one.contains(filter))
            .toList();
    Set<String> visible =
        viewer.mayDescribeCluster() ? Set.copyOf(names) : viewer.allowed(DESCRIBE, TOPIC, names);
    Page<TopicLayout> page =
        Page.of(
            layout.topics().stream()
                .filter(topic -> visible.contains(topic.name()))
                .sorted(
                    Comparator.comparing(
                        TopicLayout::counts,
                        Comparator.comparing(ClusterLayout.TopicCounts::internal)
                            .thenComparing(counts -> counts.offline() == 0)
                            .thenComparing(counts -> counts.underReplicated() == 0)))
                .toList(),
            requestedPage);
    return page.withRows(rows(page.rows()));
  }

  Detail describe(String name) {
    TopicLayout topic = requireVisible(name);
    Row row = rows(List.of(topic)).get(0);
    boolean mayWrite = !topic.counts().internal() && viewer.may(WRITE, TOPIC, name);
    if (row.rules() == null) {
      return new Detail(row, null, null, null, mayWrite, false);
    }
    ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, name);
    return new Detail(
        row,
        topic.contract(),
        new TreeMap<>(layout.image().configs().configMapForResource(resource)),
        retention(name),
        mayWrite,
        viewer.may(ALTER_CONFIGS, TOPIC, name));
  }

  /** What Metadata and ListOffsets tell, for a user who may not see the replicas' own state. */
  Page<PartitionRow> partitions(String name, int requestedPage) {
    Page<PartitionFacts> page = Page.of(requireVisible(name).partitions(), requestedPage);
    Function<PartitionFacts, TopicPartition> id = one -> new TopicPartition(name, one.partition());
    Set<TopicPartition> ids = page.rows().stream().map(id).collect(Collectors.toSet());
    LogOffsets offsets = new LogOffsets(layout, calls);
    var starts = offsets.at(ids, ListOffsetsRequest.EARLIEST_TIMESTAMP);
    var ends = offsets.at(ids, ListOffsetsRequest.LATEST_TIMESTAMP);
    return page.withRows(
        page.rows().stream()
            .map(one -> new PartitionRow(one, starts.get(id.apply(one)), ends.get(id.apply(one))))
            .toList());
  }

  /** Checks the permission first, so that the error does not tell whether the topic exists. */
  private TopicLayout requireVisible(String name) {
    if (!viewer.mayDescribeCluster()) {
      viewer.require(DESCRIBE, TOPIC, name);
    }
    return layout.requireTopic(name);
  }

  private String retention(String topic) {
    String policy = layout.configOf(topic, TopicConfig.CLEANUP_POLICY_CONFIG);
    boolean deletes = policy.contains(TopicConfig.CLEANUP_POLICY_DELETE);
    long ms = Long.parseLong(layout.configOf(topic, TopicConfig.RETENTION_MS_CONFIG));
    long bytes = Long.parseLong(layout.configOf(topic, TopicConfig.RETENTION_BYTES_CONFIG));
    return (policy.contains(TopicConfig.CLEANUP_POLICY_COMPACT)
            ? "The latest record of each key is kept "
            : "Records are kept ")
        + (deletes && ms >= 0 ? "for " + age(ms) : "without a time limit")
        + (deletes && bytes >= 0 ? ", up to " + bytes + " bytes per partition." : ".")
        + (Boolean.parseBoolean(
                layout.configOf(topic, TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG))
            ? " Older records are only in the bucket."
            : "");
  }

  static String age(long ms) {
    for (TimeUnit unit :
        List.of(TimeUnit.DAYS, TimeUnit.HOURS, TimeUnit.MINUTES, TimeUnit.SECONDS)) {
      if (ms >= unit.toMillis(2)) {
        return ms / unit.toMillis(1) + " " + unit.name().toLowerCase(Locale.ROOT);
      }
    }
    return ms + " ms";
  }

  private List<Row> rows(List<TopicLayout> topics) {
    Set<String> configurable =
        viewer.allowed(DESCRIBE_CONFIGS, TOPIC, topics.stream().map(TopicLayout::name).toList());
    Map<String, Long> sizes = viewer.mayDescribeCluster() ? sizes(topics) : null;
    return topics.stream()
        .map(topic ->
            new Row(
                topic.counts(),
                sizes == null ? null : sizes.getOrDefault(topic.name(), 0L),
                configurable.contains(topic.name()) ? topic.rules() : null))
        .toList();
  }

  private Map<String, Long> sizes(List<TopicLayout> topics) {
    var request = new DescribeLogDirsRequestData();
    Set<Integer> brokers = new HashSet<>();
    for (TopicLayout topic : topics) {
      request
          .topics()
          .add(
              new DescribableLogDirTopic()
                  .setTopic(topic.name())
                  .setPartitions(
                      topic.partitions().stream().map(PartitionFacts::partition).toList()));
      topic.partitions().forEach(partition -> brokers.addAll(partition.replicas()));
    }
    Map<String, Long> sizes = new HashMap<>();
    for (var directory : calls.askAll(brokers, peer -> NodesPage.logDirs(peer, request))) {
      for (var topic : directory.topics()) {
        topic
            .partitions()
            .forEach(one -> sizes.merge(topic.name(), one.partitionSize(), Long::sum));
      }
    }
    return sizes;
  }
}
