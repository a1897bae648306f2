package dev.tidemark.membership;

import java.util.ArrayList;
import java.util.List;

/** Tracks the active controller. Owned by the data shard, and updated from the control shard. */
public final class KnownController {
  private final List<Runnable> listeners = new ArrayList<>();
  private ActiveController now = ActiveController.NONE;

  public ActiveController now() {
    return now;
  }

  /** Applies an update from the control shard. */
  public void set(ActiveController known) {
    boolean isNews = !known.equals(now);
    now = known;
    if (isNews) {
      List.copyOf(listeners).forEach(Runnable::run);
    }
  }

  /** Adds a listener that runs after every change. */
  public void onChange(Runnable listener) {
    listeners.add(listener);
  }
}
