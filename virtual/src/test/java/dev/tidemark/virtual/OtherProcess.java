package dev.tidemark.virtual;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/** Runs a class in a separate JVM, to expose behavior that depends on more than the seed. */
public final class OtherProcess {
  private static final Path HOME = Path.of(System.getProperty("java.home"));
  private static final Pattern SUPPORTED = Pattern.compile("JAVA_VERSION=.(2[5-9]|[3-9][0-9])");

  private OtherProcess() {}

  /** Runs the main method of a test class, and returns the last line that it printed. */
  public static String lastLineOf(Class<?> main, String... args)
      throws IOException, InterruptedException {
    return lastLineOf(HOME, main, args);
  }

  /** This JDK, and those of version 25 or later that are installed next to it. */
  public static Set<Path> jdks() throws IOException {
    Set<Path> jdks = new TreeSet<>(Set.of(HOME.toRealPath()));
    try (var all = Files.newDirectoryStream(HOME.getParent())) {
      for (Path one : all) {
        Path release = one.resolve("release");
        if (Files.isReadable(release)
            && Files.isExecutable(one.resolve("bin/java"))
            && SUPPORTED.matcher(Files.readString(release)).find()) {
          jdks.add(one.toRealPath());
        }
      }
    }
    return jdks;
  }

  /** Runs the main method on the given JDK, and returns the last line that it printed. */
  public static String lastLineOf(Path jdk, Class<?> main, String... args)
      throws IOException, InterruptedException {
    List<String> command =
        new ArrayList<>(
            List.of(
                jdk.resolve("bin/java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                "-Xshare:off",
                "-XX:TieredStopAtLevel=1", // starts faster, and the JVM runs only for seconds
                main.getName()));
    command.addAll(Arrays.asList(args));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output =
        new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).trim();
    int exitCode = process.waitFor();
    if (exitCode != 0) {
      throw new IOException(
          "%s exited with code %d: %s".formatted(main.getName(), exitCode, output));
    }
    return output.lines().reduce("", (before, line) -> line);
  }
}
