package dev.tidemark.cli.dev;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.cli.Tidemark;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.node.NodeStart;
import dev.tidemark.server.Embedding;
import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.testing.FreePorts;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How {@code tidemark dev} handles its data directory before the brokers are ready. */
@Tag("slow")
@Tag("commands")
class DevRunTest {
  private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(60);
  private static final long PAUSE_NS = 1_000_000;

  @TempDir Path folder;

  private static Path write(Path file, String text) throws IOException {
    Files.createDirectories(file.getParent());
    return Files.writeString(file, text);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void fewerBrokersThanTheDirectoryHoldsAreRejectedAndNothingChanges(int brokers)
      throws IOException {
    write(folder.resolve("cluster.id"), "kVf3bqXvT0-0XcJpQ1mKbw\n");
    for (int id = 1; id <= 3; id++) {
      write(folder.resolve("broker-" + id).resolve("meta.properties"), "version=1\n");
    }
    assertThatThrownBy(() ->
            DevCluster.start(
                brokers,
                null,
                0,
                0,
                folder,
                DevSecurity.NONE,
                id -> Map.of(),
                new DevOverrides(Map.of()),
                null))
        .isInstanceOf(CommandException.class)
        .hasMessage(
            "%s holds a cluster of 3 brokers and cannot be started with %d; use --brokers 3, or choose another directory with --data-dir",
            folder, brokers);
    assertThat(folder.resolve("broker-1")).isDirectoryContaining("glob:**/meta.properties");
  }

  /**
   * Whether this file exists in a temporary directory; the empty name means the directory itself.
   */
  private boolean hasAppeared(String place) throws IOException {
    try (var made = Files.list(folder)) {
      return made.anyMatch(one -> Files.exists(one.resolve(place)));
    }
  }

  private Process ephemeralDev(String flag, String... options) throws IOException {
    return dev(
        flag, Stream.concat(Stream.of("--port", "0"), Stream.of(options)).toArray(String[]::new));
  }

  private Process dev(String flag, String... options) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                System.getProperty("java.home") + "/bin/java",
                flag,
                "-Djava.io.tmpdir=" + folder,
                "-cp",
                System.getProperty("java.class.path"),
                Tidemark.class.getName(),
                "dev",
                "--ephemeral"));
    command.addAll(List.of(options));
    return new ProcessBuilder(command).redirectErrorStream(true).start();
  }

  @Test
  void aStartThatIncludedABuildReportsNoStartupTime() throws Exception {
    Process dev = ephemeralDev("-Dtidemark.prepared=true", "--brokers", "1");
    try (BufferedReader said = dev.inputReader(UTF_8)) {
      String line = said.readLine();
      while (line != null && !line.contains("is ready")) {
        line = said.readLine();
      }
      assertThat(line).contains("data in").doesNotContain("after its start");
      dev.destroy();
      assertThat(dev.waitFor(TIMEOUT_NS, TimeUnit.NANOSECONDS)).isTrue();
    } finally {
      dev.destroyForcibly();
    }
  }

  /** The testkit relies on this, since its brokers start in parallel. */
  @Test
  void aBrokerAdmitsClientsOnlyOnceItKnowsTheOthers() throws Exception {
    List<NodeStart> nodes = DevCluster.nodes(2, DevVoters.single(), 0, 0, folder);
    BrokerProcess first =
        BrokerProcess.startWithoutClients(
            nodes.get(0).configs(), nodes.get(0).format(), Embedding.NONE);
    FutureTask<Integer> brokersAtAdmission =
        new FutureTask<>(
            () -> first.admitClients(2).query(node -> node.applied().cluster().brokers().size()));
    try {
      new Thread(brokersAtAdmission).start();
      BrokerProcess second = nodes.get(1).start();
      try {
        assertThat(brokersAtAdmission.get(TIMEOUT_NS, TimeUnit.NANOSECONDS)).isEqualTo(2);
      } finally {
        second.kill();
      }
    } finally {
      first.kill();
    }
  }

  @Test
  void aClientThatIsAlreadyRetryingGetsATopicWithThreeReplicasAndTheOverrides() throws Exception {
    int port = FreePorts.take(3).get(0);
    Map<String, Object> client =
        Map.of(
            "bootstrap.servers",
            "127.0.0.1:" + port,
            "reconnect.backoff.ms",
            10,
            "reconnect.backoff.max.ms",
            10,
            "retry.backoff.ms",
            10,
            "enable.idempotence",
            false,
            "enable.metrics.push",
            false);
    Process dev =
        dev("-XX:TieredStopAtLevel=1", "--port", "" + port, "--override", "num.partitions=4");
    try (var producer =
        new KafkaProducer<>(client, new StringSerializer(), new StringSerializer())) {
      assertThat(producer.partitionsFor("orders"))
          .allSatisfy(partition -> assertThat(partition.replicas()).hasSize(3))
          .hasSize(4);
    } finally {
      dev.destroyForcibly().waitFor();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "num.partitions=many,1,num.partitions,--override",
    "log.dirs=elsewhere,2,--override log.dirs,--data-dir"
  })
  void aBadOverrideIsNamedAndLeavesNoData(String override, int code, String cause, String more)
      throws Exception {
    Process dev = ephemeralDev("-XX:TieredStopAtLevel=1", "--override", override);
    try {
      assertThat(dev.waitFor(TIMEOUT_NS, TimeUnit.NANOSECONDS)).isTrue();
      assertThat(new String(dev.getInputStream().readAllBytes(), UTF_8)).contains(cause, more);
      assertThat(dev.exitValue()).isEqualTo(code);
      assertThat(folder).isEmptyDirectory();
    } finally {
      dev.destroyForcibly();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"1000", "7d"})
  void aFileIsAppliedBeforeTheReadyLineOrFailsTheStart(String retention, @TempDir Path files)
      throws Exception {

    Path file =
        write(
            files.resolve("cluster.yaml"),
            "{topics: {a: {replication-factor: 3, configs: {retention.ms: %s}}}, users: {bob: }}"
                .formatted(retention));
    Process dev = ephemeralDev("-XX:TieredStopAtLevel=1", "--brokers", "1", "--apply", "" + file);
    try (BufferedReader said = dev.inputReader(UTF_8)) {
      String line =
          said.lines().filter(one -> one.matches("(Applied|tidemark):.*")).findFirst().get();
      if (retention.equals("7d")) {
        assertThat(line).contains("topic a", "7d");
        assertThat(dev.waitFor()).isOne();
      } else {
        assertThat(line).contains("Changes: 1.", "need --secure");
        dev.destroy();
        assertThat(dev.waitFor()).isZero();
      }
    } finally {
      dev.destroyForcibly();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "broker-1/meta.properties", "broker-2", "broker-3/.lock"})
  void aSignalBeforeTheBrokersAreReadyLeavesNoTemporaryDirectory(String place) throws Exception {
    Process dev = ephemeralDev("-XX:TieredStopAtLevel=1");
    try {
      long beganNs = System.nanoTime();
      while (!hasAppeared(place)) {
        assertThat(dev.isAlive()).isTrue();
        assertThat(System.nanoTime() - beganNs).isLessThan(TIMEOUT_NS);
        LockSupport.parkNanos(PAUSE_NS);
      }
      assertThat(dev.toHandle().destroy()).isTrue();
      String said = new String(dev.getInputStream().readAllBytes(), UTF_8);
      assertThat(dev.waitFor(TIMEOUT_NS, TimeUnit.NANOSECONDS)).isTrue();
      assertThat(said).doesNotContain("is ready", "ERROR", "Exception");
      assertThat(folder).as(said).isEmptyDirectory();
    } finally {
      dev.destroyForcibly();
    }
  }
}
