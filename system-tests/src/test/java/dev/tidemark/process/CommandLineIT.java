package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.testing.Needed;
import dev.tidemark.testing.Ran;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Tag("slow")
@Tag("commands")
class CommandLineIT {
  private final Installation installation = Installation.get();

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void theReleaseContainsEverythingItNeeds() throws Exception {
    Path home = installation.home();
    assertThat(home.resolve("LICENSE")).content().contains("Apache License");
    assertThat(home.resolve("NOTICE")).content().contains("Kafka");
    assertThat(home.resolve("config/server.properties")).content().contains("listeners=");
    try (var lib = Files.list(home.resolve("lib"))) {
      assertThat(lib.map(path -> path.getFileName().toString()))
          .as("jars, and no class archive, which would fit only one JDK")
          .allMatch(name -> name.endsWith(".jar"));
    }
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void aReadyBrokerSuggestsCommandsThatWork() throws Exception {
    try (BrokerUnderTest broker = BrokerUnderTest.start(installation.newDirectory("data"))) {
      assertThat(broker.announcement()).hasSize(6);
      for (String line : broker.announcement().subList(1, 3)) {
        String command = line.strip() + (line.contains("consume") ? " --max-messages 1" : "");
        ProcessBuilder shell = installation.command(Map.of());
        shell.command("sh", "-c", command);
        Ran ran = Ran.of(shell, "").requireSuccess();
        assertThat(ran.out()).isEqualTo(line.contains("consume") ? "Hello, tide\n" : "");
      }
      assertThat(broker.stop()).as("exit code after SIGTERM").isZero();
      assertThat(broker.log()).doesNotContain("ERROR").doesNotContain("Exception");
    }
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void topicsAreCreatedListedDescribedAndDeleted() throws Exception {
    try (BrokerUnderTest broker = BrokerUnderTest.start(installation.newDirectory("data"))) {
      broker
          .tidemark(
              "", "topic", "create", "tides", "--partitions", "3", "--config", "retention.ms=1000")
          .requireSuccess();
      assertThat(broker.tidemark("", "topic", "list").requireSuccess().out()).isEqualTo("tides\n");
      assertThat(broker.tidemark("", "topic", "describe", "tides").requireSuccess().out())
          .contains("partitions 3", "retention.ms=1000");
      failsWith(1, broker.tidemark("", "topic", "create", "tides"), "already exists");
      broker.tidemark("", "topic", "delete", "tides").requireSuccess();
      assertThat(broker.tidemark("", "topic", "list").requireSuccess().out()).isEmpty();
    }
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void workDoneBeforeAnErrorIsReported() throws Exception {
    try (BrokerUnderTest broker = BrokerUnderTest.start(installation.newDirectory("data"))) {
      broker.tidemark("", "topic", "create", "a").requireSuccess();
      Ran deletion = broker.tidemark("", "topic", "delete", "a", "nope");
      assertThat(deletion.out()).isEqualTo("Deleted a.\n");
      failsWith(1, deletion, "not deleted: nope");
      failsWith(1, broker.tidemark("", "topic", "describe", "nope"), "there is no topic nope; ");
      failsWith(
          1,
          broker.tidemark("k:v\nw\n", "produce", "t", "--key-separator", ":"),
          "line 2 ('w') has no ':'; 1 record written before it");
      Ran written = broker.tidemark("v\n", "produce", "t").requireSuccess();
      assertThat(written.err()).contains("1 record written to t.");
    }
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void theJvmUsesTheClassArchiveThatTheCommandMakes() throws Exception {
    failsWith(
        1,
        Ran.of(installation.command(Map.of(), "--make-archive"), ""),
        "run this as a user who can write there");

    Installation writable =
        Installation.unpack(Path.of(Installation.property("tidemark.test.tar")));
    Files.setPosixFilePermissions(
        writable.home().resolve("lib"), PosixFilePermissions.fromString("rwxrwxrwx"));
    Ran.of(writable.command(Map.of(), "--make-archive"), "", Duration.ofMinutes(5))
        .requireSuccess();
    // With this flag, the JVM fails if it cannot use its archive.
    Ran.of(writable.command(Map.of("TIDEMARK_JVM_OPTS", "-XX:AOTMode=on"), "--version"), "")
        .requireSuccess();
    try (var lib = Files.list(writable.home().resolve("lib"))) {
      assertThat(lib).filteredOn(file -> file.toString().endsWith(".aot")).hasSize(1);
    }

    for (String unfit : List.of("-Dcom.sun.management.jmxremote", "-XX:+UseZGC", "-Xshare:auto")) {
      var withFlag = Map.of("TIDEMARK_JVM_OPTS", unfit);
      Ran without = Ran.of(writable.command(withFlag, "--version"), "").requireSuccess();
      assertThat(without.err()).as(unfit).doesNotContain("[error]");
    }
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void onlyASmallHeapIsCollectedAtStartup() throws Exception {
    assertThat(gcLogAtStartup("")).containsOnlyOnce("System.gc()");
    assertThat(gcLogAtStartup("-Xms200m")).doesNotContain("System.gc()");
  }

  private String gcLogAtStartup(String flags) throws Exception {
    Map<String, String> environment = Map.of("TIDEMARK_JVM_OPTS", "-Xlog:gc:stderr " + flags);
    try (BrokerUnderTest broker =
        BrokerUnderTest.start(installation.newDirectory("data"), environment)) {
      return broker.log();
    }
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void aTransactionalIdIsRejectedAtOnce() throws Exception {
    failsWith(
        1,
        tidemark("produce", "t", "--property", "transactional.id=x"),
        "this command does not use transactions; remove it");
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void anUnusableJavaHomeIsNamed() throws Exception {
    Ran ran = Ran.of(installation.command(Map.of("JAVA_HOME", "/none"), "--version"), "");
    assertThat(ran.requireSuccess().err()).contains("JAVA_HOME=/none", "using /");
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void aServerRunsOnlyFromAFormattedLogDir() throws Exception {
    Path data = installation.newDirectory("data");
    String config = installation.home().resolve("config/server.properties").toString();
    String[] overrides = {
      "--override", "log.dirs=" + data, "--override", "listeners=PLAINTEXT://127.0.0.1:0"
    };
    failsWith(1, tidemark(with(overrides, "server", "--config", config)), "format");
    Ran first = tidemark(with(overrides, "format", "--config", config)).requireSuccess();
    assertThat(first.out()).startsWith(data + ": formatted for cluster ");
    Ran second = tidemark(with(overrides, "format", "--config", config)).requireSuccess();
    assertThat(second.out()).startsWith(data + ": formatted already for cluster ");
    Process server =
        installation
            .command(Map.of(), with(overrides, "server", "--config=" + config))
            .redirectErrorStream(true)
            .start();
    try (var lines = server.inputReader()) {
      String line = lines.readLine();
      while (line != null && !line.contains("is ready")) {
        line = lines.readLine();
      }
      assertThat(line).contains("node 1 of cluster ", "PLAINTEXT://127.0.0.1:", data.toString());
      assertThat(server.toHandle().destroy())
          .as("asked to stop")
          .isTrue(); // keeps our end of the pipes open
      assertThat(lines.lines()).filteredOn(last -> last.contains("Tidemark stopped.")).hasSize(1);
      assertThat(server.waitFor()).isZero();
    }
  }

  private static String[] with(String[] overrides, String... command) {
    String[] all = java.util.Arrays.copyOf(command, command.length + overrides.length);
    System.arraycopy(overrides, 0, all, command.length, overrides.length);
    return all;
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void aPortInUseIsNamed() throws Exception {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String port = String.valueOf(taken.getLocalPort());
      failsWith(1, tidemark("dev", "--ephemeral", "--port", port), "port " + port, "in use");
    }
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void aPrivilegedPortIsReported() throws Exception {
    Path first = Path.of("/proc/sys/net/ipv4/ip_unprivileged_port_start");
    try (var lines =
        Files.newBufferedReader(first)) { // a smaller read of a /proc file returns only part of it
      Needed.of(Integer.parseInt(lines.readLine()) > 1, "ports for root alone");
    }
    for (String transport : List.of("epoll", "nio")) { // an error number, and the JDK's text
      Map<String, String> env = Map.of("TIDEMARK_JVM_OPTS", "-Dtidemark.transport=" + transport);
      Ran ran = Ran.of(installation.command(env, "dev", "--ephemeral", "--port", "1"), "");
      failsWith(1, ran, "no permission", "port above 1023");
    }
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void anEphemeralBrokerLeavesNothing() throws Exception {
    try (BrokerUnderTest broker = BrokerUnderTest.startEphemeral()) {
      broker.tidemark("v\n", "produce", "t").requireSuccess();
      assertThat(broker.dataDir().resolve("t-0")).isDirectory();
      assertThat(broker.stop()).isZero();
      assertThat(broker.dataDir()).doesNotExist();
    }
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void controlCShutsDownCleanly() throws Exception {
    Path data = installation.newDirectory("data");
    try (BrokerUnderTest broker = BrokerUnderTest.start(data)) {
      assertThat(broker.dataDir()).isEqualTo(data);
      assertThat(data.resolve(".kafka_cleanshutdown")).doesNotExist();
      assertThat(broker.interrupt()).as("exit code").isZero();
      assertThat(data.resolve(".kafka_cleanshutdown")).exists();
    }
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void aLogDirInUseIsReported() throws Exception {
    Path data = installation.newDirectory("data");
    try (BrokerUnderTest broker = BrokerUnderTest.start(data)) {
      assertThat(broker.bootstrap()).isNotEmpty();
      failsWith(
          1,
          tidemark("dev", "--port", "0", "--brokers", "1", "--data-dir", data.toString()),
          data.toString(),
          "another process",
          "choose another directory with --data-dir, or --ephemeral");
    }
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void aLogDirWithoutPermissionIsReported() throws Exception {
    Path data = installation.home().resolve("data");
    failsWith(
        1,
        tidemark("dev", "--port", "0", "--data-dir", data.toString()),
        data.toString(),
        "permission",
        "choose another directory");
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void invalidArgumentsExitWithTwo() throws Exception {
    failsWith(2, tidemark("dev", "--prot", "1"), "--prot", "--help");
    failsWith(2, tidemark("fly"), "fly", "--help");
    failsWith(2, tidemark(), "command");
    failsWith(2, tidemark("server"), "--config");
    failsWith(2, tidemark("tpoic", "list"), "unknown command 'tpoic'; did you mean 'topic'?");
    failsWith(2, tidemark("dev", "--port", "99999"), "--port", "65533");
    failsWith(2, tidemark("dev", "--brokers", "0"), "--brokers", "1 to 9");
    failsWith(2, tidemark("dev", "--voters", "2"), "--voters 2", "1, 3 or 5");
    failsWith(2, tidemark("dev", "--voters", "3", "--brokers", "1"), "--voters 3", "brokers");
    failsWith(2, tidemark("consume", "t", "--max-messages", "0"), "--max-messages", "at least 1");
    failsWith(2, tidemark("consume", "t", "--timeout-ms", "0"), "--timeout-ms", "at least 1");
    failsWith(2, tidemark("produce", "t", "--key-separator", ""), "--key-separator", "empty");
    failsWith(2, tidemark("produce", "t", "--acks", "2"), "--acks", "all, 1, 0");
    failsWith(2, tidemark("produce", "t", "--compression", "zip"), "--compression", "zstd");
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void invalidConfigsAreReported() throws Exception {
    Path config = Files.createTempFile("server", ".properties");
    assertThat(config.toFile().setReadable(true, false)).isTrue();
    Files.writeString(config, "num.partitions=many\nlog.dirs=" + installation.newDirectory("data"));
    failsWith(1, tidemark("server", "--config", config.toString()), "num.partitions", "many");
    failsWith(1, tidemark("server", "--config", "/none"), "/none", "does not exist");
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void aMissingBrokerIsNamed() throws Exception {
    failsWith(
        1,
        tidemark("topic", "list", "--bootstrap-server", "127.0.0.1:1"),
        "127.0.0.1:1",
        "tidemark dev");
  }

  @Test
  @Execution(ExecutionMode.CONCURRENT)
  void versionAndHelpSucceed() throws Exception {
    assertThat(tidemark("--version").requireSuccess().out())
        .isEqualTo("tidemark " + Installation.property("tidemark.test.version") + "\n");
    assertThat(tidemark("--help").requireSuccess().out()).contains("produce", "consume", "dev");
    assertThat(tidemark("dev", "--help").requireSuccess().out()).contains("--ephemeral");
  }

  private Ran tidemark(String... args) throws Exception {
    return Ran.of(installation.command(Map.of(), args), "");
  }

  private static void failsWith(int exitCode, Ran ran, String... parts) {
    assertThat(ran.err().lines().filter(line -> !line.matches(".*INFO (Tidemark|Listener) .*")))
        .as("one line, after those of the log that say what starts, and where")
        .singleElement(InstanceOfAssertFactories.STRING)
        .startsWith("tidemark: ")
        .contains(parts);
    assertThat(ran.exitCode()).isEqualTo(exitCode);
  }
}
