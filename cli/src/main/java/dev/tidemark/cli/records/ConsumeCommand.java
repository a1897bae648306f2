package dev.tidemark.cli.records;

import dev.tidemark.cli.cluster.Position;
import dev.tidemark.cli.cluster.Topics;
import dev.tidemark.cli.common.BootstrapOptions;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.ExitCodes;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.cli.common.StandardOutput;
import dev.tidemark.cli.common.WaitNotice;
import dev.tidemark.client.TidemarkClient;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.InconsistentGroupProtocolException;
import org.apache.kafka.common.errors.TimeoutException;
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

  /**
   * After this, a member polls again. Otherwise a slow reader would cost it its partitions before
   * it commits.
   */
  private static final long MAX_PRINT_NS = TimeUnit.SECONDS.toNanos(2);

  @Mixin BootstrapOptions bootstrap = new BootstrapOptions();
  @Mixin ConsistentRead consistent = new ConsistentRead();
  @Mixin StartOptions start = new StartOptions();
  @Mixin RecordLines lines = new RecordLines();

  @Parameters(paramLabel = "TOPIC", description = "The topic.")
  String topic = "";

  @Option(
      names = {"-e", "--exit-at-end"},
      description = "Stop at the end that the partitions had when the command started.")
  boolean exitAtEnd;

  @Option(names = "--max-messages", paramLabel = "N", description = "Stop after this many records.")
  long maxMessages = Long.MAX_VALUE;

  @Option(
      names = "--timeout-ms",
      paramLabel = "MS",
      description =
          "Stop when everything is read and no record arrives for this long. Joining a group does not count.")
  long timeoutMs = Long.MAX_VALUE;

  @Option(
      names = "--group",
      paramLabel = "NAME",
      description = "Read as a member of this consumer group, and commit offsets.")
  @Nullable String group;

  @Option(
      names = "--share-group",
      paramLabel = "NAME",
      description = "Read as a member of this share group, and accept each printed record.")
  @Nullable String shareGroup;

  @Option(
      names = {"-p", "--partition"},
      paramLabel = "N",
      description = "Read only this partition.")
  @Nullable Integer partition;

  @Option(
      names = "--isolation-level",
      paramLabel = "LEVEL",
      description =
          "read_committed (default), or read_uncommitted to include open and aborted transactions.")
  @Nullable IsolationLevel isolation;

  @Option(
      names = "--property",
      paramLabel = "KEY=VALUE",
      description = "A Kafka consumer config; may be repeated.")
  Properties properties = new Properties();

  /** Whether {@link SkippedOffsets} replaces the consumer's {@code auto.offset.reset}. */
  private boolean resetsItself;

  private boolean hasJoined;

  @Override
  public Integer call() throws CommandException {
    validateArguments();
    lines.decoding.connect(bootstrap);
    if (shareGroup != null) {
      return readAsQueue(shareGroup);
    }
    if (consistent.isRequested()) {
      return readConsistently();
    }
    Properties configs = consumerConfigs();
    CountDownLatch closed = new CountDownLatch(1);
    try (KafkaConsumer<byte[], byte[]> consumer =
        new KafkaConsumer<>(configs, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      closeOnExit(consumer::wakeup, closed);
      try (WaitNotice notice = WaitNotice.start(bootstrap.calls());
          TransactionNotice transactions = new TransactionNotice(bootstrap.clientProperties())) {
        subscribeOrAssign(consumer, transactions);
        if (printAll(consumer, new BufferedOutputStream(System.out), notice) < maxMessages) {
          transactions.warnOfOmitted(
              exitAtEnd,
              one -> consumer.assignment().contains(one) ? consumer.position(one) : Long.MAX_VALUE);
        }
      }
    } catch (WakeupException e) {
      return ExitCodes.OK; // Ctrl-C or SIGTERM; the process exits with the signal's code
    } catch (InconsistentGroupProtocolException e) {
      throw CommandException.failed(
          "group %s is of another type, or its members use other assignors; see 'tidemark group describe'. For a share group, use --share-group"
              .formatted(group));
    } catch (TimeoutException e) {
      throw CommandException.failed(
          "reading %s failed: a partition has no leader, or its leader does not respond or cannot commit (%s); see 'tidemark doctor'"
              .formatted(topic, FailureText.clause(e)));
    } catch (KafkaException e) {
      throw CommandException.failed("reading " + topic + " failed: " + FailureText.of(e), e);
    } catch (IOException e) {
      return StandardOutput.exitCodeAfterFailure();
    } finally {
      closed.countDown();
    }
    return ExitCodes.OK;
  }

  private int readAsQueue(String name) throws CommandException {
    if (group != null || partition != null || exitAtEnd || consistent.isRequested()) {
      throw CommandException.usage(
          "--share-group cannot be combined with --group, --partition, --exit-at-end or a consistency level");
    }
    if (name.isBlank()) {
      throw CommandException.usage("--share-group needs the group's name");
    }
    if (start.fromBeginning || start.seeks()) {
      throw CommandException.usage(
          "all members of a share group have one position; set it with 'tidemark group reset-offsets NAME --share --topic TOPIC --to earliest'");
    }
    if (isolation != null) {
      throw CommandException.usage(
          "all members of a share group have one isolation level; set the group config share.isolation.level");
    }
    List<TopicPartition> partitions;
    try (Admin admin = Admin.create(bootstrap.clientProperties())) {
      partitions =
          Topics.partitions(admin, topic, List.of()); // a share consumer would wait for the topic
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return ExitCodes.OK;
    }
    ShareGroupRead read = new ShareGroupRead(topic, lines, maxMessages, timeoutMs);
    CountDownLatch closed = new CountDownLatch(1);
    try (var consumer = read.newConsumer(name, clientConfigs());
        WaitNotice notice = WaitNotice.start(bootstrap.calls());
        TransactionNotice transactions = new TransactionNotice(bootstrap.clientProperties())) {
      closeOnExit(consumer::wakeup, closed);
      transactions.watchFor(name, partitions);
      if (read.printAll(consumer, notice)) {
        requireLeaders();
        transactions.warnOfOmitted(false, one -> 0);
      }
    } catch (WakeupException e) {
      return ExitCodes.OK; // Ctrl-C
    } catch (IOException e) {
      throw CommandException.failed(
          StandardOutput.FAILED
              + "; the last records were not accepted, and each has used up one delivery. To read only some, use --max-messages");
    } catch (GroupIdNotFoundException e) {
      throw CommandException.failed(
          "group " + name + " is not a share group; use --group, or choose another name");
    } catch (KafkaException e) {
      throw CommandException.failed("reading " + topic + " failed: " + FailureText.of(e), e);
    } finally {
      closed.countDown();
    }
    return ExitCodes.OK;
  }

  /** A share consumer that reaches no leader looks like one whose queue is empty. */
  private void requireLeaders() throws CommandException {
    try (Admin admin = Admin.create(bootstrap.clientProperties())) {
      var _ = Position.LATEST.resolve(admin, Topics.partitions(admin, topic, List.of()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private int readConsistently() throws CommandException {
    consistent.validate();
    if (group != null) {
      throw CommandException.usage(
          "--group cannot be combined with a consistency level; for groups, set the topic config tidemark.read.max.staleness.ms");
    }
    Properties configs = clientConfigs();
    if (timeoutMs != Long.MAX_VALUE) {
      configs.putIfAbsent("default.api.timeout.ms", Long.toString(timeoutMs));
    }
    WaitNotice notice = WaitNotice.start(bootstrap.calls());
    try (notice;
        TidemarkClient client = TidemarkClient.connect(Utils.propsToMap(configs));
        TransactionNotice transactions = new TransactionNotice(bootstrap.clientProperties())) {
      if (readsCommitted()) {
        transactions.watch(
            IntStream.range(0, client.partitionCount(topic))
                .mapToObj(index -> new TopicPartition(topic, index))
                .toList());
      }
      OutputStream out = new BufferedOutputStream(System.out);
      Map<TopicPartition, Long> positions =
          consistent.run(
              client,
              topic,
              maxMessages,
              record -> {
                notice.close();
                lines.print(record, out);
                StandardOutput.flush(out);
              });
      transactions.warnOfOmitted(true, one -> positions.getOrDefault(one, Long.MAX_VALUE));
    } catch (IOException e) {
      return StandardOutput.exitCodeAfterFailure();
    }
    return ExitCodes.OK;
  }

  private Properties clientConfigs() throws CommandException {
    Properties configs = bootstrap.clientProperties(properties);
    if (isolation != null) {
      configs.put("isolation.level", isolation.toString());
    }
    return configs;
  }

  private boolean readsCommitted() throws CommandException {
    return !"read_uncommitted".equals(clientConfigs().getProperty("isolation.level", "").strip());
  }

  private Properties consumerConfigs() throws CommandException {
    Properties configs = clientConfigs();
    String reset = start.fromBeginning || start.seeks() ? "earliest" : "latest";
    resetsItself =
        group == null
            && !configs.containsKey("group.id")
            && !configs.containsKey("auto.offset.reset");
    configs.putIfAbsent("auto.offset.reset", resetsItself ? "none" : reset);
    configs.putIfAbsent("isolation.level", "read_committed");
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
    start.validate();
    lines.validate();
    if ((partition != null || start.seeks()) && (group != null || consistent.isRequested())) {
      throw CommandException.usage(
          "--partition, --offset, --last and --from-time cannot be combined with --group or a consistency level");
    }
    if (exitAtEnd && group != null) {
      throw CommandException.usage(
          "--exit-at-end cannot be combined with --group; use --timeout-ms");
    }
    if (maxMessages < 1) {
      throw CommandException.usage("--max-messages must be at least 1, not " + maxMessages);
    }
    if (timeoutMs < 1) {
      throw CommandException.usage("--timeout-ms must be at least 1, not " + timeoutMs);
    }
  }

  /**
   * Leaves the group on exit. Otherwise the member would keep its partitions until its session
   * expires.
   */
  private static void closeOnExit(Runnable wakeUp, CountDownLatch closed) {
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(
                () -> {
                  wakeUp.run();
                  try {
                    boolean _ = closed.await(LEAVE_TIMEOUT_MS, TimeUnit.MILLISECONDS);
                  } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                  }
                },
                "leave"));
  }

  private void subscribeOrAssign(
      KafkaConsumer<byte[], byte[]> consumer, TransactionNotice transactions)
      throws CommandException {
    List<TopicPartition> partitions = new ArrayList<>();
    for (PartitionInfo one : consumer.partitionsFor(topic)) {
      partitions.add(new TopicPartition(topic, one.partition()));
      boolean isRead = partition == null || partition == one.partition();
      if (isRead && (one.leader() == null || one.leader().isEmpty())) {
        System.err.printf(
            "Waiting: %s-%d has no leader; see 'tidemark doctor'.%n", topic, one.partition());
      }
    }
    if (partitions.isEmpty()) {
      throw Topics.unknown(topic);
    }
    if (partition != null) {
      partitions = List.of(Topics.requirePartition(topic, partition, partitions.size()));
    }
    if (readsCommitted()) {
      transactions.watch(partitions);
    }
    if (exitAtEnd) {
      transactions.awaitMarkers();
    }
    if (group != null) {
      consumer.subscribe(
          List.of(topic),
          new ConsumerRebalanceListener() {
            @Override
            public void onPartitionsRevoked(Collection<TopicPartition> revoked) {
              hasJoined = false;
            }

            @Override
            public void onPartitionsAssigned(Collection<TopicPartition> assigned) {
              hasJoined = true;
            }
          });
      return;
    }
    start.assign(consumer, partitions, resetsItself, transactions);
  }

  /** Returns how many records it has printed. */
  private long printAll(KafkaConsumer<byte[], byte[]> consumer, OutputStream out, WaitNotice notice)
      throws IOException, CommandException {
    EndOffsets ends = exitAtEnd ? EndOffsets.ofAssignment(consumer) : null;
    SkippedOffsets skipped = new SkippedOffsets(consumer);
    long printed = 0;
    IdleTimeout idle = new IdleTimeout(timeoutMs);
    while (printed < maxMessages && (ends == null || !ends.areReached())) {
      if (ends != null) {
        ends.requireProgress();
      }
      ConsumerRecords<byte[], byte[]> records = skipped.poll(POLL);
      printed += print(consumer, records, ends, maxMessages - printed, out);
      if (!records.isEmpty()) {
        notice.close();
        idle.onProgress();
      } else if (group != null && !hasJoined) {
        idle.onBlocked("the consumer could not join group " + group);
      } else if (idle.hasExpired()) {
        if (isAtEnd(consumer)) {
          break;
        }
        idle.onBlocked("reading " + topic + " has stalled before its end");
      }
    }
    if (exitAtEnd && skipped.hasSkipped()) {
      throw CommandException.failed(
          "the output is incomplete, because records were deleted during the read; read faster, or raise retention.ms");
    }
    if (exitAtEnd && resetsItself && !start.fromBeginning && !start.seeks()) {
      System.err.println("The read started at the end; add --from-beginning or --last N.");
    }
    return printed;
  }

  /** Returns how many records it has printed, and rewinds to the others. */
  private long print(
      KafkaConsumer<byte[], byte[]> consumer,
      ConsumerRecords<byte[], byte[]> records,
      @Nullable EndOffsets ends,
      long max,
      OutputStream out)
      throws IOException {
    long printed = 0;
    long startNs = System.nanoTime();
    try {
      for (ConsumerRecord<byte[], byte[]> record : records) {
        if (printed == max || (group != null && System.nanoTime() - startNs > MAX_PRINT_NS)) {
          rewindTo(consumer, record);
        } else if (ends == null || ends.includes(record)) {
          lines.print(record, out);
          printed++;
        }
      }
      StandardOutput.flush(out);
    } catch (IOException e) {
      records.forEach(record -> rewindTo(consumer, record));
      throw e;
    }
    return printed;
  }

  /** A paused partition has reached the end that --exit-at-end set. */
  private static boolean isAtEnd(KafkaConsumer<?, ?> consumer) {
    return consumer.endOffsets(consumer.assignment()).entrySet().stream()
        .allMatch(end ->
            consumer.paused().contains(end.getKey())
                || consumer.position(end.getKey()) >= end.getValue());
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
