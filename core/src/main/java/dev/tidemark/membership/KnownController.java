package dev.tidemark.membership;

import java.util.ArrayList;
import java.util.List;

/** Tracks the active controller. Owned by the data shard, and updated from the control shard. */
public final class KnownController {
  private final List<Runnable> listeners = new ArrayList<>();
  private volatile ActiveController current = ActiveController.NONE;

  /** Callable on any shard. */
  public ActiveController current() {
    return current;
  }

  /** Applies an update from the control shard. */
  public void set(ActiveController known) {
    boolean isChanged = !known.equals(current);
    current = known;
    if (isChanged) {
      List.copyOf(listeners).forEach(Runnable::run);
    }
  }

  /** Adds a listener that runs after every change. */
  public void onChange(Runnable listener) {
    listeners.add(listener);
  }
}
