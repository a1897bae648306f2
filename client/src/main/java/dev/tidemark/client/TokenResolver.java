package dev.tidemark.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.tidemark.client.PositionException.Reason;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/**
 * Turns one partition's acknowledgments into tokens. A token needs the leader epoch, which a
 * Produce response lacks. If the read points from before the send and after the acknowledgment have
 * the same epoch, that is the batch's epoch. Otherwise the record is read back and recognized by
 * its id header.
 *
 * <p>A leader without a lease may still acknowledge {@code acks=1} writes after it is deposed. So
 * after an election, such writes are read back until one of them shows that the producer has
 * reached the new leader.
 */
final class TokenResolver {
  static final String ID_HEADER = "tidemark.write.id";

  /**
   * An acknowledged write that has no token yet. If it has to be read back, it waits until {@code
   * deadline} to be committed.
   */
  record Acknowledged(
      String id,
      long offset,
      ReadPoint before,
      Deadline deadline,
      CompletableFuture<Token> token) {}

  private final TopicPartition partition;
  private final ClientConfig config;
  private final ReadPoints points;
  private final CursorPool cursors;
  private final Executor executor;
  private List<Acknowledged> queued = new ArrayList<>();
  private boolean running;

  /**
   * A read point from the latest leader that the producer is known to have reached. Only {@link
   * #drain} uses it.
   */
  private @Nullable ReadPoint reachedByProducer;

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

  void add(Acknowledged write) {
    if (enqueue(write)) {
      try {
        executor.execute(this::drain);
      } catch (RejectedExecutionException e) {
        for (var group = nextGroup(false); group != null; group = nextGroup(false)) {
          fail(group, new IllegalStateException("The client is closed.", e));
        }
      }
    }
  }

  /** Returns whether the caller has to start the drain. */
  private synchronized boolean enqueue(Acknowledged write) {
    queued.add(write);
    boolean wasRunning = running;
    running = true;
    return !wasRunning;
  }

  /** Returns the writes since the last call, or null to end the drain. */
  private synchronized @Nullable List<Acknowledged> nextGroup(boolean awaitsCommit) {
    List<Acknowledged> group = queued;
    queued = new ArrayList<>();
    running = awaitsCommit || !group.isEmpty();
    return running ? group : null;
  }

  /**
   * Resolves queued writes until none is left. A write that waits to be committed does not block
   * later writes, since a failover may have removed it.
   */
  private void drain() {
    List<Acknowledged> uncertain = new ArrayList<>();
    for (var group = nextGroup(false); group != null; group = nextGroup(!uncertain.isEmpty())) {
      try {
        Deadline deadline = config.deadline();
        if (group.isEmpty()) {
          deadline.backOff("a commit in " + partition);
        }
        ReadPoint after = points.request(partition, deadline);
        uncertain.addAll(resolveByEpoch(group, after));
        resolveByReading(uncertain, after, deadline);
      } catch (RuntimeException e) {
        fail(group, e);
        fail(uncertain, e);
      }
      uncertain.removeIf(write -> write.token().isDone());
    }
  }

  private void fail(List<Acknowledged> writes, RuntimeException cause) {
    KafkaException failure =
        new KafkaException(
            "The write to "
                + partition
                + " was acknowledged, but its token is unknown. "
                + cause.getMessage(),
            cause);
    writes.forEach(write -> write.token().completeExceptionally(failure));
  }

  /**
   * Completes the writes whose epoch follows from the read points, and returns the others, which
   * have to be read back.
   */
  private List<Acknowledged> resolveByEpoch(List<Acknowledged> group, ReadPoint after) {
    List<Acknowledged> uncertain = new ArrayList<>();
    for (Acknowledged write : group) {
      if (reachedByProducer == null) {
        reachedByProducer = write.before();
      }
      boolean mayBeFromDeposedLeader =
          config.acks().equals("1") && !reachedByProducer.sameEpoch(after);
      if (write.before().sameEpoch(after) && !mayBeFromDeposedLeader) {
        write
            .token()
            .complete(
                new Token(
                    after.topicId(), partition.partition(), write.offset(), after.leaderEpoch()));
      } else {
        uncertain.add(write);
      }
    }
    return uncertain;
  }

  /** Completes the writes whose offset is committed, and fails those that have timed out. */
  private void resolveByReading(List<Acknowledged> uncertain, ReadPoint after, Deadline deadline) {
    Map<String, Token> batch = Map.of();
    for (Acknowledged write : uncertain) {
      try {
        if (write.offset() < after.highWatermark()) {
          if (!batch.containsKey(write.id())) {
            batch = query(deadline, log -> readBack(log, write));
          }
          Token token = requireNonNull(batch.get(write.id()));
          if (token.topicId().equals(after.topicId())
              && token.leaderEpoch() == after.leaderEpoch()) {
            reachedByProducer = after;
          }
          write.token().complete(token);
        } else if (write.deadline().remainingMs() == 0) {
          throw query(deadline, log -> log.failure(Reason.POSITION_PENDING, write.offset(), null));
        }
      } catch (PositionException e) {
        write.token().completeExceptionally(e);
      }
    }
  }

  private <T> T query(Deadline deadline, Function<LeaderLog, T> query) {
    return LeaderLog.query(partition, points, cursors, deadline, query);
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
