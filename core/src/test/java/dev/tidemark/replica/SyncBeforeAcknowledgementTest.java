package dev.tidemark.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory;
import dev.tidemark.log.Batches;
import dev.tidemark.log.LogOpenOptions;
import dev.tidemark.log.LogSummary;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.AppendResult;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogId;
import dev.tidemark.virtual.DiskFaults.Change;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import dev.tidemark.virtual.VirtualTimers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Acknowledgments on a topic that syncs first, including when syncing is enabled or disabled. */
class SyncBeforeAcknowledgementTest {
  private static final LogId ID = new LogId("events", 0, new Uuid(1, 2));
  private static final LogConfig DEFAULTS = LogConfig.defaults();
  private static final LogConfig SYNCING = DEFAULTS.withFlushMessages(1);
  private static final int POWER_LOSSES = 8;

  private final VirtualClock clock = new VirtualClock(1_000_000);
  private final VirtualTimers timers = new VirtualTimers(clock);
  private final List<Errors> acknowledged = new ArrayList<>();
  private HeldBackground background = new HeldBackground();
  private VirtualDisk disk = new VirtualDisk(1);

  private Directory dir() {
    return disk.root().directory(ID.dirName());
  }

  private PartitionLog open(LogConfig settings) throws IOException {
    return PartitionLog.open(ID, dir(), settings, LogOpenOptions.unknown(), clock);
  }

  private PartitionLeader lead(PartitionLog log) {
    return SingleReplica.leader(log, 0, SingleReplica.context(1, background, timers, clock));
  }

  private PartitionLeader leader(LogConfig settings) throws IOException {
    return lead(open(settings));
  }

  private AppendResult append(PartitionLeader leader, int sequence) throws Exception {
    return leader.append(
        Batches.of(7, 0, sequence, clock.wallMs(), "v" + sequence), AppendOrigin.CLIENT);
  }

  /** Produces as with acks=1. */
  private void produceAcksOne(PartitionLeader leader, int sequence) throws Exception {
    leader.whenStored(append(leader, sequence).lastOffset() + 1, acknowledged::add);
  }

  /** Produces as with acks=all. */
  private void produceAcksAll(PartitionLeader leader, int sequence) throws Exception {
    leader.whenCommitted(append(leader, sequence).lastOffset() + 1, acknowledged::add);
  }

  @Test
  void acksOneWaitsForTheLeadersSync() throws Exception {
    PartitionLeader leader = leader(SYNCING);
    produceAcksOne(leader, 0);
    assertThat(acknowledged).isEmpty();
    background.runNext();
    assertThat(acknowledged).containsExactly(Errors.NONE);
  }

  @Test
  void withoutSyncingAcksOneCompletesOnAppend() throws Exception {
    PartitionLeader leader = leader(DEFAULTS);
    produceAcksOne(leader, 0);
    assertThat(acknowledged).containsExactly(Errors.NONE);
    assertThat(background.size()).isZero();
  }

  @Test
  void aRetryBeforeTheSyncWaitsForItLikeTheFirstAttempt() throws Exception {
    PartitionLeader leader = leader(SYNCING);
    produceAcksOne(leader, 0);
    produceAcksOne(leader, 0);
    assertThat(leader.log().logEndOffset()).as("stored once").isEqualTo(1);
    assertThat(acknowledged).isEmpty();
    background.runNext();
    assertThat(acknowledged).containsExactly(Errors.NONE, Errors.NONE);
  }

  @Test
  void recordsThatThePreviousProcessDidNotSyncAreCommittedOnlyAfterASync() throws Exception {
    for (long powerLoss = 0; powerLoss < POWER_LOSSES; powerLoss++) {
      reset();
      append(leader(SYNCING), 0);
      disk.processKill();
      background = new HeldBackground();
      assertTailIsCommittedAfterASync(leader(SYNCING), powerLoss);
    }
  }

  @Test
  void unsyncedRecordsOfALogResumedFromItsSummaryAreCommittedOnlyAfterASync() throws Exception {
    for (long powerLoss = 0; powerLoss < POWER_LOSSES; powerLoss++) {
      reset();
      PartitionLog before = open(SYNCING);
      append(lead(before), 0);
      LogSummary left = Objects.requireNonNull(before.files().summary());
      disk.processKill();
      background = new HeldBackground();
      PartitionLog log = PartitionLog.resume(ID, dir(), SYNCING, left, false, clock);
      assertTailIsCommittedAfterASync(lead(log), powerLoss);
    }
  }

