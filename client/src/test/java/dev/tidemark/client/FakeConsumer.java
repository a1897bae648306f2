package dev.tidemark.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.MetricName;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.TimestampType;

/** A consumer for which every poll is one Fetch of a {@link FakePartition}. */
final class FakeConsumer extends MockConsumer<byte[], byte[]> implements Metric {
  private static final MetricName FETCH_TOTAL = new MetricName("fetch-total", "", "", Map.of());

  private final Supplier<FakePartition> fetch;
  private final int maxBatches;
  private long position;
  private long highWatermark;
  private long fetches;

  FakeConsumer(Supplier<FakePartition> fetch, int maxBatches) {
    super("none");
    this.fetch = fetch;
    this.maxBatches = maxBatches;
  }

  @Override
  public synchronized void seek(TopicPartition partition, long offset) {
    position = offset;
  }

  @Override
  public synchronized ConsumerRecords<byte[], byte[]> poll(Duration timeout) {
    FakePartition replica = fetch.get();
    fetches++;
    if (position < replica.startOffset() || position > replica.endOffset()) {
      throw new OffsetOutOfRangeException(Map.of(FakeCluster.PARTITION, position));
    }
    highWatermark = replica.highWatermark();
    List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
    Map<TopicPartition, OffsetAndMetadata> next = new HashMap<>();
    for (var batch : replica.committedFrom(position).stream().limit(maxBatches).toList()) {
      if (batch.value() != null) {
        records.add(recordOf(batch));
      }
      position = batch.offset() + 1;
      next.put(
          FakeCluster.PARTITION, new OffsetAndMetadata(position, Optional.of(batch.epoch()), ""));
    }
    return new ConsumerRecords<>(
        records.isEmpty() ? Map.of() : Map.of(FakeCluster.PARTITION, records), next);
  }

  private static ConsumerRecord<byte[], byte[]> recordOf(FakePartition.Batch batch) {
    byte[] value = batch.value().getBytes(UTF_8);
    return new ConsumerRecord<>(
        FakeCluster.PARTITION.topic(),
        0,
        batch.offset(),
        0,
        TimestampType.CREATE_TIME,
        0,
        value.length,
        null,
        value,
        batch.headers(),
        Optional.of(batch.epoch()));
  }

  @Override
  public OptionalLong currentLag(TopicPartition partition) {
    return OptionalLong.of(highWatermark - position);
  }

  @Override
  public synchronized Map<MetricName, ? extends Metric> metrics() {
    return Map.of(FETCH_TOTAL, this);
  }

  @Override
  public MetricName metricName() {
    return FETCH_TOTAL;
  }

  @Override
  public Object metricValue() {
    return fetches;
  }

  @Override
  public void close(CloseOptions options) {
    super.close(options);
    FakeCluster.throwIfInterrupted();
  }
}
