package dev.tidemark.virtual;

/** The points at which a simulated process can be paused, or made to throw. */
public enum PortCall {
  /** Before the first statement of a timer, a message or a background task. */
  START,
  CLOCK,
  TIMER,
  /** A message to a shard. */
  EXECUTE,
  /** The submission of a background task. */
  BACKGROUND,
  FILE,
  /** After a frame was sent. */
  SEND
}
