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
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Lists and verifies the generations of an online backup. */
final class GenerationReports {
  private GenerationReports() {}

  static void list(BackupDirectory directory) throws IOException, CommandException {
    TextTable table = new TextTable("GENERATION", "TIME", "TOPIC", "PARTITIONS", "SIZE", "DELETED");
    Set<String> listed = new HashSet<>();
    for (int number : directory.numbers()) {
      try {
        for (SavedTopic topic : directory.read(number).topics()) {
          if (listed.add(topic.generation() + " " + topic.id())) {
            table.add(
                topic.generation(),
                Generation.time(topic.savedMs()),
                topic.name(),
                topic.partitions().size(),
                Phrases.megabytes((double) topic.bytes()),
                topic.wasDeleted() ? "yes" : "-");
          }
        }
      } catch (DamagedFileException e) {
        System.err.println("Warning: " + e.getMessage() + ".");
      }
    }
    table.print();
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
