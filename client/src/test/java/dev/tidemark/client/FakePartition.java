package dev.tidemark.client;

import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.jspecify.annotations.Nullable;

/** The log of one replica, with one record or epoch marker per batch. Not thread-safe. */
final class FakePartition {
  /** A null value marks the start of an epoch. */
  record Batch(long offset, int epoch, @Nullable String value, Headers headers) {}

  private final NavigableMap<Long, Batch> batches = new TreeMap<>();
  private final Uuid topicId;
  private int epoch;
  private long startOffset;
  private long highWatermark;
  private long endOffset;

  FakePartition(Uuid topicId) {
    this.topicId = topicId;
  }

  FakePartition copy() {
    FakePartition copy = new FakePartition(topicId);
    copy.batches.putAll(batches);
    copy.epoch = epoch;
    copy.startOffset = startOffset;
    copy.highWatermark = highWatermark;
    copy.endOffset = endOffset;
    return copy;
  }

  Token append(@Nullable String value, Headers headers) {
    batches.put(endOffset, new Batch(endOffset, epoch, value, headers));
    return new Token(topicId, 0, endOffset++, epoch);
  }

  /** Appends a record that only the leader has. */
  Token append(@Nullable String value) {
    return append(value, new RecordHeaders());
  }

  /** Appends a record and commits the whole log. */
  Token commit(@Nullable String value) {
    Token token = append(value);
    commit();
    return token;
  }

  void commit() {
    highWatermark = endOffset;
  }

  /** Elects a replica that has the committed records only. */
  void failOver() {
    electReplicaEndingAt(highWatermark);
  }

  /** Elects a replica that has the whole log. */
  void handOver() {
    electReplicaEndingAt(endOffset);
  }

  void electReplicaEndingAt(long offset) {
    batches.tailMap(offset).clear();
    endOffset = offset;
    highWatermark = offset;
    epoch++;
  }

  void deleteBefore(long offset) {
    batches.headMap(offset).clear();
    startOffset = offset;
  }

  void compactAway(Token token) {
    batches.remove(token.offset());
  }

  List<Batch> committedFrom(long offset) {
    return List.copyOf(batches.subMap(Math.min(offset, highWatermark), highWatermark).values());
  }

  Optional<Token> tokenOf(String value) {
    return batches.values().stream()
        .filter(batch -> value.equals(batch.value()))
        .map(batch -> new Token(topicId, 0, batch.offset(), batch.epoch()))
        .findAny();
  }

  Uuid topicId() {
    return topicId;
  }

  int epoch() {
    return epoch;
  }

  long startOffset() {
    return startOffset;
  }

  long highWatermark() {
    return highWatermark;
  }

  long endOffset() {
    return endOffset;
  }
}
