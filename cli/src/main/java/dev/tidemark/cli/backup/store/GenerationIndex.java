package dev.tidemark.cli.backup.store;

import dev.tidemark.env.ObjectStore.Entry;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * What pruning needs to know of all generations, so that a run does not read each of them again. It
 * is only a cache: a generation that it lacks, or whose file has changed, is read.
 *
 * <p>A file of batches is used by consecutive generations, so its first and last one describe it.
 * Should there be a gap, the file merely stays longer.
 */
final class GenerationIndex {
  private record Known(Entry file, History.Summary summary) {}

  private record Document(List<Known> generations, Map<String, int[]> spans) {}

  private final NavigableMap<Integer, Known> generations = new TreeMap<>();
  private final Map<String, int[]> spans;

  private GenerationIndex(Document document) {
    document.generations.forEach(one -> generations.put(one.summary.number(), one));
    spans = document.spans;
  }

  /** Keeps what is known of the files that are still as {@code listed}. */
  static GenerationIndex read(Storage storage, Collection<Entry> listed) throws IOException {
    GenerationIndex index;
    try {
      index = new GenerationIndex(JsonFiles.read(storage, Layout.INDEX, Document.class));
    } catch (DamagedFileException e) {
      index = new GenerationIndex(new Document(List.of(), new HashMap<>()));
    }
    Set<Entry> current = Set.copyOf(listed);
    index.generations.values().removeIf(known -> !current.contains(known.file));
    return index;
  }

  boolean has(int number) {
    return generations.containsKey(number);
  }

  void add(Entry file, Generation generation) {
    int number = Layout.numberOf(file.key());
    generations.put(number, new Known(file, History.Summary.of(number, generation)));
    generation
        .files()
        .forEach(name -> {
          int[] span = spans.computeIfAbsent(name, any -> new int[] {number, number});
          span[0] = Math.min(span[0], number);
          span[1] = Math.max(span[1], number);
        });
  }

  void remove(int number) {
    generations.remove(number);
  }

  /** Newest first. */
  List<History.Summary> summaries() {
    return generations.descendingMap().values().stream().map(Known::summary).toList();
  }

  boolean isUsed(String file) {
    int[] span = spans.get(file);
    Integer first = span == null ? null : generations.ceilingKey(span[0]);
    return span != null && first != null && first <= span[1];
  }

  void write(Storage storage) throws IOException {
    spans.keySet().removeIf(file -> !isUsed(file));
    storage.cache(
        Layout.INDEX, JsonFiles.encode(new Document(List.copyOf(generations.values()), spans)));
  }
}
