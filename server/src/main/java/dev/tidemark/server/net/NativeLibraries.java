package dev.tidemark.server.net;

import dev.tidemark.env.Directory;
import dev.tidemark.logdir.LogDirIdentity;
import dev.tidemark.server.fs.WindowsFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets snappy and zstd unpack their native libraries in a log directory when {@code java.io.tmpdir}
 * is read-only or mounted noexec.
 */
public final class NativeLibraries {
  private static final Logger LOG = LoggerFactory.getLogger(NativeLibraries.class);
  private static final String DIRECTORY = "tidemark.native";
  private static final List<String> PROPERTIES =
      List.of("org.xerial.snappy.tempdir", "ZstdTempFolder");

  private NativeLibraries() {}

  /**
   * Chooses where the native libraries are unpacked. Call before a codec is used, with log
   * directories that this process has locked.
   */
  public static synchronized void chooseDirectory(List<Directory> logDirectories) {
    String temporary = System.getProperty("java.io.tmpdir", "");
    if (PROPERTIES.stream().allMatch(System.getProperties()::containsKey)
        || allowsExecutables(Path.of(temporary))) {
      return;
    }
    for (Directory logDirectory : logDirectories) {
      Path candidate = Path.of(logDirectory.path(), DIRECTORY);
      if (recreate(logDirectory) && allowsExecutables(candidate)) {
        PROPERTIES.forEach(key -> System.getProperties().putIfAbsent(key, candidate.toString()));
        LOG.info("java.io.tmpdir={} cannot hold native libraries; using {}", temporary, candidate);
        return;
      }
    }
    LOG.warn(
        "Neither java.io.tmpdir={} nor a log directory can hold native libraries, so snappy and zstd will fail."
            + " Set -Djava.io.tmpdir in TIDEMARK_JVM_OPTS to a writable directory that is not mounted noexec.",
        temporary);
  }

  /**
   * Recreates the directory for native libraries, because each process unpacks them under new
   * names. Returns false on a failure, or if the log directory is unformatted and so must stay
   * empty.
   */
  private static boolean recreate(Directory logDirectory) {
    try {
      if (!logDirectory.exists(LogDirIdentity.FILE)) {
        return false;
      }
      logDirectory.delete(DIRECTORY);
      logDirectory.directory(DIRECTORY).create();
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private static boolean allowsExecutables(Path directory) {
    try {
      Path probe = Files.createFile(directory.resolve("tidemark-probe-" + System.nanoTime()));
      try {
        return probe.toFile().setExecutable(true) && Files.isExecutable(probe);
      } finally {
        WindowsFiles.delete(probe);
      }
    } catch (IOException e) {
      return false;
    }
  }
}
