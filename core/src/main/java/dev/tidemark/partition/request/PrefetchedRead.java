package dev.tidemark.partition.request;

import dev.tidemark.env.Background;
import dev.tidemark.log.Prefetch;
import dev.tidemark.shard.Failures;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Starts a client's read once its data is in the page cache, which is usually immediately. */
final class PrefetchedRead {
  private final Background background;
  private final Supplier<Prefetch> plan;
  private final Supplier<@Nullable Runnable> read;
  private final Consumer<RuntimeException> onFailure;
  private int rounds;
  private boolean cancelled;
  private @Nullable Runnable cancelRead;

  /**
   * Creates a read that {@link #start} runs.
   *
   * @param plan called again in each round, since roles and logs may have changed
   * @param read starts the read; returns an action that cancels it, or null if it has completed
   */
  PrefetchedRead(
      Background background,
      Supplier<Prefetch> plan,
      Supplier<@Nullable Runnable> read,
      Consumer<RuntimeException> onFailure) {
    this.background = background;
    this.plan = plan;
    this.read = read;
    this.onFailure = onFailure;
  }

  /** Returns an action that cancels the read, or null if it has completed. */
  @Nullable Runnable start() {
    return startLoading() ? this::cancel : read.get();
  }

  private boolean startLoading() {
    if (rounds++ == Prefetch.MAX_ROUNDS) {
      return false;
    }
    Prefetch prefetch = plan.get();
    if (prefetch.isEmpty()) {
      return false;
    }
    prefetch.start(background, this::onLoaded);
    return true;
  }

  private void onLoaded() {
    Failures.contain(
        () -> {
          if (!cancelled && !startLoading()) {
            cancelRead = read.get();
          }
        },
        onFailure);
  }

  private void cancel() {
    cancelled = true;
    if (cancelRead != null) {
      cancelRead.run();
    }
  }
}
