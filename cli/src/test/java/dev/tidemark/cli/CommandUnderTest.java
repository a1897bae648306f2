package dev.tidemark.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.List;

/**
 * The result of a command that ran in this process.
 *
 * @param exitCode the exit code that a process would have had
 * @param out its standard output
 * @param err its standard error
 * @param tookMs its duration
 */
public record CommandUnderTest(int exitCode, String out, String err, long tookMs) {
  private static final long SOON_MS = 15_000;

  /** Runs a command with {@code input} as its standard input. */
  public static CommandUnderTest run(InputStream input, String... args) {
    InputStream inBefore = System.in;
    PrintStream outBefore = System.out;
    PrintStream errBefore = System.err;
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    long beganNs = System.nanoTime();
    try {
      System.setIn(input);
      System.setOut(new PrintStream(out, true, UTF_8));
      System.setErr(new PrintStream(err, true, UTF_8));
      int code = Tidemark.execute(List.of(args));
      long tookMs = (System.nanoTime() - beganNs) / 1_000_000;
      return new CommandUnderTest(code, out.toString(UTF_8), err.toString(UTF_8), tookMs);
    } finally {
      System.setIn(inBefore);
      System.setOut(outBefore);
      System.setErr(errBefore);
    }
  }

  /** Runs a command line whose arguments contain no spaces. */
  public static CommandUnderTest against(String servers, String input, String command) {
    return run(
        new ByteArrayInputStream(input.getBytes(UTF_8)),
        (command + " --bootstrap-server " + servers).split(" "));
  }

  /** Standard error without the notices that depend on how long the command took. */
  public String errWithoutWaits() {
    return err.replaceAll("(?m)^Waiting: .*\n", "");
  }

  /** Requires a quick failure, with one line that contains all of the parts. */
  public void requireRejected(int expectedExitCode, String... parts) {
    assertThat(err).contains(parts);
    assertThat(errWithoutWaits().strip())
        .as("one line")
        .doesNotContain("\n")
        .startsWith("tidemark: ");
    assertThat(exitCode).as(err).isEqualTo(expectedExitCode);
    assertThat(tookMs).as("how long this took: %s", err).isLessThan(SOON_MS);
  }

  public CommandUnderTest requireSuccess() {
    assertThat(exitCode).as(err).isZero();
    return this;
  }

  /** Parses the output of {@code --format json}. */
  public JsonNode json() throws IOException {
    assertThat(out).as(err).isNotBlank();
    return new ObjectMapper().readTree(out);
  }
}
