package dev.tidemark.bench.rig;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/**
 * A reading of /proc, summed over processes.
 *
 * @param jitSeconds the part of {@code cpuSeconds} that JIT compiler threads used
 * @param stealSeconds how long the hypervisor kept this machine's cores waiting, summed over them
 */
public record Usage(
    double seconds,
    double cpuSeconds,
    double jitSeconds,
    double stealSeconds,
    long diskReadBytes,
    long rssBytes) {
  /** USER_HZ, which Linux fixes for user space. */
  private static final double TICKS_PER_SECOND = 100;

  static Usage of(List<Long> pids) throws IOException {
    double cpu = 0;
    double jit = 0;
    long diskRead = 0;
    long rss = 0;
    for (long pid : pids) {
      Path process = Path.of("/proc/" + pid);
      cpu += cpuSeconds(Files.readString(process.resolve("stat")));
      jit += ThreadUsage.of(pid).jitSeconds();
      diskRead += field(process.resolve("io"), "read_bytes:");
      rss += field(process.resolve("status"), "VmRSS:") * 1024;
    }
    return new Usage(System.nanoTime() / 1e9, cpu, jit, stealSecondsSinceBoot(), diskRead, rss);
  }

  /** Waits for a process to end, and returns its highest RSS up to its last 50 ms. */
  public static long peakRssBytes(Process process) throws IOException, InterruptedException {
    Path status = Path.of("/proc/" + process.pid(), "status");
    long peakKib = 0;
    while (!process.waitFor(50, TimeUnit.MILLISECONDS)) {
      try {
        peakKib = Math.max(peakKib, field(status, "VmHWM:"));
      } catch (IOException | NumberFormatException e) {
        // A process that is ending has no such line, or no file.
        if (!process.waitFor(10, TimeUnit.SECONDS)) {
          throw e;
        }
      }
    }
    return peakKib * 1024;
  }

  static double stealSecondsSinceBoot() throws IOException {
    return stealSeconds(line(Path.of("/proc/stat"), "cpu "));
  }

  /** Returns the growth of the counters since an earlier reading, with the current RSS. */
  public Usage since(Usage earlier) {
    return new Usage(
        seconds - earlier.seconds,
        cpuSeconds - earlier.cpuSeconds,
        jitSeconds - earlier.jitSeconds,
        stealSeconds - earlier.stealSeconds,
        diskReadBytes - earlier.diskReadBytes,
        rssBytes);
  }

  /** Adds the reading of other processes, taken at the same time. */
  Usage plus(Usage other) {
    return new Usage(
        seconds,
        cpuSeconds + other.cpuSeconds,
        jitSeconds + other.jitSeconds,
        stealSeconds,
        diskReadBytes + other.diskReadBytes,
        rssBytes + other.rssBytes);
  }

  public double percentOfCore() {
    return 100 * cpuSeconds / seconds;
  }

  /** Returns the JIT compilers' part of the CPU time, from 0 to 1. */
  public double jitShare() {
    return jitSeconds / Math.max(1 / TICKS_PER_SECOND, cpuSeconds);
  }

  public double stealPercentOfCore() {
    return 100 * stealSeconds / seconds;
  }

  /** Returns the CPU time per record in microseconds, without that of the JIT compilers. */
  public double microsWithoutJit(long records) {
    return (cpuSeconds - jitSeconds) * 1e6 / records;
  }

  /**
   * Returns utime plus stime from a stat line. These fields follow the process name, which may
   * contain spaces and parentheses.
   */
  static double cpuSeconds(String stat) {
    String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    return (Long.parseLong(fields[11]) + Long.parseLong(fields[12])) / TICKS_PER_SECOND;
  }

  /** Returns the steal time from the first line of /proc/stat. */
  static double stealSeconds(String stat) {
    return Long.parseLong(stat.split(" +", -1)[8]) / TICKS_PER_SECOND;
  }

  static long field(Path file, String key) throws IOException {
    return Long.parseLong(line(file, key).replaceAll("\\D", ""));
  }

  private static String line(Path file, String key) throws IOException {
    return Files.readAllLines(file).stream()
        .filter(one -> one.startsWith(key))
        .findAny()
        .orElse("");
  }

  /** Describes the processor, the memory and the kernel. */
  public static String machine() throws IOException {
    return String.format(
        Locale.ROOT,
        "%d cores (%s), %.0f GiB of memory, Linux %s",
        Runtime.getRuntime().availableProcessors(),
        line(Path.of("/proc/cpuinfo"), "model name").replaceFirst(".*: ", ""),
        field(Path.of("/proc/meminfo"), "MemTotal:") / 1024.0 / 1024,
        System.getProperty("os.version"));
  }
}
