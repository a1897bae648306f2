package dev.tidemark.partition.request;

import dev.tidemark.env.Shard;
import dev.tidemark.log.Prefetch;
import dev.tidemark.protocol.request.RequestSlices;
import dev.tidemark.shard.Failures;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads the partitions of a large fetch in steps, each in an event of its own. The steps fill one
 * {@link FetchAttempt}, so they share the fetch's byte limit.
 */
final class SteppedRead {
  private static final int PARTITIONS_PER_STEP = RequestSlices.MAX_ENTRIES;

  private final Shard shard;
  private final List<PartitionFetch> wanted;
  private final BiFunction<List<PartitionFetch>, Integer, Prefetch> plan;
  private final Supplier<FetchAttempt> newAttempt;
  private final Consumer<RuntimeException> onFailure;
  private Runnable onCancelled = () -> {};
  private boolean cancelled;

  /** {@code plan} gets a step's partitions and the bytes that are left. */
  SteppedRead(
      Shard shard,
      List<PartitionFetch> wanted,
      BiFunction<List<PartitionFetch>, Integer, Prefetch> plan,
      Supplier<FetchAttempt> newAttempt,
      Consumer<RuntimeException> onFailure) {
    this.shard = shard;
    this.wanted = wanted;
    this.plan = plan;
    this.newAttempt = newAttempt;
    this.onFailure = onFailure;
  }

  static boolean isNeededFor(ConsumerFetch fetch) {
    return fetch.partitions().size() > PARTITIONS_PER_STEP;
  }

  /**
   * Reads all partitions once, in later events. {@code done} takes ownership of the records that
   * were read.
   */
  void read(Consumer<FetchAttempt> done) {
    FetchAttempt attempt = newAttempt.get();
    onCancelled = attempt::release;
    scheduleStep(attempt, done);
  }

  /** Sets what {@link #cancel} does until the next {@link #read}. */
  void whenCancelled(Runnable action) {
    onCancelled = action;
  }

  void cancel() {
    cancelled = true;
    onCancelled.run();
  }

  private void scheduleStep(FetchAttempt attempt, Consumer<FetchAttempt> done) {
    shard.execute(() ->
        Failures.contain(
            () -> {
              if (!cancelled) {
                step(attempt, done);
              }
            },
            this::fail));
  }

  private void step(FetchAttempt attempt, Consumer<FetchAttempt> done) {
    int from = attempt.parts().size();
    if (from == wanted.size()) {
      onCancelled = () -> {};
      done.accept(attempt);
      return;
    }
    List<PartitionFetch> some =
        wanted.subList(from, Math.min(wanted.size(), from + PARTITIONS_PER_STEP));
    Supplier<@Nullable Runnable> read =
        () -> {
          if (!cancelled) {
            attempt.readAll(some);
            scheduleStep(attempt, done);
          }
          return null;
        };
    var _ =
        new PrefetchedRead(
                shard.background(), () -> plan.apply(some, attempt.bytesLeft()), read, this::fail)
            .start();
  }

  private void fail(RuntimeException cause) {
    if (!cancelled) {
      cancel();
      onFailure.accept(cause);
    }
  }
}
