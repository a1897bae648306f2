package dev.tidemark.partition.request;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Shard;
import dev.tidemark.freshness.ContractRead;
import dev.tidemark.freshness.Position;
import dev.tidemark.freshness.ReadGates;
import dev.tidemark.freshness.ReadWait;
import dev.tidemark.freshness.RecordResult;
import dev.tidemark.log.Prefetch;
import dev.tidemark.partition.Partitions;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.shard.Failures;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Serves consumer fetches from one shard's replicas, immediately or after a {@link DelayedFetch}.
 */
final class ConsumerReads {
  private final Shard shard;
  private final Partitions partitions;
  private final ReplicaSelector selector;
  private final ReadGates gates;

  ConsumerReads(Shard shard, Partitions partitions, ReplicaSelector selector, ReadGates gates) {
    this.gates = gates;
    this.shard = shard;
    this.partitions = partitions;
    this.selector = selector;
  }

  /** Returns an action that cancels the wait, or null if the fetch has completed. */
  @Nullable Runnable fetch(
      ConsumerFetch fetch, Consumer<FetchResult> done, Consumer<RuntimeException> onFailure) {
    if (SteppedRead.isNeededFor(fetch)) {
      return fetchWhenFresh(fetch, done, onFailure); // each step prefetches for itself
    }
    return new PrefetchedRead(
            shard.background(),
            () -> plan(fetch.partitions(), fetch.maxBytes()),
            () -> fetchWhenFresh(fetch, done, onFailure),
            onFailure)
        .start();
  }

  /** Serves a read with a consistency level; returns an action that cancels it. */
  Runnable read(
      ContractRead read, Consumer<RecordResult> done, Consumer<RuntimeException> onFailure) {
    PendingRead pending = new PendingRead(partitions, gates, read, done);
    return requireNonNull(
        new PrefetchedRead(
                shard.background(),
                () -> Prefetch.plan(read.maxBytes(), prefetch -> addTo(prefetch, read)),
                () -> gates.await(read.timeoutMs(), pending, onFailure)::cancel,
                onFailure)
            .start());
  }

  private Prefetch plan(List<PartitionFetch> wanted, int maxBytes) {
    return Prefetch.plan(maxBytes, prefetch -> addTo(prefetch, wanted));
  }

  private void addTo(Prefetch prefetch, List<PartitionFetch> wanted) {
    for (PartitionFetch one : wanted) {
      PartitionReplica replica = one.key().roleIn(partitions);
      if (replica != null) {
        prefetch.add(replica.log(), one.fetchOffset(), one.maxBytes(), replica.highWatermark());
      }
    }
  }

  private void addTo(Prefetch prefetch, ContractRead read) {
    PartitionReplica replica = partitions.role(read.topic(), read.partition());
    if (replica != null) {
      long end = replica.highWatermark();
      long offset =
          read.offset() == ContractRead.EARLIEST
              ? partitions.clientLog(replica).startOffset()
              : read.offset();
      Position token = read.token();
      if (token != null) {
        prefetch.add(replica.log(), token.offset(), 1, end);
      }
      if (offset >= 0 && offset < end) {
        prefetch.add(replica.log(), offset, read.maxBytes(), end);
      } else {
        prefetch.add(replica.log(), end - 1, 1, end); // an empty read returns the last position
      }
    }
  }

  private @Nullable Runnable fetchWhenFresh(
      ConsumerFetch fetch, Consumer<FetchResult> done, Consumer<RuntimeException> onFailure) {
    if (gates.topics().areAllDefault()) {
      return read(fetch, replica -> Errors.NONE, done, onFailure);
    }
    BoundedFetch bounded = new BoundedFetch(partitions, gates, fetch);
    List<Runnable> cancellations = new ArrayList<>(2);
    ReadWait.Attempt readWhenFresh =
        wait -> {
          if (!bounded.isReady(wait)) {
            return false;
          }
          Runnable cancel =
              read(fetch, replica -> bounded.check(replica, wait.arrival()), done, onFailure);
          if (cancel != null) {
            cancellations.add(cancel);
          }
          return true;
        };
    long timeoutMs = Math.max(ReadGates.ROUND_TIMEOUT_MS, gates.config().followerWaitMs());
    cancellations.add(gates.await(timeoutMs, readWhenFresh, onFailure)::cancel);
    return () -> cancellations.forEach(Runnable::run);
  }

  private @Nullable Runnable read(
      ConsumerFetch fetch,
      Function<PartitionReplica, Errors> staleness,
      Consumer<FetchResult> done,
      Consumer<RuntimeException> onFailure) {
    if (SteppedRead.isNeededFor(fetch)) {
      return readInSteps(fetch, staleness, done, onFailure);
    }
    FetchAttempt first = attempt(fetch, staleness);
    if (suffices(first, fetch)) {
      done.accept(first.complete(fetch));
      return null;
    }
    // An exception must not fail the append that ended the wait.
    Runnable readAgain =
        () ->
            Failures.contain(
                () -> done.accept(attempt(fetch, staleness).complete(fetch)), onFailure);
    return awaitMore(first, fetch, readAgain)::cancel;
  }

  private Runnable readInSteps(
      ConsumerFetch fetch,
      Function<PartitionReplica, Errors> staleness,
      Consumer<FetchResult> done,
      Consumer<RuntimeException> onFailure) {
    SteppedRead steps =
        new SteppedRead(
            shard,
            fetch.partitions(),
            this::plan,
            () -> new FetchAttempt(partitions, fetch, selector, staleness),
            onFailure);
    Consumer<FetchAttempt> respond = attempt -> done.accept(attempt.complete(fetch));
    steps.read(first -> {
      if (suffices(first, fetch)) {
        respond.accept(first);
      } else {
        DelayedFetch delayed = awaitMore(first, fetch, () -> steps.read(respond));
        steps.whenCancelled(delayed::cancel);
        delayed.catchUp();
      }
    });
    return steps::cancel;
  }

  private static boolean suffices(FetchAttempt first, ConsumerFetch fetch) {
    return first.respondNow()
        || first.bytes() >= fetch.minBytes()
        || fetch.maxWaitMs() <= 0
        || fetch.partitions().isEmpty();
  }

  /** Releases what was read, and waits for the missing bytes or the fetch's timeout. */
  private DelayedFetch awaitMore(FetchAttempt first, ConsumerFetch fetch, Runnable readAgain) {
    long missingBytes = (long) fetch.minBytes() - first.bytes();
    DelayedFetch delayed =
        new DelayedFetch(first.parts(), fetch.reader().readCommitted(), missingBytes, readAgain);
    List<FetchAttempt.Part> urgent =
        fetch.reader().urgent() ? List.copyOf(first.parts()) : List.of();
    first.release(); // before the calls that can throw
    for (FetchAttempt.Part part : urgent) {
      if (part.partition() != null) {
        gates.refreshHighWatermark(part.partition());
      }
    }
    delayed.start(shard.timers(), first.maxWaitMs(fetch));
    return delayed;
  }

  private FetchAttempt attempt(ConsumerFetch fetch, Function<PartitionReplica, Errors> staleness) {
    FetchAttempt attempt = new FetchAttempt(partitions, fetch, selector, staleness);
    attempt.readAll(fetch.partitions());
    return attempt;
  }
}
