package dev.tidemark.partition;

import dev.tidemark.env.Shard;
import dev.tidemark.replica.PartitionReplica;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Serves consumer fetches from one shard's replicas, at once or after a {@link DelayedFetch}. */
final class ConsumerReads {
  private final Shard shard;
  private final Partitions partitions;
  private final ReplicaSelector selector;

  ConsumerReads(Shard shard, Partitions partitions, ReplicaSelector selector) {
    this.shard = shard;
    this.partitions = partitions;
    this.selector = selector;
  }

  /** Returns the wait, or null if the fetch has completed. */
  @Nullable DelayedFetch fetch(
      ConsumerFetch fetch, Consumer<FetchResult> done, Consumer<RuntimeException> onFailure) {
    FetchAttempt first = attempt(fetch);
    if (first.answerNow()
        || first.bytes() >= fetch.minBytes()
        || fetch.maxWaitMs() <= 0
        || fetch.partitions().isEmpty()) {
      done.accept(first.complete());
      return null;
    }
    List<PartitionReplica> watched = new ArrayList<>(first.parts().size());
    for (FetchAttempt.Part part : first.parts()) {
      if (part.partition() != null) {
        watched.add(part.partition());
      }
    }
    long missingBytes = (long) fetch.minBytes() - first.bytes();
    first.release();
    DelayedFetch delayed =
        new DelayedFetch(
            watched,
            fetch.reader().readCommitted(),
            missingBytes,
            () -> {
              try {
                done.accept(attempt(fetch).complete());
              } catch (RuntimeException e) {
                onFailure.accept(e); // must not fail the append that ended the wait
              }
            });
    delayed.start(shard.timers(), fetch.maxWaitMs());
    return delayed;
  }

  private FetchAttempt attempt(ConsumerFetch fetch) {
    FetchAttempt attempt = new FetchAttempt(partitions, fetch.maxBytes(), fetch.reader(), selector);
    attempt.readAll(fetch.partitions());
    return attempt;
  }
}
