package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.tidemark.log.common.SegmentRollingException;
import dev.tidemark.virtual.DiskFaults;
import dev.tidemark.virtual.FakeShard;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A roll or rename that fails in the background does no more harm than one on the shard. */
class BackgroundFilesFailureTest {
  private static final String VALUE = "x".repeat(300);

  private final LogFixture fixture = new LogFixture();
  private final FakeShard shard = new FakeShard(fixture.clock, 1);

  private PartitionLog open(boolean inBackground) throws Exception {
    PartitionLog log = fixture.open();
    if (inBackground) {
      log.files().useBackground(shard);
    }
    return log;
  }

  /** Three segments. Retention removes the first, and then fails to rename the second. */
  private List<String> failSecondRetention(PartitionLog log) throws Exception {
    for (int i = 0; i < 3; i++) {
      log.rolls().roll();
      fixture.append(log, 0, VALUE);
    }
    log.retention().advanceLogStartOffset(1, 3);
    log.retention().deleteOldSegments(3);
    shard.runAll();
    List<String> removed = log.files().takeFilesToDelete();
    log.retention().advanceLogStartOffset(2, 3);
    fixture.disk.faults().failNext(DiskFaults.Change.DELETE, 0);
    Throwable _ = catchThrowable(() -> log.retention().deleteOldSegments(3));
    shard.runAll();
    assertThat(log.failure()).startsWith("retention failed");
    return removed;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void segmentsThatWereRemovedEarlierCanStillBeDeleted(boolean inBackground) throws Exception {
    PartitionLog log = open(inBackground);
    List<String> removed = failSecondRetention(log);

    assertThatCode(() -> log.dir().delete(removed.get(0))).doesNotThrowAnyException();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void readCommittedGoesOnAfterRetentionHasFailed(boolean inBackground) throws Exception {
    PartitionLog log = open(inBackground);
    List<String> _ = failSecondRetention(log);

    assertThat(log.abortedTransactions(2, 3)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4})
  void aTruncationThatFinishesAFailingRollLeavesNoGap(int filesCreated) throws Exception {
    fixture.settings = fixture.settings.withSegmentBytes(1024);
    PartitionLog log = open(true);
    fixture.append(log, 0, VALUE);
    fixture.append(log, 0, VALUE);
    log.syncs().flushAndWait();
    assertThatThrownBy(
            () -> log.appendReplicated(fixture.replicated(2, 0, VALUE), ArrivalSource.NOW, true))
        .isInstanceOf(SegmentRollingException.class);
    fixture.disk.faults().failNext(DiskFaults.Change.CREATE, filesCreated);
    Throwable _ = catchThrowable(() -> log.truncation().truncateTo(1));
    fixture.disk.faults().failNext(DiskFaults.Change.CREATE, -1);
    shard.runAll();
    fixture.disk.processKill();

    LogOpenOptions sameBoot = new LogOpenOptions(false, 0, 0).withAllWrites();
    PartitionLog reopened =
        PartitionLog.open(log.id(), fixture.dir(), fixture.settings, sameBoot, fixture.clock);
    assertThat(reopened.logEndOffset()).isBetween(1L, 2L);
  }
}
