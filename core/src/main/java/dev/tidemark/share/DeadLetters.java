package dev.tidemark.share;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Probe;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.Prefetch;
import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.tier.ClientLog;
import dev.tidemark.tier.HistoryException;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.server.share.dlq.ShareGroupDLQManager;
import org.apache.kafka.server.share.dlq.ShareGroupDLQRecordParameter;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the dead letters of one share partition, a batch at a time. Their records count as
 * finished only afterwards, so each letter is written at least once. A write is repeated while its
 * error can pass. After any other error, a record that has reached its delivery limit is
 * {@linkplain Returns returned}, and the letter of a rejected one is set aside for a later attempt.
 * Unless the broker {@linkplain ShareSettings#keepsFailed keeps failed records}, both are dropped,
 * as in Kafka.
 */
final class DeadLetters implements ShareGroupDLQManager {
  private static final Logger LOG = LoggerFactory.getLogger(DeadLetters.class);
  static final String NO_COPIES =
      "a letter would lack the record. Unset the group's errors.deadletterqueue.copy.record.enable";

  private static final ApiError TOO_LARGE =
      new ApiError(
          Errors.MESSAGE_TOO_LARGE,
          "the uncompressed record is larger than the queue's max.message.bytes");
  private static final int MAX_BATCH_LETTERS = 500;
  private static final long WARNING_INTERVAL_MS = 60_000;

  /** Ordinary failovers pass within this many attempts, and are not logged. */
  private static final int SILENT_FAILURES = 30;

  /** Receives the records past their delivery limit that no letter will finish. */
  interface Returns {
    void onReturned(long offset, String problem);
  }

  /** A range of letters, whose future completes once all are written or dropped. */
  private static final class Order {
    private final ShareGroupDLQRecordParameter range;
    private final CompletableFuture<Void> future = new CompletableFuture<>();
    private long remaining;

    Order(ShareGroupDLQRecordParameter range) {
      this.range = range;
      this.remaining = range.lastOffset() - range.firstOffset() + 1;
    }

    boolean isRejected() {
      return !range.cause().equals(Optional.of(DELIVERY_COUNT_EXCEEDED));
    }
  }

  /** Consecutive letters of one order. */
  private record Part(Order order, long firstOffset, long count) {}

  /** The letters that wait after a failure, and the first of them. */
  record Waiting(long offset, long count, int deliveries, boolean isRejected, String problem) {}

  private final PartitionEvents events;
  private final PartitionLeader leader;
  private final PartitionLog log;
  private final Supplier<ShareSettings> settings;
  private final Returns returns;
  private final ArrayDeque<Part> queue = new ArrayDeque<>();
  private final ArrayDeque<Part> setAside = new ArrayDeque<>();
  private String setAsideProblem = "";
  private int setAsideRounds;
  private long retryMs = Long.MAX_VALUE;

  /** Why the first letters of the queue have been failing for long; otherwise null. */
  private @Nullable String delay;

  private boolean busy;
  private long nextWarningMs = Long.MIN_VALUE;

  DeadLetters(
      PartitionEvents events,
      PartitionLeader leader,
      Supplier<ShareSettings> settings,
      Returns returns) {
    this.events = events;
    this.leader = leader;
    this.log = leader.log();
    this.settings = settings;
    this.returns = returns;
  }

  /** Only queues the letters; see {@link #flush}. */
  @Override
  public CompletableFuture<Void> enqueue(ShareGroupDLQRecordParameter range) {
    Order order = new Order(range);
    queue.add(new Part(order, range.firstOffset(), order.remaining));
    return order.future;
  }

  /** Letters that are set aside do not count: they are stored, and the next load resumes them. */
  boolean isIdle() {
    return queue.isEmpty();
  }

  boolean isStuck() {
    return !setAside.isEmpty() || delay != null;
  }

  /** Returns null unless it {@link #isStuck}. */
  @Nullable Waiting waiting() {
    if (!setAside.isEmpty()) {
      return waitingIn(setAside, setAsideProblem);
    }
    return delay == null ? null : waitingIn(queue, delay);
  }

  private static Waiting waitingIn(ArrayDeque<Part> parts, String problem) {
    Part first = parts.element();
    return new Waiting(
        first.firstOffset,
        parts.stream().mapToLong(Part::count).sum(),
        first.order.range.deliveryCount().orElseThrow(),
        first.order.isRejected(),
        problem);
  }

  /** When {@link #resume} has work, in application time; {@code Long.MAX_VALUE} for never. */
  long retryMs() {
    return retryMs;
  }

  /** Queues the letters that were set aside, once their pause is over. */
  void resume() {
    if (events.applicationMs() >= retryMs) {
      retryMs = Long.MAX_VALUE;
      queue.addAll(setAside);
      setAside.clear();
    }
  }

  /** Starts a write if there are letters and none is in flight. */
  void flush() {
    if (!busy && !queue.isEmpty()) {
      busy = true;
      attempt(MAX_BATCH_LETTERS, settings.get().copiesRecords(), 0);
    }
  }

  private void attempt(int maxLetters, boolean copies, int failures) {
    long offset = queue.element().firstOffset;
    if (copies) {
      Prefetch.before(
          log,
          offset,
          1,
          events.context().shard().background(),
          () -> events.run(() -> copyFrom(offset, maxLetters, failures)));
    } else {
      build(take(maxLetters, Long.MAX_VALUE), MemoryRecords.EMPTY, false, failures);
    }
  }

  private void copyFrom(long offset, int maxLetters, int failures) {
    MemoryRecords source;
    try {
      ClientLog all = events.context().partitions().clientLog(leader);
      source =
          MemoryRecords.readableRecords(
              all.verifiedBatches(
                  all.read(Math.max(offset, all.startOffset()), 1, true, log.logEndOffset())));
    } catch (HistoryException e) {
      Runnable _ =
          e.whenWorthRetrying(() -> events.run(() -> copyFrom(offset, maxLetters, failures)));
      return;
    } catch (LogOffsetOutOfRangeException e) {
      source = MemoryRecords.EMPTY;
    } catch (IOException e) {
      delay(String.valueOf(e.getMessage()));
      events.retry(failures, () -> attempt(maxLetters, true, failures + 1));
      return;
    }
    build(
        take(
            maxLetters,
            source.sizeInBytes() == 0 ? Long.MAX_VALUE : source.firstBatch().nextOffset()),
        source,
        true,
        failures);
  }

  /** The first letters, as long as their offsets ascend and are below the given one. */
  private List<DeadLetter> take(int maxLetters, long endOffsetExclusive) {
    List<DeadLetter> letters = new ArrayList<>();
    long previous = -1;
    for (Part one : queue) {
      for (long offset = one.firstOffset; offset < one.firstOffset + one.count; offset++) {
        if (letters.size() == maxLetters || offset <= previous || offset >= endOffsetExclusive) {
          return letters;
        }
        letters.add(new DeadLetter(one.order.range, offset));
        previous = offset;
      }
    }
    return letters;
  }

  private void build(List<DeadLetter> letters, MemoryRecords source, boolean copies, int failures) {
    String topic = settings.get().deadLetterTopic();
    events.<Integer>callServices(
        (services, done) -> done.accept(services.deadLetters().maxMessageBytes(topic)),
        maxBytes -> build(letters, source, maxBytes, copies, failures));
  }

  private void build(
      List<DeadLetter> letters, MemoryRecords source, int maxBytes, boolean copies, int failures) {
    boolean copiesHeaders = settings.get().keepsFailed();
    Shard shard = events.context().shard();
    long nowMs = shard.inApplicationTime().clock().wallMs();
    shard
        .background()
        .run(
            "dead letters",
            () -> {
              List<DeadLetter> first = DeadLetter.thatMayFit(letters, source, maxBytes);
              return first.isEmpty()
                  ? MemoryRecords.EMPTY
                  : DeadLetter.batchOf(first, source, copiesHeaders, nowMs);
            },
            Reply.<MemoryRecords>of(
                events.callback(batch -> {
                  if (batch.sizeInBytes() == 0) {
                    onTooLarge(copies, failures, TOO_LARGE);
                  } else {
                    write(batch, copies, failures);
                  }
                }),
                events::fail));
  }

  /** The first letter alone does not fit the queue. */
  private void onTooLarge(boolean copies, int failures, ApiError error) {
    if (copies && !settings.get().keepsFailed()) {
      attempt(1, false, failures); // only the headers
    } else {
      finish(1, copies, error);
    }
  }

  /** With {@code copies}, each letter has its whole record, unless the topic has deleted that. */
  private void write(MemoryRecords batch, boolean copies, int failures) {
    String topic = settings.get().deadLetterTopic();
    boolean keeps = settings.get().keepsFailed();
    TopicPartition source = new TopicPartition(log.id().topic(), log.id().partition());
    int count = requireNonNull(batch.firstBatch().countOrNull());
    events.<ApiError>callServices(
        (services, done) ->
            services.deadLetters().write(topic, source, batch, keeps && copies, done),
        result -> {
          boolean isTooLarge =
              result.is(Errors.MESSAGE_TOO_LARGE) || result.is(Errors.RECORD_LIST_TOO_LARGE);
          if (count > 1 && (isTooLarge || result.is(Errors.INVALID_RECORD))) {
            attempt(count / 2, copies, failures);
          } else if (isTooLarge) {
            onTooLarge(copies, failures, result);
          } else if (result.is(Errors.INVALID_TIMESTAMP)
              && batch.firstBatch().maxTimestamp() >= 0) {
            // One of the two clocks is wrong, and waiting for its repair would stop the partition.
            warn("lose their timestamps; check the brokers' clocks", result.messageWithFallback());
            write(DeadLetter.withoutTimestamps(batch), copies, failures);
          } else if (mayPass(result.error())) {
            if (failures >= SILENT_FAILURES) {
              delay(result.messageWithFallback());
            }
            events.retry(failures, () -> attempt(count, copies, failures + 1));
          } else {
            finish(count, copies, result);
          }
        });
  }

  /**
   * A missing permission counts, because only writes to other brokers need one. So does a link's
   * fence.
   */
  private static boolean mayPass(Errors error) {
    return error.exception() instanceof RetriableException
        || error == Errors.TOPIC_AUTHORIZATION_FAILED
        || error == Errors.POLICY_VIOLATION
        || error == Errors.UNKNOWN_SERVER_ERROR;
  }

  private void delay(String problem) {
    delay = problem;
    warn("are delayed", problem);
  }

  /** Takes the first letters off the queue, after the final result of their write. */
  private void finish(int count, boolean copies, ApiError result) {
    busy = false;
    delay = null;
    for (long left = count; left > 0; ) {
      Part first = queue.element();
      Part done = new Part(first.order, first.firstOffset, Math.min(left, first.count));
      left -= done.count;
      if (result.isFailure()) {
        warn(keeps(done) ? "are not written" : "are dropped", result.messageWithFallback());
      }
      queue.remove();
      if (done.count < first.count) {
        queue.addFirst(
            new Part(first.order, first.firstOffset + done.count, first.count - done.count));
      }
      settle(done, copies, result);
    }
  }

  private void settle(Part part, boolean copies, ApiError result) {
    Order order = part.order;
    if (keeps(part) && !order.isRejected() && (result.isFailure() || !copies)) {
      returns.onReturned(
          part.firstOffset, result.isFailure() ? result.messageWithFallback() : NO_COPIES);
    } else if (keeps(part) && result.isFailure()) {
      Probe.SHARE_LETTER_SET_ASIDE.reached();
      if (setAside.isEmpty()) {
        setAsideProblem = result.messageWithFallback();
        retryMs = events.applicationMs() + Backoff.pauseMs(setAsideRounds++);
      }
      setAside.add(part);
    } else {
      events.context().stats().countDeadLetters(part.count, result.isSuccess());
      setAsideRounds = setAside.isEmpty() && queue.isEmpty() ? 0 : setAsideRounds;
      order.remaining -= part.count;
      if (order.remaining == 0) {
        order.future.complete(null);
      }
    }
  }

  /**
   * Whether records stay unfinished without their letters. Rejected ones do not if the group no
   * longer wants letters, or if the topic has deleted them.
   */
  private boolean keeps(Part part) {
    if (!settings.get().keepsFailed() || !part.order.isRejected()) {
      return settings.get().keepsFailed();
    }
    long startOffset = events.context().partitions().clientLog(leader).startOffset();
    return !settings.get().deadLetterTopic().isEmpty()
        && part.firstOffset + part.count > startOffset;
  }

  private void warn(String consequence, String cause) {
    long nowMs = events.context().shard().clock().monotonicMs();
    if (nowMs >= nextWarningMs) {
      nextWarningMs = nowMs + WARNING_INTERVAL_MS;
      LOG.warn(
          "Dead letters of share group {} from {} to topic '{}' {}: {}",
          queue.element().order.range.groupId(),
          log.id(),
          settings.get().deadLetterTopic(),
          consequence,
          cause);
    }
  }

  @Override
  public void stop() {}
}
