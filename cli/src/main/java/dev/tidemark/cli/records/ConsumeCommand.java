package dev.tidemark.cli.records;

import dev.tidemark.cli.cluster.Topics;
import dev.tidemark.cli.common.BootstrapOptions;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.client.TidemarkClient;
import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark consume}. */
@Command(
    name = "consume",
    description = "Prints the records of a topic, one per line, until it is stopped.")
public final class ConsumeCommand implements Callable<Integer> {
  private static final Duration POLL = Duration.ofMillis(250);
  private static final long LEAVE_TIMEOUT_MS = 5_000;

  @Mixin BootstrapOptions bootstrap = new BootstrapOptions();
  @Mixin ConsistentRead consistent = new ConsistentRead();
  @Mixin RecordLines lines = new RecordLines();

  @Parameters(paramLabel = "TOPIC", description = "The topic.")
  String topic = "";

  @Option(
      names = "--from-beginning",
      description = "Start at the earliest offset instead of the latest.")
  boolean fromBeginning;

  @Option(names = "--max-messages", paramLabel = "N", description = "Stop after this many records.")
  long maxMessages = Long.MAX_VALUE;

  @Option(
      names = "--timeout-ms",
      paramLabel = "MS",
      description = "Stop when no record arrives for this long.")
  long timeoutMs = Long.MAX_VALUE;

  @Option(
      names = "--group",
      paramLabel = "NAME",
      description = "Read as a member of this consumer group, and commit offsets.")
  @Nullable String group;

  @Option(
      names = {"-p", "--partition"},
      paramLabel = "N",
      description = "Read only this partition.")
  @Nullable Integer partition;

  @Option(
      names = {"-o", "--offset"},
      paramLabel = "N",
      description = "Start at this offset. Needs --partition if the topic has several.")
  @Nullable Long offset;

  @Option(
      names = "--isolation-level",
      paramLabel = "LEVEL",
      description =
          "read_uncommitted (default), or read_committed to omit open and aborted transactions.")
  @Nullable IsolationLevel isolation;

  @Option(
      names = "--property",
      paramLabel = "KEY=VALUE",
      description = "A Kafka consumer config; may be repeated.")
  Properties properties = new Properties();

