package dev.tidemark.server.metrics;

import com.sun.management.UnixOperatingSystemMXBean;
import dev.tidemark.protocol.field.SoftwareVersionField;
import io.prometheus.metrics.model.snapshots.Labels;
import java.io.IOException;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryUsage;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Metrics for the version, CPU, memory and threads. The Prometheus client's JVM collector is not
 * used, because its metric names differ from those in earlier Tidemark releases.
 */
final class ProcessMetrics {
  private ProcessMetrics() {}

  static void addTo(Scrape scrape) {
    if (ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system) {
      scrape.counter(
          "process_cpu_seconds_total", Labels.EMPTY, Math.max(0, system.getProcessCpuTime()) / 1e9);
      scrape.gauge("process_open_fds", List.of(), system.getOpenFileDescriptorCount());
      scrape.gauge("process_max_fds", List.of(), system.getMaxFileDescriptorCount());
    }
    disk(scrape);
    scrape.gauge("tidemark_build_info", List.of("version", SoftwareVersionField.CURRENT), 1);
    long startMs = ManagementFactory.getRuntimeMXBean().getStartTime();
    scrape.gauge("process_start_time_seconds", List.of(), startMs / 1000);
    memory(scrape, "heap", ManagementFactory.getMemoryMXBean().getHeapMemoryUsage());
    memory(scrape, "nonheap", ManagementFactory.getMemoryMXBean().getNonHeapMemoryUsage());
    scrape.gauge(
        "jvm_threads_current", List.of(), ManagementFactory.getThreadMXBean().getThreadCount());
    double[] noQuantiles = {};
    for (GarbageCollectorMXBean gc : ManagementFactory.getGarbageCollectorMXBeans()) {
      scrape.summary(
          "jvm_gc_collection_seconds",
          List.of("gc", gc.getName()),
          noQuantiles,
          noQuantiles,
          gc.getCollectionCount(),
          gc.getCollectionTime() / 1000.0);
    }
  }

  private static void disk(Scrape scrape) {
    List<String> lines;
    try {
      lines = Files.readAllLines(Path.of("/proc/self/io"));
    } catch (IOException e) {
      return; // only Linux with I/O accounting has these counters
    }
    for (String line : lines) {
      String[] field = line.split(": ", 2);
      if (field[0].equals("read_bytes") || field[0].equals("write_bytes")) {
        scrape.gauge(
            "kafka_server_kafkaserver_linux_disk_" + field[0],
            List.of(),
            Long.parseLong(field[1].strip()));
      }
    }
  }

  private static void memory(Scrape scrape, String area, MemoryUsage usage) {
    List<String> labels = List.of("area", area);
    scrape.gauge("jvm_memory_bytes_used", labels, usage.getUsed());
    scrape.gauge("jvm_memory_used_bytes", labels, usage.getUsed()); // since JMX exporter 1.0

    scrape.gauge("jvm_memory_bytes_committed", labels, usage.getCommitted());
    scrape.gauge("jvm_memory_bytes_max", labels, usage.getMax());
  }
}
