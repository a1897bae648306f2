package dev.tidemark.server.dashboard;

import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.resource.ResourceType.TOPIC;

import dev.tidemark.server.http.Viewer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.jspecify.annotations.Nullable;

/**
 * The lag of some groups in all partitions of their topics. Without a committed offset, the whole
 * log counts as unread. Topics that the user may not describe are left out.
 */
final class GroupLag {
  private final ClusterLayout layout;
  private final Set<String> visible;
  private final Map<TopicPartition, Long> startOffsets;
  private final Map<TopicPartition, Long> endOffsets;

  /** {@code endOffset} and {@code lag} are null if the partition's leader did not respond. */
  record Row(
      String topic,
      int partition,
      @Nullable Long committed,
      @Nullable Long endOffset,
      @Nullable Long lag,
      @Nullable String memberId) {}

  /** Blocks while it asks the leaders for their offsets. */
  GroupLag(ClusterLayout layout, BrokerCalls calls, Viewer viewer, List<GroupDescription> groups) {
    this.layout = layout;
    visible =
        viewer.allowed(
            DESCRIBE,
            TOPIC,
            groups.stream().flatMap(GroupDescription::topics).collect(Collectors.toSet()));
    Set<TopicPartition> partitions =
        visible.stream().flatMap(layout::partitionsOf).collect(Collectors.toSet());
    LogOffsets offsets = new LogOffsets(layout, calls);
    startOffsets = offsets.at(partitions, ListOffsetsRequest.EARLIEST_TIMESTAMP);
    endOffsets = offsets.at(partitions, ListOffsetsRequest.LATEST_TIMESTAMP);
  }

  List<String> topics(GroupDescription group) {
    return group.topics().filter(visible::contains).toList();
  }

  int countVisible(List<TopicPartition> partitions) {
    return (int) partitions.stream().filter(one -> visible.contains(one.topic())).count();
  }

  List<Row> rows(GroupDescription group) {
    Map<TopicPartition, String> owners = new HashMap<>();
    group
        .members()
        .forEach(member -> member.assignment().forEach(one -> owners.put(one, member.id())));
    return topics(group).stream()
        .flatMap(layout::partitionsOf)
        .map(one -> row(one, group, owners.get(one)))
        .toList();
  }

  private Row row(TopicPartition partition, GroupDescription group, @Nullable String memberId) {
    Long committed = group.committed().get(partition);
    Long start = startOffsets.get(partition);
    Long end = endOffsets.get(partition);
    Long lag =
        start == null || end == null
            ? null
            : Math.max(0, end - Objects.requireNonNullElse(committed, start));
    if (group.protocol().equals("share")) {
      lag = group.shareLags().get(partition);
    }
    return new Row(partition.topic(), partition.partition(), committed, end, lag, memberId);
  }

  /** Returns null if there is no partition, or if the lag of one is unknown. */
  static @Nullable Long total(List<Row> rows) {
    long total = 0;
    for (Row row : rows) {
      if (row.lag() == null) {
        return null;
      }
      total += row.lag();
    }
    return rows.isEmpty() ? null : total;
  }
}
