package dev.tidemark.sim.check;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** What must not have been, in the order in which it was found; of each kind only the first. */
public final class Violations {
  private static final int MAX = 100;
  private static final int MAX_OF_A_KIND = 5;

  private final LongSupplier nowMs;
  private final Consumer<String> listener;
  private final List<String> all = new ArrayList<>();
  private final Map<Invariant, Integer> counts = new EnumMap<>(Invariant.class);

  /** None yet; {@code nowMs} is virtual time. */
  public Violations(LongSupplier nowMs) {
    this(nowMs, violation -> {});
  }

  /** The same; {@code listener} hears of each at once. */
  public Violations(LongSupplier nowMs, Consumer<String> listener) {
    this.listener = listener;
    this.nowMs = nowMs;
  }

  /** An invariant did not hold, as was found now. */
  public void add(Invariant invariant, String what) {
    if (counts.merge(invariant, 1, Integer::sum) > MAX_OF_A_KIND) {
      return;
    }
    add("%s at %,d ms: %s".formatted(invariant.word(), nowMs.getAsLong(), what));
  }

  /** Something else must not have been. */
  public void add(String what) {
    if (all.size() < MAX) {
      all.add(what);
      listener.accept(what);
    }
  }

  public List<String> all() {
    return all;
  }

  long nowMs() {
    return nowMs.getAsLong();
  }
}
