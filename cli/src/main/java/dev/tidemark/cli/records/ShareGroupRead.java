package dev.tidemark.cli.records;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.cli.common.StandardOutput;
import dev.tidemark.cli.common.WaitNotice;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * Prints records as a member of a share group. A record is accepted only after it has been written
 * out. A slow reader blocks that for any length of time, so another thread writes, while this one
 * renews the locks.
 */
record ShareGroupRead(String topic, RecordLines lines, long maxMessages, long timeoutMs) {
  private static final Duration POLL = Duration.ofMillis(250);
  private static final int MAX_POLL_RECORDS = 500;

  /** Far below the shortest lock that a group can have by default. */
  private static final long RENEW_MS = 1_000;

  private record Key(int partition, long offset) {
    Key(ConsumerRecord<?, ?> record) {
      this(record.partition(), record.offset());
    }
  }

  KafkaShareConsumer<byte[], byte[]> newConsumer(String group, Properties configs) {
    configs.put("group.id", group);
    configs.put("share.acknowledgement.mode", "explicit");
    // Each record that is locked and not printed counts toward its delivery limit.
    configs.putIfAbsent("share.acquire.mode", "record_limit");
    configs.putIfAbsent("max.poll.records", Long.toString(Math.min(MAX_POLL_RECORDS, maxMessages)));
    configs.putIfAbsent("allow.auto.create.topics", "false");
    return new KafkaShareConsumer<>(
        configs, new ByteArrayDeserializer(), new ByteArrayDeserializer());
  }

  /** Returns true if it has stopped because no record arrived. */
  boolean printAll(KafkaShareConsumer<byte[], byte[]> consumer, WaitNotice notice)
      throws IOException, CommandException {
    OutputStream out = new BufferedOutputStream(System.out);
    consumer.subscribe(List.of(topic));
    IdleTimeout idle = new IdleTimeout(timeoutMs);
    IdleTimeout renewals = new IdleTimeout(10 * RENEW_MS);
    ExecutorService writer = Executors.newSingleThreadExecutor();
    Map<Key, CompletableFuture<Void>> writes = new HashMap<>();
    CompletableFuture<Void> last = CompletableFuture.completedFuture(null);
    try {
      long taken = 0;
      while (!writes.isEmpty() || (taken < maxMessages && !idle.hasExpired())) {
        ConsumerRecords<byte[], byte[]> records =
            consumer.poll(POLL); // also returns the renewed ones
        for (ConsumerRecord<byte[], byte[]> record : records) {
          if (taken < maxMessages && !writes.containsKey(new Key(record))) {
            taken++;
            last = last.thenRunAsync(() -> write(record, out), writer);
            writes.put(new Key(record), last);
          }
        }
        if (!records.isEmpty()) {
          notice.close();
          last.handle((done, failure) -> true)
              .completeOnTimeout(false, RENEW_MS, TimeUnit.MILLISECONDS)
              .join();
          if (last.isCompletedExceptionally()) {
            break; // a closed pipe has also dropped the lines before the failed one
          }
          acknowledge(consumer, records, writes);
          idle.onProgress();
          renewals.onProgress();
        } else if (taken == 0 && !isFetching(consumer)) {
          idle.onBlocked("the consumer could not join its share group");
        } else if (last.isDone() && renewals.hasExpired()) {
          writes.clear(); // their locks are lost, which was reported
        }
      }
      if (last.isCompletedExceptionally()) {
        throw new IOException(StandardOutput.FAILED);
      }
      return taken < maxMessages;
    } finally {
      var _ = writer.shutdownNow();
    }
  }

  /**
   * The client has no callback for its assignment. Its first fetch may only start the partition's
   * state.
   */
  private static boolean isFetching(KafkaShareConsumer<?, ?> consumer) {
    return consumer.metrics().entrySet().stream()
        .anyMatch(one ->
            one.getKey().name().equals("fetch-total")
                && ((Number) one.getValue().metricValue()).intValue() > 1);
  }

  private void write(ConsumerRecord<byte[], byte[]> record, OutputStream out) {
    try {
      lines.print(record, out);
      StandardOutput.flush(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void acknowledge(
      KafkaShareConsumer<byte[], byte[]> consumer,
      ConsumerRecords<byte[], byte[]> records,
      Map<Key, CompletableFuture<Void>> writes) {
    for (ConsumerRecord<byte[], byte[]> record : records) {
      CompletableFuture<Void> write = writes.get(new Key(record));
      if (write != null && !write.isDone()) {
        consumer.acknowledge(record, AcknowledgeType.RENEW);
      } else {
        writes.remove(new Key(record));
        consumer.acknowledge(
            record,
            write == null || write.isCompletedExceptionally()
                ? AcknowledgeType.RELEASE
                : AcknowledgeType.ACCEPT);
      }
    }
    consumer
        .commitSync()
        .forEach((partition, failure) ->
            failure.ifPresent(cause ->
                System.err.printf(
                    "Records of %s may be delivered again: %s%n",
                    partition.topicPartition(), FailureText.of(cause))));
  }
}
