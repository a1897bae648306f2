package dev.tidemark.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.fs.FileDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * The list of a backup's files. It is written last, so a backup without it is incomplete. The files
 * of log directory N are in the subdirectory {@code log-dir-N}.
 *
 * @param createdAt an ISO 8601 instant
 */
record BackupManifest(
    int version,
    String clusterId,
    int nodeId,
    String createdAt,
    boolean cleanShutdown,
    List<LogDir> logDirs) {
  static final int VERSION = 1;
  static final String FILE = "backup.json";

  private static final String CHECKSUM_FILE = FILE + ".crc32c";

  /** One log directory. The paths of its contents are relative, and parents come first. */
  record LogDir(String path, List<String> directories, List<StoredFile> files) {}

  record StoredFile(String path, long bytes, long modifiedMs, long crc32c) {}

  static Path copyOfLogDir(Path backup, int index) {
    return backup.resolve("log-dir-" + index);
  }

  long totalBytes() {
    return logDirs.stream().flatMap(dir -> dir.files.stream()).mapToLong(StoredFile::bytes).sum();
  }

  String describe() {
    return "node %d of cluster %s, taken at %s: %d files, %s"
        .formatted(
            nodeId,
            clusterId,
            createdAt,
            logDirs.stream().mapToInt(dir -> dir.files.size()).sum(),
            Phrases.megabytes((double) totalBytes()));
  }

  void warnIfUnclean() {
    if (!cleanShutdown) {
      System.err.println(
          "Warning: node %d was not shut down cleanly before this backup. After a restore, its replicas are not eligible until they are in sync or the controller has compared the logs."
              .formatted(nodeId));
    }
  }

  void write(Path backup) throws IOException {
    byte[] json = new ObjectMapper().writerWithDefaultPrettyPrinter().writeValueAsBytes(this);
    FileDirectory directory = new FileDirectory(backup);
    directory.writeAtomically(CHECKSUM_FILE, checksum(json));
    directory.writeAtomically(FILE, json);
  }

  static BackupManifest read(Path backup) throws IOException, CommandException {
    FileDirectory directory = new FileDirectory(backup);
    if (!directory.list().contains(FILE)) {
      throw CommandException.failed(
          "%s has no %s, so it is not a backup or an incomplete one; name a directory that 'tidemark backup --to' has completed"
              .formatted(backup, FILE));
    }
    byte[] json = directory.readAll(FILE);
    if (!Arrays.equals(checksum(json), directory.readAll(CHECKSUM_FILE))) {
      throw CommandException.failed(
          backup.resolve(FILE) + " does not match its checksum; use another copy of the backup");
    }
    BackupManifest manifest =
        new ObjectMapper()
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .readValue(json, BackupManifest.class);
    if (manifest.version != VERSION) {
      throw CommandException.failed(
          "%s has backup format %d, but this release reads format %d; use the release that wrote it"
              .formatted(backup, manifest.version, VERSION));
    }
    for (LogDir dir : manifest.logDirs) {
      if (Stream.concat(dir.directories.stream(), dir.files.stream().map(StoredFile::path))
          .map(Path::of)
          .anyMatch(path -> path.isAbsolute() || path.normalize().startsWith(".."))) {
        throw CommandException.failed(
            backup.resolve(FILE) + " names a file outside its log directory; use another backup");
      }
    }
    return manifest;
  }

  private static byte[] checksum(byte[] json) {
    CRC32C crc = new CRC32C();
    crc.update(json);
    return Long.toHexString(crc.getValue()).getBytes(UTF_8);
  }
}
