package dev.tidemark.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.cli.cluster.Brokers;
import dev.tidemark.cli.cluster.Topics;
import dev.tidemark.cli.common.BootstrapOptions;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.env.SuggestedCommand;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark produce}. */
@Command(
    name = "produce",
    description = "Writes each line of standard input to a topic as one record.")
public final class ProduceCommand implements Callable<Integer> {
  private static final Set<String> ACKS = Set.of("all", "-1", "1", "0");
  private static final Set<String> COMPRESSIONS = Set.of("none", "gzip", "snappy", "lz4", "zstd");

  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

  @Mixin BootstrapOptions bootstrap = new BootstrapOptions();

  @Parameters(paramLabel = "TOPIC", description = "The topic; created if the broker allows it.")
  String topic = "";

  @Option(
      names = "--key-separator",
      paramLabel = "TEXT",
      description =
          "The text between key and value in a line; without it, records have no key. With it, blank lines are skipped.")
  @Nullable String keySeparator;

  @Option(
      names = "--acks",
      paramLabel = "all|1|0",
      defaultValue = "all",
      description = "The producer's acks. Default: ${DEFAULT-VALUE}.")
  String acks = "";

  @Option(
      names = "--compression",
      paramLabel = "none|gzip|snappy|lz4|zstd",
      defaultValue = "none",
      description = "The compression type. Default: ${DEFAULT-VALUE}.")
  String compression = "";

  @Option(
      names = "--property",
      paramLabel = "KEY=VALUE",
      description = "A Kafka producer config; may be repeated.")
  Properties properties = new Properties();

  @Option(
      names = "--print-token",
      description = "Print each record's token, for 'consume --token'.")
  boolean printToken;

  @Option(
      names = {"-p", "--partition"},
      paramLabel = "N",
      description = "Write to this partition of an existing topic.")
  @Nullable Integer partition;

  @Option(
      names = {"-H", "--header"},
      paramLabel = "KEY=VALUE",
      description = "A header for every record; may be repeated.")
  List<String> headerTexts = new ArrayList<>();

  private final List<Header> headers = new ArrayList<>();
  private final AtomicLong acknowledged = new AtomicLong();
  private final AtomicReference<@Nullable Exception> failure = new AtomicReference<>();

  @Override
  public Integer call() throws CommandException, IOException, InterruptedException {
    validateArguments();
    Properties configs = producerConfigs();
    requireTopic(configs);
    try (RecordSink sink =
        printToken
            ? new RecordSink.WithTokens(configs, this::count)
            : new RecordSink.Plain(configs, this::count)) {
      sendAll(sink);
    } catch (KafkaException e) {
      throw failed(e);
    }
    Exception failed = failure.get();
    if (failed != null) {
      throw failed(failed);
    }
    System.err.println(records() + " written to " + topic + ".");
    return ExitCodes.OK;
  }

  private Properties producerConfigs() throws CommandException {
    Properties configs = bootstrap.clientProperties(properties);
    configs.putIfAbsent("acks", acks);
    configs.putIfAbsent("enable.idempotence", String.valueOf(acks.matches("all|-1")));
    configs.putIfAbsent("compression.type", compression);
    configs.putIfAbsent("linger.ms", "5");
    configs.putIfAbsent("max.block.ms", "30000");
    return configs;
  }

  /**
   * Fails early if the topic is missing and will not be auto-created. Otherwise the producer would
   * wait until its timeout.
   */
  private void requireTopic(Properties configs) throws CommandException, InterruptedException {
    Properties connection = new Properties();
    configs.forEach(
        (key, value) -> {
          if (AdminClientConfig.configNames().contains(String.valueOf(key))) {
            connection.put(key, value);
          }
        });
    Admin admin = Admin.create(connection);
    try {
      if (partition != null) {
        Topics.requirePartition(
            topic, partition, Topics.describe(admin, topic).partitions().size());
        return;
      }
      if (Topics.exists(admin, topic)) {
        return;
      }
      if (!Brokers.autoCreatesTopics(admin)) {
        throw CommandException.failed(
            "there is no topic %s, and the broker does not create topics automatically (auto.create.topics.enable=false); create it with '%s'"
                .formatted(topic, SuggestedCommand.of("topic create", topic, "")));
      }
      if (printToken) {
        Topics.createIfAbsent(admin, new NewTopic(topic, Optional.empty(), Optional.empty()));
      }
    } finally {
      admin.close(CLOSE_TIMEOUT);
    }
  }