  @Override
  public Integer call() throws CommandException {
    validateArguments();
    if (consistent.isRequested()) {
      return readConsistently();
    }
    Properties configs = consumerConfigs();
    try (KafkaConsumer<byte[], byte[]> consumer =
        new KafkaConsumer<>(configs, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      closeOnExit(consumer);
      subscribeOrAssign(consumer);
      try (OutputStream out = new BufferedOutputStream(new FileOutputStream(FileDescriptor.out))) {
        printAll(consumer, out);
      }
    } catch (WakeupException e) {
      return ExitCodes.OK; // Ctrl-C or SIGTERM; the process exits with the signal's code
    } catch (KafkaException e) {
      throw CommandException.failed("reading " + topic + " failed: " + FailureText.of(e));
    } catch (IOException e) {
      return ExitCodes.OK; // standard output was closed, as by '| head'
    }
    return ExitCodes.OK;
  }

  private int readConsistently() throws CommandException {
    consistent.validate();
    if (isolation == IsolationLevel.READ_COMMITTED) {
      throw CommandException.usage(
          "--isolation-level read_committed cannot be combined with a consistency level; use the HTTP API, or the topic config tidemark.read.max.staleness.ms");
    }
    if (group != null) {
      throw CommandException.usage(
          "--group cannot be combined with a consistency level; for groups, set the topic config tidemark.read.max.staleness.ms");
    }
    Properties configs = bootstrap.clientProperties(properties);
    if (timeoutMs != Long.MAX_VALUE) {
      configs.putIfAbsent("default.api.timeout.ms", Long.toString(timeoutMs));
    }
    try (TidemarkClient client = TidemarkClient.connect(Utils.propsToMap(configs))) {
      ByteArrayOutputStream line = new ByteArrayOutputStream();
      consistent.run(
          client,
          topic,
          maxMessages,
          record -> {
            line.reset();
            lines.print(record, line);
            line.writeTo(System.out);
            if (System.out.checkError()) {
              throw new IOException("standard output is closed");
            }
          });
    } catch (IOException e) {
      // Standard output was closed, as by '| head'.
    }
    return ExitCodes.OK;
  }

  private Properties consumerConfigs() throws CommandException {
    Properties configs = bootstrap.clientProperties(properties);
    configs.putIfAbsent(
        "auto.offset.reset", fromBeginning || offset != null ? "earliest" : "latest");
    if (isolation != null) {
      configs.put("isolation.level", isolation.toString());
    }
    configs.putIfAbsent("default.api.timeout.ms", "30000");
    configs.putIfAbsent("allow.auto.create.topics", "false");
    if (group == null) {
      configs.putIfAbsent("enable.auto.commit", "false");
    } else {
      configs.putIfAbsent("group.id", group);
    }
    return configs;
  }

  private void validateArguments() throws CommandException {
    Topics.requireName(topic);
    if ((partition != null || offset != null) && (group != null || consistent.isRequested())) {
      throw CommandException.usage(
          "--partition and --offset cannot be combined with --group or a consistency level");
    }
    if (offset != null && (offset < 0 || fromBeginning)) {
      throw CommandException.usage("--offset must be at least 0, and excludes --from-beginning");
    }
    if (maxMessages < 1) {
      throw CommandException.usage("--max-messages must be at least 1, not " + maxMessages);
    }
    if (timeoutMs < 1) {
      throw CommandException.usage("--timeout-ms must be at least 1, not " + timeoutMs);
    }
    if ("".equals(lines.keySeparator)) {
      throw CommandException.usage("--key-separator is empty; leave it out to print values only");
    }
  }

  /**
   * Leaves the group on exit. Otherwise the member would keep its partitions until its session
   * expires.
   */
  private static void closeOnExit(KafkaConsumer<byte[], byte[]> consumer) {
    Thread reader = Thread.currentThread();
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(
                () -> {
                  consumer.wakeup();
                  try {
                    reader.join(LEAVE_TIMEOUT_MS);
                  } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                  }
                },
                "leave"));
  }

  private void subscribeOrAssign(KafkaConsumer<byte[], byte[]> consumer) throws CommandException {
    List<TopicPartition> partitions = new ArrayList<>();
    for (PartitionInfo one : consumer.partitionsFor(topic)) {
      partitions.add(new TopicPartition(topic, one.partition()));
    }
    if (partitions.isEmpty()) {
      throw Topics.unknown(topic);
    }
    if (group != null) {
      consumer.subscribe(List.of(topic));
      return;
    }
    if (partition != null) {
      partitions = List.of(Topics.requirePartition(topic, partition, partitions.size()));
    }
    consumer.assign(partitions);
    if (offset != null) {
      seek(consumer, partitions, offset);
    }
  }

  /**
   * Seeks to the offset after checking its range, because the consumer would silently reset an
   * offset that is out of range.
   */
  private void seek(KafkaConsumer<byte[], byte[]> consumer, List<TopicPartition> assigned, long to)
      throws CommandException {
    if (assigned.size() > 1) {
      throw CommandException.usage(
          "--offset needs --partition, since %s has %d partitions"
              .formatted(topic, assigned.size()));
    }
    TopicPartition one = assigned.get(0);
    long start = consumer.beginningOffsets(assigned).getOrDefault(one, 0L);
    long end = consumer.endOffsets(assigned).getOrDefault(one, 0L);
    if (to < start || to > end) {
      throw CommandException.failed(
          "--offset %d is out of range for %s; give one from %d to %d"
              .formatted(to, one, start, end));
    }
    consumer.seek(one, to);
  }

  private void printAll(KafkaConsumer<byte[], byte[]> consumer, OutputStream out)
      throws IOException {
    long printed = 0;
    long idleSinceNs = System.nanoTime();
    while (printed < maxMessages) {
      ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL);
      for (ConsumerRecord<byte[], byte[]> record : records) {
        if (printed < maxMessages) {
          lines.print(record, out);
          printed++;
        } else {
          rewindTo(consumer, record);
        }
      }
      out.flush();
      long nowNs = System.nanoTime();
      if (!records.isEmpty()) {
        idleSinceNs = nowNs;
      } else if ((nowNs - idleSinceNs) / 1_000_000 >= timeoutMs) {
        return;
      }
    }
  }

  /**
   * Rewinds to a record that was fetched but not printed, so that closing does not commit past it.
   */
  private static void rewindTo(
      KafkaConsumer<byte[], byte[]> consumer, ConsumerRecord<byte[], byte[]> record) {
    TopicPartition partition = new TopicPartition(record.topic(), record.partition());
    if (record.offset() < consumer.position(partition)) {
      consumer.seek(partition, record.offset());
    }
  }
}
