package dev.tidemark.cli.topic;

import dev.tidemark.cli.cluster.Position;
import dev.tidemark.cli.cluster.Topics;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.server.survey.OffsetTarget;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark topic delete-records}. */
@Command(
    name = "delete-records",
    description = "Deletes the records before a position, by raising the log start offset.")
final class TopicDeleteRecordsCommand extends AdminCommand {
  private static final int TIMEOUT_MS = 5_000;

  @Mixin OutputOptions output = new OutputOptions();

  @Parameters(paramLabel = "NAME", description = "The topic's name.")
  String name = "";

  @Option(
      names = "--before",
      required = true,
      paramLabel = "POSITION",
      description =
          Position.FORMS
              + " The record at this position stays; latest deletes all. An offset needs --partition if the topic has several.")
  String before = "";

  @Option(
      names = {"-p", "--partition"},
      paramLabel = "N",
      split = ",",
      description = "Only these partitions.")
  List<Integer> partitions = new ArrayList<>();

  @Option(names = "--dry-run", description = "Print the new start offsets, and delete nothing.")
  boolean dryRun;

  private Position position = Position.EARLIEST;

  @Override
  protected void validateArguments() throws CommandException {
    Topics.requireName(name);
    position = Position.parse("--before", before);
    if (position.isInFuture()) {
      throw CommandException.usage(
          "--before " + before + " is in the future; to delete all records, give --before latest");
    }
  }

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    List<TopicPartition> selected = Topics.partitions(admin, name, partitions);
    if (position.isOffset() && partitions.isEmpty() && selected.size() > 1) {
      throw CommandException.usage(
          "an offset needs --partition, since %s has %d partitions"
              .formatted(name, selected.size()));
    }
    String policy =
        Topics.effectiveConfig(admin, name, TopicConfig.CLEANUP_POLICY_CONFIG, TIMEOUT_MS);
    if (TopicConfig.CLEANUP_POLICY_COMPACT.equals(policy)) {
      throw CommandException.failed(
          "%s has cleanup.policy=compact, which forbids this; write tombstones, or set cleanup.policy=compact,delete, which also enables retention"
              .formatted(name));
    }
    List<OffsetTarget> targets = position.resolve(admin, selected);
    for (OffsetTarget one : targets) {
      if (one.offset() > one.latest()) {
        throw CommandException.failed(
            "%s ends at offset %d, before %d, so nothing was deleted; to delete all records, give --before latest"
                .formatted(one.partition(), one.latest(), one.offset()));
      }
    }
    List<String> failures = new ArrayList<>();
    List<OffsetTarget> done = dryRun ? targets : delete(admin, targets, failures);
    if (!done.isEmpty()) {
      output.print(
          done.stream().map(TopicDeleteRecordsCommand::document).toList(), () -> printText(done));
    }
    if (dryRun) {
      System.err.println("Nothing was changed.");
    }
    if (!failures.isEmpty()) {
      throw CommandException.failed(
          "the deletion failed in %d of %d partitions, first in %s"
              .formatted(failures.size(), targets.size(), failures.get(0)));
    }
  }

  /** Returns the partitions in which the deletion succeeded. */
  private static List<OffsetTarget> delete(
      Admin admin, List<OffsetTarget> targets, List<String> failures)
      throws CommandException, InterruptedException {
    Map<TopicPartition, RecordsToDelete> request = new HashMap<>();
    targets.forEach(
        one -> request.put(one.partition(), RecordsToDelete.beforeOffset(one.nearest())));
    var results = admin.deleteRecords(request).lowWatermarks();
    List<OffsetTarget> done = new ArrayList<>();
    for (OffsetTarget one : targets) {
      try {
        var _ = await(Objects.requireNonNull(results.get(one.partition())));
        done.add(one);
      } catch (CommandException e) {
        if (e.getCause() instanceof TopicAuthorizationException) {
          throw e;
        }
        failures.add(one.partition() + ": " + e.getMessage());
      }
    }
    return done;
  }

  private void printText(List<OffsetTarget> done) {
    TextTable table = new TextTable("TOPIC", "PARTITION", "OLD-START", "NEW-START", "END");
    for (OffsetTarget one : done) {
      table.add(name, one.partition().partition(), one.earliest(), one.nearest(), one.latest());
    }
    table.print();
  }

  private static Map<String, Object> document(OffsetTarget one) {
    Map<String, Object> document = new LinkedHashMap<>();
    document.put("topic", one.partition().topic());
    document.put("partition", one.partition().partition());
    document.put("oldStartOffset", one.earliest());
    document.put("startOffset", one.nearest());
    document.put("endOffset", one.latest());
    return document;
  }
}
