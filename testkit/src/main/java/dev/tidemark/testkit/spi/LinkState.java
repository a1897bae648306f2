package dev.tidemark.testkit.spi;

/**
 * How well two sides hear each other.
 *
 * @param cut nothing arrives; what is under way waits
 * @param refuses connections end, and so does each new one
 * @param delayMs how late all arrives, each way
 * @param bytesPerSecond how much each connection carries, each way
 */
public record LinkState(boolean cut, boolean refuses, long delayMs, long bytesPerSecond) {
  /** As it should be. */
  public static final LinkState SOUND = new LinkState(false, false, 0);

  /** Without a throttle. */
  public LinkState(boolean cut, boolean refuses, long delayMs) {
    this(cut, refuses, delayMs, Long.MAX_VALUE);
  }
}
