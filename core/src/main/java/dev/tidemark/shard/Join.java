package dev.tidemark.shard;

/** Runs an action once several asynchronous calls have all completed. Owned by one shard. */
public final class Join {
  private final Runnable action;
  private int remaining;

  private Join(int calls, Runnable action) {
    this.remaining = calls;
    this.action = action;
  }

  /** Waits for {@code calls} arrivals. If that is zero, the action runs before this returns. */
  public static Join of(int calls, Runnable action) {
    if (calls == 0) {
      action.run();
    }
    return new Join(calls, action);
  }

  /** Waits for one more arrival. The action must not have run yet. */
  public void expectAnother() {
    remaining++;
  }

  /** Reports that one call has completed. The last arrival runs the action. */
  public void arrive() {
    if (--remaining == 0) {
      action.run();
    }
  }
}
