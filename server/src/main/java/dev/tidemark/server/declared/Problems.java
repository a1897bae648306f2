package dev.tidemark.server.declared;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** Collects what is wrong, so that one run reports all of it. */
final class Problems {
  private static final int MAX_SHOWN = 20;

  private final Set<String> lines = new LinkedHashSet<>();

  void add(String line) {
    lines.add(line);
  }

  /** Throws the problems, if there are any, with {@code outcome} as the last line. */
  void throwIfAny(String outcome) throws DeclarationException {
    if (lines.isEmpty()) {
      return;
    }
    List<String> shown = new ArrayList<>(lines.stream().limit(MAX_SHOWN).toList());
    if (lines.size() > MAX_SHOWN) {
      shown.add("There are %d more problems.".formatted(lines.size() - MAX_SHOWN));
    }
    shown.add(outcome);
    throw new DeclarationException(String.join("\n", shown));
  }
}