  private void reset() {
    disk = new VirtualDisk(1);
    background = new HeldBackground();
    acknowledged.clear();
  }

  private void assertTailIsCommittedAfterASync(PartitionLeader leader, long powerLoss)
      throws Exception {
    assertThat(leader.highWatermark()).isZero();
    produceAcksAll(leader, 0);
    produceAcksOne(leader, 0);
    assertThat(acknowledged).as("of the retry").isEmpty();
    assertThat(background.size()).as("the sync began with the leadership").isEqualTo(1);
    background.runNext();
    assertThat(acknowledged).containsExactly(Errors.NONE, Errors.NONE);
    assertThat(leader.highWatermark()).isEqualTo(1);

    disk.powerLoss(powerLoss);
    assertThat(open(SYNCING).logEndOffset()).as("power loss %s", powerLoss).isEqualTo(1);
  }

  @Test
  void withoutSyncingAllRecoveredRecordsAreCommittedAtOnce() throws Exception {
    append(leader(DEFAULTS), 0);
    disk.processKill();
    background = new HeldBackground();
    PartitionLeader after = leader(DEFAULTS);
    assertThat(after.highWatermark()).isEqualTo(1);
    assertThat(background.size()).isZero();
  }

  @Test
  void disablingSyncsCompletesWaitingRequests() throws Exception {
    PartitionLeader leader = leader(SYNCING);
    List<Long> heard = new ArrayList<>();
    leader.addListener(moved -> heard.add(moved.highWatermark()));
    produceAcksAll(leader, 0);
    produceAcksOne(leader, 1);
    leader.updateConfig(DEFAULTS);
    assertThat(acknowledged).containsExactly(Errors.NONE, Errors.NONE);
    assertThat(leader.highWatermark()).isEqualTo(2);
    assertThat(heard).as("readers that wait").containsExactly(2L);
    background.runNext();
    assertThat(background.size()).isZero();
    assertThat(leader.highWatermark()).isEqualTo(2);
  }

  @Test
  void aBatchAppendedBeforeSyncsWereEnabledIsSyncedBeforeItsRetryIsAcknowledged() throws Exception {
    PartitionLeader leader = leader(DEFAULTS);
    append(leader, 0);
    leader.updateConfig(SYNCING);
    produceAcksAll(leader, 0);
    produceAcksOne(leader, 0);
    assertThat(acknowledged).isEmpty();
    assertThat(leader.highWatermark()).as("never goes back").isEqualTo(1);
    background.runNext();
    assertThat(acknowledged).containsExactly(Errors.NONE, Errors.NONE);
  }

  @Test
  void aLaterSyncDoesNotMakeUpForAFailedOne() throws Exception {
    disk.faults().failedSyncsDrop(true);
    PartitionLeader leader = leader(SYNCING);
    append(leader, 0);
    disk.faults().failNext(Change.SYNC, 0);
    background.runNext();
    leader.startFlush(); // as periodic work does
    assertThat(background.size()).isZero();
    assertThat(leader.log().syncs().syncedEndOffset()).isZero();
    leader.whenStored(1, acknowledged::add);
    leader.whenCommitted(1, acknowledged::add);
    assertThat(acknowledged)
        .containsExactly(Errors.KAFKA_STORAGE_ERROR, Errors.KAFKA_STORAGE_ERROR);
  }

  @Test
  void aRequestThatIsWaitingWhenSyncsAreEnabledCompletesAfterASync() throws Exception {
    PartitionLeader leader = leader(SYNCING);
    produceAcksOne(leader, 0);
    leader.updateConfig(DEFAULTS);
    background.runNext();
    append(leader, 1);
    leader.whenCommitted(3, acknowledged::add); // as if the followers had not caught up yet
    leader.updateConfig(SYNCING);
    assertThat(background.size()).isEqualTo(1);
  }

  @Test
  void aShorterFlushMsAppliesFromTheNextAppend() throws Exception {
    PartitionLeader leader = leader(DEFAULTS.withFlushMs(3_600_000));
    append(leader, 0);
    leader.updateConfig(DEFAULTS.withFlushMs(500));
    append(leader, 1);
    timers.advanceMs(500);
    background.runNext();
    assertThat(leader.log().syncs().syncedEndOffset()).isEqualTo(2);
    assertThat(timers.size()).as("the longer time is forgotten").isZero();
  }
}
