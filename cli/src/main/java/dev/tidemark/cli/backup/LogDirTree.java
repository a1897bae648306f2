package dev.tidemark.cli.backup;

import static java.util.Objects.requireNonNull;

import dev.tidemark.logdir.LogDirIdentity;
import dev.tidemark.logdir.RestoredMarker;
import dev.tidemark.server.fs.FileDirectory;
import dev.tidemark.server.fs.FileOperationException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** The data in a log directory, as sorted relative paths. Symbolic links are followed. */
record LogDirTree(Path root, List<String> directories, List<String> files, long bytes) {
  /** Entries that a node creates again when it needs them. */
  private static final Set<String> DISPOSABLE = Set.of("tidemark-reserve", "tidemark.native");

  static LogDirTree of(Path root) throws IOException {
    List<String> directories = new ArrayList<>();
    List<String> files = new ArrayList<>();
    long bytes = 0;
    for (String name : dataEntries(root)) {
      for (Path path : walk(root.resolve(name))) {
        if (Files.isDirectory(path)) {
          directories.add(root.relativize(path).toString());
        } else if (Files.isRegularFile(path)) {
          files.add(root.relativize(path).toString());
          bytes += Files.size(path);
        } else {
          throw new IOException(path + " is neither a file nor a directory; move it away");
        }
      }
    }
    return new LogDirTree(root, directories, files, bytes);
  }

  static List<String> dataEntries(Path root) throws IOException {
    return new FileDirectory(root)
        .list().stream()
            .filter(name -> LogDirIdentity.isData(name) && !DISPOSABLE.contains(name))
            // A restore writes its own marker, and an interrupted one may leave a temporary file.
            .filter(name -> !name.startsWith(RestoredMarker.NAME))
            .toList();
  }

  private static List<Path> walk(Path start) throws IOException {
    try (Stream<Path> paths = Files.walk(start, FileVisitOption.FOLLOW_LINKS)) {
      return paths.sorted().toList();
    } catch (UncheckedIOException e) {
      throw FileOperationException.of("list", start, requireNonNull(e.getCause()));
    } catch (IOException e) {
      throw FileOperationException.of("list", start, e);
    }
  }

  List<String> paths() {
    return Stream.concat(directories.stream(), files.stream()).toList();
  }

  /** Makes the whole tree survive a power loss. */
  void sync() throws IOException {
    System.err.println("Syncing " + root);
    if (FileDirectory.syncVolumeOf(root)) {
      return;
    }
    for (String file : files) {
      Path path = root.resolve(file);
      new FileDirectory(requireNonNull(path.getParent())).syncFile(path.getFileName().toString());
    }
    for (String directory : directories) {
      new FileDirectory(root.resolve(directory)).sync();
    }
    new FileDirectory(root).sync();
  }
}
