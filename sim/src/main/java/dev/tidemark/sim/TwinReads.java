package dev.tidemark.sim;

import static dev.tidemark.sim.StoryChecks.require;
import static dev.tidemark.sim.StoryChecks.requireEqual;

import dev.tidemark.freshness.Position;
import dev.tidemark.freshness.RecordResult;
import dev.tidemark.freshness.TokenVerdict;
import dev.tidemark.sim.check.AbortFilter;
import dev.tidemark.virtual.SeededRandomness;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.utils.Utils;

/**
 * Sends one drawn query to a tiered topic and to its untiered twin. Each response must be what the
 * topic's own batches give. They differ only in markers' timestamps and perhaps in leader epochs,
 * so the twin also shows that these rules are the broker's.
 */
record TwinReads(TwinTopic tiered, TwinTopic twin, SeededRandomness randomness) {
  private record Stored(long offset, long timestampMs, int epoch) {}

  void compareOnce() {
    long start = twin.startOffset();
    requireEqual("the log start offset", tiered.startOffset(), start);
    requireEqual("the log end offset", tiered.endOffset(), twin.endOffset());
    if (start == twin.endOffset()) {
      return;
    }
    long offset = start + randomness.nextInt((int) (twin.endOffset() - start));
    switch (randomness.nextInt(5)) {
      case 0 -> both(topic -> checkTimestamps(topic, start, offset));
      case 1 -> both(topic -> checkEpochs(topic, start, offset));
      case 2 -> both(topic -> checkTokens(topic, start, offset));
      default -> compareFetches(offset, randomness.chance(50), 1 + randomness.nextInt(20));
    }
  }

  private void both(Consumer<TwinTopic> check) {
    check.accept(twin);
    check.accept(tiered);
  }

  /** Compares what a consumer gets of so many batches. */
  void compareFetches(long offset, boolean readCommitted, int batches) {
    int maxBytes = 1 << randomness.nextInt(14);
    int index = twin.batches.indexOf(batchAt(twin, offset));
    long end = twin.batches.get(Math.min(twin.batches.size(), index + batches) - 1).nextOffset();
    requireEqual(
        "the records from offset %d, read_committed=%s".formatted(offset, readCommitted),
        consume(tiered, offset, end, maxBytes, readCommitted),
        consume(twin, offset, end, maxBytes, readCommitted));
  }

  private List<String> consume(
      TwinTopic topic, long from, long end, int maxBytes, boolean readCommitted) {
    List<String> delivered = new ArrayList<>();
    int[] isr = topic.state().isr;
    int replica = isr[randomness.nextInt(isr.length)];
    for (long offset = from; offset < end; ) {
      PartitionData data = topic.fetch(() -> replica, offset, maxBytes, readCommitted);
      List<RecordBatch> batches = TwinTopic.batchesIn(data);
      if (batches.isEmpty()) {
        delivered.add("the last stable offset " + data.lastStableOffset());
        break;
      }
      require(
          "a response within its limit",
          batches.size() == 1 || data.records().sizeInBytes() <= maxBytes);
      AbortFilter filter = new AbortFilter(data);
      for (RecordBatch batch : batches) {
        require(
            "the batch that was written at offset %d of %s".formatted(offset, topic.name),
            batch.equals(batchAt(topic, offset)));
        if (filter.passes(batch) && offset < end) {
          batch.forEach(
              record -> delivered.add(record.offset() + " " + Utils.utf8(record.value())));
        }
        offset = batch.nextOffset();
      }
    }
    return delivered;
  }

  private static RecordBatch batchAt(TwinTopic topic, long offset) {
    return topic.batches.stream()
        .filter(one -> one.lastOffset() >= offset)
        .findFirst()
        .orElseThrow();
  }

  private static List<Stored> recordsFrom(TwinTopic topic, long start) {
    List<Stored> records = new ArrayList<>();
    for (RecordBatch batch : topic.batches) {
      batch.forEach(one ->
          records.add(new Stored(one.offset(), one.timestamp(), batch.partitionLeaderEpoch())));
    }
    return records.subList((int) start, records.size());
  }

  private void checkTimestamps(TwinTopic topic, long start, long offset) {
    List<Stored> records = recordsFrom(topic, start);
    long maxMs = records.stream().mapToLong(Stored::timestampMs).max().orElseThrow();
    long nearMs = records.get((int) (offset - start)).timestampMs + randomness.nextInt(2);
    for (long target : List.of(nearMs, ListOffsetsRequest.MAX_TIMESTAMP)) {
      Stored expected =
          records.stream()
              .filter(one -> one.timestampMs >= (target < 0 ? maxMs : target))
              .findFirst()
              .orElse(new Stored(-1, -1, -1));
      ListOffsetsPartitionResponse found = topic.listOffset(target);
      requireEqual(
          "the timestamp %d in %s".formatted(target, topic.name),
          new Stored(found.offset(), found.timestamp(), found.leaderEpoch()),
          expected);
    }
  }

  private void checkEpochs(TwinTopic topic, long start, long offset) {
    int leaderEpoch = topic.state().leaderEpoch;
    int epoch =
        Math.min(
            leaderEpoch, batchAt(topic, offset).partitionLeaderEpoch() + randomness.nextInt(2));
    int known = epoch;
    long end = topic.endOffset();
    for (Stored record : recordsFrom(topic, start)) {
      if (record.epoch > epoch) {
        end = record.offset;
        break;
      }
      known = epoch == leaderEpoch ? epoch : record.epoch;
    }
    EpochEndOffset found = topic.endOfEpoch(epoch);
    requireEqual(
        "the end of epoch %d in %s".formatted(epoch, topic.name),
        List.of(found.leaderEpoch(), found.endOffset()),
        List.of(known, end));
    int first = topic.listOffset(ListOffsetsRequest.EARLIEST_TIMESTAMP).leaderEpoch();
    // The earliest offset does not wait for the bucket, so its epoch may be unknown.
    require(
        "the epoch of the earliest offset in " + topic.name,
        first == batchAt(topic, start).partitionLeaderEpoch()
            || (first < 0 && topic.equals(tiered)));
  }

  private static void checkTokens(TwinTopic topic, long start, long offset) {
    RecordBatch batch = batchAt(topic, offset);
    int epoch = batch.partitionLeaderEpoch();
    Position token = new Position(topic.id().topicId(), 0, offset, epoch);
    RecordResult result = topic.read(offset, token);
    require(
        "records for the token %s in %s, not %s".formatted(token, topic.name, result),
        result instanceof RecordResult.Served served
            && served.logStartOffset() == start
            && served.nextOffset() == batch.nextOffset()
            && batch.equals(MemoryRecords.readableRecords(served.batches()).firstBatch()));
    if (epoch > 0) {
      result = topic.read(offset, new Position(token.topicId(), 0, offset, epoch - 1));
      require(
          "a lost record for an older epoch at %d in %s, not %s"
              .formatted(offset, topic.name, result),
          result instanceof RecordResult.TokenRejected rejected
              && rejected.verdict() == TokenVerdict.LOST);
    }
  }
}
