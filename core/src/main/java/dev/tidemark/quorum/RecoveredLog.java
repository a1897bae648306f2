package dev.tidemark.quorum;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Directory;
import dev.tidemark.log.LogOpenOptions;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.SyncedLogCheck;
import dev.tidemark.log.SyncedLogRepair;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.epoch.EpochEnd;
import dev.tidemark.quorum.DamageAdvice.Role;
import java.io.IOException;
import java.util.List;
import java.util.NavigableSet;
import java.util.OptionalLong;

/**
 * A metadata log that was opened after all its files were checked against each other.
 *
 * @param snapshots those that the log continues; the last is intact
 * @param committed may be above the log's end on a node that can fetch the missing records
 */
record RecoveredLog(
    PartitionLog log, NavigableSet<SnapshotId> snapshots, CommittedOffsetFile committed) {
  /** Disables retention: segments are deleted only once a snapshot covers them. */
  private static final LogConfig CONFIG =
      LogConfig.defaults()
          .withDelete(false)
          .withRetentionMs(-1)
          .withMaxMessageBytes(MetadataBatches.MAX_BYTES);

  /**
   * What this process knows about a log that has failed.
   *
   * @param unsyncedOffset from here on, several batches may be torn
   */
  record Known(long unsyncedOffset, long committedOffset) {
    static final Known NOTHING = new Known(Long.MAX_VALUE, 0);
  }

  /**
   * Opens or creates the log. Blocks.
   *
   * @throws CorruptLogException if only an operator can repair it; no record was removed then
   */
  static RecoveredLog open(Directory dir, Known known, DamageAdvice advice, Clock clock)
      throws IOException {
    dir.create();
    MetadataSnapshots files = new MetadataSnapshots(dir);
    NavigableSet<SnapshotId> snapshots = files.listValid();
    SnapshotId latest = snapshots.isEmpty() ? new SnapshotId(0, 0) : snapshots.last();
    CommittedOffsetFile committed;
    OptionalLong cleanEnd;
    SyncedLogCheck check;
    try {
      committed = new CommittedOffsetFile(dir, known.committedOffset);
      cleanEnd = CleanShutdownMarker.read(dir);
      long unsynced = Math.min(known.unsyncedOffset, new UnsyncedMarker(dir).read());
      var expected =
          new SyncedLogCheck.Expected(
              new EpochEnd(latest.epoch(), latest.endOffset()),
              cleanEnd.isPresent() ? Long.MAX_VALUE : Math.max(unsynced, committed.offset()),
              maxEpoch(dir, advice));
      check = SyncedLogCheck.run(dir, expected);
      requireComplete(check, latest, cleanEnd.orElse(0), committed.offset(), advice);
    } catch (CorruptLogException e) {
      // A read error may pass, and that snapshot may be all that is needed.
      files.requireReadable(advice);
      throw e;
    } catch (IOException e) {
      throw advice.unreadable(e);
    }

    dir.syncName();
    committed.onRecovered(check.endOffset());
    boolean isClean = cleanEnd.equals(OptionalLong.of(check.endOffset()));
    LogOpenOptions options = SyncedLogRepair.run(SingleVoterLog.LOG_ID, check, isClean);
    for (SnapshotId old : List.copyOf(snapshots.headSet(new SnapshotId(check.startOffset(), 0)))) {
      snapshots.remove(old);
      files.delete(old);
    }
    if (check.endOffset() > 0) {
      RefetchMarker.delete(dir);
    }
    return new RecoveredLog(
        PartitionLog.open(SingleVoterLog.LOG_ID, dir, CONFIG, options, clock),
        snapshots,
        committed);
  }

  /** Epochs decide nothing on a standalone node, so a wrong one is no reason to stop it. */
  private static int maxEpoch(Directory dir, DamageAdvice advice) throws IOException {
    try {
      return QuorumStateFile.read(dir)
          .filter(state -> advice.role() != Role.STANDALONE)
          .map(QuorumStateFile.Content::epoch)
          .orElse(LogOpenOptions.ANY_EPOCH);
    } catch (CorruptLogException e) {
      throw advice.damagedQuorumState(String.valueOf(e.getMessage()));
    }
  }

  private static void requireComplete(
      SyncedLogCheck check,
      SnapshotId snapshot,
      long cleanEndOffset,
      long committedOffset,
      DamageAdvice advice)
      throws CorruptLogException {
    if (check.startOffset() > snapshot.endOffset()) {
      throw advice.damaged(
          "%s starts at offset %d, and no snapshot covers the earlier records"
              .formatted(advice.path(), check.startOffset()));
    }
    if (check.isDamaged()) {
      throw advice.damaged(check.describeEnd());
    }
    if (check.endOffset() < cleanEndOffset) {
      throw advice.damaged(
          "%s, but the log ended at %d at the last clean shutdown"
              .formatted(check.describeEnd(), cleanEndOffset));
    }
    if (check.endOffset() < committedOffset && advice.role() == Role.STANDALONE) {
      throw advice.damaged(
          "%s, but all records below %d were committed"
              .formatted(check.describeEnd(), committedOffset));
    }
  }
}
