package dev.tidemark.cli.records;

import dev.tidemark.cli.cluster.Brokers;
import dev.tidemark.cli.cluster.Topics;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.BootstrapOptions;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.cli.common.WaitNotice;
import dev.tidemark.env.SuggestedCommand;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.utils.Utils;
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

  @Mixin BootstrapOptions bootstrap = new BootstrapOptions();
  @Mixin InputLines input = new InputLines();

  @Parameters(paramLabel = "TOPIC", description = "The topic; created if the broker allows it.")
  String topic = "";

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

  /** The topic's number of partitions, once a line has named one. */
  private int partitionCount = -1;

  private boolean hasWarnedOfKey;

  @Override
  public Integer call() throws CommandException, IOException, InterruptedException {
    validateArguments();
    input.schemas.connect(bootstrap);
    Properties configs = producerConfigs();
    Admin admin = Admin.create(adminConfigs(configs));
    boolean waitsForIsr = configs.getProperty("acks", "").matches("all|-1");
    try (WriteProgress progress =
        new WriteProgress(
            new WriteStall(admin, bootstrap.calls(), topic, partition, waitsForIsr))) {
      WaitNotice notice = WaitNotice.start(bootstrap.calls());
      try (notice) {
        requireTopic(admin);
      }
      progress.startWatching();
      write(configs, admin, progress);
      System.err.println(records(progress) + " written to " + topic + ".");
    } finally {
      admin.close(Duration.ZERO);
    }
    return ExitCodes.OK;
  }

  private void write(Properties configs, Admin admin, WriteProgress progress)
      throws CommandException, IOException, InterruptedException {
    try (RecordSink sink =
        printToken ? new RecordSink.WithTokens(configs) : new RecordSink.Plain(configs)) {
      // The producer has validated it.
      long maxBytes = Long.parseLong(configs.getProperty("max.request.size", "1048576").strip());
      sendAll(new LineReader(System.in, maxBytes), sink, admin, progress);
    } catch (KafkaException e) {
      if (progress.lastLine() == 0) {
        throw CommandException.failed(failurePrefix(progress) + FailureText.of(e), e);
      }
      progress.failed().add(progress.lastLine(), e);
    }
    FailedLines.Cause failure = progress.failed().cause();
    if (failure != null) {
      throw failed(failure, progress);
    }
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

  private static Properties adminConfigs(Properties configs) {
    Properties connection = new Properties();
    configs.forEach((key, value) -> {
      if (AdminClientConfig.configNames().contains(String.valueOf(key))) {
        connection.put(key, value);
      }
    });
    AdminCommand.avoidSilentBrokers(connection, true);
    return connection;
  }

  /**
   * Fails early if the topic is missing and will not be auto-created. Otherwise the producer would
   * wait until its timeout.
   */
  private void requireTopic(Admin admin) throws CommandException, InterruptedException {
    if (partition != null) {
      Topics.requirePartition(topic, partition, Topics.describe(admin, topic).partitions().size());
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
  }

  private void validateArguments() throws CommandException {
    Topics.requireName(topic);
    if (properties.containsKey("transactional.id")) {
      throw CommandException.failed(
          "transactional.id is not supported, because this command does not use transactions; remove it");
    }
    input.validate();
    if (input.partitionsByKey && partition != null) {
      throw CommandException.usage("give either --partition or --partition-by-key");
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
  }

  private static String records(WriteProgress progress) {
    long count = progress.acknowledged();
    return count + (count == 1 ? " record" : " records");
  }

  private String failurePrefix(WriteProgress progress) {
    return "writing to " + topic + " failed after " + records(progress) + ": ";
  }

  private CommandException failed(FailedLines.Cause failure, WriteProgress progress) {
    String stall = progress.cause();
    String reason = "line " + failure.line() + ": " + FailureText.clause(failure.exception());
    return CommandException.failed(
        "%s%s; not acknowledged: lines %s; not sent: any after line %d; all other lines were written"
            .formatted(
                failurePrefix(progress),
                stall == null ? reason : stall + " (" + reason + ")",
                progress.failed().ranges(),
                progress.lastLine()),
        failure.exception());
  }

  private void sendAll(LineReader lines, RecordSink sink, Admin admin, WriteProgress progress)
      throws CommandException, IOException, InterruptedException {
    for (long number = 1; ; number++) {
      try {
        byte[] line = lines.next();
        if (line == null) {
          break;
        }
        ProducerRecord<byte[], byte[]> record = input.parse(line, topic, partition);
        if (record != null) {
          requireNamedPartition(admin, record);
          sink.send(record, progress.onSending(number));
        }
      } catch (InvalidLineException e) {
        sink.flush();
        if (progress.failed().cause() != null) {
          return;
        }
        throw CommandException.failed(
            "line %d %s; %s written before it; %s"
                .formatted(number, e.getMessage(), records(progress), e.remedy()));
      }
      if (progress.failed().cause() != null) {
        break;
      }
      if (lines.wouldBlock()) {
        sink.flush(); // interactive input: deliver each line immediately
      }
    }
    sink.flush();
  }

  /** The producer would wait until its timeout for a partition that does not exist. */
  private void requireNamedPartition(Admin admin, ProducerRecord<byte[], byte[]> record)
      throws CommandException, InterruptedException, InvalidLineException {
    Integer named = record.partition();
    if (partition != null || named == null) {
      return;
    }
    if (partitionCount < 0 || (named > 0 && named >= partitionCount)) {
      partitionCount =
          Topics.exists(admin, topic) ? Topics.describe(admin, topic).partitions().size() : 0;
    }
    if (!hasWarnedOfKey
        && record.key() != null
        && named < partitionCount
        && named != Utils.toPositive(Utils.murmur2(record.key())) % partitionCount) {
      hasWarnedOfKey = true;
      System.err.println(
          "Warning: a line names another partition than Kafka's Java producer chooses for its key, so later updates and tombstones may miss it; --partition-by-key ignores the field.");
    }
    if (named > 0 && named >= partitionCount) {
      throw new InvalidLineException(
          "names partition %d, which %s does not have".formatted(named, topic),
          "create the topic with more partitions, or give --partition or --partition-by-key");
    }
  }
}
