package dev.tidemark.group;

import dev.tidemark.env.Shard;
import dev.tidemark.shard.Failures;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Lets a coordinator event run on a background thread (a "detour"), although the ports that it
 * calls belong to the shard. Each change that the event would make to the shard's state is recorded
 * as an effect, and the shard applies the effects afterwards, in order.
 */
public final class Detour {
  /**
   * The effects of the current detour. Thread-local, because Kafka's coordinator calls its ports
   * and completes its futures without passing a context.
   */
  private static final ThreadLocal<List<Runnable>> EFFECTS = new ThreadLocal<>();

  private Detour() {}

  /**
   * Runs {@code effect} at once or, if called within a detour, on the shard after the detour ends.
   * Any callback of a coordinator future must use this method to touch the shard's state.
   */
  public static void onShard(Runnable effect) {
    List<Runnable> effects = EFFECTS.get();
    if (effects == null) {
      effect.run();
    } else {
      effects.add(effect);
    }
  }

  /**
   * Runs {@code callback} on the shard once {@code future} completes. A future swallows what its
   * callbacks throw, so an exception is thrown again from an event, where the node reports it.
   */
  public static <T> void whenComplete(
      Shard shard, CompletableFuture<T> future, BiConsumer<T, @Nullable Throwable> callback) {
    var _ =
        future.whenComplete((result, failure) ->
            onShard(
                () -> Failures.escalate(() -> callback.accept(result, failure), shard::execute)));
  }

  static boolean isCurrent() {
    return EFFECTS.get() != null;
  }

  /** Runs {@code work} as a detour, and returns the effects that the shard must apply. */
  static List<Runnable> record(Runnable work) {
    List<Runnable> effects = new ArrayList<>();
    EFFECTS.set(effects);
    try {
      work.run();
      return effects;
    } finally {
      EFFECTS.remove();
    }
  }
}
