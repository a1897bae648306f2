package dev.tidemark.testkit.engine;

import dev.tidemark.env.InboundFrame;
import dev.tidemark.env.OutboundFrame;
import dev.tidemark.protocol.ReceivedRequest;
import dev.tidemark.testkit.spi.ReplicationHold;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * What this node keeps from others while a {@link ReplicationHold} lasts. Requests still go out,
 * since others wait behind them on the same connection; only the news is taken out. Used on the
 * data shard.
 *
 * <p>A proposed ISR that is taken out gets no answer, so the leader proposes it again. A follower's
 * position is told only once in a fetch session, so it is kept and put into the first fetch after
 * the hold. Until then the leader answers from the position before, and what the follower has
 * already is cut from these answers.
 */
final class WithheldNews {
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
        .filter(
            one ->
                one instanceof ReplicationHold.OfHighWatermark hold
                    && hold.topic().equals(names.of(key.topicId()))
                    && hold.partition() == key.partition()
                    && hold.leaderEpoch() == position.currentLeaderEpoch()
                    && hold.endOffset() < position.fetchOffset())
        .toList();
  }

  /** Counts for each of them that it has happened; false without any. */
  private static boolean happen(List<ReplicationHold> met) {
    met.forEach(hold -> hold.times().incrementAndGet());
    return !met.isEmpty();
  }

  /** One connection to another node, on which one fetch is under way at a time. */
  final class Session {
    private final Map<PartitionId, FetchPartition> untold = new LinkedHashMap<>();
    private int fetchId = -1;
    private short version;

    /** The request to send. */
    OutboundFrame onRequest(OutboundFrame frame) {
      if (holds.isEmpty() && untold.isEmpty()) {
        return frame;
      }
      if (!Frames.asks(frame, ApiKeys.FETCH) && !Frames.asks(frame, ApiKeys.ALTER_PARTITION)) {
        return frame;
      }
      ReceivedRequest request = ReceivedRequest.parse(Frames.body(frame));
      if (request.body().data() instanceof FetchRequestData fetch) {
        fetchId = request.header().correlationId();
        version = request.header().apiVersion();
        takeOut(fetch);
        putBack(fetch);
      } else if (happen(
          holds.stream().filter(one -> one instanceof ReplicationHold.OfIsrChanges).toList())) {
        ((AlterPartitionRequestData) request.body().data()).topics().clear();
      }
      frame.release();
      return Frames.of(request);
    }

    private void takeOut(FetchRequestData fetch) {
      if (fetch.sessionEpoch() <= 0) {
        untold.clear(); // a new session, in which all is told anew
      }
      for (var topic : fetch.forgottenTopicsData()) {
        topic.partitions().forEach(one -> untold.remove(new PartitionId(topic.topicId(), one)));
      }
      for (FetchTopic topic : fetch.topics()) {
        topic
            .partitions()
            .removeIf(one -> keep(new PartitionId(topic.topicId(), one.partition()), one));
      }
      fetch.topics().removeIf(topic -> topic.partitions().isEmpty());
    }

    private boolean keep(PartitionId key, FetchPartition position) {
      if (happen(holdsOf(key, position))) {
        untold.put(key, position);
        return true;
      }
      untold.remove(key);
      return false;
    }

    private void putBack(FetchRequestData fetch) {
      new LinkedHashMap<>(untold)
          .forEach(
              (key, position) -> {
                if (holdsOf(key, position).isEmpty()) {
                  untold.remove(key);
                  fetch
                      .topics()
                      .add(
                          new FetchTopic()
                              .setTopicId(key.topicId())
                              .setPartitions(List.of(position)));
                } else {
                  fetch.setMaxWaitMs(Math.min(HeldPartitions.MAX_WAIT_MS, fetch.maxWaitMs()));
                }
              });
    }

    /** The answer to hand on. */
    InboundFrame onAnswer(InboundFrame frame) {
      if (untold.isEmpty() || frame.buffer().getInt(frame.buffer().position()) != fetchId) {
        return frame;
      }
      var answer =
          (FetchResponseData) Frames.response(ApiKeys.FETCH, version, frame.buffer().duplicate());
      for (var topic : answer.responses()) {
        for (var data : topic.partitions()) {
          FetchPartition position =
              untold.get(new PartitionId(topic.topicId(), data.partitionIndex()));
          if (position != null && data.records() instanceof MemoryRecords records) {
            data.setRecords(from(position.fetchOffset(), records));
          }
        }
      }
      InboundFrame changed = Frames.arrived(ApiKeys.FETCH, version, fetchId, answer);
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
