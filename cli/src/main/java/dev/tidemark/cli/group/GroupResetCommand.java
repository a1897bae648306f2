package dev.tidemark.cli.group;

import dev.tidemark.cli.cluster.ClusterState;
import dev.tidemark.cli.cluster.Groups;
import dev.tidemark.cli.cluster.Position;
import dev.tidemark.cli.cluster.Topics;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.cli.common.TimeConverter;
import dev.tidemark.server.survey.HiddenTopics;
import dev.tidemark.server.survey.OffsetTarget;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupNotEmptyException;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark group reset-offsets}. */
@Command(name = "reset-offsets", description = "Resets the offsets of a group without members.")
final class GroupResetCommand extends AdminCommand {
  private static final long MAX_NEAR_MISS = 100_000;

  @Mixin OutputOptions output = new OutputOptions();

  @Parameters(paramLabel = "NAME", description = "The group's name; it need not exist yet.")
  String name = "";

  @Option(names = "--topic", paramLabel = "TOPIC", description = "The topic.")
  @Nullable String topic;

  @Option(
      names = {"-p", "--partition"},
      paramLabel = "N",
      split = ",",
      description = "Only these partitions of the topic.")
  List<Integer> partitions = new ArrayList<>();

  @Option(
      names = "--all-topics",
      description = "Every partition for which the group has committed an offset.")
  boolean allTopics;

  @Option(
      names = "--to",
      paramLabel = "POSITION",
      description =
          Position.FORMS
              + " A position outside a partition's log is replaced by the nearest offset.")
  @Nullable String to;

  @Option(
      names = "--shift-by",
      paramLabel = "N",
      description = "Add this to each committed offset; a negative number goes back.")
  @Nullable Integer shift;

  @Option(
      names = "--share",
      description = "Create the group as a share group if it does not exist.")
  boolean share;

  @Option(names = "--dry-run", description = "Print the new offsets, and change nothing.")
  boolean dryRun;

  private final List<String> notes = new ArrayList<>();
  private Map<TopicPartition, Long> committed = Map.of();
  private Position position = Position.LATEST;

  @Override
  protected void validateArguments() throws CommandException {
    if ((topic == null) != allTopics) {
      throw CommandException.usage("give either --topic or --all-topics");
    }
    if (topic != null) {
      Topics.requireName(topic);
    } else if (!partitions.isEmpty()) {
      throw CommandException.usage("--partition needs --topic instead of --all-topics");
    }
    if ((to == null) == (shift == null)) {
      throw CommandException.usage("give either --to or --shift-by");
    }
    if (to != null) {
      position = Position.parse("--to", to);
    }
  }

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    GroupType type = Groups.typeOf(admin, name);
    if (share && type != GroupType.SHARE && type != GroupType.UNKNOWN) {
      throw CommandException.failed(
          "group " + name + " is not a share group; leave out --share, or choose another name");
    }
    share = share || type == GroupType.SHARE;
    committed = share && type != GroupType.SHARE ? Map.of() : Groups.offsets(admin, name, type);
    List<OffsetTarget> targets = targets(admin);
    requirePlausible(targets);
    Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
    for (OffsetTarget one : targets) {
      offsets.put(one.partition(), new OffsetAndMetadata(one.nearest()));
      if (one.nearest() != one.offset()) {
        notes.add(
            "%s has offsets %d to %d; %d is out of range, so the group is set to %d."
                .formatted(
                    one.partition(), one.earliest(), one.latest(), one.offset(), one.nearest()));
      }
    }
    if (dryRun) {
      notes.add("Nothing was changed.");
    } else {
      commit(admin, offsets);
    }
    notes.forEach(System.err::println);
    output.print(targets.stream().map(this::document).toList(), () -> printText(targets));
  }

  /** A position beyond the end skips the group's whole backlog, which suits only a near miss. */
  private void requirePlausible(List<OffsetTarget> targets) throws CommandException {
    if (position.isOffset()
        && targets.stream()
            .allMatch(one ->
                one.offset() - one.latest() > MAX_NEAR_MISS
                    && TimeConverter.looksLikeTime(one.offset()))) {
      throw CommandException.usage(
          "--to %s is far beyond the last offset and looks like a time, so nothing was changed; give latest, @ before an epoch time, or a time such as 2026-01-31T09:00Z"
              .formatted(to));
    }
    if (position.isInFuture()) {
      throw CommandException.usage(
          "--to " + to + " is in the future; to skip all records, give --to latest");
    }
  }

  private List<OffsetTarget> targets(Admin admin) throws CommandException, InterruptedException {
    if (topic != null && shift == null) {
      return position.resolve(admin, Topics.partitions(admin, topic, partitions));
    }

    List<TopicPartition> selected = new ArrayList<>();
    for (TopicPartition one :
        topic == null ? committed.keySet() : Topics.partitions(admin, topic, partitions)) {
      if (committed.get(one) != null) {
        selected.add(one);
      } else {
        notes.add("The group has no offset for " + one + ", which is left out.");
      }
    }
    if (selected.isEmpty()) {
      throw CommandException.failed(
          "group %s has no committed offset %s; set one with --topic and --to"
              .formatted(name, topic == null ? "in any topic" : "in these partitions"));
    }
    if (topic == null && Topics.areSomeHidden(bootstrap.calls())) {
      notes.add(HiddenTopics.CAUSE + "; the group's offsets in those stay as they are.");
    }
    selected.sort(ClusterState.ORDER);
    List<OffsetTarget> targets = new ArrayList<>();
    for (OffsetTarget one : position.resolve(admin, selected)) {
      Long before = committed.get(one.partition());
      targets.add(shift == null || before == null ? one : one.at(before + shift));
    }
    return targets;
  }

  private void printText(List<OffsetTarget> targets) {
    TextTable table = new TextTable("GROUP", "TOPIC", "PARTITION", "NEW-OFFSET", "OLD-OFFSET");
    for (OffsetTarget one : targets) {
      table.add(
          name,
          one.partition().topic(),
          one.partition().partition(),
          one.nearest(),
          Objects.toString(committed.get(one.partition()), ""));
    }
    table.print();
  }

  private Map<String, @Nullable Object> document(OffsetTarget target) {
    Map<String, @Nullable Object> document = new LinkedHashMap<>();
    document.put("topic", target.partition().topic());
    document.put("partition", target.partition().partition());
    document.put("newOffset", target.nearest());
    document.put("oldOffset", committed.get(target.partition()));
    return document;
  }

  private void commit(Admin admin, Map<TopicPartition, OffsetAndMetadata> offsets)
      throws CommandException, InterruptedException {
    try {
      Map<TopicPartition, Long> starts = new HashMap<>();
      offsets.forEach((partition, offset) -> starts.put(partition, offset.offset()));
      await(
          share
              ? admin.alterShareGroupOffsets(name, starts).all()
              : admin.alterConsumerGroupOffsets(name, offsets).all());
    } catch (CommandException e) {
      if (e.getCause() instanceof UnknownMemberIdException
          || e.getCause() instanceof GroupNotEmptyException) {
        throw CommandException.failed(
            "group " + name + " has members; stop its consumers, then reset its offsets");
      }
      throw e;
    }
  }
}
