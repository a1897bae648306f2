package dev.tidemark.testkit.engine;

import dev.tidemark.env.InboundFrame;
import dev.tidemark.env.OutboundFrame;
import dev.tidemark.protocol.FetchedPartitionData;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.protocol.request.ReceivedRequest;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.FetchResponse;
import org.jspecify.annotations.Nullable;

/**
 * Holds replication of individual partitions on this node's followers. A held partition's data is
 * removed from the leader's Fetch response and stored. A release adds the stored data to a later
 * response; a step adds only its first batch. The leader resends nothing until the follower sends a
 * new fetch offset, so the fetch session needs no other change. Used on the data shard.
 */
final class HeldPartitions {
  /**
   * Caps a Fetch's wait time while a partition is held, because a release takes effect with the
   * next response.
   */
  static final int MAX_WAIT_MS = 20;

  private static final int LENGTH_BYTES = 4;

  private final Map<PartitionId, Held> held = new LinkedHashMap<>();

  /** The stored response data of one held partition. */
  private static final class Held {
    private @Nullable PartitionData kept;
    private @Nullable Session from;
    private boolean released;
    private int steps;

    void forget() {
      kept = null;
      from = null;
    }
  }

  void hold(PartitionId key) {
    held.computeIfAbsent(key, one -> new Held()).released = false;
  }

  void release(PartitionId key) {
    Held one = held.get(key);
    if (one != null) {
      one.released = true;
    }
    dropReleased();
  }

  boolean isHeld(PartitionId key) {
    Held one = held.get(key);
    return one != null && !one.released;
  }

  void releaseAll() {
    List.copyOf(held.keySet()).forEach(this::release);
  }

  /** Lets the next batch through; false when the partition is not held. */
  boolean step(PartitionId key) {
    Held one = held.get(key);
    if (one == null || one.released) {
      return false;
    }
    one.steps++;
    return true;
  }

  private void dropReleased() {
    held.values().removeIf(one -> one.released && one.kept == null);
  }

  Session newSession() {
    return new Session();
  }

  /** One connection to a leader, with one Fetch in flight at a time. */
  final class Session {
    private int fetchId = -1;
    private short version;

    /**
     * Returns the request to send. It is unchanged unless it is a Fetch while a partition is held.
     */
    OutboundFrame onRequest(OutboundFrame frame) {
      ByteBuffer bytes = ((OutboundFrame.Bytes) frame.parts().get(0)).buffer().duplicate();
      bytes.position(bytes.position() + LENGTH_BYTES);
      if (bytes.getShort(bytes.position()) != ApiKeys.FETCH.id) {
        return frame;
      }
      version = bytes.getShort(bytes.position() + Short.BYTES);
      fetchId = bytes.getInt(bytes.position() + 2 * Short.BYTES);
      if (held.isEmpty()) {
        return frame;
      }
      ReceivedRequest request = ReceivedRequest.parse(bytes);
      FetchRequestData fetch = (FetchRequestData) request.body().data();
      fetch
          .topics()
          .forEach(topic ->
              topic
                  .partitions()
                  .forEach(
                      one -> onFetchOffset(new PartitionId(topic.topicId(), one.partition()))));
      fetch.setMaxWaitMs(Math.min(MAX_WAIT_MS, fetch.maxWaitMs()));
      return Frames.of(request);
    }

    /**
     * Drops the stored data when the follower sends a fetch offset, since the leader then sends the
     * data again.
     */
    private void onFetchOffset(PartitionId key) {
      Held one = held.get(key);
      if (one != null) {
        one.forget();
        dropReleased();
      }
    }

    /** Returns the response to deliver. */
    InboundFrame onResponse(InboundFrame frame) {
      ByteBuffer bytes = frame.buffer().duplicate();
      if (held.isEmpty() || bytes.getInt(bytes.position()) != fetchId) {
        return frame;
      }
      var response = (FetchResponseData) Frames.response(ApiKeys.FETCH, version, bytes);
      keep(response);
      putBack(response);
      InboundFrame changed = Frames.inbound(ApiKeys.FETCH, version, fetchId, response);
      frame.release();
      return changed;
    }

    private void keep(FetchResponseData response) {
      for (FetchableTopicResponse topic : response.responses()) {
        List<PartitionData> others = new ArrayList<>();
        for (PartitionData data : topic.partitions()) {
          Held one = held.get(new PartitionId(topic.topicId(), data.partitionIndex()));
          if (one == null) {
            others.add(data);
          } else if (one.kept == null || FetchResponse.recordsSize(data) > 0) {
            one.kept = copy(data);
            one.from = this;
          } else {
            one.kept.setHighWatermark(data.highWatermark());
          }
        }
        topic.setPartitions(others);
      }
      response.responses().removeIf(topic -> topic.partitions().isEmpty());
    }

    private void putBack(FetchResponseData response) {
      held.forEach((key, one) -> {
        PartitionData kept = one.kept;
        if (kept == null || one.from != this) {
          return;
        }
        boolean steps = one.steps > 0 && FetchResponse.recordsSize(kept) > 0;
        if (one.released || steps) {
          add(response, key, one.released ? kept : firstBatch(kept));
          one.steps = Math.max(0, one.steps - 1);
          one.forget();
        }
      });
      dropReleased();
    }
  }

  private static void add(FetchResponseData response, PartitionId key, PartitionData data) {
    response
        .responses()
        .add(
            new FetchableTopicResponse()
                .setTopicId(key.topicId())
                .setPartitions(new ArrayList<>(List.of(data))));
  }

  /** Copies the records, because the frame's buffer is released. */
  private static PartitionData copy(PartitionData data) {
    ByteBuffer records = FetchedPartitionData.recordsOf(data);
    if (records != null) {
      ByteBuffer own = ByteBuffer.allocate(records.remaining()).put(records.duplicate()).flip();
      data.setRecords(MemoryRecords.readableRecords(own));
    }
    return data;
  }

  private static PartitionData firstBatch(PartitionData data) {
    ByteBuffer records = FetchedPartitionData.recordsOf(data);
    if (records != null) {
      int bytes = (int) new BatchHeader().wrap(records, records.position()).sizeInBytes();
      data.setRecords(MemoryRecords.readableRecords(records.slice(records.position(), bytes)));
    }
    return data;
  }
}
