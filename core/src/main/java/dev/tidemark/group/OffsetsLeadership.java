package dev.tidemark.group;

import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard.DeletedTopic;

/**
 * One uninterrupted period in which this broker leads an offsets partition. It may span several
 * leader epochs.
 */
final class OffsetsLeadership {
  private final List<DeletedTopic> deletedWhileLoading = new ArrayList<>();
  private int leaderEpoch = -1;
  private boolean loading = true;
  private boolean loadStarted;

  int leaderEpoch() {
    return leaderEpoch;
  }

  /** Sets the leader epoch, and returns whether it changed. */
  boolean updateEpoch(int epoch) {
    boolean changed = epoch != leaderEpoch;
    leaderEpoch = epoch;
    return changed;
  }

  void onLoadStarted() {
    loadStarted = true;
  }

  boolean hasLoadStarted() {
    return loadStarted;
  }

  boolean isLoading() {
    return loading;
  }

  /** Defers topic deletions, since the coordinator rejects operations on a loading partition. */
  void defer(List<DeletedTopic> deleted) {
    deletedWhileLoading.addAll(deleted);
  }

  /** Ends loading and returns the deferred deletions. */
  List<DeletedTopic> finishLoading() {
    loading = false;
    List<DeletedTopic> deleted = List.copyOf(deletedWhileLoading);
    deletedWhileLoading.clear();
    return deleted;
  }
}
