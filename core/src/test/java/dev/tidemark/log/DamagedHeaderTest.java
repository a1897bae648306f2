package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.cleaner.Cleaner;
import dev.tidemark.log.cleaner.CleanerBounds;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.manifest.ManifestFile;
import dev.tidemark.log.manifest.ReplicaManifest;
import dev.tidemark.log.segment.BatchScanner;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Recovery of a replica with damage in the fields of a batch that its CRC does not cover. */
class DamagedHeaderTest {
  private static final int PER_SEGMENT = 3;
  private static final int EPOCH_AT = 12;

  private final LogFixture fixture = new LogFixture();
  private int batchBytes;

  @BeforeEach
  void writeTwoSegments() throws Exception {
    PartitionLog log = fixture.open();
    for (int offset = 0; offset < 2 * PER_SEGMENT; offset++) {
      if (offset == PER_SEGMENT) {
        log.rolls().roll();
      }
      fixture.append(log, 5, "x");
    }
    batchBytes = (int) log.sizeInBytes() / (2 * PER_SEGMENT);
  }

  private void overwrite(int offset, int field, byte... value) throws IOException {
    String segment = FileNames.of(offset - offset % PER_SEGMENT, FileNames.LOG);
    fixture.overwrite(segment, offset % PER_SEGMENT * batchBytes + field, value);
  }

  private PartitionLog recover(long recoveryPoint) throws IOException {
    fixture.disk.processKill();
    return fixture.open(new LogOpenOptions(false, recoveryPoint, 0).withMarking(true));
  }

  @ParameterizedTest
  @CsvSource({"0, 1", "1, 2", "1, 99", "2, 3", "2, 99", "3, 99", "5, 6", "5, 1099511627781"})
  void aBatchWithARaisedBaseOffsetIsTruncated(int offset, long raised) throws Exception {
    overwrite(offset, 0, ByteBuffer.allocate(Long.BYTES).putLong(raised).array());

    assertThat(recover(0).logEndOffset()).isEqualTo(offset);
    assertThat(ManifestFile.read(fixture.dir()).expectedEndOffset())
        .isEqualTo(ReplicaManifest.UNKNOWN_END);
  }

  /**
   * A replica of a syncing topic stays eligible after a power loss unless it is marked as damaged.
   */
  @ParameterizedTest
  @CsvSource({"4, 8, 4", "5, 10, 1", "4, 11, 1", "4, 16, 0", "1, 16, 3"})
  void aDamagedLengthOrMagicIsNotTakenForAnInterruptedWrite(int offset, int field, byte value)
      throws Exception {
    overwrite(offset, field, value);

    assertThat(recoverFromPowerLoss().logEndOffset()).isEqualTo(offset);
    assertThat(ManifestFile.read(fixture.dir()).expectedEndOffset())
        .isEqualTo(ReplicaManifest.UNKNOWN_END);
  }

