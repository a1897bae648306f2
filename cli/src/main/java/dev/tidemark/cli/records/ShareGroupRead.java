package dev.tidemark.cli.records;

import dev.tidemark.cli.common.FailureText;
import dev.tidemark.cli.common.WaitNotice;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * Prints records as a member of a share group. A record is accepted only after it has been written
 * out.
 */
record ShareGroupRead(String topic, RecordLines lines, long maxMessages, long timeoutMs) {
  private static final Duration POLL = Duration.ofMillis(250);
  private static final int MAX_POLL_RECORDS = 500;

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

  void printAll(KafkaShareConsumer<byte[], byte[]> consumer, WaitNotice notice) throws IOException {
    OutputStream out = new BufferedOutputStream(System.out);
    consumer.subscribe(List.of(topic));
    long printed = 0;
    long idleSinceNs = System.nanoTime();
    while (printed < maxMessages && (System.nanoTime() - idleSinceNs) / 1_000_000 < timeoutMs) {
      ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL);
      if (!records.isEmpty()) {
        notice.close();
        printed += print(consumer, records, maxMessages - printed, out);
        idleSinceNs = System.nanoTime();
      }
    }
  }

  private long print(
      KafkaShareConsumer<byte[], byte[]> consumer,
      ConsumerRecords<byte[], byte[]> records,
      long max,
      OutputStream out)
      throws IOException {
    long count = 0;
    for (ConsumerRecord<byte[], byte[]> record : records) {
      if (count++ < max) {
        lines.print(record, out);
      }
    }
    StandardOutput.flush(out);
    count = 0;
    for (ConsumerRecord<byte[], byte[]> record : records) {
      consumer.acknowledge(
          record, count++ < max ? AcknowledgeType.ACCEPT : AcknowledgeType.RELEASE);
    }
    consumer
        .commitSync()
        .forEach(
            (partition, failure) ->
                failure.ifPresent(
                    cause ->
                        System.err.printf(
                            "Records of %s may be delivered again: %s%n",
                            partition.topicPartition(), FailureText.of(cause))));
    return Math.min(count, max);
  }
}
