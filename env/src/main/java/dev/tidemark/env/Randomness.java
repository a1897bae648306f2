package dev.tidemark.env;

/**
 * A stream of random values owned by one component. It is never shared: each component forks its
 * own stream, so that one component's draws do not affect another's.
 */
public interface Randomness {
  /** Any 64-bit value. */
  long nextLong();

  /** A value from 0 to {@code boundExclusive - 1}; {@code boundExclusive} is at least 1. */
  int nextInt(int boundExclusive);

  /** Fills {@code bytes}. */
  void nextBytes(byte[] bytes);

  /**
   * A new stream that depends only on this stream's seed and {@code label}, not on the values drawn
   * so far.
   */
  Randomness fork(String label);
}
