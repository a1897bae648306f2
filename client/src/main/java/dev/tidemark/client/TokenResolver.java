package dev.tidemark.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.client.PositionException.Reason;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.header.Header;

/**
 * Turns one partition's acknowledgements into tokens. A Produce response has no leader epoch. If
 * read points from before the send and after the acknowledgement have the same epoch, that is the
 * batch's. Otherwise the record is read back and recognized by its id header.
 */
final class TokenResolver {
  static final String ID_HEADER = "tidemark.write.id";

  record Acknowledged(String id, long offset, ReadPoint before, CompletableFuture<Token> token) {}

  private final TopicPartition partition;
  private final ClientConfig config;
  private final ReadPoints points;
  private final CursorPool cursors;
  private final Executor executor;
  private List<Acknowledged> queued = new ArrayList<>();
  private boolean running;

  TokenResolver(
      TopicPartition partition,
      ClientConfig config,
      ReadPoints points,
      CursorPool cursors,
      Executor executor) {
    this.partition = partition;
    this.config = config;
    this.points = points;
    this.cursors = cursors;
    this.executor = executor;
  }

  synchronized void add(Acknowledged write) {
    queued.add(write);
    if (!running) {
      running = true;
      executor.execute(this::drain);
    }
  }

  private synchronized List<Acknowledged> nextGroup() {
    List<Acknowledged> group = queued;
    queued = new ArrayList<>();
    running = !group.isEmpty();
    return group;
  }

  private void drain() {
    for (List<Acknowledged> group = nextGroup(); !group.isEmpty(); group = nextGroup()) {
      try {
        resolve(group);
      } catch (RuntimeException e) {
        KafkaException failure =
            new KafkaException(
                "The write to "
                    + partition
                    + " was acknowledged, but its token is unknown. "
                    + e.getMessage(),
                e);
        group.forEach(write -> write.token().completeExceptionally(failure));
      }
    }
  }

  private void resolve(List<Acknowledged> group) {
    Deadline deadline = config.deadline();
    ReadPoint after = points.request(partition, deadline);
    List<Acknowledged> uncertain = new ArrayList<>();
    for (Acknowledged write : group) {
      if (write.before().sameEpoch(after)) {
        write
            .token()
            .complete(
                new Token(
                    after.topicId(), partition.partition(), write.offset(), after.leaderEpoch()));
      } else {
        uncertain.add(write);
      }
    }
    Map<String, Token> batch = Map.of();
    for (Acknowledged write : uncertain) {
      try {
        if (!batch.containsKey(write.id())) {
          batch =
              LeaderLog.query(partition, points, cursors, deadline, log -> readBack(log, write));
        }
        write.token().complete(batch.get(write.id()));
      } catch (PositionException e) {
        write.token().completeExceptionally(e);
      }
    }
  }

  /** Returns the tokens of the write and of the rest of its batch, by id. */
  private Map<String, Token> readBack(LeaderLog log, Acknowledged write) {
    Uuid topicId = log.point().topicId();
    if (write.offset() >= log.point().highWatermark()) {
      throw log.failure(Reason.POSITION_PENDING, write.offset(), null);
    }
    Page batch = log.batchAt(write.offset());
    Map<String, Token> tokens = new HashMap<>();
    if (batch != null) {
      for (ConsumerRecord<byte[], byte[]> record : batch.records()) {
        Header id = record.headers().lastHeader(ID_HEADER);
        if (id != null && id.value() != null) {
          tokens.put(
              new String(id.value(), UTF_8),
              new Token(
                  topicId, partition.partition(), record.offset(), batch.last().leaderEpoch()));
        }
      }
    }
    if (tokens.containsKey(write.id())) {
      return tokens;
    }
    throw topicId.equals(write.before().topicId())
        ? log.mismatch(batch, write.offset(), null)
        : log.failure(Reason.TOPIC_REPLACED, write.offset(), null);
  }
}
