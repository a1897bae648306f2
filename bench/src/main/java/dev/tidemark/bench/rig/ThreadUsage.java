package dev.tidemark.bench.rig;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * A reading of the CPU time of one process and of each of its threads.
 *
 * @param cpuSeconds includes the threads that have ended
 * @param threads by thread id
 */
public record ThreadUsage(double cpuSeconds, Map<String, Reading> threads) {
  /** One thread; Linux cuts its name to 15 characters. */
  public record Reading(String name, double cpuSeconds) {
    boolean isJit() {
      return name.contains(" CompilerThre");
    }
  }

  static ThreadUsage of(long pid) throws IOException {
    Path process = Path.of("/proc/" + pid);
    Map<String, Reading> threads = new HashMap<>();
    try (DirectoryStream<Path> tasks = Files.newDirectoryStream(process.resolve("task"))) {
      for (Path task : tasks) {
        try {
          String stat = Files.readString(task.resolve("stat"));
          String name = stat.substring(stat.indexOf('(') + 1, stat.lastIndexOf(')'));
          threads.put(task.getFileName().toString(), new Reading(name, Usage.cpuSeconds(stat)));
        } catch (IOException e) {
          // The thread ended after it was listed.
        }
      }
    }
    return new ThreadUsage(Usage.cpuSeconds(Files.readString(process.resolve("stat"))), threads);
  }

  /** Returns the growth since an earlier reading. */
  public ThreadUsage since(ThreadUsage earlier) {
    Map<String, Reading> grown = new HashMap<>();
    threads.forEach((id, now) -> {
      Reading before = earlier.threads.getOrDefault(id, new Reading(now.name, 0));
      grown.put(id, new Reading(now.name, now.cpuSeconds - before.cpuSeconds));
    });
    return new ThreadUsage(cpuSeconds - earlier.cpuSeconds, grown);
  }

  double jitSeconds() {
    return threads.values().stream().filter(Reading::isJit).mapToDouble(Reading::cpuSeconds).sum();
  }

  /**
   * Returns each thread's part of the CPU time, from 0 to 1 and without the JIT compilers. A shard
   * keeps its name. The busiest thread of a pool stands for the pool, without its number.
   */
  public Map<String, Double> shares() {
    double total = cpuSeconds - jitSeconds();
    Map<String, Double> shares = new TreeMap<>();
    for (Reading thread : threads.values()) {
      if (!thread.isJit() && thread.cpuSeconds > 0) {
        String name =
            thread.name.startsWith("shard-")
                ? thread.name
                : thread.name.replaceAll("[-#\\d]+$", "");
        shares.merge(name, thread.cpuSeconds / Math.max(total, thread.cpuSeconds), Math::max);
      }
    }
    return shares;
  }
}
