package dev.tidemark.group;

import java.util.ArrayList;
import java.util.List;

/**
 * Lets coordinator events run in the background although their ports belong to the shard. Whatever
 * such an event does to the shard's state is recorded, and the shard applies it afterwards, in
 * order.
 */
public final class Detour {
  /** Kafka's coordinator calls its ports and completes its futures without passing a context. */
  private static final ThreadLocal<List<Runnable>> EFFECTS = new ThreadLocal<>();

  private Detour() {}

  /**
   * Runs {@code effect} now, or on the shard after the detour if called within one. Every callback
   * of a coordinator's future that touches the shard's state must go through this.
   */
  public static void onShard(Runnable effect) {
    List<Runnable> effects = EFFECTS.get();
    if (effects == null) {
      effect.run();
    } else {
      effects.add(effect);
    }
  }

  static boolean isCurrent() {
    return EFFECTS.get() != null;
  }

  /** Runs {@code work}, and returns the effects that it has left to the shard. */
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
