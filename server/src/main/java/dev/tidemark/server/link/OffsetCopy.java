package dev.tidemark.server.link;

import static java.util.Objects.requireNonNull;

import dev.tidemark.link.MirrorPosition;
import dev.tidemark.link.MirrorStatus;
import dev.tidemark.link.OffsetSync;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.server.survey.ClusterCalls;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/** Copies a link's group offsets in passes, under the rules of {@link OffsetSync}. */
public final class OffsetCopy {
  private final OffsetSync rules;
  private final GroupOffsets source;
  private final GroupOffsets local;
  private final ClusterCalls calls;
  private List<TopicFacts> mirrors = List.of();
  private Set<String> groups = Set.of();
  private @Nullable TopicPartition awaited;

  public OffsetCopy(OffsetSync rules, Admin source, Admin local, ClusterCalls calls) {
    this.rules = rules;
    this.source = new GroupOffsets(source, TopicSync.SOURCE);
    this.local = new GroupOffsets(local, TopicSync.LOCAL);
    this.calls = calls;
  }

  /** Starts a pass by reading the source's offsets. */
  public void read(LinkConfig link, List<TopicFacts> running)
      throws IOException, InterruptedException {
    var offsets = source.read(source.groups(link.groups()), namesOf(running), false);
    rules.onRead(offsets, LeaderReports.nowMs());
    mirrors = running;
    groups = GroupOffsets.groupsOf(offsets);
  }

  private static Set<String> namesOf(List<TopicFacts> topics) {
    return topics.stream().map(TopicFacts::name).collect(Collectors.toSet());
  }

  /**
   * The offsets to commit; null while a mirror lacks records that they depend on.
   *
   * @param running the link's mirrors now, which may be fewer than at {@link #read}
   */
  public @Nullable Map<OffsetSync.Key, OffsetAndMetadata> due(List<TopicFacts> running)
      throws IOException, InterruptedException {
    if (groups.isEmpty()) {
      return Map.of();
    }
    // A mirror that was deleted and created again has other records than the offsets refer to.
    Set<Uuid> ids = mirrors.stream().map(TopicFacts::id).collect(Collectors.toSet());
    List<TopicFacts> same = running.stream().filter(one -> ids.contains(one.id())).toList();
    List<TopicPartition> partitions = TopicFacts.partitionsOf(same);
    LeaderReports reports = LeaderReports.fetch(calls, partitions);
    Map<TopicPartition, MirrorPosition> progress = new LinkedHashMap<>();
    for (TopicPartition partition : partitions) {
      MirrorStatus mirror = reports.mirror(partition);
      if (mirror == null || !mirror.hasStopped()) {
        progress.put(partition, reports.position(partition));
      }
    }
    awaited = rules.awaited(progress, reports.askedAtMs());
    return awaited != null
        ? null
        : rules.due(progress.keySet(), local.read(groups, namesOf(same), false));
  }

  /** Whether the last {@link #read} has found any offset. */
  boolean hasOffsets() {
    return !groups.isEmpty();
  }

  /** A partition for which the last call of {@link #due} had to wait. */
  public @Nullable TopicPartition awaited() {
    return awaited;
  }

  /** Ends the pass, and returns the failures by group. */
  public SortedMap<String, IOException> commit(Map<OffsetSync.Key, OffsetAndMetadata> due)
      throws InterruptedException {
    SortedMap<String, IOException> failures = local.commit(due);
    // A group with members here has moved, and must not be rewound once it is empty.
    rules.onCommitted(
        failures.keySet().stream()
            .filter(group -> !GroupOffsets.isActive(requireNonNull(failures.get(group))))
            .collect(Collectors.toSet()));
    return failures;
  }
}
