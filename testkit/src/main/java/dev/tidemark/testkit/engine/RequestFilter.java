package dev.tidemark.testkit.engine;

import dev.tidemark.env.InboundFrame;
import dev.tidemark.env.OutboundFrame;
import dev.tidemark.protocol.request.ReceivedRequest;
import dev.tidemark.testkit.spi.ReplicationHold;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/**
 * Removes fetch offsets and ISR changes from this node's requests while a {@link ReplicationHold}
 * lasts. The requests themselves are still sent, since other requests wait behind them on the same
 * connection. Used on the data shard.
 *
 * <p>A removed ISR change gets no result, so the leader proposes it again. A follower sends each
 * fetch offset only once per fetch session, so the offset is stored and added to the first Fetch
 * after the hold. Until then the leader responds from the previous offset, and the batches that the
 * follower already has are removed from those responses.
 */
final class RequestFilter {
  private List<ReplicationHold> holds = List.of();
  private TopicNames names = TopicNames.NONE;

  void set(List<ReplicationHold> all, TopicNames topicNames) {
    holds = all;
    names = topicNames;
  }

  Session newSession() {
    return new Session();
  }

  private List<ReplicationHold> holdsOf(PartitionId key, FetchPartition position) {
    return holds.stream()
        .filter(one ->
            one instanceof ReplicationHold.OfHighWatermark hold
                && hold.topic().equals(names.of(key.topicId()))
                && hold.partition() == key.partition()
                && hold.leaderEpoch() == position.currentLeaderEpoch()
                && hold.endOffset() < position.fetchOffset())
        .toList();
  }

  /** Counts an occurrence for each of these holds. Returns false if there are none. */
  private static boolean countHolds(List<ReplicationHold> matching) {
    matching.forEach(hold -> hold.times().incrementAndGet());
    return !matching.isEmpty();
  }

  /** One connection to another node, with one Fetch in flight at a time. */
  final class Session {
    private final Map<PartitionId, FetchPartition> withheld = new LinkedHashMap<>();
    private int fetchId = -1;
    private short version;

    /** Returns the request to send. */
    OutboundFrame onRequest(OutboundFrame frame) {
      if (holds.isEmpty() && withheld.isEmpty()) {
        return frame;
      }
      if (!Frames.isApi(frame, ApiKeys.FETCH) && !Frames.isApi(frame, ApiKeys.ALTER_PARTITION)) {
        return frame;
      }
      ReceivedRequest request = ReceivedRequest.parse(Frames.body(frame));
      if (request.body().data() instanceof FetchRequestData fetch) {
        fetchId = request.header().correlationId();
        version = request.header().apiVersion();
        withhold(fetch);
        putBack(fetch);
      } else if (countHolds(
          holds.stream().filter(one -> one instanceof ReplicationHold.OfIsrChanges).toList())) {
        ((AlterPartitionRequestData) request.body().data()).topics().clear();
      }
      frame.release();
      return Frames.of(request);
    }

    private void withhold(FetchRequestData fetch) {
      if (fetch.sessionEpoch() <= 0) {
        withheld.clear(); // a new session sends all fetch offsets again
      }
      for (var topic : fetch.forgottenTopicsData()) {
        topic.partitions().forEach(one -> withheld.remove(new PartitionId(topic.topicId(), one)));
      }
      for (FetchTopic topic : fetch.topics()) {
        topic.setPartitions(
            topic.partitions().stream()
                .flatMap(one ->
                    Stream.ofNullable(
                        passed(new PartitionId(topic.topicId(), one.partition()), one)))
                .toList());
      }
      fetch.topics().removeIf(topic -> topic.partitions().isEmpty());
    }

    /** Returns what the leader gets in place of a position, if anything. */
    private @Nullable FetchPartition passed(PartitionId key, FetchPartition position) {
      List<ReplicationHold> matching = holdsOf(key, position);
      if (!countHolds(matching)) {
        withheld.remove(key);
        return position;
      }
      // The session may lack the partition: it is new, or the follower has paused while it synced.
      long heldOffset =
          matching.stream()
              .mapToLong(one -> ((ReplicationHold.OfHighWatermark) one).endOffset())
              .min()
              .orElseThrow();
      return withheld.put(key, position) == null
          ? position.duplicate().setFetchOffset(heldOffset)
          : null;
    }

    private void putBack(FetchRequestData fetch) {
      new LinkedHashMap<>(withheld)
          .forEach((key, position) -> {
            if (holdsOf(key, position).isEmpty()) {
              withheld.remove(key);
              fetch
                  .topics()
                  .add(new FetchTopic().setTopicId(key.topicId()).setPartitions(List.of(position)));
            } else {
              fetch.setMaxWaitMs(Math.min(HeldPartitions.MAX_WAIT_MS, fetch.maxWaitMs()));
            }
          });
    }

    /** Returns the response to deliver. */
    InboundFrame onResponse(InboundFrame frame) {
      if (withheld.isEmpty() || frame.buffer().getInt(frame.buffer().position()) != fetchId) {
        return frame;
      }
      var response =
          (FetchResponseData) Frames.response(ApiKeys.FETCH, version, frame.buffer().duplicate());
      for (var topic : response.responses()) {
        for (var data : topic.partitions()) {
          FetchPartition position =
              withheld.get(new PartitionId(topic.topicId(), data.partitionIndex()));
          if (position != null && data.records() instanceof MemoryRecords records) {
            data.setRecords(from(position.fetchOffset(), records));
          }
        }
      }
      InboundFrame changed = Frames.inbound(ApiKeys.FETCH, version, fetchId, response);
      frame.release();
      return changed;
    }
  }

  private static MemoryRecords from(long startOffset, MemoryRecords records) {
    ByteBuffer rest = records.buffer();
    for (RecordBatch batch : records.batches()) {
      if (batch.lastOffset() < startOffset) {
        rest.position(rest.position() + batch.sizeInBytes());
      }
    }
    return MemoryRecords.readableRecords(rest.slice());
  }
}
