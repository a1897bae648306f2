package dev.tidemark.share;

import static java.util.Objects.requireNonNull;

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
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.server.share.dlq.ShareGroupDLQManager;
import org.apache.kafka.server.share.dlq.ShareGroupDLQRecordParameter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the dead letters of one share partition, a batch at a time. Their records count as
 * finished only afterwards, so each letter is written at least once. A write is repeated while its
 * error can pass; as in Kafka, letters for a misconfigured topic are dropped.
 */
final class DeadLetters implements ShareGroupDLQManager {
  private static final Logger LOG = LoggerFactory.getLogger(DeadLetters.class);
  private static final int MAX_BATCH_LETTERS = 500;
  private static final long WARNING_INTERVAL_MS = 60_000;

  /** Ordinary failovers pass within this many attempts, and are not logged. */
  private static final int SILENT_FAILURES = 30;

  private record Queued(ShareGroupDLQRecordParameter range, CompletableFuture<Void> future) {}

  private final PartitionEvents events;
  private final PartitionLeader leader;
  private final PartitionLog log;
  private final Supplier<ShareSettings> settings;
  private final ArrayDeque<Queued> queue = new ArrayDeque<>();

  /** How many letters of the first range are done. */
  private long doneOfFirst;

  private boolean busy;
  private long nextWarningMs = Long.MIN_VALUE;

  DeadLetters(PartitionEvents events, PartitionLeader leader, Supplier<ShareSettings> settings) {
    this.events = events;
    this.leader = leader;
    this.log = leader.log();
    this.settings = settings;
  }

  /** Only queues the letters; see {@link #flush}. */
  @Override
  public CompletableFuture<Void> enqueue(ShareGroupDLQRecordParameter range) {
    CompletableFuture<Void> future = new CompletableFuture<>();
    queue.add(new Queued(range, future));
    return future;
  }

  boolean isIdle() {
    return queue.isEmpty();
  }

  /** Starts a write if there are letters and none is in flight. */
  void flush() {
    if (!busy && !queue.isEmpty()) {
      busy = true;
      attempt(MAX_BATCH_LETTERS, settings.get().copiesRecords(), 0);
    }
  }

  private void attempt(int maxLetters, boolean copies, int failures) {
    long offset = queue.element().range.firstOffset() + doneOfFirst;
    if (copies) {
      Prefetch.before(
          log,
          offset,
          1,
          events.context().shard().background(),
          () -> events.run(() -> copyFrom(offset, maxLetters, failures)));
    } else {
      build(take(maxLetters, Long.MAX_VALUE), MemoryRecords.EMPTY, failures);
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
      warn("are delayed", String.valueOf(e.getMessage()));
      events.retry(failures, () -> attempt(maxLetters, true, failures + 1));
      return;
    }
    build(
        take(
            maxLetters,
            source.sizeInBytes() == 0 ? Long.MAX_VALUE : source.firstBatch().nextOffset()),
        source,
        failures);
  }

  /** The first letters, as long as their offsets ascend and are below the given one. */
  private List<DeadLetter> take(int maxLetters, long endOffsetExclusive) {
    List<DeadLetter> letters = new ArrayList<>();
    long skipped = doneOfFirst;
    long previous = -1;
    for (Queued one : queue) {
      for (long offset = one.range.firstOffset() + skipped;
          offset <= one.range.lastOffset();
          offset++) {
        if (letters.size() == maxLetters || offset <= previous || offset >= endOffsetExclusive) {
          return letters;
        }
        letters.add(new DeadLetter(one.range, offset));
        previous = offset;
      }
      skipped = 0;
    }
    return letters;
  }

  private void build(List<DeadLetter> letters, MemoryRecords source, int failures) {
    Shard shard = events.context().shard();
    long nowMs = shard.inApplicationTime().clock().wallMs();
    shard
        .background()
        .run(
            "dead letters",
            () -> DeadLetter.batchOf(letters, source, nowMs),
            Reply.<MemoryRecords>of(
                events.callback(batch -> write(batch, source.sizeInBytes() > 0, failures)),
                events::fail));
  }

  private void write(MemoryRecords batch, boolean hasCopies, int failures) {
    String topic = settings.get().deadLetterTopic();
    int partition = log.id().partition();
    int count = requireNonNull(batch.firstBatch().countOrNull());
    events.<ApiError>callServices(
        (services, done) -> services.deadLetters().write(topic, partition, batch, done),
        result -> {
          boolean isTooLarge =
              result.is(Errors.MESSAGE_TOO_LARGE) || result.is(Errors.RECORD_LIST_TOO_LARGE);
          boolean hasBadLetter = count > 1 && result.is(Errors.INVALID_RECORD);
          if (hasBadLetter || (isTooLarge && (count > 1 || hasCopies))) {
            attempt(
                Math.max(1, count / 2),
                hasCopies && count > 1,
                failures); // at last, only the headers
          } else if (result.is(Errors.INVALID_TIMESTAMP)
              && batch.firstBatch().maxTimestamp() >= 0) {
            // One of the two clocks is wrong, and waiting for its repair would stop the partition.
            warn("lose their timestamps; check the brokers' clocks", result.messageWithFallback());
            write(DeadLetter.withoutTimestamps(batch), hasCopies, failures);
          } else if (mayPass(result.error())) {
            if (failures >= SILENT_FAILURES) {
              warn("are delayed", result.messageWithFallback());
            }
            events.retry(failures, () -> attempt(count, hasCopies, failures + 1));
          } else {
            finish(count, result);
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

  private void finish(int count, ApiError result) {
    if (result.isFailure()) {
      warn("are dropped", result.messageWithFallback());
    }
    events.context().stats().countDeadLetters(count, result.isSuccess());
    busy = false;
    doneOfFirst += count;
    while (!queue.isEmpty() && doneOfFirst >= sizeOf(queue.element().range)) {
      Queued done = queue.remove();
      doneOfFirst -= sizeOf(done.range);
      done.future.complete(null);
    }
  }

  private static long sizeOf(ShareGroupDLQRecordParameter range) {
    return range.lastOffset() - range.firstOffset() + 1;
  }

  private void warn(String consequence, String cause) {
    long nowMs = events.context().shard().clock().monotonicMs();
    if (nowMs >= nextWarningMs) {
      nextWarningMs = nowMs + WARNING_INTERVAL_MS;
      LOG.warn(
          "Dead letters of share group {} from {} to topic '{}' {}: {}",
          queue.element().range.groupId(),
          log.id(),
          settings.get().deadLetterTopic(),
          consequence,
          cause);
    }
  }

  @Override
  public void stop() {}
}
