package dev.tidemark.sim;

import static dev.tidemark.sim.LinkedClusters.ALL;
import static dev.tidemark.sim.LinkedClusters.records;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A mirror does not copy damage to a base offset, which a batch's CRC does not cover. */
class MirrorOfDamagedSourceTest {
  private static final String T = "t";
  private static final String SEGMENT = "00000000000000000000.log";
  private static final int LOW_BYTE_OF_BASE_OFFSET = 7;
  private static final long WALL_MS = 1_700_000_000_000L;

  /** The first segment has the offsets 0 to 2, so a response ends with the batch at offset 2. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aBatchWhoseBaseOffsetIsTooHighDoesNotPassForACompactionGap(int offset) throws IOException {
    var both = new LinkedClusters();
    ClusterDriver source = both.source;
    source.create(T, ALL, "segment.ms", "60000");
    for (int i = 0; i < 9; i++) {
      var record = new SimpleRecord(WALL_MS + (i < 3 ? 0 : 100_000), ("v" + i).getBytes(UTF_8));
      source.produceAll(1, T, MemoryRecords.withRecords(Compression.NONE, record));
    }
    List<String> intact = records(source, 1, T);
    Directory dir = source.broker(1).directoryOf("t-0");
    int position = offset * dir.readAll(SEGMENT).length / 3 + LOW_BYTE_OF_BASE_OFFSET;
    try (LogFile file = dir.open(SEGMENT, Directory.OpenMode.READ_WRITE)) {
      file.write(ByteBuffer.wrap(new byte[] {(byte) (offset | 4)}), position);
      file.sync();
    }

    both.createMirror(T);
    source.runForMs(10_000);
    source.broker(1).kill();
    source.runForMs(30_000);

    assertThat(records(both.mirror, 1, T)).as("%s", both.status(T)).isEqualTo(intact);
  }
}
