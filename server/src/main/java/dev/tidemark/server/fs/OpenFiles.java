package dev.tidemark.server.fs;

import dev.tidemark.env.Shortage;
import dev.tidemark.quorum.SingleVoterLog;
import dev.tidemark.server.Embedding;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tracks the open files below a directory, and renames, deletes and syncs files there. */
public final class OpenFiles {
  private static final Logger LOG = LoggerFactory.getLogger(OpenFiles.class);
  private static final int MAX_RETRIES = 32;

  /** The open files, keyed by path and id, so that all files below a directory are adjacent. */
  private final NavigableMap<String, OpenFile> files = new ConcurrentSkipListMap<>();

  private final List<DiskReserve> reserves = new CopyOnWriteArrayList<>();
  private final Map<Path, VolumeSync> volumes = new ConcurrentHashMap<>();
  private final Embedding embedding;
  private final DescriptorPool descriptors;

  public OpenFiles(Embedding embedding) {
    this(embedding, DescriptorPool.OF_PROCESS);
  }

  OpenFiles(Embedding embedding, DescriptorPool descriptors) {
    this.embedding = embedding;
    this.descriptors = descriptors;
  }

  public DescriptorPool descriptors() {
    return descriptors;
  }

  public void addReserve(DiskReserve reserve) {
    reserves.add(reserve);
  }

  void add(OpenFile file) {
    files.put(key(file), file);
  }

  void remove(OpenFile file) {
    files.remove(key(file));
  }

  private static String key(OpenFile file) {
    return prefix(file.path()) + file.id();
  }

  private static String prefix(Path path) {
    return path + path.getFileSystem().getSeparator();
  }

  static boolean isMetadata(Path file) {
    Path parent = file.getParent();
    return parent != null && parent.endsWith(SingleVoterLog.LOG_ID.dirName());
  }

  /** A file system call that can be repeated after a failure. */
  @FunctionalInterface
  interface Call<T> {
    T run() throws IOException;
  }

  /** Runs a call, and retries it as long as descriptors or disk space can be freed for it. */
  <T> T retrying(Path path, Call<T> call) throws IOException {
    for (int retries = 0; ; retries++) {
      try {
        return call.run();
      } catch (IOException e) {
        if (retries == MAX_RETRIES || !freeResources(path, e, retries)) {
          throw e;
        }
      }
    }
  }

  private boolean freeResources(Path path, IOException failure, int retries) {
    if (Shortage.FILE_DESCRIPTORS.matches(failure.getMessage())) {
      return descriptors.shed();
    }
    return Shortage.DISK_SPACE.matches(failure.getMessage())
        && reserves.stream().anyMatch(reserve -> reserve.releaseFor(path, retries));
  }

  /**
   * Renames a file or directory below {@code root} atomically, and updates the paths of the
   * affected open files.
   */
  void move(Path root, Path source, Path target) throws IOException {
    WindowsFiles.whenUnused(
        source,
        () -> {
          keepUsable(root, target);
          return rename(source, target);
        });
    embedding.onMoved(source, target);
  }

  /** Deletes a file or directory below {@code root}; open files stay usable. */
  void delete(Path root, Path victim) throws IOException {
    WindowsFiles.whenUnused(
        victim,
        () -> {
          keepUsable(root, victim);
          return retrying(victim, () -> FileTrees.delete(victim));
        });
    embedding.onDeleted(victim);
  }

  private Path rename(Path source, Path target) throws IOException {
    List<OpenFile> moved = below(source);
    int locked = 0;
    try {
      for (OpenFile file : moved) {
        file.lock().lock();
        locked++;
        if (WindowsFiles.isOnWindows(source)) {
          file.closeDescriptor();
        }
      }
      retrying(
          target,
          () ->
              Files.move(
                  source,
                  target,
                  StandardCopyOption.ATOMIC_MOVE,
                  StandardCopyOption.REPLACE_EXISTING));
      for (OpenFile file : moved) {
        if (file.path().startsWith(source)) {
          file.movedTo(target.resolve(source.relativize(file.path())));
        }
      }
      return target;
    } finally {
      moved.subList(0, locked).forEach(file -> file.lock().unlock());
    }
  }

  /**
   * Keeps the open files at or below {@code doomed} usable, since they cannot be reopened once they
   * are unlinked. Pins them or, on Windows, renames them out of the way.
   */
  private void keepUsable(Path root, Path doomed) throws IOException {
    for (OpenFile file : below(doomed)) {
      if (!WindowsFiles.isOnWindows(doomed)) {
        pin(file);
      } else if (file.path().startsWith(doomed) && Files.exists(file.path())) {
        deleteIfAbandoned(rename(file.path(), WindowsFiles.setAsideName(root, file)));
      }
    }
  }

  private static void pin(OpenFile file) {
    try {
      file.pin();
    } catch (IOException e) {
      LOG.debug("{} is closed already, or its next read will fail", file.path(), e);
    }
  }

  /** Deletes a file that was set aside, once it has no users. */
  void deleteIfAbandoned(Path file) {
    if (WindowsFiles.isSetAside(file) && below(file).isEmpty()) {
      try {
        WindowsFiles.delete(file);
      } catch (IOException e) {
        LOG.warn("Cannot delete {}, which is no longer needed: {}", file, e.toString());
      }
    }
  }

  /** Returns the open files at or below a path, in locking order. */
  private List<OpenFile> below(Path path) {
    String prefix = prefix(path);
    return files.subMap(prefix, prefix + Character.MAX_VALUE).values().stream()
        .sorted(Comparator.comparingLong(OpenFile::id))
        .toList();
  }

  void sync(Path path, FileChannel channel) throws IOException {
    embedding.sync(path, channel);
  }

  /**
   * Syncs a directory, except on Windows, which cannot open a directory. Kafka skips the sync there
   * too.
   */
  void syncDirectory(Path directory) throws IOException {
    if (!WindowsFiles.isOnWindows(directory)) {
      try (FileChannel channel =
          retrying(directory, () -> FileChannel.open(directory, StandardOpenOption.READ))) {
        sync(directory, channel);
      }
    }
  }

  /** Lets {@link #syncAll} work in this directory. Call before anything is written there. */
  void watchVolume(Path dir) {
    if (embedding.syncsVolumes()) {
      volumes.computeIfAbsent(dir, VolumeSync::open);
    }
  }

  /** See {@link dev.tidemark.env.Directory#syncAll}. */
  boolean syncAll(Path dir, List<String> subdirectories, int separateSyncs) {
    VolumeSync volume = volumes.get(dir);
    return volume != null && volume.trySync(subdirectories, separateSyncs);
  }

  /** Releases what {@link #watchVolume} has opened. */
  public void closeVolumes() {
    for (Path dir : List.copyOf(volumes.keySet())) {
      Optional.ofNullable(volumes.remove(dir)).ifPresent(VolumeSync::close);
    }
  }

  /** Closes all files, as a process exit does. Any later use of them fails. */
  public void close() throws IOException {
    closeVolumes();
    for (OpenFile file : List.copyOf(files.values())) {
      file.close();
    }
  }
}
