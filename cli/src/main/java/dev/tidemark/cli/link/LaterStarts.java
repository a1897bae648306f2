package dev.tidemark.cli.link;

import static java.util.Objects.requireNonNull;

import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.manifest.Arrival;
import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.protocol.FetchedPartitionData;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.protocol.batch.EpochMarker;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.server.SystemClock;
import dev.tidemark.server.contract.PartitionFacts;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.link.LeaderReports;
import dev.tidemark.server.link.TopicFacts;
import dev.tidemark.server.survey.BatchFetch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;

/**
 * The partitions that have deleted records which their source still keeps.
 *
 * <p>A later start alone is no loss: the clusters check retention at different times, and end their
 * segments at different offsets. So only records within the source's retention count.
 *
 * @param lost those that lack such a record
 * @param unknown those for which the source does not tell when the records arrived
 */
record LaterStarts(List<TopicPartition> lost, List<TopicPartition> unknown) {
  /** A record that expires this soon counts as expired, since the clocks may differ. */
  private static final long MARGIN_MS = 60_000;

  private static final String ACTION = "compare the start offsets with";

  /** The offsets that only the source has. */
  private record Gap(TopicPartition partition, TopicFacts original, long start, long endExclusive) {
    long config(String key) {
      return Long.parseLong(original.configs().getOrDefault(key, "-1"));
    }

    boolean hasPolicy(String policy) {
      return original
          .configs()
          .getOrDefault(TopicConfig.CLEANUP_POLICY_CONFIG, "")
          .contains(policy);
    }

    /** Retention by size leaves at least the limit, unless compaction has run since. */
    boolean isOverSizeLimit(long keptBytes) {
      long limit = config(TopicConfig.RETENTION_BYTES_CONFIG);
      return hasPolicy(TopicConfig.CLEANUP_POLICY_DELETE)
          && limit >= 0
          && (keptBytes >= limit || hasPolicy(TopicConfig.CLEANUP_POLICY_COMPACT));
    }

    /** Records from before this time have expired; not positive if none has. */
    long cutoffMs(long nowMs) {
      long retentionMs = config(TopicConfig.RETENTION_MS_CONFIG);
      return hasPolicy(TopicConfig.CLEANUP_POLICY_DELETE) && retentionMs >= 0
          ? nowMs + MARGIN_MS - retentionMs
          : 0;
    }
  }

  /** {@code ends} are the offsets below which both clusters have had the same records. */
  static LaterStarts find(
      Site local, Site source, List<TopicFacts> originals, Map<TopicPartition, Long> ends)
      throws IOException, InterruptedException {
    long nowMs = SystemClock.INSTANCE.wallMs();
    LaterStarts found = new LaterStarts(new ArrayList<>(), new ArrayList<>());
    List<Gap> gaps = gaps(local, source, originals, ends);
    Map<TopicPartition, OffsetSpec> cutoffs = new HashMap<>();
    gaps.stream()
        .filter(gap -> gap.cutoffMs(nowMs) > 0)
        .forEach(gap -> cutoffs.put(gap.partition, OffsetSpec.forTimestamp(gap.cutoffMs(nowMs))));
    Map<TopicPartition, Long> firstUnexpired = source.listOffsets(ACTION, cutoffs);
    List<Gap> old = new ArrayList<>();
    for (Gap gap : gaps) {
      long offset = firstUnexpired.getOrDefault(gap.partition, gap.start);
      if (offset >= 0 && offset < gap.endExclusive) {
        found.lost.add(gap.partition);
      } else if (!LogConfig.BY_RECORD.equals(
          gap.original.configs().get(LogConfig.RETENTION_TIME))) {
        old.add(gap);
      }
    }
    if (!old.isEmpty() && source.calls().isTidemark()) {
      found.addByArrival(source, old, nowMs);
    }
    return found;
  }

