package dev.tidemark.replica;

/** Whether a follower's fetching is paused. Only the controls of a development cluster pause it. */
public enum FetchHold {
  NONE,
  HELD,
  /** Becomes {@link #HELD} after the next Fetch response. */
  ONE_FETCH
}
