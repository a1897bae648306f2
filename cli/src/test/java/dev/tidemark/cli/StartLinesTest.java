package dev.tidemark.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A server's standard error, from its first line to the ready line. */
class StartLinesTest {
  @TempDir Path folder;

  /**
   * Returns the lines up to the ready line, or up to the one with {@code last} if that comes later.
   */
  private List<String> startAndStop(boolean used, String last) throws Exception {
    Process server =
        new ProcessBuilder(
                System.getProperty("java.home") + "/bin/java",
                "-XX:TieredStopAtLevel=1",
                // The machine that has most to say, whichever one runs the test.
                "-XX:ActiveProcessorCount=16",
                "-Dio.netty.transport.noNative=true",
                "-cp",
                System.getProperty("java.class.path"),
                Tidemark.class.getName(),
                "server",
                "--config",
                folder.resolve("server.properties").toString())
            .redirectErrorStream(true)
            .start();
    try (BufferedReader out = server.inputReader()) {
      List<String> lines = new ArrayList<>();
      boolean ready = false;
      while (!ready || lines.stream().noneMatch(line -> line.contains(last))) {
        String line = out.readLine();
        assertThat(line).as("it is ready and says '%s': %s", last, lines).isNotNull();
        if (!isJvmWarning(line)) {
          lines.add(line);
        }
        if (line.contains("is ready")) {
          ready = true;
          if (used) {
            use("127.0.0.1:" + line.replaceAll(".*PLAINTEXT://127.0.0.1:(\\d+).*", "$1"));
          }
        }
      }
      assertThat(server.toHandle().destroy()).isTrue();
      assertThat(out.lines()).anyMatch(line -> line.contains("Tidemark stopped."));
      assertThat(server.waitFor()).isZero();
      return withoutTheMachine(lines);
    } finally {
      server.destroyForcibly();
    }
  }

  /**
   * Newer JVMs warn about native libraries, which the release's flags suppress. All JVMs repeat the
   * options that they take from the environment.
   */
  private static boolean isJvmWarning(String line) {
    return line.isEmpty() || line.startsWith("WARNING: ") || line.contains("Picked up ");
  }

  /** Removes the two lines that describe the machine. Each must occur once. */
  private static List<String> withoutTheMachine(List<String> lines) {
    List<String> rest = new ArrayList<>(lines);
    for (String fact : List.of("using NIO", "uses 8 data shards")) {
      assertThat(rest).filteredOn(line -> line.contains(fact)).hasSize(1);
      rest.removeIf(line -> line.contains(fact));
    }
    return rest;
  }

  private static void use(String bootstrap) {
    CommandUnderTest.run(
            new ByteArrayInputStream("a\nb\n".getBytes(UTF_8)),
            "produce",
            "tides",
            "--bootstrap-server",
            bootstrap)
        .requireSuccess();
    CommandUnderTest.run(
            new ByteArrayInputStream(new byte[0]),
            "group",
            "reset-offsets",
            "walkers",
            "--topic",
            "tides",
            "--to",
            "latest",
            "--bootstrap-server",
            bootstrap)
        .requireSuccess();
  }

  private void configure() throws IOException {
    Files.writeString(
        folder.resolve("server.properties"),
        "listeners=PLAINTEXT://127.0.0.1:0\nlog.dirs=" + folder.resolve("data") + "\n");
    CommandUnderTest.run(
            new ByteArrayInputStream(new byte[0]),
            "format",
            "--config",
            folder.resolve("server.properties").toString())
        .requireSuccess();
  }

  @Test
  void aStartAfterACleanShutdownLogsLittleAndNoRecovery() throws Exception {
    configure();
    List<String> _ = startAndStop(true, "is ready");
    List<String> lines = startAndStop(true, "Loaded the groups of 50 partitions");
    assertThat(lines).noneMatch(line -> line.contains("Recovering")).hasSizeLessThan(11);
    assertThat(lines).anyMatch(line -> line.contains("Loaded 51 logs in "));
    assertThat(lines.get(0)).contains("starts as node 1 with data in " + folder.resolve("data"));
  }

  @Test
  void deletionsAtStartupAreLoggedBeforeTheyHappen() throws Exception {
    configure();
    Path deleted = folder.resolve("data/old-0.AAAAAAAAAAEAAAAAAAAAAQ-delete");
    Files.createDirectory(deleted);
    List<String> lines = startAndStop(false, "is ready");
    assertThat(lines.get(0)).contains("starts as node 1");
    assertThat(lines)
        .filteredOn(line -> line.contains("old-0.AAAAAAAAAAEAAAAAAAAAAQ-delete"))
        .singleElement()
        .asString()
        .contains("the remaining files of 1 deleted partitions");
    assertThat(deleted).doesNotExist();
  }
}
