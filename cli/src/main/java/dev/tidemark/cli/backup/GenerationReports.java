package dev.tidemark.cli.backup;

import dev.tidemark.cli.backup.load.Verification;
import dev.tidemark.cli.backup.store.BackupDirectory;
import dev.tidemark.cli.backup.store.DamagedFileException;
import dev.tidemark.cli.backup.store.Generation;
import dev.tidemark.cli.backup.store.SavedTopic;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.server.diagnosis.Phrases;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Lists and verifies the generations of an online backup. */
final class GenerationReports {
  private GenerationReports() {}

  /** A copy without its chunks, of which a long history has too many to hold. */
  private record Row(
      int generation, long savedMs, String name, int partitions, long bytes, boolean wasDeleted) {
    static Row of(SavedTopic topic) {
      return new Row(
          topic.generation(),
          topic.savedMs(),
          topic.name(),
          topic.partitions().size(),
          topic.bytes(),
          topic.wasDeleted());
    }
  }

  static void list(BackupDirectory directory) throws IOException, CommandException {
    TextTable table = new TextTable("GENERATION", "TIME", "TOPIC", "PARTITIONS", "SIZE", "DELETED");
    Map<String, Row> copies = new LinkedHashMap<>();
    Map<Integer, Long> timesMs = new HashMap<>();
    List<String> warnings = new ArrayList<>();
    for (int number : directory.numbers()) {
      try {
        Generation generation = directory.read(number);
        timesMs.put(number, generation.timeMs());
        generation
            .topics()
            .forEach(
                topic -> copies.putIfAbsent(topic.generation() + " " + topic.id(), Row.of(topic)));
        warnings.addAll(warningsOf(generation));
      } catch (DamagedFileException e) {
        warnings.add("Warning: " + e.getMessage() + ".");
      }
    }
    for (Row topic : copies.values()) {
      table.add(
          topic.generation(),
          Generation.time(timesMs.getOrDefault(topic.generation(), topic.savedMs())),
          topic.name(),
          topic.partitions(),
          Phrases.megabytes((double) topic.bytes()),
          topic.wasDeleted() ? "yes" : "-");
    }
    table.print();
    warnings.forEach(System.err::println);
  }

  /** For standard error, since scripts read the output. */
  private static List<String> warningsOf(Generation generation) {
    return generation.flaws().stream()
        .map(flaw ->
            TextTable.escape("Warning: generation %d %s.".formatted(generation.number(), flaw)))
        .toList();
  }

  static void verify(BackupDirectory directory)
      throws IOException, CommandException, InterruptedException {
    Verification verification = new Verification(directory);
    boolean isIntact = true;
    for (int number : directory.numbers()) {
      List<String> damage;
      try {
        Generation generation = directory.read(number);
        damage = verification.damageIn(generation.topics());
        if (damage.isEmpty()) {
          System.out.println("Intact: " + generation.describe() + ".");
        }
        warningsOf(generation).forEach(System.err::println);
      } catch (DamagedFileException e) {
        damage = List.of(FailureText.clause(e));
      }
      damage.forEach(one -> System.out.printf("Damaged: generation %d: %s.%n", number, one));
      isIntact &= damage.isEmpty();
    }
    if (!isIntact) {
      throw CommandException.failed(
          directory.location()
              + " is damaged; check its disk, and run a backup with --no-quick, which copies again what the cluster still has");
    }
  }
}
