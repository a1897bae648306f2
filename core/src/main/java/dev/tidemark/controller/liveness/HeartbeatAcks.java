package dev.tidemark.controller.liveness;

import java.util.ArrayList;
import java.util.List;

/**
 * Holds each heartbeat response until a record appended after the heartbeat arrived has committed.
 * A controller that was deposed without noticing therefore grants no lease. One record covers all
 * waiting heartbeats.
 */
public final class HeartbeatAcks {
  private List<Waiting> waiting = new ArrayList<>();
  private List<Waiting> covered = new ArrayList<>();

  /** A waiting heartbeat. Exactly one of its methods is called. */
  public interface Waiting {
    void respond();

    /** Called when this node stops being the active controller. */
    void abort();
  }

  /** Responds once a batch appended after this call has committed. */
  public void await(Waiting heartbeat) {
    waiting.add(heartbeat);
  }

  /** Whether some heartbeat is not covered by the batch in flight. */
  public boolean needsRecord() {
    return !waiting.isEmpty();
  }

  /** A batch is about to be appended; the previous one has completed. */
  public void onAppend() {
    covered.addAll(waiting);
    waiting = new ArrayList<>();
  }

  /** The batch in flight has committed. */
  public void onCommitted() {
    List<Waiting> committed = covered;
    covered = new ArrayList<>();
    committed.forEach(Waiting::respond);
  }

  /** The batch in flight may be lost, so its heartbeats wait for the next one. */
  public void onFailed() {
    waiting.addAll(0, covered);
    covered = new ArrayList<>();
  }

  public void onResigned() {
    onFailed();
    List<Waiting> all = waiting;
    waiting = new ArrayList<>();
    all.forEach(Waiting::abort);
  }
}