  /** A consumer that does not check CRCs would skip all offsets that the batch claims. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aBatchWithARaisedLastOffsetIsNotServedForLaterOffsets(int offset) throws Exception {
    PartitionLog log = recover(0);
    int lastByteOfLastOffsetDelta = 26;
    overwrite(0, lastByteOfLastOffsetDelta, (byte) 99);

    assertThatThrownBy(() -> log.read(offset, 1 << 20, true, log.logEndOffset()))
        .isInstanceOf(CorruptLogException.class);
  }

  @Test
  void anInterruptedWriteLeavesNoMarker() throws Exception {
    fixture.truncateFile(FileNames.of(PER_SEGMENT, FileNames.LOG), PER_SEGMENT * batchBytes - 1);

    assertThat(recoverFromPowerLoss().logEndOffset()).isEqualTo(5);
    assertThat(ManifestFile.read(fixture.dir()).expectedEndOffset()).isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void aShortenedOlderSegmentIsNotTakenForAnInterruptedWrite(int extraBytes) throws Exception {
    fixture.truncateFile(FileNames.of(0, FileNames.LOG), batchBytes + extraBytes);

    assertThat(recoverFromPowerLoss().logEndOffset()).isEqualTo(1);
    assertThat(ManifestFile.read(fixture.dir()).expectedEndOffset())
        .isEqualTo(ReplicaManifest.UNKNOWN_END);
  }

  private PartitionLog recoverFromPowerLoss() throws IOException {
    fixture.disk.processKill();
    return fixture.open(LogOpenOptions.unknown().withMarking(false));
  }

  @Test
  void damageBelowTheRecoveryPointIsReported() throws Exception {
    overwrite(5, 0, ByteBuffer.allocate(Long.BYTES).putLong(99).array());

    assertThatThrownBy(() -> recover(6))
        .isInstanceOf(CorruptLogException.class)
        .hasMessageContaining("99");
  }

  @Test
  void damageAfterACleanShutdownIsReported() throws Exception {
    recover(0).close(true);
    overwrite(5, 0, ByteBuffer.allocate(Long.BYTES).putLong(99).array());

    assertThatThrownBy(() -> fixture.open(new LogOpenOptions(true, 6, 0).withMarking(true)))
        .isInstanceOf(CorruptLogException.class)
        .hasMessageContaining("99");
  }

  @Test
  void gapsThatAFollowerHasReplicatedAreKept() throws Exception {
    PartitionLog log = recover(0);
    log.appendReplicated(fixture.replicated(10, 5, "after a gap"));
    log.appendReplicated(fixture.replicated(11, 5, "next"));
    log = recover(0);
    assertThat(log.logEndOffset()).isEqualTo(12);

    fixture.settings = fixture.settings.withCompact(true);
    log.appendReplicated(fixture.replicated(20, 5, "last"));
    assertThat(recover(0).logEndOffset()).isEqualTo(21);
  }

  /** A topic that was compacted once keeps its gaps. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFollowerThatEndsOnACopiedGapKeepsItsLastBatch(boolean isSynced) throws Exception {
    PartitionLog log = recover(0);
    log.appendReplicated(fixture.replicated(10, 5, "after a gap"));
    if (isSynced) {
      log.syncs().flushAndWait();
    }

    assertThat(recover(log.syncs().recoveryPoint()).logEndOffset()).isEqualTo(11);
    assertThat(ManifestFile.read(fixture.dir()).expectedEndOffset()).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"synced", "two gaps"})
  void aFollowerOfAnEarlierReleaseKeepsItsLastBatchAfterAGap(String evidence) throws Exception {
    PartitionLog log = recover(0);
    if (evidence.equals("two gaps")) {
      log.appendReplicated(fixture.replicated(8, 5, "after a gap"));
    }
    log.appendReplicated(fixture.replicated(10, 5, "after a gap"));
    if (evidence.equals("synced")) {
      log.syncs().flushAndWait();
    }
    fixture.dir().delete("tidemark-sparse-00000000000000000003");

    assertThat(recover(log.syncs().recoveryPoint()).logEndOffset()).isEqualTo(11);
  }

  @Test
  void aLogThatIsTruncatedIntoAGapOfItsOwnCleanerKeepsItsNextBatch() throws Exception {
    fixture.settings = fixture.settings.withCompact(true);
    PartitionLog log = recover(0);
    fixture.compact(log); // of records without a key, only the first and the last header stay
    log.truncation().truncateTo(3);
    log.appendReplicated(fixture.replicated(3, 6, "next"));

    assertThat(LogFixture.bases(recover(0))).containsExactly(0L, 3L);
  }

  @Test
  void aSegmentThatWasRolledInsideAGapKeepsItsSuccessors() throws Exception {
    PartitionLog log = recover(0);
    log.appendReplicated(fixture.replicated(10, 5, "after a gap"));
    log.truncation().truncateTo(8);
    log = LogFixture.resumeWithEndOffset(log, 8);
    log.rolls().roll();
    log.appendReplicated(fixture.replicated(8, 6, "next"));
    log.syncs().flushAndWait();

    assertThat(recover(0).logEndOffset()).isEqualTo(9);
  }

  @Test
  void aRecoveryReadsALongTailInSmallParts() throws Exception {
    fixture.settings = fixture.settings.withMaxMessageBytes(Integer.MAX_VALUE);
    overwrite(4, 16, (byte) 0);
    fixture.overwrite(FileNames.of(PER_SEGMENT, FileNames.LOG), 8 << 20, (byte) 1);
    int[] largest = {0};
    LogFile file = fixture.dir().open(FileNames.of(PER_SEGMENT, FileNames.LOG), OpenMode.READ);
    InvocationHandler measuring =
        (proxy, method, args) -> {
          largest[0] = Math.max(largest[0], ((ByteBuffer) args[0]).capacity());
          return method.invoke(file, args);
        };
    var measured =
        (LogFile)
            Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {LogFile.class}, measuring);
    LogState state = new LogState(LogFixture.ID, fixture.dir(), fixture.settings, fixture.clock);
    HeaderDamage headers = new HeaderDamage(state, LogOpenOptions.unknown());

    assertThat(headers.wasWrittenInFull(measured, batchBytes, (int) file.size())).isTrue();
    assertThat(largest[0]).isLessThan(1 << 20);
  }

  @Test
  void aDamagedMagicIsRecognizedInABatchOfSeveralReads() throws Exception {
    fixture.append(recover(0), 5, "x".repeat(BatchScanner.LONG_SCAN_BYTES));
    fixture.overwrite(FileNames.of(PER_SEGMENT, FileNames.LOG), 3 * batchBytes + 16, (byte) 0);

    assertThat(recoverFromPowerLoss().logEndOffset()).isEqualTo(6);
    assertThat(ManifestFile.read(fixture.dir()).expectedEndOffset())
        .isEqualTo(ReplicaManifest.UNKNOWN_END);
  }

  @Test
  void aRaisedBaseOffsetInTheLastBatchOfACompactedLogIsTruncated() throws Exception {
    fixture.settings = fixture.settings.withCompact(true);
    overwrite(5, 0, ByteBuffer.allocate(Long.BYTES).putLong(69).array());

    assertThat(recover(0).logEndOffset()).isEqualTo(5);
    assertThat(ManifestFile.read(fixture.dir()).expectedEndOffset())
        .isEqualTo(ReplicaManifest.UNKNOWN_END);
  }

  @Test
  void aLeaderEpochAboveThePartitionsIsReported() throws Exception {
    overwrite(5, EPOCH_AT, ByteBuffer.allocate(Integer.BYTES).putInt(7).array());

    assertThatThrownBy(() -> fixture.open(LogOpenOptions.afterFailure(0, 0).withMaxLeaderEpoch(6)))
        .isInstanceOf(CorruptLogException.class)
        .hasMessageContaining("leader epoch 7, though the last leader had epoch 6");
  }

  /** Each batch is a read of its own, so the order is checked across reads. */
  @ParameterizedTest
  @CsvSource({"1, 15, 7", "3, 12, 1", "0, 7, 1", "4, 7, 3"})
  void theCleanerLeavesADamagedHeaderForTheScrubber(int offset, int field, byte value)
      throws Exception {
    fixture.settings = fixture.settings.withCompact(true);
    PartitionLog log = recover(0);
    log.rolls().roll();
    log.syncs().flushAndWait();
    overwrite(offset, field, value);
    assertThat(Passes.decide(log, log.logEndOffset())).isTrue();
    var bounds = new CleanerBounds(1 << 16, 0.9, batchBytes);
    Cleaner cleaner = log.compaction().passes().start(bounds, true);

    assertThatThrownBy(
            () -> {
              for (int i = 0; cleaner.step(1 << 20) == Cleaner.Progress.MORE; i++) {
                assertThat(i).isLessThan(100);
              }
            })
        .isInstanceOf(CorruptLogException.class);
  }

