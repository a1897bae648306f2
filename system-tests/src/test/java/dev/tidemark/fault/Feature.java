package dev.tidemark.fault;

import java.util.EnumSet;
import java.util.Set;
import java.util.SplittableRandom;

/** Optional features that a fault run adds to its load. */
enum Feature {
  COMPACTION(2),
  LOG_DIR_MOVES(2),
  TRANSACTIONS(2),
  /** With SCRAM and ACLs. It is the rarest, because only plaintext connections use sendfile. */
  TLS(1);

  /** Seeds 1 to 3 form a group, 4 to 6 the next. Every group has every feature on and off. */
  static final int GROUP_SIZE = 3;

  private final int runsPerGroup;

  Feature(int runsPerGroup) {
    this.runsPerGroup = runsPerGroup;
  }

  static Set<Feature> drawnBy(long seed) {
    SplittableRandom random = new SplittableRandom(Math.floorDiv(seed - 1, GROUP_SIZE));
    Set<Feature> drawn = EnumSet.noneOf(Feature.class);
    for (Feature feature : values()) {
      if (Math.floorMod(seed + random.nextInt(GROUP_SIZE), GROUP_SIZE) < feature.runsPerGroup) {
        drawn.add(feature);
      }
    }
    return drawn;
  }
}
