package dev.tidemark.cli.backup.load;

import dev.tidemark.cli.common.TextTable;
import java.util.ArrayList;
import java.util.List;

/** What a restore tells its user before it changes anything. Nothing is printed if it refuses. */
final class PlanText {
  private final List<Change> changes = new ArrayList<>();
  private final List<String> notes = new ArrayList<>();

  void add(Change change) {
    changes.add(change);
  }

  void note(String sentence) {
    notes.add(sentence);
  }

  void warn(String clause) {
    notes.add("Warning: " + clause + ".");
  }

  boolean hasSameChangesAs(PlanText other) {
    return changes.equals(other.changes);
  }

  /** The plan is the output of a dry run. Scripts read the output of a real one for its results. */
  void print(boolean isDryRun) {
    TextTable table = new TextTable("KIND", "RESOURCE", "KEY", "OLD", "NEW");
    changes.forEach(
        one -> table.add(one.kind(), one.resource(), one.key(), one.oldValue(), one.newValue()));
    table.print(isDryRun ? System.out : System.err);
    notes.forEach(line -> System.err.println(TextTable.escape(line)));
    if (isDryRun) {
      System.err.println("This dry run has changed nothing, and has not verified the records.");
    }
  }
}
