package dev.tidemark.cli.backup.store;

import dev.tidemark.env.ObjectStore;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * How far unfinished runs have come, in one object for all partitions. It counts only while the
 * generation that it follows is the newest, since the run that adds the next one may delete the
 * chunks that it names.
 */
final class BucketProgress {
  /** {@code damaged} has the keys of files that must be copied again. */
  private record Document(int follows, Map<String, List<Chunk>> partitions, Set<String> damaged) {}

  private final ObjectStore store;
  private final Map<String, List<Chunk>> partitions = new ConcurrentHashMap<>();
  private final Set<String> damaged = ConcurrentHashMap.newKeySet();
  private volatile boolean hasNews;
  private int follows;
  private boolean exists;

  BucketProgress(ObjectStore store) {
    this.store = store;
  }

  synchronized void load(int newestGeneration) throws IOException {
    follows = newestGeneration;
    try (InputStream in = store.get(Layout.PROGRESS, 0, Long.MAX_VALUE)) {
      exists = in != null;
      var found =
          in == null ? null : JsonFiles.decode(Layout.PROGRESS, in.readAllBytes(), Document.class);
      if (found != null && found.follows == follows) {
        partitions.putAll(found.partitions);
        damaged.addAll(found.damaged);
      }
    } catch (DamagedFileException e) {
      // Losing it only repeats work.
    }
  }

  List<Chunk> of(String partition) {
    return partitions.getOrDefault(partition, List.of());
  }

  boolean isDamaged(String key) {
    return damaged.contains(key);
  }

  void note(String partition, List<Chunk> stored) {
    partitions.put(partition, stored);
    hasNews = true;
  }

  void noteDamage(String key) {
    damaged.add(key);
    hasNews = true;
  }

  synchronized void save() throws IOException {
    if (hasNews) {
      hasNews = false;
      exists = true;
      var document = new Document(follows, Map.copyOf(partitions), Set.copyOf(damaged));
      store.put(Layout.PROGRESS, ObjectStore.Content.of(JsonFiles.encode(document)));
    }
  }

  /** Ends the progress of the run that has added this generation. */
  synchronized void committed(int generation) {
    follows = generation;
    hasNews = false;
  }

  /** Carries over the partitions that are ahead of the generations, and returns their files. */
  synchronized Set<String> carryOver(Predicate<String> isUsed, boolean keepsProgress)
      throws IOException {
    partitions
        .values()
        .removeIf(chunks -> !keepsProgress || chunks.stream().map(Chunk::file).allMatch(isUsed));
    hasNews = !partitions.isEmpty();
    if (exists && !hasNews) {
      store.delete(Layout.PROGRESS);
      exists = false;
    }
    save();
    return partitions.values().stream()
        .flatMap(List::stream)
        .map(Chunk::file)
        .collect(Collectors.toSet());
  }
}
