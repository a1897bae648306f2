package dev.tidemark.cli.link;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.link.OffsetSync;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;

/** The changes that a command makes or, with {@code --dry-run}, would make. */
final class Changes {
  private final boolean isDryRun;
  private final boolean printsText;
  private final List<String> made = new ArrayList<>();
  private final List<String> notes = new ArrayList<>();
  private final List<String> differences = new ArrayList<>();

  /** What makes one change. */
  interface Step {
    void run() throws CommandException, IOException, InterruptedException;
  }

  Changes(boolean isDryRun, boolean printsText) {
    this.isDryRun = isDryRun;
    this.printsText = printsText;
  }

  boolean isDryRun() {
    return isDryRun;
  }

  /**
   * Makes a change and prints it at once, so that the output of a failed command shows how far it
   * got.
   *
   * @param change an imperative, such as "fence orders"
   */
  void make(String change, Step step) throws CommandException, IOException, InterruptedException {
    if (!isDryRun) {
      step.run();
    }
    if (!isDryRun || !made.contains(change)) {
      made.add(change);
      print((isDryRun ? "Would " : "Done: ") + change + ".");
    }
  }

  /** Adds a sentence that is not a change. */
  void note(String sentence) {
    if (!notes.contains(sentence)) {
      notes.add(sentence);
      print(sentence);
    }
  }

  /** Notes the offsets that the next change overwrites, so that it can be undone. */
  void noteOverwritten(Map<OffsetSync.Key, OffsetAndMetadata> offsets) {
    Map<String, Set<String>> byGroup = new TreeMap<>();
    offsets.forEach((key, offset) ->
        byGroup
            .computeIfAbsent(key.group(), group -> new TreeSet<>())
            .add(key.partition() + " at " + offset.offset()));
    byGroup.forEach((group, old) ->
        note("Offsets of %s before this change: %s.".formatted(group, String.join(", ", old))));
  }

  /**
   * Adds a difference between the clusters, with its remedy. It fails the command after its output.
   */
  void difference(String clause) {
    differences.add(clause);
  }

  boolean hasDifferences() {
    return !differences.isEmpty();
  }

  void requireNoDifference() throws CommandException {
    if (hasDifferences()) {
      throw CommandException.failed(TextTable.escape(String.join("; also, ", differences)));
    }
  }

  private void print(String line) {
    if (printsText) {
      System.out.println(TextTable.escape(line));
    }
  }

  boolean isEmpty() {
    return made.isEmpty();
  }

  /** The fields that the JSON output of all these commands has. */
  Map<String, Object> document() {
    Map<String, Object> document = new LinkedHashMap<>();
    document.put("dryRun", isDryRun);
    document.put("changes", made);
    document.put("notes", notes);
    document.put("differences", differences);
    return document;
  }
}
