package dev.tidemark.cli.apply;

import dev.tidemark.cli.cluster.ConfigWarnings;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.server.declared.Change;
import dev.tidemark.server.declared.Declaration;
import dev.tidemark.server.declared.DeclaredTopic;
import dev.tidemark.server.declared.Kind;
import dev.tidemark.server.declared.Plan;
import dev.tidemark.server.diagnosis.Phrases;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Prints a plan. Changes go to standard output, and remarks to standard error. */
record PlanReport(Plan plan, Declaration file, OutputOptions output) {
  /** An entry of {@code changes} in the JSON output. */
  record Entry(String action, String kind, String name, String detail, boolean dropsRecords) {}

  /** The JSON output. */
  record Document(
      boolean applied, List<Entry> changes, Map<String, List<String>> kept, List<String> notes) {}

  void printPlan() {
    if (output.format == OutputOptions.Format.TEXT) {
      plan.changes().forEach(change -> System.out.println(TextTable.escape(change.text())));
      remarks().forEach(line -> System.err.println(TextTable.escape(line)));
    }
  }

  private List<String> remarks() {
    List<String> lines = new ArrayList<>(notes());
    plan.kept()
        .forEach((kind, names) ->
            lines.add(
                "The file lacks these %s, which stay without --prune %1$s: %s."
                    .formatted(kind, Phrases.firstAndCount(names))));
    return lines;
  }

  private List<String> notes() {
    List<String> lines = new ArrayList<>(plan.notes());
    Map<String, List<String>> topicsByWarning = new LinkedHashMap<>();
    plan.changes().stream()
        .filter(change -> change.kind().section() == Kind.TOPICS)
        .map(Change::name)
        .distinct()
        .forEach(name ->
            warnings(file.topics().get(name))
                .forEach(text ->
                    topicsByWarning.computeIfAbsent(text, key -> new ArrayList<>()).add(name)));
    topicsByWarning.forEach(
        (text, names) -> lines.add(text + " (Topic " + Phrases.firstAndCount(names) + ".)"));
    return lines;
  }

  private static List<String> warnings(@Nullable DeclaredTopic topic) {
    return topic == null
        ? List.of()
        : ConfigWarnings.ofTopic(
            topic.configs(),
            Objects.requireNonNullElse(topic.replicationFactor(), Integer.MAX_VALUE));
  }

  void printOutcome(boolean isApplied) {
    List<Entry> entries =
        plan.changes().stream()
            .map(one ->
                new Entry(
                    one.action().name().toLowerCase(Locale.ROOT),
                    one.kind().toString(),
                    one.name(),
                    one.detail(),
                    one.dropsRecords()))
            .toList();
    Map<String, List<String>> kept = new LinkedHashMap<>();
    plan.kept().forEach((kind, names) -> kept.put(kind.toString(), names));
    String count = entries.size() + (entries.size() == 1 ? " change" : " changes");
    output.print(
        new Document(isApplied, entries, kept, notes()),
        () ->
            System.out.println(
                entries.isEmpty()
                    ? "There is nothing to change."
                    : isApplied ? "Made " + count + "." : "Found " + count + ", and made none."));
  }
}
