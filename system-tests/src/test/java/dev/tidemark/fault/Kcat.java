package dev.tidemark.fault;

import dev.tidemark.process.TestSecurity;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** A run of kcat, the C client, with its output in files. */
public final class Kcat implements AutoCloseable {
  private static final Path PROGRAM = Path.of("/usr/bin/kcat");
  private static final long TIMEOUT_S = 150;

  /** kcat's messages when it exits, by design, because it reaches no broker. */
  private static final List<String> NO_BROKER =
      List.of("broker connections are down", "Failed to query metadata");

  private final Path out;
  private final Path err;
  private final Process process;

  public Kcat(Map<String, String> connection, List<String> arguments) throws IOException {
    out = Files.createTempFile("kcat", ".out");
    err = Files.createTempFile("kcat", ".err");
    List<String> command =
        new ArrayList<>(List.of(PROGRAM.toString(), "-b", connection.get("bootstrap.servers")));
    if (connection.containsKey("sasl.mechanism")) {
      Stream.of(
              "security.protocol=" + connection.get("security.protocol"),
              "ssl.ca.location=" + connection.get("ssl.truststore.location"),
              "sasl.mechanism=" + connection.get("sasl.mechanism"),
              "sasl.username=" + TestSecurity.USER,
              "sasl.password=" + TestSecurity.password(TestSecurity.USER))
          .forEach(config -> command.addAll(List.of("-X", config)));
    }
    command.addAll(arguments);
    process =
        new ProcessBuilder(command)
            .redirectOutput(out.toFile())
            .redirectError(err.toFile())
            .start();
  }

  public static boolean isInstalled() {
    return Files.isExecutable(PROGRAM);
  }

  public boolean isRunning() {
    return process.isAlive();
  }

  /** Writes a line to kcat's input. The process may have exited. */
  void writeLine(String line) throws IOException {
    process.getOutputStream().write((line + "\n").getBytes(StandardCharsets.UTF_8));
    process.getOutputStream().flush();
  }

  /** Closes kcat's input and waits for it to exit. */
  void finish() throws IOException, InterruptedException {
    try {
      process.getOutputStream().close();
    } catch (IOException e) {
      // The process has exited; its messages give the reason.
    }
    if (!process.waitFor(TIMEOUT_S, TimeUnit.SECONDS)) {
      throw new AssertionError("kcat does not end: " + errors());
    }
  }

  /** Sends SIGTERM, on which a group member commits its offsets and leaves, and waits. */
  public void stop() throws IOException, InterruptedException {
    process.destroy();
    finish();
  }

  /** Kills the process. */
  void kill() throws InterruptedException {
    process.destroyForcibly().waitFor();
  }

  /** Whether kcat exited normally or because it reached no broker. */
  boolean hasExpectedExit() throws IOException {
    String errors = errors();
    return process.exitValue() == 0 || NO_BROKER.stream().anyMatch(errors::contains);
  }

  /** All complete lines of the output. */
  public List<String> lines() throws IOException {
    return wholeLines(out);
  }

  List<String> errorLines() throws IOException {
    return wholeLines(err);
  }

  private static List<String> wholeLines(Path file) throws IOException {
    String all = Files.readString(file);
    return all.substring(0, all.lastIndexOf('\n') + 1).lines().toList();
  }

  public String errors() throws IOException {
    return Files.readString(err);
  }

  @Override
  public void close() throws IOException {
    process.destroyForcibly();
    Files.delete(out);
    Files.delete(err);
  }
}
