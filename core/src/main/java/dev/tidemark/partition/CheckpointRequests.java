package dev.tidemark.partition;

import java.util.ArrayList;
import java.util.List;

/**
 * Callbacks that wait for the next checkpoint, which is then written early. Owned by the data
 * shard.
 */
public final class CheckpointRequests {
  private final List<Runnable> waiting = new ArrayList<>();
  private Runnable listener = () -> {};

  public void onRequest(Runnable newListener) {
    listener = newListener;
  }

  public void add(Runnable whenWritten) {
    waiting.add(whenWritten);
    listener.run();
  }

  public int size() {
    return waiting.size();
  }

  /**
   * Completes the oldest {@code count} callbacks, which were waiting when the checkpoint was
   * collected.
   */
  public void complete(int count) {
    List<Runnable> covered = List.copyOf(waiting.subList(0, count));
    waiting.subList(0, count).clear();
    covered.forEach(Runnable::run);
  }
}
