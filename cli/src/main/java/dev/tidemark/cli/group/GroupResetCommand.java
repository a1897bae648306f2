package dev.tidemark.cli.group;

import dev.tidemark.cli.cluster.Topics;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.DurationConverter;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.common.TextTable;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/** {@code tidemark group reset-offsets}. */
@Command(
    name = "reset-offsets",
    description = "Resets the offsets of a group without members in one topic.")
final class GroupResetCommand extends AdminCommand {
  @Mixin OutputOptions output = new OutputOptions();

  @Parameters(paramLabel = "NAME", description = "The group's name; it need not exist yet.")
  String name = "";

  @Option(names = "--topic", required = true, paramLabel = "TOPIC", description = "The topic.")
  String topic = "";

  @Option(
      names = "--to",
      required = true,
      paramLabel = "POSITION",
      description =
          "earliest, latest, an offset, or a time such as 2026-01-31T09:00Z or '2h ago'. A position outside a partition's log is replaced by the nearest offset.")
  String to = "";

  @Option(names = "--dry-run", description = "Print the new offsets, and change nothing.")
  boolean dryRun;

  @Override
  protected void validateArguments() throws CommandException {
    Topics.requireName(topic);
    Long unused = requestedOffset(requestedTimeMs());
  }

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    Long timeMs = requestedTimeMs();
    Long requested = requestedOffset(timeMs);
    List<String> notes = new ArrayList<>();
    Map<Integer, Long> offsets = new TreeMap<>();
    Map<TopicPartition, OffsetAndMetadata> committed = new HashMap<>();
    for (TopicPartition partition : partitions(admin)) {
      long earliest = offset(admin, partition, OffsetSpec.earliest());
      long latest = offset(admin, partition, OffsetSpec.latest());
      long offset = to.equals("earliest") ? earliest : latest;
      if (timeMs != null) {
        long first = offset(admin, partition, OffsetSpec.forTimestamp(timeMs));
        offset = first < 0 ? latest : first;
      } else if (requested != null) {
        offset = Math.max(earliest, Math.min(requested, latest));
      }
      if (requested != null && offset != requested) {
        notes.add(
            "%s has offsets %d to %d; %d is out of range, so the group is set to %d."
                .formatted(partition, earliest, latest, requested, offset));
      }
      offsets.put(partition.partition(), offset);
      committed.put(partition, new OffsetAndMetadata(offset));
    }
    if (dryRun) {
      notes.add("Nothing was changed.");
    } else {
      commit(admin, committed);
    }
    notes.forEach(System.err::println);
    output.print(
        offsets.entrySet().stream().map(this::document).toList(),
        () -> {
          TextTable table = new TextTable("GROUP", "TOPIC", "PARTITION", "NEW-OFFSET");
          offsets.forEach((partition, offset) -> table.add(name, topic, partition, offset));
          table.print();
        });
  }

  private Map<String, Object> document(Map.Entry<Integer, Long> offset) {
    Map<String, Object> document = new LinkedHashMap<>();
    document.put("topic", topic);
    document.put("partition", offset.getKey());
    document.put("newOffset", offset.getValue());
    return document;
  }

  /**
   * Returns the time that {@code --to} names, or null if it is not a time. The result is never
   * negative, because negative timestamps have special meanings in ListOffsets.
   */
  private @Nullable Long requestedTimeMs() throws CommandException {
    try {
      if (to.endsWith("ago")) {
        Duration age = new DurationConverter().convert(to.replaceFirst("[ -]?ago$", ""));
        return Math.max(0, System.currentTimeMillis() - age.toMillis());
      }
      return to.matches("\\d{4}-.*")
          ? Math.max(0, OffsetDateTime.parse(to.replaceFirst(" ", "T")).toInstant().toEpochMilli())
          : null;
    } catch (DateTimeParseException | TypeConversionException e) {
      throw CommandException.usage(
          "--to is '%s'; give a time with its zone, such as 2026-01-31T09:00Z or 2026-01-31T10:00:00+01:00, or an age such as '2h ago'"
              .formatted(to));
    }
  }

  /** Returns the offset that {@code --to} names; null if it is earliest, latest or a time. */
  private @Nullable Long requestedOffset(@Nullable Long timeMs) throws CommandException {
    if (timeMs != null || to.equals("earliest") || to.equals("latest")) {
      return null;
    }
    try {
      long offset = Long.parseLong(to);
      if (offset >= 0) {
        return offset;
      }
    } catch (NumberFormatException e) {
      // reported below
    }
    throw CommandException.usage(
        "--to is '" + to + "'; give earliest, latest or an offset, or a time such as '2h ago'");
  }

  private List<TopicPartition> partitions(Admin admin)
      throws CommandException, InterruptedException {
    return Topics.describe(admin, topic).partitions().stream()
        .map(TopicPartitionInfo::partition)
        .map(partition -> new TopicPartition(topic, partition))
        .toList();
  }

  private static long offset(Admin admin, TopicPartition partition, OffsetSpec spec)
      throws CommandException, InterruptedException {
    return Offsets.of(admin, partition, spec);
  }

  private void commit(Admin admin, Map<TopicPartition, OffsetAndMetadata> offsets)
      throws CommandException, InterruptedException {
    try {
      await(admin.alterConsumerGroupOffsets(name, offsets).all());
    } catch (CommandException e) {
      if (e.getCause() instanceof UnknownMemberIdException) {
        throw CommandException.failed(
            "group " + name + " has members; stop its consumers, then reset its offsets");
      }
      throw e;
    }
  }
}
