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
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;

/** Gets read points with ListOffsets, and keeps the newest of each partition. */
final class ReadPoints {
  private final Admin admin;
  private final TopicCache topics;
  private final boolean readCommitted;
  private final boolean awaitsTransactions;
  private final Map<TopicPartition, ReadPoint> newest = new ConcurrentHashMap<>();

  ReadPoints(Admin admin, TopicCache topics, boolean readCommitted, boolean awaitsTransactions) {
    this.readCommitted = readCommitted;
    this.awaitsTransactions = awaitsTransactions;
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
    if (point == null || point.stalenessAt(deadline.start()).compareTo(bound) > 0) {
      point = request(partition, deadline);
    }
    return provesFreshness(point) ? point : afterOpenTransactions(point, partition, deadline);
  }

  /** Whether a read up to the point's readable end includes all that a staleness bound promises. */
  boolean provesFreshness(ReadPoint point) {
    return !awaitsTransactions || point.readableEnd() >= point.highWatermark();
  }

  /**
   * Waits until all below the point's high watermark is readable. Later transactions may be open.
   */
  private ReadPoint afterOpenTransactions(
      ReadPoint point, TopicPartition partition, Deadline deadline) {
    ReadPoint now = point;
    try {
      while (now.readableEnd() < Math.min(point.highWatermark(), now.highWatermark())) {
        deadline.backOff("a transaction");
        now = request(partition, deadline);
      }
    } catch (TimeoutException e) {
      throw new TimeoutException(
          "Timed out after %d ms waiting for the open transaction at offset %d of %s. See 'tidemark transaction list', or set isolation.level=read_committed to read only up to it."
              .formatted(deadline.timeout().toMillis(), now.readableEnd(), partition),
          e);
    }
    return new ReadPoint(
        now.topicId(),
        now.leaderEpoch(),
        now.readableEnd(),
        now.readableEnd(),
        point.requestedAt());
  }

  /** Returns a read point that was requested after this call started. */
  ReadPoint request(TopicPartition partition, Deadline deadline) {
    while (true) {
      Uuid topicId = topics.id(partition, deadline);
      Moment requestedAt = Moment.now();
      // In this order, only an open transaction keeps the second below the first.
      ListOffsetsResultInfo latest = latestOffset(partition, READ_UNCOMMITTED, deadline);
      ListOffsetsResultInfo readable =
          readCommitted ? latestOffset(partition, READ_COMMITTED, deadline) : latest;
      if (topics.isCurrent(partition.topic(), topicId, deadline)
          && readable != null
          && latest != null
          && readable.leaderEpoch().equals(latest.leaderEpoch())) {
        int epoch = latest.leaderEpoch().orElse(-1); // a mirror without records has none
        ReadPoint point =
            new ReadPoint(
                topicId,
                epoch,
                latest.offset(),
                Math.min(readable.offset(), latest.offset()),
                requestedAt);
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
