package dev.tidemark.server.fs;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/**
 * Creates a node's files and directories without access for other users, since they hold records
 * and SCRAM keys. The umask determines group access. Existing files keep their permissions.
 */
final class FileAccess {
  private static final FileAttribute<?> FILE = permissions("rw-rw----");
  private static final FileAttribute<?> DIRECTORY = permissions("rwxrwx---");

  private FileAccess() {}

  private static FileAttribute<?> permissions(String text) {
    return PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(text));
  }

  static FileChannel open(Path file, OpenOption... options) throws IOException {
    return open(file, Set.of(options));
  }

  static FileChannel open(Path file, Set<? extends OpenOption> options) throws IOException {
    return isPosix(file) ? FileChannel.open(file, options, FILE) : FileChannel.open(file, options);
  }

  static Path createDirectories(Path directory) throws IOException {
    return isPosix(directory)
        ? Files.createDirectories(directory, DIRECTORY)
        : Files.createDirectories(directory);
  }

  static boolean isPosix(Path path) {
    return path.getFileSystem().supportedFileAttributeViews().contains("posix");
  }
}
