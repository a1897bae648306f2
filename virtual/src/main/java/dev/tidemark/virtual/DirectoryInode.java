package dev.tidemark.virtual;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The entries of a virtual directory: those that the process sees, and those that are synced. */
final class DirectoryInode {
  private final TreeMap<String, Object> synced = new TreeMap<>();
  private TreeMap<String, Object> entries = new TreeMap<>();
  private final List<Consumer<Map<String, Object>>> unsynced = new ArrayList<>();

  List<String> names() {
    return new ArrayList<>(entries.keySet());
  }

  NavigableSet<String> nameSet() {
    return Collections.unmodifiableNavigableSet(entries.navigableKeySet());
  }

  boolean has(String name) {
    return entries.containsKey(name);
  }

  boolean hasSynced(String name) {
    return synced.containsKey(name);
  }

  @Nullable Inode fileIfAny(String name) {
    return entries.get(name) instanceof Inode inode ? inode : null;
  }

  Inode file(String name) {
    Inode inode = fileIfAny(name);
    if (inode == null) {
      throw new IllegalArgumentException("There is no file " + name + " among " + names());
    }
    return inode;
  }

  @Nullable DirectoryInode directoryIfAny(String name) {
    return entries.get(name) instanceof DirectoryInode dir ? dir : null;
  }

  DirectoryInode directory(String name) {
    DirectoryInode dir = directoryIfAny(name);
    if (dir == null) {
      throw new IllegalArgumentException("There is no directory " + name + " among " + names());
    }
    return dir;
  }

  void clear() {
    entries.clear();
    synced.clear();
    unsynced.clear();
  }

  /** Replaces all entries by synced copies of those in {@code source}. */
  DirectoryInode copyFrom(DirectoryInode source) {
    clear();
    source.entries.forEach((name, entry) ->
        put(
            name,
            entry instanceof Inode file
                ? file.copy()
                : new DirectoryInode().copyFrom((DirectoryInode) entry)));
    sync();
    return this;
  }

  void put(String name, Object entry) {
    change(map -> map.put(name, entry));
  }

  void remove(String name) {
    change(map -> map.remove(name));
  }

  void rename(String from, String to) {
    Object entry = entries.get(from);
    if (entry == null) {
      throw new IllegalArgumentException("There is no " + from + " among " + names());
    }
    change(map -> {
      map.remove(from);
      map.put(to, entry);
    });
  }

  private void change(Consumer<Map<String, Object>> change) {
    change.accept(entries);
    unsynced.add(change);
  }

  void sync() {
    unsynced.forEach(change -> change.accept(synced));
    unsynced.clear();
  }

  void syncAll() {
    sync();
    for (Object entry : entries.values()) {
      if (entry instanceof Inode inode) {
        inode.sync();
      } else if (entry instanceof DirectoryInode dir) {
        dir.syncAll();
      }
    }
  }

  void losePower(PowerLoss loss) {
    int kept = loss.keptNames(unsynced.size());
    for (Consumer<Map<String, Object>> change : unsynced.subList(0, kept)) {
      change.accept(synced);
    }
    unsynced.clear();
    entries = new TreeMap<>(synced);
    for (Object entry : entries.values()) {
      if (entry instanceof Inode inode) {
        inode.losePower(loss);
      } else if (entry instanceof DirectoryInode dir) {
        dir.losePower(loss);
      }
    }
  }

  /** Those of the files directly in this directory. */
  long unsyncedBytes() {
    return entries.values().stream()
        .mapToLong(entry -> entry instanceof Inode file ? file.unsyncedBytes() : 0)
        .sum();
  }

  long usedBytes() {
    long bytes = 0;
    for (Map.Entry<String, Object> entry : entries.entrySet()) {
      if (entry.getValue() instanceof Inode inode) {
        bytes += inode.size();
      } else if (entry.getValue() instanceof DirectoryInode dir) {
        bytes += dir.usedBytes();
      }
    }
    return bytes;
  }
}
