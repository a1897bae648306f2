package dev.tidemark.cli.health;

import dev.tidemark.cli.common.TextTable;
import dev.tidemark.server.contract.Finding;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Prints findings, grouped by check so that one dead broker does not fill the screen. */
final class FindingsTable {
  private static final int MAX_PER_CHECK = 5;

  private FindingsTable() {}

  static void print(List<Finding> findings) {
    Map<String, List<Finding>> byCheck =
        findings.stream()
            .collect(
                Collectors.groupingBy(
                    one -> one.severity() + one.check(), LinkedHashMap::new, Collectors.toList()));
    TextTable table = new TextTable("SEVERITY", "CHECK", "SUBJECT", "PROBLEM AND FIX");
    for (List<Finding> group : byCheck.values()) {
      for (Finding one : group.subList(0, Math.min(group.size(), MAX_PER_CHECK))) {
        table.add(one.severity(), one.check(), one.subject(), one.problem());
        table.add(" ", " ", " ", one.remedy());
        table.add(" ", " ", " ", "$ " + one.command());
      }
      if (group.size() > MAX_PER_CHECK) {
        table.add(
            group.get(0).severity(),
            group.get(0).check(),
            (group.size() - MAX_PER_CHECK) + " more",
            "--format json lists all.");
      }
    }
    table.print();
  }
}
