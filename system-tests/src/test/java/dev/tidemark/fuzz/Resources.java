package dev.tidemark.fuzz;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * The resources that this process holds.
 *
 * @param heapBytes the heap in use after a garbage collection
 * @param files open file descriptors, including sockets; 0 if the system does not report them
 */
record Resources(long heapBytes, long files, int threads) {
  private static final Path DESCRIPTORS = Path.of("/proc/self/fd");

  static Resources now() throws IOException {
    System.gc();
    Runtime runtime = Runtime.getRuntime();
    long heapBytes = runtime.totalMemory() - runtime.freeMemory();
    return new Resources(heapBytes, descriptors(), Thread.activeCount());
  }

  private static long descriptors() throws IOException {
    if (!Files.isDirectory(DESCRIPTORS)) {
      return 0;
    }
    try (Stream<Path> open = Files.list(DESCRIPTORS)) {
      return open.count();
    }
  }

  /** Whether this is no more than {@code before}, allowing for the JVM's own variation. */
  boolean isBackAt(Resources before, long heapSlackBytes, int slack) {
    return heapBytes <= before.heapBytes + heapSlackBytes
        && files <= before.files + slack
        && threads <= before.threads + slack;
  }
}
