package dev.tidemark.process;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The packed release, unpacked once per test run into a read-only directory whose path has spaces,
 * and run by an unprivileged user. These are the least favorable conditions.
 */
public final class Installation {
  private static final int NOBODY = 65534;
  private static final int SIGINT = 2;
  private static final String IGNORED_SIGNALS = "SigIgn:";
  private static final String JVM_OPTS = "TIDEMARK_JVM_OPTS";
  private static final Pattern COLLECTOR = Pattern.compile("-XX:\\+Use\\w+GC");
  private static final Installation INSTANCE = unpack(Path.of(property("tidemark.test.tar")));

  private final Path work;
  private final Path home;

  /** The first release's launcher always chooses the serial collector. */
  private final boolean allowsG1;

  private Installation(Path work, Path home) throws IOException {
    this.work = work;
    this.home = home;
    this.allowsG1 = Files.readString(home.resolve("bin/tidemark")).contains("UseG1GC");
  }

  public static Installation get() {
    return INSTANCE;
  }

  static Installation unpack(Path tarball) {
    try {
      Path work = Files.createTempDirectory("tidemark it ");
      run("chmod", "755", work.toString());
      Path unpacked = Files.createDirectory(work.resolve("a folder with spaces"));
      run("tar", "-xzf", tarball.toString(), "-C", unpacked.toString());
      run("chmod", "-R", "a-w,a+rX", unpacked.toString());
      Runtime.getRuntime().addShutdownHook(new Thread(() -> delete(work)));
      try (Stream<Path> top = Files.list(unpacked)) {
        return new Installation(work, top.findFirst().orElseThrow());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void delete(Path work) {
    try {
      run("chmod", "-R", "u+w", work.toString());
      run("rm", "-rf", work.toString());
    } catch (IOException e) {
      System.err.println("could not delete " + work + ": " + e.getMessage());
    }
  }

  static String property(String name) {
    return requireNonNull(
        System.getProperty(name), name + " is not set; these tests run with 'mvn verify'");
  }

  Path home() {
    return home;
  }

  /** Creates an empty directory that the unprivileged user may write to. */
  public Path newDirectory(String name) throws IOException {
    Path folder = Files.createTempDirectory(work, name + "-");
    run("chmod", "777", folder.toString());
    return folder;
  }

  /** Builds a bin/tidemark process that runs as an unprivileged user without a home directory. */
  public ProcessBuilder command(Map<String, String> environment, String... args) {
    List<String> command = new ArrayList<>();
    if (ignoresInterrupts()) {
      command.addAll(List.of("env", "--default-signal=INT"));
    }
    if (isRoot()) {
      // Root can write to read-only directories, so running as root would prove nothing.
      command.addAll(
          List.of("setpriv", "--reuid", "" + NOBODY, "--regid", "" + NOBODY, "--clear-groups"));
    }
    command.add(home.resolve("bin").resolve("tidemark").toString());
    command.addAll(List.of(args));
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.directory(work.toFile());
    builder.environment().put("JAVA_HOME", System.getProperty("java.home", ""));
    builder.environment().put("HOME", "/nonexistent");
    builder.environment().remove("XDG_CACHE_HOME");
    builder.environment().remove("XDG_DATA_HOME");
    builder.environment().remove("JAVA_TOOL_OPTIONS");
    builder.environment().putAll(environment);
    if (args.length > 0 && (args[0].equals("server") || args[0].equals("dev"))) {
      builder
          .environment()
          .put(JVM_OPTS, nodeOptions(args[0], environment.getOrDefault(JVM_OPTS, "")));
    }
    return builder;
  }

  /**
   * Makes a node run as on most users' machines, with several data shards and, for a server, G1.
   * The test JVM's processor count and the test's own options take precedence.
   */
  private String nodeOptions(String command, String ofTest) {
    boolean getsG1 = command.equals("server") && allowsG1 && !COLLECTOR.matcher(ofTest).find();
    return String.join(
        " ",
        "-XX:ActiveProcessorCount=4",
        ownOptions("-XX:ActiveProcessorCount"),
        getsG1 ? "-XX:+UseG1GC -XX:MaxGCPauseMillis=10" : "",
        compilerOptions(),
        ofTest);
  }

  /**
   * The test JVM's compiler options, which nodes get too. In a short run, they would spend most CPU
   * time in the optimizing compiler. Tests that move much data run without these options.
   */
  public static String compilerOptions() {
    return ownOptions("-XX:TieredStopAtLevel");
  }

  private static String ownOptions(String prefix) {
    return ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
        .filter(option -> option.startsWith(prefix))
        .collect(Collectors.joining(" "));
  }

  /**
   * Whether this process, and therefore its children, ignore SIGINT. A shell without job control
   * starts background jobs that way.
   */
  private static boolean ignoresInterrupts() {
    try (Stream<String> lines = Files.lines(Path.of("/proc/self/status"))) {
      return lines
          .filter(line -> line.startsWith(IGNORED_SIGNALS))
          .map(line -> line.substring(IGNORED_SIGNALS.length()).trim())
          .anyMatch(mask -> (Long.parseUnsignedLong(mask, 16) >>> (SIGINT - 1) & 1) == 1);
    } catch (IOException e) { // not Linux
      return false;
    }
  }

  private static boolean isRoot() {
    return "root".equals(System.getProperty("user.name"));
  }

  private static void run(String... command) throws IOException {
    run(new ProcessBuilder(command).inheritIO());
  }

  private static void run(ProcessBuilder command) throws IOException {
    Process process = command.start();
    try {
      if (!process.waitFor(180, TimeUnit.SECONDS) || process.exitValue() != 0) {
        throw new IOException(String.join(" ", command.command()) + " failed");
      }
    } catch (InterruptedException e) {
      throw new IOException(e);
    }
  }
}
