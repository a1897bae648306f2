package dev.tidemark.fuzz.generated;

import java.io.IOException;
import java.util.Arrays;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** The process of {@link GeneratedRequestsTest}: runs episodes and prints each one that fails. */
final class GeneratedRequests {
  static final long HEAP_BYTES = 256 << 20;

  /** The stack that bin/tidemark gives a shard. */
  static final String STACK_OPTION = "-Xss512k";

  private static final long MAX_EPISODE_CPU_MS = 30_000;
  private static final int MAX_FAILURES = 5;

  /** A long run tolerates more failures, so that one kind does not hide the others. */
  private static final int REQUESTS_PER_FAILURE = 2_000;

  private static final int MAX_CHARS = 400;
  private static final int MAX_FRAMES = 12;

  private static volatile Episode current;
  private static volatile long seed;
  private static volatile long startedCpuMs;

  private GeneratedRequests() {}

  /** The arguments are the first seed and the number of requests. */
  public static void main(String[] args) throws InterruptedException {
    // The stack size option applies only to new threads.
    Thread runner = new Thread(() -> run(Long.parseLong(args[0]), Integer.parseInt(args[1])));
    runner.setUncaughtExceptionHandler((thread, failure) -> fail(failure));
    ScheduledExecutorService watchdog = Executors.newSingleThreadScheduledExecutor();
    var _ = watchdog.scheduleAtFixedRate(() -> watch(runner), 1, 1, TimeUnit.SECONDS);
    runner.start();
    runner.join();
  }

  private static void run(long firstSeed, int requests) {
    LogWatch log = LogWatch.ofProcess();
    int sent = 0;
    int failed = 0;
    int maxFailures = Math.max(MAX_FAILURES, requests / REQUESTS_PER_FAILURE);
    for (long next = firstSeed; sent < requests && failed < maxFailures; next++) {
      seed = next;
      startedCpuMs = WorkMeter.cpuMs(Thread.currentThread());
      current = new Episode(seed, log);
      try {
        current.run();
      } catch (IOException | RuntimeException | AssertionError | VirtualMachineError e) {
        failed++;
        System.out.printf("After %d requests in all:%n", sent + current.sent());
        print(e);
        var _ = log.take();
      }
      sent += Math.max(1, current.sent());
    }
    System.out.printf(
        "%d requests with seeds %d to %d: %d episodes failed%n", sent, firstSeed, seed, failed);
    System.exit(failed == 0 ? 0 : 1);
  }

  private static void watch(Thread runner) {
    if (WorkMeter.cpuMs(runner) - startedCpuMs > MAX_EPISODE_CPU_MS) {
      Finding finding = new Finding("a shard hangs", MAX_EPISODE_CPU_MS + " ms of CPU");
      finding.setStackTrace(runner.getStackTrace());
      fail(finding);
    }
  }

  private static void fail(Throwable failure) {
    print(failure);
    Runtime.getRuntime().halt(1);
  }

  private static void print(Throwable failure) {
    System.out.printf("Seed %d: %s%n", seed, shorten(current.latest()));
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      System.out.println("  " + shorten(cause.toString()));
      Arrays.stream(cause.getStackTrace())
          .filter(frame -> !frame.getClassName().startsWith(Episode.class.getPackageName()))
          .limit(MAX_FRAMES)
          .forEach(frame -> System.out.println("      at " + frame));
    }
  }

  private static String shorten(String text) {
    String line = text.replaceAll("[x\ufffd]{20,}", "...").replaceAll("\\p{Cntrl}", "?");
    return line.substring(0, Math.min(line.length(), MAX_CHARS));
  }
}
