package dev.tidemark.cli.backup.store;

import static java.util.Objects.requireNonNull;

import dev.tidemark.server.fs.FileDirectory;
import dev.tidemark.server.fs.WindowsFiles;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.EnumSet;
import java.util.List;

/** Creates files that only their owner can read, where the file system has permissions. */
final class PrivateFiles {
  private PrivateFiles() {}

  static void createDirectories(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      Files.createDirectories(directory, permissions(directory, "rwx------"));
    }
  }

  /** Opens or creates a file for writing. */
  static FileChannel open(Path file, StandardOpenOption... modes) throws IOException {
    var all = EnumSet.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    all.addAll(List.of(modes));
    return FileChannel.open(file, all, permissions(file, "rw-------"));
  }

  /** Replaces the file atomically. */
  static void replace(Path file, byte[] content, boolean sync) throws IOException {
    Path temporary = file.resolveSibling(file.getFileName() + ".tmp");
    try (FileChannel channel = open(temporary, StandardOpenOption.TRUNCATE_EXISTING)) {
      Channels.newOutputStream(channel).write(content);
      if (sync) {
        channel.force(true);
      }
    }
    WindowsFiles.replace(temporary, file);
    if (sync) {
      new FileDirectory(requireNonNull(file.getParent())).sync();
    }
  }

  private static FileAttribute<?>[] permissions(Path path, String mode) {
    return path.getFileSystem().supportedFileAttributeViews().contains("posix")
        ? new FileAttribute<?>[] {
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode))
        }
        : new FileAttribute<?>[0];
  }
}
