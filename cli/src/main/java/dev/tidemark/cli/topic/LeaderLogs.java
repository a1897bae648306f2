package dev.tidemark.cli.topic;

import dev.tidemark.cli.cluster.Offsets;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.server.link.LeaderReports;
import dev.tidemark.server.survey.ClusterCalls;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeLogDirsOptions;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * The offsets and sizes of partitions at their leaders. A figure is null if its leader does not
 * respond in time or denies the request, because the rest of a description matters most then.
 */
final class LeaderLogs {
  private static final int TIMEOUT_MS = 3_000;

  private final Map<TopicPartition, Integer> leaders;
  private final Offsets starts;
  private final Offsets ends;
  private final Map<TopicPartition, Long> sizes = new HashMap<>();

  private final Map<TopicPartition, ReplicaStatus> tieredLeaders = new HashMap<>();

  /** Queries the partitions that have these leaders. */
  LeaderLogs(Admin admin, Map<TopicPartition, Integer> leaders) throws InterruptedException {
    this.leaders = leaders;
    this.starts = new Offsets(admin, leaders.keySet(), OffsetSpec.earliest(), TIMEOUT_MS);
    this.ends = new Offsets(admin, leaders.keySet(), OffsetSpec.latest(), TIMEOUT_MS);
    var options = new DescribeLogDirsOptions().timeoutMs(TIMEOUT_MS);
    for (var broker :
        admin.describeLogDirs(Set.copyOf(leaders.values()), options).descriptions().entrySet()) {
      try {
        AdminCommand.await(broker.getValue()).values().forEach(dir -> add(broker.getKey(), dir));
      } catch (CommandException e) {
        // This broker's sizes stay unknown.
      }
    }
  }

  /** Also asks where the records of these partitions are. That needs Describe on the cluster. */
  void queryTiers(ClusterCalls calls, List<TopicPartition> tiered) {
    try {
      tieredLeaders.putAll(LeaderReports.fetch(calls, tiered).leaders());
    } catch (IOException e) {
      // These figures stay unknown.
    }
  }

  private void add(Integer broker, LogDirDescription dir) {
    dir.replicaInfos()
        .forEach((partition, replica) -> {
          if (broker.equals(leaders.get(partition)) && !replica.isFuture()) {
            sizes.put(partition, replica.size());
          }
        });
  }

  /**
   * The figures of one partition; {@code endOffset} is the high watermark, and {@code sizeBytes} is
   * local.
   */
  record Figures(
      @Nullable Long startOffset,
      @Nullable Long endOffset,
      @Nullable Long sizeBytes,
      @Nullable ReplicaStatus tiered) {}

  Figures of(TopicPartition partition) throws InterruptedException {
    return new Figures(
        offset(starts, partition),
        offset(ends, partition),
        sizes.get(partition),
        tieredLeaders.get(partition));
  }

  private static @Nullable Long offset(Offsets offsets, TopicPartition partition)
      throws InterruptedException {
    try {
      return offsets.of(partition);
    } catch (CommandException e) {
      return null;
    }
  }
}
