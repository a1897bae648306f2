package dev.tidemark.client;

import static org.apache.kafka.common.IsolationLevel.READ_COMMITTED;
import static org.apache.kafka.common.IsolationLevel.READ_UNCOMMITTED;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;

/** Gets read points with ListOffsets, and keeps the newest of each partition. */
final class ReadPoints {
  private final Admin admin;
  private final TopicCache topics;
  private final boolean readCommitted;
  private final Map<TopicPartition, ReadPoint> newest = new ConcurrentHashMap<>();

  ReadPoints(Admin admin, TopicCache topics, boolean readCommitted) {
    this.readCommitted = readCommitted;
    this.admin = admin;
    this.topics = topics;
  }

  @Nullable ReadPoint cached(TopicPartition partition, Uuid topicId) {
    ReadPoint point = newest.get(partition);
    return point != null && point.topicId().equals(topicId) ? point : null;
  }

  /** Returns the read point that a read must reach, or null if its consistency level needs none. */
  @Nullable ReadPoint requiredBy(Consistency level, TopicPartition partition, Deadline deadline) {
    Duration bound = level.maxStaleness();
    if (bound == null) {
      return null;
    }
    ReadPoint point = cached(partition, topics.id(partition, deadline));
    return point != null && point.stalenessAt(deadline.start()).compareTo(bound) <= 0
        ? point
        : request(partition, deadline);
  }

  /** Returns a read point that was requested after this call started. */
  ReadPoint request(TopicPartition partition, Deadline deadline) {
    while (true) {
      Uuid topicId = topics.id(partition, deadline);
      Moment requestedAt = Moment.now();
      // In this order, the last stable offset cannot exceed the high watermark.
      ListOffsetsResultInfo readable =
          latestOffset(partition, readCommitted ? READ_COMMITTED : READ_UNCOMMITTED, deadline);
      ListOffsetsResultInfo latest =
          readCommitted ? latestOffset(partition, READ_UNCOMMITTED, deadline) : readable;
      if (topics.isCurrent(partition.topic(), topicId, deadline)
          && readable != null
          && latest != null
          && readable.leaderEpoch().equals(latest.leaderEpoch())) {
        int epoch = latest.leaderEpoch().orElse(-1); // a mirror without records has none
        ReadPoint point =
            new ReadPoint(topicId, epoch, latest.offset(), readable.offset(), requestedAt);
        // If a newer epoch is already known, this response came from a deposed leader, so retry.
        if (newest.merge(partition, point, ReadPoints::newer).sameEpoch(point)) {
          return point;
        }
      }
      deadline.backOff("the leader of " + partition);
    }
  }

  long logStartOffset(TopicPartition partition, Deadline deadline) {
    return list(partition, OffsetSpec.earliest(), READ_UNCOMMITTED, deadline).offset();
  }

  private @Nullable ListOffsetsResultInfo latestOffset(
      TopicPartition partition, IsolationLevel isolation, Deadline deadline) {
    try {
      return list(partition, OffsetSpec.latest(), isolation, deadline);
    } catch (UnknownTopicOrPartitionException e) {
      return null;
    }
  }

  private ListOffsetsResultInfo list(
      TopicPartition partition, OffsetSpec spec, IsolationLevel isolation, Deadline deadline) {
    return HedgedRequest.call(
        ms ->
            admin
                .listOffsets(
                    Map.of(partition, spec), new ListOffsetsOptions(isolation).timeoutMs(ms))
                .partitionResult(partition),
        deadline,
        "the leader of " + partition);
  }

  private static ReadPoint newer(ReadPoint a, ReadPoint b) {
    if (a.topicId().equals(b.topicId())
        && a.leaderEpoch() != b.leaderEpoch()
        && Math.min(a.leaderEpoch(), b.leaderEpoch()) >= 0) {
      return a.leaderEpoch() > b.leaderEpoch() ? a : b;
    }
    return a.requestedAt().monotonicNs() - b.requestedAt().monotonicNs() > 0 ? a : b;
  }
}
