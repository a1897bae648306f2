package dev.tidemark.migration;

import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.fault.ClientLoop;
import dev.tidemark.fault.Kcat;
import dev.tidemark.process.TestSecurity;
import dev.tidemark.testing.Await;
import dev.tidemark.transactions.CountingStreams;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;

/**
 * A producer, an exactly-once Streams application that counts its records by key, and a librdkafka
 * group that prints the counts. Each starts with the same configs but for the bootstrap address.
 */
final class MigratingClients implements AutoCloseable {
  static final String INPUT = "input";
  static final String OUTPUT = "counts";
  static final String GROUP = "printer";
  private static final int KEYS = 7;
  private static final int ROUND = 3 * KEYS;
  private static final long PAUSE_MS = 40;

  private final TestSecurity security;
  private final Path directory;
  private final KafkaRelease source;
  private final AtomicInteger acknowledged = new AtomicInteger();
  private final List<Kcat> printers = new ArrayList<>();
  private @Nullable KafkaProducer<String, String> producer;
  private @Nullable ClientLoop load;
  private @Nullable CountingStreams streams;
  private volatile boolean isFenced;

  MigratingClients(TestSecurity security, Path directory, KafkaRelease source) {
    this.source = source;
    this.security = security;
    this.directory = directory;
  }

  private Map<String, String> configs(String bootstrap) {
    return security.clientConfigs(bootstrap, TestSecurity.USER);
  }

  /** Goes on with the first record that was not acknowledged. */
  void startProducer(String bootstrap) {
    isFenced = false;
    producer =
        new KafkaProducer<>(
            new HashMap<>(configs(bootstrap)), new StringSerializer(), new StringSerializer());
    load = new ClientLoop("producer", PAUSE_MS, this::send);
    load.start();
  }

  private void send() throws ExecutionException, InterruptedException {
    try {
      if (!isFenced) {
        producer.send(new ProducerRecord<>(INPUT, "" + acknowledged.get() % KEYS, "")).get();
        acknowledged.incrementAndGet();
      }
    } catch (ExecutionException e) {
      if (!(e.getCause() instanceof TopicAuthorizationException)) {
        throw e;
      }
      isFenced = true;
    }
  }

  /** Whether the running producer has had a write denied, after which it sends nothing. */
  boolean isFenced() {
    return isFenced;
  }

  /** Waits for some more acknowledgments. */
  void awaitWrites() throws Exception {
    int goal = acknowledged.get() + ROUND;
    Await.until(goal + " acknowledgments", () -> acknowledged.get() >= goal);
  }

  void stopProducer() throws Exception {
    load.stopWhen("the producer's last record", () -> true);
    producer.close();
  }

  /** Each start has a new state directory, so that the counts are restored from the changelog. */
  void startStreams(String bootstrap) throws IOException {
    Map<String, Object> configs = new HashMap<>(configs(bootstrap));
    configs.put("session.timeout.ms", 4_000);
    configs.put("heartbeat.interval.ms", 500);
    configs.put("commit.interval.ms", 500); // leaves CPU time for the brokers
    if (!source.hasExactlyOnceV2()) {
      configs.put("processing.guarantee", "at_least_once");
      configs.put("session.timeout.ms", 10_000); // a lost session would repeat counts
      configs.put("replication.factor", 1); // such a broker has no default for CreateTopics
    }
    streams =
        new CountingStreams(configs, INPUT, OUTPUT, Files.createTempDirectory(directory, "state"));
  }

  void stopStreams() {
    streams.close();
    streams.requireRunning();
  }

  void startPrinter(String bootstrap) throws IOException {
    // -E keeps kcat running while no broker is up. The session outlasts a restart, since a member
    // that loses it reads again what it had not committed.
    String options = "-E -u -q -X auto.offset.reset=earliest -X session.timeout.ms=120000";
    printers.add(
        new Kcat(
            configs(bootstrap),
            List.of("%s -G %s %s".formatted(options, GROUP, OUTPUT).split(" "))));
  }

  /** Call it only while no count arrives: kcat commits, but does not print, one that does. */
  void stopPrinter() throws IOException, InterruptedException {
    printer().stop();
  }

  private Kcat printer() {
    return printers.get(printers.size() - 1);
  }

  /**
   * Waits until the group has printed the count of each record that is acknowledged by now, and
   * requires that each key's counts are 1, 2, 3 and so on.
   */
  void awaitCounts() throws Exception {
    List<String> expected =
        IntStream.range(0, acknowledged.get())
            .mapToObj(n -> n % KEYS + "=" + (n / KEYS + 1))
            .toList();
    Await.until(
        "the counts of " + expected.size() + " records",
        () -> {
          streams.requireRunning();
          assertThat(printer().isRunning()).as(printer().errors()).isTrue();
          return Set.copyOf(printed()).containsAll(expected);
        });
    printed().stream()
        .collect(groupingBy(line -> line.split("=", 2)[0]))
        .forEach((key, lines) ->
            assertThat(lines)
                .isEqualTo(
                    IntStream.rangeClosed(1, lines.size())
                        .mapToObj(count -> key + "=" + count)
                        .toList()));
  }

  /** Stops all clients once the group has printed one count for each record, and no other. */
  void drain() throws Exception {
    stopProducer();
    awaitCounts();
    stopStreams();
    stopPrinter();
    assertThat(printed()).hasSize(acknowledged.get());
  }

  private List<String> printed() throws IOException {
    List<String> lines = new ArrayList<>();
    for (Kcat run : printers) {
      lines.addAll(run.lines());
    }
    return lines;
  }

  @Override
  public void close() throws IOException {
    if (load != null) {
      load.abandon();
      producer.close(Duration.ZERO);
    }
    if (streams != null) {
      streams.close();
    }
    for (Kcat run : printers) {
      run.close();
    }
  }
}
