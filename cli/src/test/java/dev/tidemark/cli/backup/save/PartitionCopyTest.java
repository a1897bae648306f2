package dev.tidemark.cli.backup.save;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.backup.store.Chunk;
import dev.tidemark.cli.backup.store.ChunkFiles;
import dev.tidemark.cli.backup.store.ChunkReader;
import dev.tidemark.cli.backup.store.ChunkWriter;
import dev.tidemark.cli.backup.transfer.Progress;
import dev.tidemark.protocol.batch.BatchHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A copy equals its log, whatever happens to the log between two runs or two reads. */
class PartitionCopyTest {
  /** By offset, the leader epoch of a batch with one record. */
  private final NavigableMap<Long, Integer> log = new TreeMap<>();

  private final Map<Long, Runnable> beforeReading = new HashMap<>();
  private List<Chunk> chunks = List.of();
  private long startOffset;
  private int epoch;
  @TempDir Path dir;

  @BeforeEach
  void fill() {
    append(0, 5);
  }

  private void append(long from, long to) {
    LongStream.range(from, to).forEach(offset -> log.put(offset, epoch));
  }

  private void electUncleanly(long endOffset) {
    log.tailMap(2L).clear();
    epoch++;
    append(2, endOffset);
  }

  private LogSource.Read read(long offset) {
    Optional.ofNullable(beforeReading.remove(offset)).ifPresent(Runnable::run);
    List<ByteBuffer> batches =
        log.tailMap(offset).entrySet().stream()
            .limit(offset < startOffset ? 0 : 1)
            .map(
                one ->
                    MemoryRecords.withRecords(
                            one.getKey(),
                            Compression.NONE,
                            one.getValue(),
                            new SimpleRecord(new byte[1]))
                        .buffer())
            .toList();
    return new LogSource.Read(epoch, startOffset, log.lastKey() + 1, batches);
  }

  private Map<Long, Integer> copy() throws Exception {
    var range = new LogRanges.Range(startOffset, log.lastKey() + 1, 0);
    try (ChunkWriter writer = new ChunkFiles(dir).write(chunks, startOffset)) {
      chunks =
          new PartitionCopy(
                  (offset, onlyOne) -> read(offset), writer, range, new Progress("", 0, 0))
              .run()
              .chunks();
    }
    return contentsOf(chunks);
  }

  private Map<Long, Integer> contentsOf(List<Chunk> some) throws IOException {
    Map<Long, Integer> copied = new TreeMap<>();
    for (Chunk chunk : some) {
      try (ChunkReader reader = new ChunkFiles(dir).read(chunk)) {
        for (ByteBuffer batch = reader.next(); batch != null; batch = reader.next()) {
          BatchHeader header = new BatchHeader().wrap(batch, 0);
          assertThat(copied.put(header.baseOffset(), header.leaderEpoch())).isNull();
        }
      }
    }
    return copied;
  }

  @ParameterizedTest
  @ValueSource(longs = {2, 5, 9})
  void anUncleanElectionBetweenRunsChangesOnlyTheNewCopy(long endOffset) throws Exception {
    Map<Long, Integer> before = copy();
    List<Chunk> earlier = chunks;
    electUncleanly(endOffset);

    assertThat(copy()).isEqualTo(log);
    assertThat(contentsOf(earlier)).isEqualTo(before);
  }

  @ParameterizedTest
  @ValueSource(longs = {2, 4, 5})
  void anUncleanElectionDuringARunMixesNoHistories(long endOffset) throws Exception {
    beforeReading.put(4L, () -> electUncleanly(endOffset));

    assertThat(copy()).isEqualTo(log);
  }

  @Test
  void aRecordThatIsReplacedDuringARunIsCopiedInItsNewVersion() throws Exception {
    beforeReading.put(
        2L,
        () -> {
          append(5, 7);
          log.remove(4L);
        });

    assertThat(copy()).isEqualTo(log);
  }

  @Test
  void retentionThatOvertakesARunLeavesNoHole() throws Exception {
    beforeReading.put(2L, () -> startOffset = 3);

    assertThat(copy()).isEqualTo(log.tailMap(3L));
  }

  @Test
  void aTornWriteAtTheEndOfAFileHarmsNoCopy() throws Exception {
    assertThat(copy()).isEqualTo(log);
    Files.write(dir.resolve(chunks.get(0).file()), new byte[20], StandardOpenOption.APPEND);
    append(5, 7);

    assertThat(copy()).isEqualTo(log);
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 2})
  void recordsThatExpireDuringARunAreReplacedByLaterOnes(long offset) throws Exception {
    beforeReading.put(
        offset,
        () -> {
          append(5, 12);
          startOffset = 7;
        });
    assertThat(copy()).isEqualTo(log.tailMap(7L));
  }
}
