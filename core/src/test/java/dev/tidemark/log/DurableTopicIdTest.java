package dev.tidemark.log;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.log.file.PartitionFiles;
import dev.tidemark.virtual.DiskFaults.Change;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/**
 * A log's first sync includes its topic id, even if an earlier process wrote that. After a power
 * loss, records without a topic id are set aside.
 */
class DurableTopicIdTest {
  private static final int SEEDS = 50;

  private static void assertIdSurvives(LogFixture fixture, int seed) throws IOException {
    fixture.disk.root().sync();
    fixture.disk.powerLoss(seed);
    assertThat(PartitionFiles.topicIdIn(fixture.dir()))
        .as("seed %d", seed)
        .isEqualTo(LogFixture.ID.topicId());
  }

  @Test
  void afterARecovery() throws Exception {
    for (int seed = 0; seed < SEEDS; seed++) {
      LogFixture fixture = new LogFixture();
      fixture.append(fixture.open(), 1, "a");
      fixture.openAfterKill(0).syncs().flushAndWait();
      assertIdSurvives(fixture, seed);
    }
  }

  @Test
  void afterACleanShutdownWithoutRecords() throws Exception {
    for (int seed = 0; seed < SEEDS; seed++) {
      LogFixture fixture = new LogFixture();
      PartitionLog log = fixture.openAfterCleanShutdown(fixture.open());
      fixture.append(log, 1, "a");
      log.syncs().flushAndWait();
      assertIdSurvives(fixture, seed);
    }
  }

  @Test
  void afterAResumption() throws Exception {
    for (int seed = 0; seed < SEEDS; seed++) {
      LogFixture fixture = new LogFixture();
      PartitionLog log = fixture.open();
      fixture.append(log, 1, "a");
      LogSummary summary = requireNonNull(log.files().summary());
      fixture.disk.processKill();
      PartitionLog.resume(
              LogFixture.ID, fixture.dir(), fixture.settings, summary, false, fixture.clock)
          .syncs()
          .flushAndWait();
      assertIdSurvives(fixture, seed);
    }
  }

  @Test
  void afterAFailedFirstSync() throws Exception {
    for (int seed = 0; seed < SEEDS; seed++) {
      LogFixture fixture = new LogFixture();
      PartitionLog log = fixture.open();
      fixture.append(log, 1, "a");
      fixture.disk.faults().failedSyncsDrop(true);
      fixture.disk.faults().failNext(Change.SYNC, seed % 3);
      assertThatThrownBy(log.syncs()::flushAndWait).isInstanceOf(IOException.class);
      fixture.disk.processKill();
      if (seed % 2 == 0) {
        fixture.open(LogOpenOptions.unknown().withRewrite()).syncs().flushAndWait();
      } else {
        fixture.open().syncs().rewriteAndFlush(0).runAndComplete();
      }
      assertIdSurvives(fixture, seed);
    }
  }
}
