package dev.tidemark.replica;

/** Whether a follower may fetch. Only the controls of a development cluster hold one. */
public enum FetchHold {
  NONE,
  HELD,
  /** Becomes {@link #HELD} after the next Fetch response. */
  ONE_FETCH
}
