package dev.tidemark.migration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/** A server in a JVM that is tuned to start quickly. It can be started repeatedly. */
public final class JavaProgram implements AutoCloseable {
  private static final List<String> FLAGS =
      List.of(
          "-Xms128m",
          "-Xmx384m",
          "-XX:+UseSerialGC",
          "-XX:TieredStopAtLevel=1",
          "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn");

  private final ProcessBuilder command;
  private final Path log;
  private @Nullable Process process;

  public JavaProgram(Path log, String classPath, String... arguments) {
    this.log = log;
    this.command =
        command(classPath, arguments)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
  }

  /** For a program that exits by itself. */
  public static ProcessBuilder command(String classPath, String... arguments) {
    var command =
        new ProcessBuilder(System.getProperty("java.home") + "/bin/java", "-cp", classPath);
    command.command().addAll(FLAGS);
    command.command().addAll(List.of(arguments));
    command.environment().remove("JAVA_TOOL_OPTIONS");
    return command;
  }

  public static Path writeProperties(Path file, Map<String, String> configs) throws IOException {
    return Files.write(file, configs.entrySet().stream().map(Object::toString).toList());
  }

  /** Starts the process without waiting until it serves. */
  public void start() throws IOException {
    process = command.start();
  }

  /** Waits for a condition. Fails with the program's output, and at once if it has exited. */
  void await(String what, Callable<Boolean> condition) throws Exception {
    try {
      Await.until(
          what,
          () -> {
            assertThat(process.isAlive()).as("the process runs until %s", what).isTrue();
            return condition.call();
          });
    } catch (AssertionError e) {
      throw new AssertionError(e.getMessage() + "\n" + Files.readString(log), e);
    }
  }

  /** Sends SIGTERM, and waits for the exit. */
  public void stop() throws Exception {
    process.destroy();
    Await.until("the shutdown that is logged in " + log, () -> !process.isAlive());
  }

  /** Kills the process, as kill -9 does. */
  @Override
  public void close() {
    if (process != null) {
      process.destroyForcibly().onExit().join();
    }
  }
}
