package dev.tidemark.virtual;

/**
 * The effect of one power loss, drawn from a seed. Some power losses drop all unsynced data, some
 * drop very little, and the rest drop a random share.
 */
final class PowerLoss {
  private final SeededRandomness random;
  private final int keptPercent;
  private final int pageBytes;

  PowerLoss(long seed) {
    this.random = new SeededRandomness(seed);
    this.keptPercent =
        switch (random.nextInt(4)) {
          case 0 -> 0;
          case 1 -> 95;
          default -> random.nextInt(101);
        };
    this.pageBytes = random.chance(50) ? 512 : 4096;
  }

  boolean keepsPage() {
    return random.chance(keptPercent);
  }

  boolean keepsTruncate() {
    return random.chance(keptPercent);
  }

  /**
   * How many of a directory's {@code count} unsynced changes survive. They become durable in order.
   */
  int keptNames(int count) {
    int kept = 0;
    while (kept < count && random.chance(Math.max(keptPercent, 50))) {
      kept++;
    }
    return kept;
  }

  int pageBytes() {
    return pageBytes;
  }
}
