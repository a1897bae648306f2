package dev.tidemark.server.fs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Syncs the volume of a directory with syncfs(2). For many files, that is much faster than a sync
 * of each. Thread-safe.
 *
 * <p>Linux reports a failed write once to each descriptor that was open when it failed. So the
 * directory is opened before anything is written, and after one failure the files are always synced
 * one by one, which also tells whose write it was.
 */
final class VolumeSync implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(VolumeSync.class);
  private static final Pattern VERSION = Pattern.compile("(\\d+)\\.(\\d+).*");
  private static final int FIRST_MAJOR = 5;
  private static final int FIRST_MINOR = 8;

  /** Others, such as FUSE and overlayfs, may return before all is on disk, or hide a failure. */
  private static final Set<String> FILE_SYSTEMS = Set.of("ext4", "xfs", "btrfs");

  /** So few syncs end soon, whatever other programs write meanwhile. */
  private static final int MIN_SEPARATE_SYNCS = 6;

  /** About what a disk writes in the time of one sync, whether it is fast or slow. */
  private static final long BYTES_PER_SYNC = 1 << 20;

  private static final Pattern UNWRITTEN = Pattern.compile("(?m)^(?:Dirty|Writeback): +(\\d+) kB");

  private final Path directory;
  private final Object device;
  private final int descriptor;
  private final ReentrantLock lock = new ReentrantLock();
  private volatile boolean isUsable = true;

  private VolumeSync(Path directory, Object device, int descriptor) {
    this.directory = directory;
    this.device = device;
    this.descriptor = descriptor;
  }

  /** Returns null where the call cannot be trusted. */
  static @Nullable VolumeSync open(Path directory) {
    try {
      if (!reportsWriteErrors(
              System.getProperty("os.name", ""), System.getProperty("os.version", ""))
          || !FILE_SYSTEMS.contains(Files.getFileStore(directory).type())) {
        return null;
      }
      Object device = deviceOf(directory);
      int descriptor = Libc.open(directory);
      return descriptor < 0 ? null : new VolumeSync(directory, device, descriptor);
    } catch (IOException e) {
      LOG.debug("Cannot examine the volume of {}", directory, e);
      return null;
    }
  }

  private static Object deviceOf(Path path) throws IOException {
    return Files.getAttribute(path, "unix:dev");
  }

  /** See {@link dev.tidemark.env.Directory#syncAll}. */
  boolean trySync(List<String> subdirectories, int separateSyncs) {
    try {
      return isUsable
          && separateSyncs >= MIN_SEPARATE_SYNCS
          && isFaster(separateSyncs, Files.readString(Path.of("/proc/meminfo")))
          && holds(subdirectories)
          && sync();
    } catch (IOException e) {
      LOG.debug("Cannot sync the whole volume of {}", directory, e);
      return false;
    }
  }

  /** The call also waits for what other programs, and topics that do not sync, have written. */
  static boolean isFaster(int separateSyncs, String meminfo) {
    long unwrittenKib =
        UNWRITTEN.matcher(meminfo).results().mapToLong(line -> Long.parseLong(line.group(1))).sum();
    return unwrittenKib << 10 <= separateSyncs * BYTES_PER_SYNC;
  }

  /** A directory may be a link to another volume, or its disk may have been replaced. */
  private boolean holds(List<String> subdirectories) throws IOException {
    for (String name : subdirectories) {
      if (!deviceOf(directory.resolve(name)).equals(device)) {
        return false;
      }
    }
    return deviceOf(directory).equals(device);
  }

  private boolean sync() {
    lock.lock(); // or only one of two callers would learn of a failure
    try {
      // Before Linux 5.17, only the second call reports that the file system has failed.
      if (isUsable && (Libc.syncfs(descriptor) != 0 || Libc.fsync(descriptor) != 0)) {
        isUsable = false;
        LOG.warn(
            "A write to the volume of {} has failed. Until a restart, partitions there share fewer syncs; check the disk",
            directory);
      }
      return isUsable;
    } finally {
      lock.unlock();
    }
  }

  /** Leaves the descriptor to a sync that hangs. */
  @Override
  public void close() {
    isUsable = false;
    if (lock.tryLock()) {
      try {
        int _ = Libc.close(descriptor);
      } finally {
        lock.unlock();
      }
    }
  }

  static boolean reportsWriteErrors(String system, String version) {
    Matcher matcher = VERSION.matcher(version);
    if (!system.equals("Linux") || !matcher.matches()) {
      return false;
    }
    int major = Integer.parseInt(matcher.group(1));
    int minor = Integer.parseInt(matcher.group(2));
    return major > FIRST_MAJOR || (major == FIRST_MAJOR && minor >= FIRST_MINOR);
  }
}
