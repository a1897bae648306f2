package dev.tidemark.cli.backup.save;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.backup.store.Chunk;
import dev.tidemark.cli.backup.store.ChunkFiles;
import dev.tidemark.cli.backup.store.ChunkReader;
import dev.tidemark.cli.backup.store.ChunkWriter;
import dev.tidemark.cli.backup.transfer.Progress;
import dev.tidemark.cut.CutRange;
import dev.tidemark.log.common.LogId;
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
import org.apache.kafka.common.Uuid;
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
  private static final long DAY_MS = 86_400_000;

  /** By offset, the leader epoch of a batch with one record. */
  private final NavigableMap<Long, Integer> log = new TreeMap<>();

  private final Map<Long, Runnable> beforeReading = new HashMap<>();
  private final LogSource source = (offset, onlyOne) -> read(offset);
  private final Progress progress = new Progress("", 0, 0);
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
            .map(one ->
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
      new PartitionCopy(new BatchSink.Stored(writer), startOffset, DAY_MS)
          .catchUp(source, range, true, progress);
      chunks = writer.finish();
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

  private PartitionCopy afterOnePass(ChunkWriter writer, long deleteRetentionMs) throws Exception {
    var copy = new PartitionCopy(new BatchSink.Stored(writer), startOffset, deleteRetentionMs);
    copy.catchUp(source, new LogRanges.Range(startOffset, log.lastKey() + 1, 0), false, progress);
    return copy;
  }

  private CutRange cut() {
    return new CutRange(new LogId("t", 0, Uuid.ONE_UUID), epoch, startOffset, log.lastKey() + 1);
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 2})
  void recordsThatExpireDuringAPassAreReplacedByThoseOfTheCut(long offset) throws Exception {
    beforeReading.put(
        offset,
        () -> {
          append(5, 12);
          startOffset = 7;
        });
    try (ChunkWriter writer = new ChunkFiles(dir).write(chunks, 0)) {
      assertThat(afterOnePass(writer, DAY_MS).finish(source, cut(), progress)).isNull();
      assertThat(contentsOf(writer.finish())).isEqualTo(log.tailMap(7L));
    }
  }

  @Test
  void aFinishEndsAtTheCutAndKeepsWhatWasPurgedAfterItWasCopied() throws Exception {
    try (ChunkWriter writer = new ChunkFiles(dir).write(chunks, 0)) {
      PartitionCopy copy = afterOnePass(writer, DAY_MS);
      append(5, 7);
      CutRange cut = cut();
      append(7, 9);
      startOffset = 5;

      assertThat(copy.finish(source, cut, progress)).isNull();

      assertThat(copy.startOffset()).isZero();
      assertThat(copy.hasGap()).isFalse();
      assertThat(contentsOf(writer.finish())).isEqualTo(log.headMap(7L));
    }
  }

  @Test
  void aCutIsRejectedIfItsRecordsAreDeletedOrItsLeaderIsReplacedAndTheNextOneSucceeds()
      throws Exception {
    try (ChunkWriter writer = new ChunkFiles(dir).write(chunks, 0)) {
      PartitionCopy copy = afterOnePass(writer, DAY_MS);
      append(5, 7);
      CutRange cut = cut();
      electUncleanly(7);
      assertThat(copy.finish(source, cut, progress)).contains("changed its leader");

      cut = cut();
      beforeReading.put(3L, () -> startOffset = 4);
      assertThat(copy.finish(source, cut, progress)).contains("lost records");

      assertThat(copy.finish(source, cut(), progress)).isNull();
      assertThat(contentsOf(writer.finish())).isEqualTo(log.tailMap(4L));
    }
  }

  @Test
  void aFinishReportsCompactionAndStartsOverIfATombstoneMayHaveComeAndGone() throws Exception {
    try (ChunkWriter writer = new ChunkFiles(dir).write(chunks, 0)) {
      PartitionCopy copy = afterOnePass(writer, 0);
      append(5, 8);
      CutRange cut = cut();
      append(8, 9);
      log.keySet().removeAll(List.of(1L, 5L, 7L));

      assertThat(copy.finish(source, cut, progress)).isNull();

      assertThat(copy.hasGap()).isTrue();
      assertThat(copy.endOffset()).isEqualTo(8);
      assertThat(contentsOf(writer.finish())).isEqualTo(log.headMap(8L));
    }
  }
}
