package dev.tidemark.cli.group;

import dev.tidemark.cli.cluster.Offsets;
import dev.tidemark.cli.cluster.Topics;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.server.survey.HiddenTopics;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code tidemark group describe}, with the same columns as Kafka's own tool. */
@Command(
    name = "describe",
    description =
        "Prints a group's offset, lag and consumer for each partition. A share group's offset is its first unfinished record.")
final class GroupDescribeCommand extends AdminCommand {
  @Mixin OutputOptions output = new OutputOptions();

  @Parameters(paramLabel = "NAME", description = "The group's name.")
  String name = "";

  /** One row of the output. */
  private record Position(
      TopicPartition partition,
      @Nullable Long current,
      @Nullable Long end,
      @Nullable Long lag,
      GroupView.@Nullable Member member) {

    Map<String, @Nullable Object> document() {
      Map<String, @Nullable Object> document = new LinkedHashMap<>();
      document.put("topic", partition.topic());
      document.put("partition", partition.partition());
      document.put("currentOffset", current);
      document.put("logEndOffset", end);
      document.put("lag", lag);
      document.put("consumerId", member == null ? null : member.id());
      document.put("host", member == null ? null : member.host());
      document.put("clientId", member == null ? null : member.clientId());
      return document;
    }
  }

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    GroupView group = GroupView.fetch(admin, name);
    List<Position> positions = positions(admin, group);
    Map<String, Object> document = new LinkedHashMap<>();
    document.put("group", name);
    document.put("type", group.type().toString());
    document.put("state", group.state().toString());
    document.put("assignor", group.assignor());
    document.put("members", group.members().size());
    document.put("partitions", positions.stream().map(Position::document).toList());
    if (Topics.areSomeHidden(bootstrap.calls())) {
      System.err.println(HiddenTopics.CAUSE + "; offsets in those are left out.");
    }
    output.print(document, () -> printText(group, positions));
  }

  private void printText(GroupView group, List<Position> positions) {
    if (group.members().isEmpty()) {
      System.err.println("Group " + name + " has no active members.");
    }
    TextTable table =
        new TextTable(
            "GROUP",
            "TOPIC",
            "PARTITION",
            "CURRENT-OFFSET",
            "LOG-END-OFFSET",
            "LAG",
            "CONSUMER-ID",
            "HOST",
            "CLIENT-ID");
    for (Position one : positions) {
      List<@Nullable Object> row = new ArrayList<>();
      row.add(name);
      row.addAll(one.document().values());
      table.add(row.toArray());
    }
    table.print();
  }

  private List<Position> positions(Admin admin, GroupView group)
      throws CommandException, InterruptedException {
    Map<TopicPartition, List<GroupView.Member>> owners =
        new TreeMap<>(
            Comparator.comparing(TopicPartition::topic)
                .thenComparingInt(TopicPartition::partition));
    group.offsets().keySet().forEach(partition -> owners.put(partition, new ArrayList<>()));
    for (GroupView.Member member : group.members()) {
      member
          .partitions()
          .forEach(
              partition -> owners.computeIfAbsent(partition, key -> new ArrayList<>()).add(member));
    }
    List<Position> positions = new ArrayList<>();
    for (var owned : owners.entrySet()) {
      TopicPartition partition = owned.getKey();
      Long current = group.offsets().get(partition);
      Long end = endOffset(admin, partition);
      Long lag = current == null || end == null ? null : end - current;
      if (group.type() == GroupType.SHARE) {
        lag = group.shareLags().get(partition);
      }
      // Several members of a share group may read a partition; it still gets one row, so that lags
      // add up.
      positions.add(
          new Position(
              partition,
              current,
              end,
              lag,
              owned.getValue().stream()
                  .min(Comparator.comparing(GroupView.Member::id))
                  .orElse(null)));
    }
    return positions;
  }

  /**
   * Returns null if the topic was deleted or the leader does not respond; the committed offset is
   * still shown.
   */
  private static @Nullable Long endOffset(Admin admin, TopicPartition partition)
      throws CommandException, InterruptedException {
    try {
      return new Offsets(admin, List.of(partition), OffsetSpec.latest(), Offsets.TIMEOUT_MS)
          .of(partition);
    } catch (CommandException e) {
      if (Offsets.isWithoutLeader(e)) {
        System.err.println(
            "The log end offset of " + partition + " is unknown: " + e.getMessage() + ".");
        return null;
      }
      if (e.getCause() instanceof UnknownTopicOrPartitionException) {
        return null;
      }
      throw e;
    }
  }
}
