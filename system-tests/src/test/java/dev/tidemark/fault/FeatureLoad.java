package dev.tidemark.fault;

/** The clients that exercise one {@link Feature} during a run, and the checks that fit it. */
interface FeatureLoad {
  /** Ends the load cleanly. All faults are healed, and the nodes are still running. */
  void finish() throws Exception;

  /** Ends the load without waiting for the nodes. */
  void abandon() throws InterruptedException;

  /** Checks the clients' results and the stopped nodes' files. */
  void check() throws Exception;
}
