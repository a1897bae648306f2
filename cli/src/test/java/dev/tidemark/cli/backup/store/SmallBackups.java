package dev.tidemark.cli.backup.store;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.protocol.batch.BatchHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Uses a target as {@code backup} does, for one topic whose log is made up. */
final class SmallBackups {
  static final String TOPIC_ID = new Uuid(7, 7).toString();
  static final HistoryPolicy NO_OPTIONS = HistoryPolicy.UNKNOWN;

  private SmallBackups() {}

  static HistoryPolicy keep(int generations) {
    return new HistoryPolicy(generations, null, null, null);
  }

  static List<ByteBuffer> batch(long offset, int bytes) {
    var record = new SimpleRecord(new byte[bytes]);
    return List.of(MemoryRecords.withRecords(offset, Compression.NONE, record).buffer());
  }

  /** Adds a generation with one more batch in each of two partitions, and prunes. */
  static Generation run(BackupDirectory target, int bytes) throws IOException, CommandException {
    target.prune(true);
    Generation generation = copy(target, bytes, List.of());
    target.commit(generation);
    target.prune(false);
    return generation;
  }

  static Generation copy(BackupDirectory target, int bytes, List<String> unread)
      throws IOException, CommandException {
    int previous = target.numbers().stream().findFirst().orElse(0);
    List<SavedTopic.Partition> partitions = new ArrayList<>();
    for (int index = 0; index < 2; index++) {
      ChunkFiles files = target.partition(TOPIC_ID, index);
      List<Chunk> earlier = files.progress();
      if (earlier.isEmpty() && previous > 0) {
        earlier = target.read(previous).topics().get(0).partitions().get(index).chunks();
      }
      for (Chunk chunk : earlier) {
        files.requirePresent(chunk);
      }
      long offset = earlier.isEmpty() ? 0 : earlier.get(earlier.size() - 1).endOffset();
      try (ChunkWriter writer = files.write(earlier, 0)) {
        writer.append(batch(offset, bytes));
        partitions.add(new SavedTopic.Partition(0, offset + 1, writer.finish(), null));
      }
    }
    int number = previous + 1;
    return new Generation(
        target.formatFor(false),
        number,
        "cluster",
        number,
        List.of(
            new SavedTopic(
                "t", TOPIC_ID, number, number, 0, 1, Map.of(), Map.of(), partitions, List.of())),
        new SavedCluster(List.of(), List.of(), List.of(), List.of()),
        0,
        "it is made up",
        unread);
  }

  /** Requires that each generation has all its offsets, and returns the generations' numbers. */
  static List<Integer> requireIntact(BackupDirectory target) throws IOException, CommandException {
    try (target) {
      for (int number : target.numbers()) {
        List<SavedTopic.Partition> partitions = target.read(number).topics().get(0).partitions();
        for (int index = 0; index < partitions.size(); index++) {
          assertThat(endOf(target.partition(TOPIC_ID, index), partitions.get(index).chunks()))
              .isEqualTo(partitions.get(index).endOffset());
        }
      }
      return target.numbers();
    }
  }

  static long endOf(ChunkFiles files, List<Chunk> chunks) throws IOException {
    long offset = 0;
    for (Chunk chunk : chunks) {
      try (ChunkReader reader = files.read(chunk)) {
        for (ByteBuffer batch = reader.next(); batch != null; batch = reader.next()) {
          assertThat(new BatchHeader().wrap(batch, 0).baseOffset()).isEqualTo(offset++);
        }
      }
    }
    return offset;
  }
}
