package dev.tidemark.shard;

import dev.tidemark.env.Shard;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Calls from one data shard to an object that exists once per shard.
 *
 * <p>A call to the caller's own shard is a plain method call. Any other call runs as an event of
 * the target shard, and its callbacks run as events of the calling shard. Calls from one shard to
 * another start in the order in which they were made, and so do the callbacks.
 */
public final class ShardCalls<T> {
  private final List<Shard> shards;
  private final int here;
  private final IntFunction<T> instances;
  private final ShardPlacement placement;

  /** An operation that calls {@code done} once, immediately or later. */
  @FunctionalInterface
  public interface Call<T, R> {
    void start(T target, Consumer<R> done);
  }

  /** A result that holds resources. It is released if it cannot be passed to the caller's shard. */
  @FunctionalInterface
  public interface Releasable {
    void release();
  }

  /** A call that may wait for a long time. It returns an action that cancels the wait. */
  @FunctionalInterface
  public interface Wait<T, R> {
    Runnable start(T target, Consumer<R> done, Consumer<RuntimeException> onFailure);
  }

  /**
   * Creates the instance through which one shard makes its calls.
   *
   * @param here the index of the calling shard
   * @param instances the target objects by shard index; each is looked up only on its own shard
   */
  public ShardCalls(List<Shard> shards, int here, IntFunction<T> instances) {
    this.shards = List.copyOf(shards);
    this.here = here;
    this.instances = instances;
    this.placement = new ShardPlacement(shards.size());
  }

  /** Returns calls between the same shards whose target is {@code part} of each current target. */
  public <U> ShardCalls<U> map(Function<T, U> part) {
    return new ShardCalls<>(shards, here, index -> part.apply(instances.apply(index)));
  }

  /** Returns calls between the same shards whose targets are {@code others}, by shard index. */
  public <U> ShardCalls<U> with(IntFunction<U> others) {
    return new ShardCalls<>(shards, here, others);
  }

  public ShardPlacement placement() {
    return placement;
  }

  public int here() {
    return here;
  }

  public Shard shard(int index) {
    return shards.get(index);
  }

  public void requireCurrent() {
    shards.get(here).requireCurrent();
  }

  /** The calling shard's instance. */
  public T local() {
    requireCurrent();
    return instances.apply(here);
  }

  /** Runs an operation that has no result. */
  public void run(int index, Consumer<T> operation) {
    if (index == here) {
      operation.accept(local());
    } else {
      requireCurrent();
      shards.get(index).execute(() -> operation.accept(instances.apply(index)));
    }
  }

  /**
   * Calls one shard.
   *
   * @param onFailure receives exceptions that the call or {@code done} throws outside the caller's
   *     event
   */
  public <R> void call(
      int index, Call<T, R> call, Consumer<R> done, Consumer<RuntimeException> onFailure) {
    if (index == here) {
      call.start(local(), done);
      return;
    }
    run(
        index,
        target ->
            Failures.contain(
                () -> call.start(target, onCallerShard(done, onFailure)),
                e -> shards.get(here).execute(() -> onFailure.accept(e))));
  }

  /**
   * Like {@link #call}, but cancelable. A result that is already in flight still arrives after a
   * cancellation.
   */
  public <R> Runnable await(
      int index, Wait<T, R> wait, Consumer<R> done, Consumer<RuntimeException> onFailure) {
    Runnable[] cancel = {() -> {}}; // used on the target shard only
    Consumer<RuntimeException> failed =
        index == here ? onFailure : e -> shards.get(here).execute(() -> onFailure.accept(e));
    this.<R>call(
        index, (target, result) -> cancel[0] = wait.start(target, result, failed), done, onFailure);
    return () -> run(index, target -> cancel[0].run());
  }

  /** Calls every shard; {@code done} gets the results in the order of the shards. */
  public <R> void gather(
      Call<T, R> call, Consumer<List<R>> done, Consumer<RuntimeException> onFailure) {
    List<R> results = new ArrayList<>(Collections.<@Nullable R>nCopies(shards.size(), null));
    Join join = Join.of(shards.size(), () -> done.accept(results));
    // The caller's own shard comes last, so that the others work meanwhile.
    for (int i = 1; i <= shards.size(); i++) {
      int index = (here + i) % shards.size();
      call(
          index,
          call,
          result -> {
            results.set(index, result);
            join.arrive();
          },
          onFailure);
    }
  }

  /** Runs {@code action} once every shard has started all earlier calls from this shard. */
  public void afterEarlierCalls(Runnable action) {
    with(index -> true)
        .<Boolean>gather(
            (target, done) -> done.accept(target), all -> action.run(), ShardCalls::rethrow);
  }

  /** A failure callback that rethrows the exception on the caller's shard. */
  public static void rethrow(RuntimeException failure) {
    throw failure;
  }

  /**
   * Returns a callback that passes its result to {@code done} in a new event of this shard. If that
   * fails, {@code onFailure} gets the exception there.
   */
  public <R> Consumer<R> onCallerShard(Consumer<R> done, Consumer<RuntimeException> onFailure) {
    return result -> {
      Runnable deliver = () -> Failures.contain(() -> done.accept(result), onFailure);
      Failures.contain(
          () -> shards.get(here).execute(deliver),
          e -> {
            if (result instanceof Releasable held) {
              held.release();
            }
            // Not rethrown: an unrelated request may be delivering the result, and would catch it.
            shards.get(here).execute(() -> onFailure.accept(e));
          });
    };
  }
}
