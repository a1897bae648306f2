package dev.tidemark.testkit;

import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** What this JVM holds at one moment, after a garbage collection; memory in bytes. */
record Footprint(
    long heap, long metaspace, long directBuffers, long openFiles, List<String> threads) {

  static Footprint now() throws IOException {
    return new Footprint(
        heapNow(), metaspaceNow(), directBuffersNow(), openFilesNow(), threadsNow());
  }

  /** The thread names without their numbers. */
  private static List<String> threadsNow() {
    return Thread.getAllStackTraces().keySet().stream()
        .map(thread -> thread.getName().replaceAll("\\d+", "N"))
        .sorted()
        .toList();
  }

  private static long openFilesNow() throws IOException {
    try (Stream<Path> all = Files.list(Path.of("/dev/fd"))) {
      return all.count();
    }
  }

  private static long metaspaceNow() {
    return ManagementFactory.getMemoryPoolMXBeans().stream()
        .filter(pool -> pool.getName().equals("Metaspace"))
        .mapToLong(pool -> pool.getUsage().getUsed())
        .sum();
  }

  private static long heapNow() {
    ManagementFactory.getMemoryMXBean().gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }

  /** Brokers keep received frames in direct buffers. */
  private static long directBuffersNow() {
    return ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
        .filter(pool -> pool.getName().equals("direct"))
        .mapToLong(BufferPoolMXBean::getMemoryUsed)
        .sum();
  }
}
