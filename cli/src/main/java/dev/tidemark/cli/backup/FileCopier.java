package dev.tidemark.cli.backup;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.backup.BackupManifest.StoredFile;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.fs.FileDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Copies and verifies files, and prints its progress to standard error. */
final class FileCopier {
  private static final int CHUNK_BYTES = 1 << 20;
  private static final long PROGRESS_INTERVAL_NS = 2_000_000_000;

  private final ByteBuffer chunk = ByteBuffer.allocateDirect(CHUNK_BYTES);
  private final String activity;
  private final long totalBytes;
  private long doneBytes;
  private long printedNs;

  /** Starts a pass that will read {@code totalBytes}. */
  FileCopier(String activity, long totalBytes) {
    this.activity = activity;
    this.totalBytes = totalBytes;
    printProgress();
  }

  /**
   * Copies a file without syncing it, and returns its CRC-32C. Retention may use the modification
   * time.
   */
  long copy(Path source, Path target, long modifiedMs) throws IOException {
    long crc;
    try (LogFile out = open(target, OpenMode.READ_WRITE)) {
      out.truncate(0);
      crc = read(source, out);
    }
    Files.setLastModifiedTime(target, FileTime.fromMillis(modifiedMs));
    return crc;
  }

  void verify(Path file, StoredFile expected) throws IOException {
    if (read(file, null) != expected.crc32c() || Files.size(file) != expected.bytes()) {
      throw new IOException(
          file + " does not match the size and checksum in " + BackupManifest.FILE);
    }
  }

  static void verifyBackup(Path backup, BackupManifest manifest) throws IOException {
    FileCopier pass = new FileCopier("Verifying the backup", manifest.totalBytes());
    for (int i = 0; i < manifest.logDirs().size(); i++) {
      for (StoredFile file : manifest.logDirs().get(i).files()) {
        pass.verify(BackupManifest.copyOfLogDir(backup, i).resolve(file.path()), file);
      }
    }
  }

  private long read(Path source, @Nullable LogFile copy) throws IOException {
    CRC32C crc = new CRC32C();
    try (LogFile in = open(source, OpenMode.READ)) {
      for (long position = 0; in.read(chunk.clear(), position) > 0; position += chunk.limit()) {
        crc.update(chunk.flip());
        if (copy != null) {
          copy.write(chunk.rewind(), position);
        }
        doneBytes += chunk.limit();
        if (System.nanoTime() - printedNs >= PROGRESS_INTERVAL_NS) {
          printProgress();
        }
      }
    }
    return crc.getValue();
  }

  private static LogFile open(Path file, OpenMode mode) throws IOException {
    return new FileDirectory(requireNonNull(file.getParent()))
        .open(file.getFileName().toString(), mode);
  }

  private void printProgress() {
    printedNs = System.nanoTime();
    System.err.println(
        activity
            + ": "
            + Phrases.megabytes((double) doneBytes)
            + " of "
            + Phrases.megabytes((double) totalBytes));
  }
}
