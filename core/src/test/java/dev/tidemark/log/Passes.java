package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.cleaner.Cleaner;
import dev.tidemark.log.cleaner.CleanerBounds;
import dev.tidemark.log.cleaner.DirtySection;
import java.io.IOException;

/** Runs the cleaner on a log, as a broker does for a leader without followers. */
final class Passes {
  static final CleanerBounds BOUNDS = new CleanerBounds(1 << 16, 0.9, 1 << 12);

  private Passes() {}

  /** Decides a mark if the log has a dirty section, and returns whether a pass is needed. */
  static boolean decide(PartitionLog log, long highWatermark) throws IOException {
    DirtySection section = log.compaction().dirtySection(highWatermark);
    if (section != null) {
      log.compaction().adopt(log.compaction().propose(section, highWatermark));
    }
    Compaction.Need need = log.compaction().passes().need(highWatermark);
    return need != Compaction.Need.NOTHING && need != Compaction.Need.TIME;
  }

  static Cleaner start(PartitionLog log) throws IOException {
    assertThat(decide(log, log.logEndOffset())).isTrue();
    return log.compaction().passes().start(BOUNDS, false);
  }

  /** Runs one step, and returns false after the last. */
  static boolean step(PartitionLog log, Cleaner cleaner, int bytes) throws IOException {
    Cleaner.Progress progress = cleaner.step(bytes);
    assertThat(log.compaction().passes().onStep(cleaner, progress)).isTrue();
    return progress != Cleaner.Progress.DONE;
  }

  static void run(PartitionLog log, CleanerBounds bounds) throws IOException {
    Cleaner cleaner = log.compaction().passes().start(bounds, false);
    for (int steps = 0; step(log, cleaner, 1 << 20); steps++) {
      assertThat(steps).isLessThan(10_000);
    }
  }

  static boolean swapIn(PartitionLog log, Cleaner cleaner) throws IOException {
    return log.compaction().passes().onStep(cleaner, Cleaner.Progress.SEGMENT_READY);
  }
}
