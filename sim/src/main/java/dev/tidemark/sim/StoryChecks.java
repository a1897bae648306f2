package dev.tidemark.sim;

import dev.tidemark.env.Directory;
import dev.tidemark.log.file.FileNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.Utils;

/** Checks for a run of fixed steps, which cannot go on after a violation. */
final class StoryChecks {
  private StoryChecks() {}

  static void require(String expectation, boolean holds) {
    if (!holds) {
      throw new AssertionError("expected " + expectation);
    }
  }

  static void requireEqual(String subject, Object actual, Object expected) {
    require(
        "%s for %s, but found %s".formatted(expected, subject, actual), actual.equals(expected));
  }

  /** The record values in a replica's files, without markers. */
  static List<String> valuesIn(Directory replica) throws IOException {
    List<String> values = new ArrayList<>();
    batchesIn(replica)
        .forEach(batch -> batch.forEach(record -> values.add(Utils.utf8(record.value()))));
    return values;
  }

  static List<RecordBatch> batchesIn(Directory replica) throws IOException {
    List<RecordBatch> batches = new ArrayList<>();
    for (String name :
        replica.list().stream().filter(one -> one.endsWith(FileNames.LOG)).sorted().toList()) {
      MemoryRecords.readableRecords(ByteBuffer.wrap(replica.readAll(name)))
          .batches()
          .forEach(batches::add);
    }
    batches.removeIf(RecordBatch::isControlBatch);
    return batches;
  }
}
