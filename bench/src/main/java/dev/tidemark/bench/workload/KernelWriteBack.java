package dev.tidemark.bench.workload;

import dev.tidemark.bench.load.Tasks;
import dev.tidemark.bench.rig.Rig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Stands in for Linux's default write-back on a machine that keeps dirty pages longer. Gigabytes
 * would pile up there for Kafka, which leaves write-back to the kernel.
 */
final class KernelWriteBack {
  static final String NOTE =
      "`vm.dirty_expire_centisecs` is above Linux's default, so `sync` ran every 30 s.";

  private static final Path EXPIRY = Path.of("/proc/sys/vm/dirty_expire_centisecs");
  private static final int DEFAULT_SECONDS = 30;

  private KernelWriteBack() {}

  static boolean isLate() throws IOException {
    return Files.exists(EXPIRY)
        && Long.parseLong(Files.readAllLines(EXPIRY).get(0)) > 100 * DEFAULT_SECONDS;
  }

  /** The first sync comes after half an interval, so that a minute of load includes two. */
  static Future<?> imitateDefaultUntil(Future<?> load, Rig rig) {
    return Tasks.start(() -> {
      for (int seconds = DEFAULT_SECONDS / 2;
          isLate() && !load.isDone();
          seconds = DEFAULT_SECONDS) {
        try {
          load.get(seconds, TimeUnit.SECONDS);
        } catch (TimeoutException e) {
          rig.run("sync");
        }
      }
      return null;
    });
  }
}
