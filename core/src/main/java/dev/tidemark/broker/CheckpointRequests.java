package dev.tidemark.broker;

import java.util.ArrayList;
import java.util.List;

/**
 * Callbacks that wait for the next checkpoint, which is then written early. Owned by the data
 * shard.
 */
final class CheckpointRequests {
  private final List<Runnable> waiting = new ArrayList<>();
  private Runnable listener = () -> {};

  void onRequest(Runnable newListener) {
    listener = newListener;
  }

  void add(Runnable whenWritten) {
    waiting.add(whenWritten);
    listener.run();
  }

  int size() {
    return waiting.size();
  }

  /**
   * Completes the oldest {@code count}: those that were waiting when the checkpoint was gathered.
   */
  void complete(int count) {
    List<Runnable> covered = List.copyOf(waiting.subList(0, count));
    waiting.subList(0, count).clear();
    covered.forEach(Runnable::run);
  }
}