  private void validateArguments() throws CommandException {
    Topics.requireName(topic);
    if (properties.containsKey("transactional.id")) {
      throw CommandException.failed(
          "transactional.id is not supported, because this command does not use transactions; remove it");
    }
    for (String text : headerTexts) {
      int at = text.indexOf('=');
      if (at < 1) {
        throw CommandException.usage("--header '" + text + "' is not of the form KEY=VALUE");
      }
      headers.add(new RecordHeader(text.substring(0, at), text.substring(at + 1).getBytes(UTF_8)));
    }
    if (!ACKS.contains(acks)) {
      throw CommandException.usage("--acks " + acks + " is not one of all, 1, 0");
    }
    if (printToken && acks.equals("0")) {
      throw CommandException.usage("--print-token needs an acknowledgment; use --acks all or 1");
    }
    if (!COMPRESSIONS.contains(compression)) {
      throw CommandException.usage(
          "--compression " + compression + " is not one of none, gzip, snappy, lz4, zstd");
    }
    if (keySeparator != null && keySeparator.isEmpty()) {
      throw CommandException.usage(
          "--key-separator is empty; leave it out for records without keys");
    }
  }

  private String records() {
    long count = acknowledged.get();
    return count + (count == 1 ? " record" : " records");
  }

  private CommandException failed(Exception cause) {
    return CommandException.failed(
        "writing to " + topic + " failed after " + records() + ": " + FailureText.of(cause));
  }

  private void count(@Nullable Exception outcome) {
    if (outcome == null) {
      acknowledged.incrementAndGet();
    } else {
      failure.compareAndSet(null, outcome);
    }
  }

  private void sendAll(RecordSink producer) throws CommandException, IOException {
    LineReader lines = new LineReader(System.in);
    byte[] separator = keySeparator == null ? null : keySeparator.getBytes(UTF_8);

    long number = 0;
    for (byte[] line = lines.next(); line != null; line = lines.next()) {
      number++;
      ProducerRecord<byte[], byte[]> record = record(line, separator);
      if (record == null && new String(line, UTF_8).isBlank()) {
        continue;
      }
      if (record == null) {
        producer.flush();
        throw withoutSeparator(line, number);
      }
      producer.send(record);
      if (failure.get() != null) {
        return;
      }
      if (lines.wouldBlock()) {
        producer.flush(); // interactive input: deliver each line immediately
      }
    }
    producer.flush();
  }

  private CommandException withoutSeparator(byte[] line, long number) {
    return CommandException.failed(
        "line "
            + number
            + " ('"
            + new String(line, UTF_8)
            + "') has no '"
            + keySeparator
            + "'; "
            + records()
            + " written before it; leave --key-separator out for records without a key");
  }

  /** Returns null if the line lacks the required key separator. */
  private @Nullable ProducerRecord<byte[], byte[]> record(
      byte[] line, byte @Nullable [] separator) {
    if (separator == null) {
      return new ProducerRecord<>(topic, partition, (byte[]) null, line, headers);
    }
    int at = indexOf(line, separator);
    if (at < 0) {
      return null;
    }
    return new ProducerRecord<>(
        topic,
        partition,
        Arrays.copyOf(line, at),
        Arrays.copyOfRange(line, at + separator.length, line.length),
        headers);
  }

  private static int indexOf(byte[] line, byte[] separator) {
    for (int i = 0; i + separator.length <= line.length; i++) {
      if (Arrays.equals(line, i, i + separator.length, separator, 0, separator.length)) {
        return i;
      }
    }
    return -1;
  }
}
