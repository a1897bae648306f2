package dev.tidemark.testing;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/**
 * The result of a program that has exited.
 *
 * @param exitCode its exit code
 * @param out its standard output
 * @param err its standard error
 */
public record Ran(int exitCode, String out, String err) {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  public static Ran of(ProcessBuilder builder, String input)
      throws IOException, InterruptedException {
    return of(builder, input, TIMEOUT);
  }

  public static Ran of(ProcessBuilder builder, String input, Duration timeout)
      throws IOException, InterruptedException {
    Path out = Files.createTempFile("out", ".txt");
    Path err = Files.createTempFile("err", ".txt");
    try {
      Process process = builder.redirectOutput(out.toFile()).redirectError(err.toFile()).start();
      try (OutputStream in = process.getOutputStream()) {
        in.write(input.getBytes(StandardCharsets.UTF_8));
      } catch (IOException e) {
        // The program exited without reading all input; its exit code gives the reason.
        if (process.isAlive()) {
          throw e;
        }
      }
      if (!process.waitFor(timeout)) {
        process.destroyForcibly().waitFor();
        throw new AssertionError(
            String.join(" ", builder.command())
                + " did not end within "
                + timeout.toSeconds()
                + " s\n"
                + Files.readString(out)
                + Files.readString(err));
      }
      return new Ran(process.exitValue(), Files.readString(out), Files.readString(err));
    } finally {
      Files.delete(out);
      Files.delete(err);
    }
  }

  /** Fails the test with the program's output unless the exit code is 0. */
  public Ran requireSuccess() {
    if (exitCode != 0) {
      throw new AssertionError("exit code " + exitCode + "\n" + out + err);
    }
    return this;
  }
}
