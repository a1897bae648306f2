package dev.tidemark.partition.request;

import dev.tidemark.shard.Failures;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One shard's part in a round of a {@link SplitFetch}. Its methods run on that shard. */
final class PartialFetch {
  private final ConsumerFetch fetch;
  private Runnable cancelWait = () -> {};
  private @Nullable Runnable readNow;

  PartialFetch(ConsumerFetch fetch) {
    this.fetch = fetch;
  }

  Runnable start(
      ShardPartitions owner, Consumer<FetchResult> done, Consumer<RuntimeException> onFailure) {
    Consumer<FetchResult> once =
        result -> {
          readNow = null;
          done.accept(result);
        };
    if (fetch.maxWaitMs() > 0) {
      readNow =
          () ->
              Failures.contain(
                  () ->
                      cancelWait =
                          owner.fetch(fetch.part(fetch.partitions(), 0, 0), once, onFailure),
                  onFailure);
    }
    cancelWait = owner.fetch(fetch, once, onFailure);
    return this::cancel;
  }

  /** Stops waiting and reads the available records, unless there is already a result. */
  void completeNow() {
    Runnable read = readNow;
    if (read != null) {
      cancel();
      read.run();
    }
  }

  void cancel() {
    readNow = null;
    cancelWait.run();
  }
}
