package dev.tidemark.testkit.engine;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * A directory whose syncs take no time, because they only record each file's length. A power loss
 * truncates the files to those lengths; directory entries always survive. Thread-safe.
 */
final class UnsyncedDisk {
  private final Path dir;
  private final AtomicInteger losses = new AtomicInteger();

  /**
   * Each file's length at its last sync. Keyed by path, because Java provides no file keys on
   * Windows.
   */
  private final NavigableMap<String, Long> synced = new TreeMap<>();

  UnsyncedDisk(Path dir) {
    this.dir = dir;
  }

  /** Returns a boot id that changes with each power loss, as it would after a real reboot. */
  String bootId() {
    return "power-" + losses.get();
  }

  synchronized void sync(Path file) throws IOException {
    BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
    if (attributes.isRegularFile()) {
      synced.put(key(file), attributes.size());
    }
  }

  synchronized void onMoved(Path source, Path target) {
    Map<String, Long> moved = new TreeMap<>(below(source));
    onDeleted(source);
    onDeleted(target);
    int prefix = key(source).length();
    moved.forEach((file, bytes) -> synced.put(key(target) + file.substring(prefix), bytes));
  }

  synchronized void onDeleted(Path path) {
    below(path).clear();
  }

  private Map<String, Long> below(Path path) {
    return synced.subMap(key(path), key(path) + Character.MAX_VALUE);
  }

  /**
   * A path's key in the map. It ends with a separator, so that a directory's key is a prefix of its
   * files' keys.
   */
  private static String key(Path path) {
    return path.toAbsolutePath().normalize() + path.getFileSystem().getSeparator();
  }

  /** Discards unsynced data. The files must not be in use. */
  synchronized void losePower() throws IOException {
    int _ = losses.incrementAndGet();
    List<Path> files;
    try (Stream<Path> all = Files.walk(dir.toAbsolutePath())) {
      files = all.filter(Files::isRegularFile).toList();
    }
    for (Path file : files) {
      long kept = synced.getOrDefault(key(file), 0L);
      if (Files.size(file) > kept) {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
          FileChannel unusedToo = channel.truncate(kept);
        }
      }
    }
  }
}
