package dev.tidemark.server;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Syncs a whole volume with one syncfs(2) call, through the {@code sync -f} command. For thousands
 * of files, that is much faster than syncing each file. It is used only where the command exists,
 * and only on Linux 5.8 or later, because older kernels do not report failed writes.
 */
final class VolumeSync {
  private static final Logger LOG = LoggerFactory.getLogger(VolumeSync.class);
  private static final Pattern VERSION = Pattern.compile("(\\d+)\\.(\\d+).*");
  private static final int FIRST_MAJOR = 5;
  private static final int FIRST_MINOR = 8;

  /**
   * The sync also flushes other programs' writes to the volume, which may take long. After this
   * timeout, files are synced one by one instead.
   */
  private static final long TIMEOUT_MS = 10_000;

  private VolumeSync() {}

  /** Returns true if everything written to the volume of {@code path} is durable. */
  static boolean of(Path path) {
    if (!reportsWriteErrors(
        System.getProperty("os.name", ""), System.getProperty("os.version", ""))) {
      return false;
    }
    try {
      Process sync =
          new ProcessBuilder(List.of("sync", "-f", path.toString()))
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start();
      if (sync.waitFor(TIMEOUT_MS, TimeUnit.MILLISECONDS)) {
        return sync.exitValue() == 0;
      }
      sync.destroy();
      return false;
    } catch (IOException e) {
      LOG.debug("Cannot sync the whole volume of {}", path, e);
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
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
