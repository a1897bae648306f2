package dev.tidemark.log;

import static dev.tidemark.log.JournalFixture.id;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.common.AppendRejectedException;
import dev.tidemark.log.manifest.ReplicaManifest;
import dev.tidemark.virtual.DiskFaults;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Interrupts a workload at each of its disk changes. It wraps a small journal several times, and
 * rolls, truncates and deletes segments. Each log must come back with all acknowledged records, and
 * without any whose truncation had completed.
 */
class JournalCrashTest {
  private static final int LOGS = 3;
  private static final int STEPS = 60;

  enum Fault {
    POWER_LOSS,
    /** The power also fails during the replay. */
    TWO_POWER_LOSSES,
    /** The change fails, and the power does at the end of the workload. */
    IO_ERROR
  }

  @ParameterizedTest
  @EnumSource
  void acknowledgedRecordsSurviveAndTruncatedOnesStayAway(Fault fault) throws Exception {
    int change = 0;
    while (new Run(fault, change).check()) {
      change++;
    }
    assertThat(change).isGreaterThan(3 * STEPS);
  }

  private static final class Run {
    private final JournalFixture node = new JournalFixture(40_000);
    private final List<List<String>> written = new ArrayList<>();
    private final Random random = new Random(1);
    private final Fault fault;
    private final int change;

    Run(Fault fault, int change) throws IOException {
      this.fault = fault;
      this.change = change;
    }

    /** Returns false if the workload has fewer changes. */
    boolean check() throws Exception {
      for (int i = 0; i < LOGS; i++) {
        node.open(i).files().useBackground(node.shard);
        written.add(new ArrayList<>());
      }
      DiskFaults faults = node.disk.faults();
      long at = faults.changes() + change;
      faults.failedSyncsDrop(true);
      if (fault == Fault.IO_ERROR) {
        faults.failAt(at);
      } else {
        faults.powerOffAt(at);
      }
      untilPowerLoss(this::work);
      boolean wasReached = faults.changes() > at;
      faults.failAt(-1);
      node.disk.powerLoss(change);
      faults.powerOffAt(fault == Fault.TWO_POWER_LOSSES ? faults.changes() + change % 23 : -1);
      untilPowerLoss(node::start);
      faults.powerOffAt(-1);
      node.restartAfterPowerLoss(change + 1);
      for (int i = 0; i < LOGS; i++) {
        verify(i);
      }
      return wasReached;
    }

    private interface Action {
      void run() throws Exception;
    }

    private static void untilPowerLoss(Action action) throws Exception {
      try {
        action.run();
      } catch (DiskFaults.PowerLossError expected) {
        // the caller restarts the node
      }
    }

    private void work() throws Exception {
      for (int step = 0; step < STEPS; step++) {
        int partition = random.nextInt(LOGS);
        PartitionLog log = node.logs.get(partition);
        int kind = random.nextInt(14);
        try {
          if (log.failure() == null) {
            change(log, written.get(partition), kind, "value " + step);
          }
        } catch (IOException e) {
          assertThat(log.failure()).isNotNull();
        }
        for (int events = random.nextInt(12); events > 0; events--) {
          boolean _ = node.shard.runNext();
        }
      }
      node.shard.runAll();
    }

    private void change(PartitionLog log, List<String> values, int kind, String value)
        throws Exception {
      if (kind == 0) {
        log.rolls().roll();
      } else if (kind == 1 && log.logEndOffset() > log.logStartOffset()) {
        node.shard.runAll();
        if (log.failure() == null) {
          long end = log.logEndOffset() - 1;
          log.syncs().flushAndWait();
          node.acknowledged.put(log.id(), end);
          log.truncation().truncateTo(end);
          values.remove((int) end);
        }
      } else if (kind == 2) {
        log.retention()
            .advanceLogStartOffset(log.syncs().durableEndOffset(), log.syncs().durableEndOffset());
        log.retention().deleteOldSegments(log.syncs().durableEndOffset());
      } else {
        values.add(value);
        try {
          node.append(log, value);
        } catch (AppendRejectedException e) {
          assertThat(log.failure()).isNotNull();
        }
      }
    }

    private void verify(int partition) throws Exception {
      String context = "%s at change %d, partition %d".formatted(fault, change, partition);
      assertThat(node.expectedEnd(partition)).as(context).isNotEqualTo(ReplicaManifest.UNKNOWN_END);
      PartitionLog log = node.open(partition);
      assertThat(log.logEndOffset())
          .as(context)
          .isGreaterThanOrEqualTo(node.acknowledged.getOrDefault(id(partition), 0L))
          .isLessThanOrEqualTo(written.get(partition).size());
      assertThat(JournalFixture.values(log))
          .as(context)
          .isEqualTo(
              written.get(partition).subList((int) log.logStartOffset(), (int) log.logEndOffset()));
    }
  }
}