  @Test
  void aLogThatIsNewerThanRestoredMetadataOpens() throws Exception {
    recover(0).close(true);

    assertThat(fixture.open(LogOpenOptions.unknown().withMaxLeaderEpoch(4)).logEndOffset())
        .isEqualTo(6);
  }

  @ParameterizedTest
  @CsvSource({"1, 4", "1, 6", "2, 69", "3, 4", "5, 4", "0, -2147483643"})
  void leaderEpochsThatDecreaseAreReported(int offset, int epoch) throws Exception {
    overwrite(offset, EPOCH_AT, ByteBuffer.allocate(Integer.BYTES).putInt(epoch).array());

    assertThatThrownBy(() -> recover(0))
        .isInstanceOf(CorruptLogException.class)
        .hasMessageContaining("leader epoch");
  }

  /**
   * A lowered base offset would skip the record, and a raised one would serve an older record
   * instead.
   */
  @ParameterizedTest
  @CsvSource({"4, 0, 4", "4, 99, 5", "3, 5, 5", "3, 1, 3"})
  void aReadDoesNotTrustABaseOffsetThatIsOutOfOrder(int damaged, long baseOffset, long wanted)
      throws Exception {
    PartitionLog log = recover(0);
    overwrite(damaged, 0, ByteBuffer.allocate(Long.BYTES).putLong(baseOffset).array());

    assertThatThrownBy(() -> log.read(wanted, 1_000, true, 6))
        .isInstanceOf(CorruptLogException.class)
        .hasMessageContaining("out of order");
  }

  /**
   * The aborted transactions in a Fetch response are listed up to the end offset that the read
   * reports.
   */
  @ParameterizedTest
  @ValueSource(ints = {1, 5_000})
  void aReadDoesNotEndBelowItsBatchesIfTheNextBaseOffsetWasLowered(int valueBytes)
      throws Exception {
    PartitionLog log = recover(0);
    log.rolls().roll();
    long before = log.sizeInBytes();
    for (int i = 0; i < 3; i++) {
      fixture.append(log, 5, "x".repeat(valueBytes)); // a large one has an index entry
    }
    int bytes = (int) (log.sizeInBytes() - before) / 3;
    fixture.overwrite(FileNames.of(6, FileNames.LOG), 2 * bytes + Long.BYTES - 1, (byte) 6);

    assertThatThrownBy(() -> log.read(6, 2 * bytes, true, 9))
        .isInstanceOf(CorruptLogException.class)
        .hasMessageContaining("out of order");
  }
}
