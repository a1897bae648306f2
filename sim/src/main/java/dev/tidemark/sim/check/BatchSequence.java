package dev.tidemark.sim.check;

import java.util.List;
import java.util.function.Supplier;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/** Checks a replica's consecutive batches, from a response or from its files, against the model. */
final class BatchSequence {
  private final CommittedLog model;
  private final Violations violations;
  private final Supplier<String> where;
  private long nextOffset;

  BatchSequence(
      CommittedLog model, Violations violations, Supplier<String> where, long startOffset) {
    this.model = model;
    this.violations = violations;
    this.where = where;
    this.nextOffset = startOffset;
  }

  long nextOffset() {
    return nextOffset;
  }

  /**
   * Checks the next batch. Returns the committed batch that it is a copy of, or null after
   * reporting that there is none.
   */
  @Nullable CommittedBatch accept(RecordBatch batch) {
    CommittedBatch source = model.sourceOf(batch);
    if (source == null) {
      CommittedBatch other = model.at(batch.baseOffset());
      add(
          Invariant.LOG_MATCHING,
          "has %s, but %s committed there"
              .formatted(
                  CommittedBatch.describe(batch),
                  other == null ? "nothing is" : CommittedBatch.describe(other.batch) + " are"));
      return null;
    }
    if (batch.lastOffset() < nextOffset) {
      add(
          Invariant.LOG_MATCHING,
          "has offset %d where %d is next".formatted(batch.lastOffset(), nextOffset));
    }
    skipTo(batch.baseOffset());
    if (batch.checksum() != source.batch.checksum() && batch.isValid()) {
      compareRecords(source, DecodedRecord.of(batch));
    }
    nextOffset = batch.nextOffset();
    return source;
  }

  /**
   * Skips to an offset, and reports each skipped record that compaction was not allowed to remove.
   */
  void skipTo(long offset) {
    for (CommittedBatch skipped : model.between(nextOffset, offset)) {
      skipped.records().stream()
          .filter(record -> record.offset() < offset)
          .forEach(record -> onMissing(skipped, record));
    }
    nextOffset = Math.max(nextOffset, offset);
  }

  private void compareRecords(CommittedBatch source, List<DecodedRecord> records) {
    int next = 0;
    for (DecodedRecord committed : source.records()) {
      if (next == records.size() || records.get(next).offset() != committed.offset()) {
        onMissing(source, committed);
      } else if (!records.get(next++).equals(committed) && !model.mayBeForged(committed.offset())) {
        add(
            Invariant.LOG_MATCHING,
            "has a record at offset %d that differs from the committed one"
                .formatted(committed.offset()));
      }
    }
  }

  private void onMissing(CommittedBatch source, DecodedRecord record) {
    if (record.offset() >= nextOffset && !model.isRemovable(source, record)) {
      add(
          Invariant.NOTHING_SKIPPED,
          "lacks %s at offset %d".formatted(record.keyText(), record.offset()));
    }
  }

  void add(Invariant invariant, String problem) {
    violations.add(invariant, where.get() + " " + problem);
  }
}
