package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.replica.HeldBackground;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.nio.ByteBuffer;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

/** A replica that is compacted differently may have another batch of the damaged size. */
class SegmentEndPatchTest {
  private static byte[] stored(long baseOffset) {
    ByteBuffer batch = Batches.plain(1, "a");
    byte[] bytes = new byte[batch.remaining()];
    batch.get(bytes);
    ByteBuffer.wrap(bytes).putLong(0, baseOffset).putInt(12, 0);
    return bytes;
  }

  @Test
  void aPatchOfASegmentsLastBatchMustEndAtTheNextSegment() throws Exception {
    LogId id = new LogId("events", 0, new Uuid(1, 1));
    PartitionLog log =
        PartitionLog.open(
            id,
            new VirtualDisk(1).root().directory(id.dirName()),
            LogConfig.defaults(),
            LogOpenOptions.unknown(),
            new VirtualClock(1));
    log.appendReplicated(ByteBuffer.wrap(stored(0)));
    log.appendReplicated(ByteBuffer.wrap(stored(2)));
    log.roll();
    Scrubbing scrubbing = log.scrubbing();
    RangeScan scan = scrubbing.plan(0, 3, 3);
    int size = stored(0).length;
    Damage damage = new Damage(scan.segment.name(), size, size, 1, 3, "checksum mismatch");

    assertThat(scrubbing.patch(scan, damage, stored(1), new HeldBackground(), () -> {})).isFalse();
    assertThat(scrubbing.patch(scan, damage, stored(2), new HeldBackground(), () -> {})).isTrue();
  }
}
