package dev.tidemark.server.fs;

import com.sun.management.UnixOperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.OptionalInt;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Divides the process's file descriptor limit between connections and files, so that a flood of
 * connections cannot keep the broker from opening a segment.
 */
public final class FileDescriptors {
  private static final Logger LOG = LoggerFactory.getLogger(FileDescriptors.class);
  private static final Path LIMITS = Path.of("/proc/self/limits");
  private static final String LINE = "Max open files";
  private static final int RESERVED_FOR_FILES = 512;

  /** Descriptors set aside for jars, selectors, and files that are open only during one call. */
  private static final int RESERVED_FOR_JVM = 128;

  /**
   * The process's descriptor limit. It is read only once, because reading it needs a free
   * descriptor.
   */
  private static final OptionalInt LIMIT = readLimit(LIMITS);

  private FileDescriptors() {}

  /** Returns how many connections the limit allows, at most {@code requested}. */
  public static int connections(int requested) {
    OptionalInt limit = LIMIT;
    if (limit.isEmpty()) {
      return requested;
    }
    int allowed = connections(requested, limit.getAsInt());
    if (allowed < requested && requested != Integer.MAX_VALUE) {
      LOG.warn(
          "max.connections={} is too high for this process's limit of {} open files; using {}. Raise the limit (ulimit -n).",
          requested,
          limit.getAsInt(),
          allowed);
    }
    return allowed;
  }

  public static int connections(int requested, int limit) {
    return Math.min(requested, limit - reserved(limit));
  }

  /** How many connections from other nodes a listener accepts in addition to those of clients. */
  public static int nodeConnections() {
    return reserved(LIMIT.orElse(Integer.MAX_VALUE)) / 8;
  }

  /** How many log files, such as segments and indexes, may hold a descriptor at once. */
  static int logFiles() {
    int reserved = reserved(LIMIT.orElse(Integer.MAX_VALUE));
    return Math.max(reserved / 4, reserved - reserved / 4 - RESERVED_FOR_JVM);
  }

  /** Returns the text to append to an error that was caused by a lack of descriptors. */
  static String remedy() {
    return "; raise the limit of open files (ulimit -n%s)"
        .formatted(LIMIT.isEmpty() ? "" : " is " + LIMIT.getAsInt());
  }

  /**
   * The number of descriptors that client connections may not use: a quarter of the limit or 512,
   * whichever is more, but at most half of the limit.
   */
  private static int reserved(int limit) {
    return Math.min(limit / 2, Math.max(limit / 4, RESERVED_FOR_FILES));
  }

  /**
   * Reads the descriptor limit from Linux's limits file if possible, because loading the JVM's
   * management classes delays startup.
   */
  static OptionalInt readLimit(Path limits) {
    try {
      for (String line : Files.readAllLines(limits)) {
        if (line.startsWith(LINE)) {
          String soft = line.substring(LINE.length()).strip().split(" +", 2)[0];
          return OptionalInt.of((int) Math.min(Integer.MAX_VALUE, Long.parseLong(soft)));
        }
      }
      return OptionalInt.empty();
    } catch (NumberFormatException e) {
      return OptionalInt.empty(); // "unlimited"
    } catch (IOException e) {
      return limitFromJvm();
    }
  }

  private static OptionalInt limitFromJvm() {
    long limit =
        ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
            ? unix.getMaxFileDescriptorCount()
            : 0;
    return limit > 0
        ? OptionalInt.of((int) Math.min(Integer.MAX_VALUE, limit))
        : OptionalInt.empty();
  }
}
