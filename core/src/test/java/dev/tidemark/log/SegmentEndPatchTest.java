package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.check.Damage;
import dev.tidemark.log.check.RangeScan;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogId;
import dev.tidemark.replica.HeldBackground;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.nio.ByteBuffer;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A replica that is compacted differently may have another batch of the damaged size. */
class SegmentEndPatchTest {
  private static byte[] stored(long baseOffset) {
    ByteBuffer batch = Batches.plain(1, "a");
    byte[] bytes = new byte[batch.remaining()];
    batch.get(bytes);
    ByteBuffer.wrap(bytes).putLong(0, baseOffset).putInt(12, 0);
    return bytes;
  }

  private static PartitionLog logWith(long... offsets) throws Exception {
    LogId id = new LogId("events", 0, new Uuid(1, 1));
    PartitionLog log =
        PartitionLog.open(
            id,
            new VirtualDisk(1).root().directory(id.dirName()),
            LogConfig.defaults(),
            LogOpenOptions.unknown(),
            new VirtualClock(1));
    for (long offset : offsets) {
      log.appendReplicated(ByteBuffer.wrap(stored(offset)));
    }
    return log;
  }

  /** Patches the second batch, which is the first segment's last. */
  private static boolean patch(PartitionLog log, long endOffset, long patchOffset) {
    RangeScan scan = log.scrubbing().plan(0, endOffset, endOffset);
    int size = stored(0).length;
    Damage damage = new Damage(scan.segment.name(), size, size, 1, endOffset, "checksum mismatch");
    return log.scrubbing().patch(scan, damage, stored(patchOffset), new HeldBackground(), () -> {});
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPatchOfASegmentsLastBatchMustReachItsEndOffset(boolean rolls) throws Exception {
    PartitionLog log = logWith(0, 2, 3);
    log.truncation().truncateTo(3);
    if (rolls) {
      log.rolls().roll();
    }

    assertThat(patch(log, 3, 1)).isFalse();
    assertThat(patch(log, 3, 2)).isTrue();
  }

  @Test
  void aSegmentBeforeAMarkedGapIsPatched() throws Exception {
    PartitionLog log = logWith(0, 1, 5);
    log.truncation().truncateTo(4);
    log = LogFixture.resumeWithEndOffset(log, 4);
    log.rolls().roll();

    assertThat(patch(log, 4, 1)).isTrue();
  }
}
