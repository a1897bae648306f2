package dev.tidemark.fault;

/** The clients that exercise one {@link Feature} during a run, and the checks that fit it. */
interface FeatureLoad {
  /** Ends the load in order. All faults are healed, and the nodes still run. */
  void finish() throws Exception;

  /** Ends whatever still runs, without waiting for the nodes. */
  void abandon() throws InterruptedException;

  /** Checks what the clients saw and what the stopped nodes have. */
  void check() throws Exception;
}
