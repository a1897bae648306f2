package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.file.FileNames;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A replay of producer state that misses an open transaction does not index its abort, and the
 * replica would serve its records as committed.
 */
class DamagedReplayTest {
  private static final int END = 6;

  private final LogFixture fixture = new LogFixture();

  /** A transaction starts at offset 0, several index entries before the end. */
  private PartitionLog writeWithDamage(int field, byte value) throws Exception {
    PartitionLog log = fixture.open();
    long nowMs = fixture.clock.wallMs();
    log.append(Batches.transactional(7, 0, 0, nowMs, "open"), 1, AppendOrigin.COORDINATOR);
    while (log.logEndOffset() < END) {
      fixture.append(log, 1, "x".repeat(5_000));
    }
    assertThat(log.lastStableOffset(END)).isZero();
    fixture.overwrite(FileNames.of(0, FileNames.LOG), field, value);
    return log;
  }

  /** The fields are base offset, length, magic and attributes. */
  @ParameterizedTest
  @CsvSource({"7, 64", "7, 2", "8, 1", "16, 0", "22, 0"})
  void aTruncationDoesNotForgetAnOpenTransaction(int field, byte value) throws Exception {
    PartitionLog log = writeWithDamage(field, value);

    assertThatThrownBy(() -> log.truncation().truncateTo(END - 1))
        .isInstanceOf(CorruptLogException.class);
    assertThatThrownBy(() -> log.scrubbing().requireNotCondemned())
        .isInstanceOf(CorruptLogException.class);
  }

  /** The further fields are producer id, producer epoch and sequence. */
  @ParameterizedTest
  @CsvSource({"7, 64", "7, 2", "8, 1", "16, 0", "22, 0", "43, -1", "50, 8", "52, 1", "56, 1"})
  void aReplicaDoesNotOpenWithoutItsOpenTransaction(int field, byte value) throws Exception {
    writeWithDamage(field, value).close(true);

    assertThatThrownBy(() -> fixture.open(new LogOpenOptions(true, END, 0).withMaxLeaderEpoch(1)))
        .isInstanceOf(CorruptLogException.class);
  }
}
