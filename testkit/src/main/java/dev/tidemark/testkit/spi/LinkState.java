package dev.tidemark.testkit.spi;

/**
 * The state of a network link.
 *
 * @param cut whether traffic is blocked; frames in flight wait
 * @param refuses whether existing and new connections are closed
 * @param delayMs the delay in each direction
 * @param bytesPerSecond the rate limit per connection in each direction
 */
public record LinkState(boolean cut, boolean refuses, long delayMs, long bytesPerSecond) {
  /** A healthy link. */
  public static final LinkState SOUND = new LinkState(false, false, 0);

  /** Creates a state without a rate limit. */
  public LinkState(boolean cut, boolean refuses, long delayMs) {
    this(cut, refuses, delayMs, Long.MAX_VALUE);
  }
}
