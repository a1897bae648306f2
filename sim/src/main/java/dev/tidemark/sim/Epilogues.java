package dev.tidemark.sim;

import dev.tidemark.sim.check.Violations;
import dev.tidemark.virtual.SeededRandomness;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * What a seed may run at its end. Each has a cluster of its own, because the main run's checkers
 * assume that producers write all records, and that nothing committed is lost.
 */
record Epilogues(
    long seed, @Nullable Consumer<String> lines, Coverage coverage, Violations violations) {
  private static final int PERCENT_RESTORES = 15;
  private static final int PERCENT_RECOVERIES = 15;
  private static final int PERCENT_RETURNS = 20;
  private static final int PERCENT_CONDITIONAL = 15;
  private static final int PERCENT_REWINDS = 10;
  private static final int PERCENT_BACKFILLS = 15;
  private static final int PERCENT_GROWTH = 20;
  private static final int PERCENT_TIERING = 30;

  static boolean hasTiering(long seed) {
    return new SeededRandomness(seed).fork("tiering").chance(PERCENT_TIERING);
  }

  void run(boolean hasTransactions) throws IOException {
    SeededRandomness randomness = new SeededRandomness(seed).fork("epilogues");
    if (coverage.addIf(Feature.UNSYNCED_TRANSACTIONS, hasTransactions)) {
      report("unsynced transactions", new TransactionOutages(seed, lines).run());
    }
    if (coverage.addIf(Feature.RESTORE, randomness.chance(PERCENT_RESTORES))) {
      report("restore", new RestoreFailovers(seed, lines).run());
    }
    if (coverage.addIf(Feature.QUORUM_RECOVERY, randomness.chance(PERCENT_RECOVERIES))) {
      QuorumLoss loss = new QuorumLoss(seed, lines);
      report("quorum recovery", loss.run());
      coverage.addRemedies(loss.remedies());
    }
    if (coverage.addIf(Feature.RETURNING_DISKS, randomness.chance(PERCENT_RETURNS))) {
      report("returning disks", new ReturningDisks(seed, lines).run());
    }
    if (coverage.addIf(Feature.CONDITIONAL_APPENDS, randomness.chance(PERCENT_CONDITIONAL))) {
      report("conditional appends", new ConditionalWriters(seed, lines).run());
    }
    if (coverage.addIf(Feature.REWOUND_CLUSTER, randomness.chance(PERCENT_REWINDS))) {
      report("rewound cluster", new RewoundCluster(seed, lines).run());
    }
    if (coverage.addIf(Feature.BACKFILL, randomness.fork("backfill").chance(PERCENT_BACKFILLS))) {
      report("backfill", new Backfill(seed, lines).run());
    }
    if (coverage.addIf(Feature.GROWTH, randomness.fork("growth").chance(PERCENT_GROWTH))) {
      report("growth", new GrowingCluster(seed, lines).run());
    }
    if (coverage.addIf(Feature.TIERING, hasTiering(seed))) {
      report("tiering", new TieredHistory(seed, lines).run());
    }
  }

  private void report(String epilogue, List<String> problems) {
    problems.forEach(one -> violations.add(epilogue + ", " + one));
  }
}
