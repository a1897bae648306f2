package dev.tidemark.server;

import dev.tidemark.env.Randomness;
import java.security.SecureRandom;

/**
 * Unpredictable values from the operating system. Every draw is independent, so a fork ignores its
 * label.
 */
public final class SecureRandomness implements Randomness {
  private final SecureRandom random = new SecureRandom();

  @Override
  public long nextLong() {
    return random.nextLong();
  }

  @Override
  public int nextInt(int boundExclusive) {
    return random.nextInt(boundExclusive);
  }

  @Override
  public void nextBytes(byte[] bytes) {
    random.nextBytes(bytes);
  }

  @Override
  public Randomness fork(String label) {
    return new SecureRandomness();
  }
}
