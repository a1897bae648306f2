package dev.tidemark.process;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.testing.Ran;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.utils.internals.Exit;
import org.jspecify.annotations.Nullable;

/**
 * Runs Apache Kafka's command line tools in this JVM, from their main method to their exit.
 * Starting a JVM for each, as {@link KafkaTool} does, would dominate a test that runs many.
 */
public final class ToolRun {
  private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
  private final ByteArrayOutputStream errors = new ByteArrayOutputStream();
  private @Nullable Integer exitCode;

  private ToolRun() {}

  /** Thrown when a tool tries to exit the process. */
  private static final class ExitException extends RuntimeException {
    private static final long serialVersionUID = 1;

    ExitException(int code) {
      super("exit " + code, null, false, false);
    }
  }

  /** Runs a tool. Anything that this JVM prints meanwhile counts as the tool's output. */
  public static synchronized Ran of(String tool, String... args)
      throws ReflectiveOperationException {
    PrintStream out = System.out;
    PrintStream err = System.err;
    Set<String> before = adminThreads();
    try {
      Ran ran = new ToolRun().run(tool, args);
      // Five minutes after its cluster has stopped, an open admin client spins and uses a whole
      // core.
      assertThat(adminThreads())
          .as("%s leaves its admin client open; run it with KafkaTool", tool)
          .allMatch(before::contains);
      return ran;
    } finally {
      Exit.resetExitProcedure();
      Exit.resetHaltProcedure();
      System.setOut(out);
      System.setErr(err);
    }
  }

  private static Set<String> adminThreads() {
    return Thread.getAllStackTraces().keySet().stream()
        .map(Thread::getName)
        .filter(name -> name.startsWith("kafka-admin-client-thread"))
        .collect(Collectors.toSet());
  }

  private Ran run(String tool, String... args) throws ReflectiveOperationException {
    System.setOut(new PrintStream(printed, true, StandardCharsets.UTF_8));
    System.setErr(new PrintStream(errors, true, StandardCharsets.UTF_8));
    Exit.setExitProcedure(this::end);
    Exit.setHaltProcedure(this::end);
    try {
      Class.forName("org.apache.kafka.tools." + tool)
          .getMethod("main", String[].class)
          .invoke(null, (Object) args);
      recordExit(0);
    } catch (InvocationTargetException e) {
      if (exitCode == null) {
        System.err.println(e.getCause());
      }
      recordExit(1); // as a JVM does
    }
    return new Ran(
        requireNonNull(exitCode),
        printed.toString(StandardCharsets.UTF_8),
        errors.toString(StandardCharsets.UTF_8));
  }

  private void end(int code, @Nullable String message) {
    if (message != null && exitCode == null) {
      System.err.println(message);
    }
    recordExit(code);
    throw new ExitException(code);
  }

  /**
   * Records the first exit code and discards later output. A tool may catch the exit exception and
   * print an error that no real user would see.
   */
  private void recordExit(int code) {
    if (exitCode == null) {
      exitCode = code;
      System.setOut(
          new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8));
      System.setErr(
          new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8));
    }
  }
}
