package dev.tidemark.server.declared;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** What the comparison of a file with a cluster has found. Each section adds to it. */
final class Difference {
  final List<Change> changes = new ArrayList<>();
  final Set<String> notes = new LinkedHashSet<>();
  final Problems problems = new Problems();

  private final Set<Kind> pruned;
  private final Map<Kind, List<String>> kept = new EnumMap<>(Kind.class);

  Difference(Set<Kind> pruned) {
    this.pruned = pruned;
  }

  boolean prunes(Kind kind) {
    return pruned.contains(kind);
  }

  /** Returns whether to delete something that the file lacks, and otherwise remembers it. */
  boolean deletes(Kind kind, String name) {
    if (!prunes(kind)) {
      kept.computeIfAbsent(kind, key -> new ArrayList<>()).add(name);
    }
    return prunes(kind);
  }

  /** What the cluster keeps although the file lacks it. */
  Map<Kind, List<String>> kept() {
    return kept;
  }
}
