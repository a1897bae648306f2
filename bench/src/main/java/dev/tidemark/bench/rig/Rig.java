package dev.tidemark.bench.rig;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.utils.Utils;

/** Owns the child processes, ports and scratch files of a run. Closing it removes them all. */
public final class Rig implements AutoCloseable {
  private static final int COMMAND_TIMEOUT_MINUTES = 20;

  /**
   * Ports are below Linux's ephemeral range, so that no client socket gets the port of a node that
   * is down.
   */
  private static final int FIRST_PORT = 20_000;

  private static final int PORTS = 12_000;

  private final Path home;
  private final Path scratch;
  private final Path logs;
  private final List<Process> children = new ArrayList<>();
  private int nextPort = ThreadLocalRandom.current().nextInt(PORTS);
  private boolean closed;

  /** Data goes into a new directory in {@code home}. The {@code logs} outlive the rig. */
  public Rig(Path home, Path logs) throws IOException {
    this.home = home;
    this.scratch = Files.createTempDirectory(Files.createDirectories(home), "scratch-");
    this.logs = logs;
  }

  /** Returns the path of a tool in the JDK that runs the benchmark and all nodes. */
  public static String jdkTool(String name) {
    return Path.of(System.getProperty("java.home"), "bin", name).toString();
  }

  /** The directory for what later runs reuse. */
  Path home() {
    return home;
  }

  /** Returns the free space for the nodes' data. */
  public long freeBytes() throws IOException {
    return Files.getFileStore(scratch).getUsableSpace();
  }

  public Path newDirectory(String prefix) throws IOException {
    return Files.createTempDirectory(scratch, prefix + "-");
  }

  public Path log(String name) throws IOException {
    return Files.createDirectories(logs).resolve(name + ".log");
  }

  public synchronized int freePort() throws IOException {
    IOException last = null;
    for (int i = 0; i < PORTS; i++) {
      int port = FIRST_PORT + nextPort++ % PORTS;
      try (ServerSocket probe = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
        return probe.getLocalPort();
      } catch (IOException e) {
        last = e;
      }
    }
    throw new IOException("No free port from " + FIRST_PORT + " on", last);
  }

  /** Starts a process that appends its output to {@code output}. */
  public synchronized Process start(List<String> command, Path output) throws IOException {
    if (closed) {
      throw new IOException("The benchmark is shutting down");
    }
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.redirectOutput(ProcessBuilder.Redirect.appendTo(output.toFile()));
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    // Earlier releases would train a class archive there, and so start faster than this one.
    builder.environment().put("XDG_CACHE_HOME", "/dev/null");
    children.removeIf(child -> !child.isAlive());
    Process process = builder.start();
    children.add(process);
    return process;
  }

  public String run(String... command) throws IOException, InterruptedException {
    return run(List.of(command));
  }

  /** Runs a command and returns its output. Throws unless it exits with 0. */
  public String run(List<String> command) throws IOException, InterruptedException {
    Path output = Files.createTempFile(scratch, "output-", "");
    Process process = start(command, output);
    try {
      boolean ended = process.waitFor(COMMAND_TIMEOUT_MINUTES, TimeUnit.MINUTES);
      String text = new String(Files.readAllBytes(output), UTF_8).strip();
      if (!ended || process.exitValue() != 0) {
        String tail = text.substring(Math.max(0, text.length() - 1000));
        throw new IOException(command.get(0) + (ended ? " failed: " : " timed out: ") + tail);
      }
      return text;
    } finally {
      kill(process);
    }
  }

  /**
   * Evicts the clean pages of the matching files below a directory from the page cache. It uses GNU
   * dd, since the JDK does not offer posix_fadvise.
   */
  public void evict(Path directory, String glob) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of("find", directory.toString(), "-name", glob));
    command.addAll(List.of("-type", "f", "-size", "+0"));
    command.addAll(List.of("-exec", "dd", "if={}", "iflag=nocache", "count=0", ";"));
    run(command);
  }

  /** Sends a signal, such as STOP. */
  void signal(Process process, String name) throws IOException, InterruptedException {
    run("sh", "-c", "kill -" + name + " " + process.pid());
  }

  /** Sends SIGKILL, which also ends a frozen process, and waits for the exit. */
  static void kill(Process process) {
    if (process.isAlive()) {
      List<ProcessHandle> descendants = process.descendants().toList();
      process.destroyForcibly();
      descendants.forEach(ProcessHandle::destroyForcibly);
      process.onExit().join();
    }
  }

  /** Copies a resource of this package into a directory. */
  static Path extract(String resource, Path directory) throws IOException {
    try (InputStream in = Objects.requireNonNull(Rig.class.getResourceAsStream(resource))) {
      Files.copy(in, directory.resolve(resource));
    }
    return directory.resolve(resource);
  }

  /** Deletes a directory tree, if it exists. */
  public static void delete(Path directory) {
    try {
      Utils.delete(directory.toFile());
    } catch (IOException e) {
      System.err.println("Cannot delete " + directory + "; remove it by hand: " + e);
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    children.forEach(Rig::kill);
    delete(scratch);
  }
}
