package dev.tidemark.controller;

import java.util.ArrayList;
import java.util.List;

/**
 * Holds each heartbeat response until a record appended after the heartbeat arrived has committed.
 * A controller that was deposed without noticing therefore grants no lease. One record covers all
 * waiting heartbeats.
 */
final class HeartbeatAcks {
  private List<Waiting> waiting = new ArrayList<>();
  private List<Waiting> covered = new ArrayList<>();

  /** A waiting heartbeat. Exactly one of its methods is called. */
  interface Waiting {
    void respond();

    /** Called when this node stops being the active controller. */
    void abort();
  }

  /** Responds once a batch appended after this call has committed. */
  void await(Waiting heartbeat) {
    waiting.add(heartbeat);
  }

  /** Whether some heartbeat is not covered by the batch in flight. */
  boolean needsRecord() {
    return !waiting.isEmpty();
  }

  /** A batch is about to be appended; the previous one has completed. */
  void onAppend() {
    covered.addAll(waiting);
    waiting = new ArrayList<>();
  }

  /** The batch in flight has committed. */
  void onCommitted() {
    List<Waiting> committed = covered;
    covered = new ArrayList<>();
    committed.forEach(Waiting::respond);
  }

  /** The batch in flight may be lost, so its heartbeats wait for the next one. */
  void onFailed() {
    waiting.addAll(0, covered);
    covered = new ArrayList<>();
  }

  void onResigned() {
    onFailed();
    List<Waiting> all = waiting;
    waiting = new ArrayList<>();
    all.forEach(Waiting::abort);
  }
}