  private static List<Gap> gaps(
      Site local, Site source, List<TopicFacts> originals, Map<TopicPartition, Long> ends)
      throws IOException, InterruptedException {
    // In this order, a deletion that a mirror follows meanwhile leaves no gap.
    LeaderReports reports = LeaderReports.fetch(local.calls(), List.copyOf(ends.keySet()));
    Map<TopicPartition, OffsetSpec> trimmed = new HashMap<>();
    Map<TopicPartition, Long> sizes = new HashMap<>();
    for (TopicPartition partition : ends.keySet()) {
      ReplicaStatus leader = reports.leaders().get(partition);
      if (leader == null) {
        throw new IOException("%s has no leader in %s".formatted(partition, local.side()));
      }
      sizes.put(partition, leader.sizeBytes());
      if (leader.clientStartOffset() > 0) {
        trimmed.put(partition, OffsetSpec.earliest());
      }
    }
    reports.addHistoryTo(sizes);
    trimmed.keySet().retainAll(Set.copyOf(TopicFacts.partitionsOf(originals)));
    Map<TopicPartition, Long> starts = source.listOffsets(ACTION, trimmed);
    List<Gap> gaps = new ArrayList<>();
    for (TopicFacts original : originals) {
      for (TopicPartition key : original.topicPartitions()) {
        Long start = starts.get(key);
        if (start != null) {
          long ownStart = requireNonNull(reports.leaders().get(key)).clientStartOffset();
          Gap gap = new Gap(key, original, start, Math.min(ownStart, ends.getOrDefault(key, 0L)));
          if (start < gap.endExclusive && !gap.isOverSizeLimit(sizes.getOrDefault(key, 0L))) {
            gaps.add(gap);
          }
        }
      }
    }
    return gaps;
  }

  private void addByArrival(Site source, List<Gap> gaps, long nowMs) throws IOException {
    Map<TopicPartition, PartitionFacts> partitions =
        source.calls().partitions(gaps.stream().map(gap -> gap.partition.topic()).toList());
    Map<Integer, Node> brokers = new HashMap<>();
    source.calls().brokers().forEach(broker -> brokers.put(broker.id(), broker));
    for (Gap gap : gaps) {
      PartitionFacts facts = partitions.get(gap.partition);
      Node leader = facts == null ? null : brokers.get(facts.leader());
      if (leader == null) {
        throw new IOException("%s has no leader in %s".formatted(gap.partition, source.side()));
      }
      try {
        // The last offset arrived last, but may be a marker's, or compacted away.
        for (long offset : new long[] {gap.endExclusive - 1, gap.start}) {
          PartitionData data =
              BatchFetch.firstWithArrival(source.calls().caller(), leader, gap.partition, offset);
          if (addByFirstBatch(gap, data, gap.cutoffMs(nowMs))) {
            break;
          }
        }
      } catch (IOException e) {
        if (!(e.getCause() instanceof AuthorizationException)) {
          throw e;
        }
        unknown.add(gap.partition);
      }
    }
  }

  /** Returns false if the response has no record of the gap. */
  private boolean addByFirstBatch(Gap gap, PartitionData data, long cutoffMs) {
    ByteBuffer records = FetchedPartitionData.recordsOf(data);
    if (records == null) {
      return false;
    }
    BatchHeader batch = new BatchHeader().wrap(records, records.position());
    if (batch.baseOffset() >= gap.endExclusive || EpochMarker.is(batch)) {
      return false;
    }
    // Release 0.4.0 sends no field, and goes by timestamps. An empty field stands for just now.
    if (PrivateField.ARRIVALS.isIn(data)) {
      List<Arrival> ranges = Arrival.readAll(PrivateField.ARRIVALS.entriesIn(data));
      Arrival range =
          ranges.isEmpty()
              ? new Arrival(0, data.highWatermark(), -1, SystemClock.INSTANCE.wallMs())
              : ranges.getLast();
      if (range.timeMs() < cutoffMs) {
        return true;
      }
      // A range has the time of its last record, which the mirror may have. Its others can be a
      // segment.ms older, so only a timestamp from before that suggests a backfill.
      if (range.endOffset() <= gap.endExclusive) {
        lost.add(gap.partition);
      } else if (range.timeMs() - batch.maxTimestampMs()
          > gap.config(TopicConfig.SEGMENT_MS_CONFIG)) {
        unknown.add(gap.partition);
      }
    }
    return true;
  }

  static String clause(List<TopicPartition> partitions, String verb) {
    return "%s has deleted records that %s within their retention at the source"
        .formatted(Phrases.firstAndCount(partitions), verb);
  }
}
