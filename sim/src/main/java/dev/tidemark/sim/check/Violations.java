package dev.tidemark.sim.check;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** The violations of a run, in the order found. Only the first few of each invariant are kept. */
public final class Violations {
  private static final int MAX = 100;
  private static final int MAX_PER_INVARIANT = 5;

  private final LongSupplier nowMs;
  private final Consumer<String> listener;
  private final List<String> all = new ArrayList<>();
  private final Map<Invariant, Integer> counts = new EnumMap<>(Invariant.class);

  /** {@code nowMs} is virtual time. */
  public Violations(LongSupplier nowMs) {
    this(nowMs, violation -> {});
  }

  /** {@code listener} is called for each violation immediately. */
  public Violations(LongSupplier nowMs, Consumer<String> listener) {
    this.listener = listener;
    this.nowMs = nowMs;
  }

  /** Adds a violation of an invariant, with the current time. */
  public void add(Invariant invariant, String problem) {
    if (counts.merge(invariant, 1, Integer::sum) > MAX_PER_INVARIANT) {
      return;
    }
    add("%s at %,d ms: %s".formatted(invariant.word(), nowMs.getAsLong(), problem));
  }

  /** Adds a violation that belongs to no named invariant. */
  public void add(String problem) {
    if (all.size() < MAX) {
      all.add(problem);
      listener.accept(problem);
    }
  }

  public List<String> all() {
    return all;
  }

  public long nowMs() {
    return nowMs.getAsLong();
  }
}
