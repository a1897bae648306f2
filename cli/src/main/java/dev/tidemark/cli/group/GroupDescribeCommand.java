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
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code tidemark group describe}, with the same columns as Kafka's own tool. */
@Command(
    name = "describe",
    description = "Prints a group's committed offset, lag and consumer for each partition.")
final class GroupDescribeCommand extends AdminCommand {
  @Mixin OutputOptions output = new OutputOptions();

  @Parameters(paramLabel = "NAME", description = "The group's name.")
  String name = "";

  /** One row of the output. */
  private record Position(
      TopicPartition partition,
      @Nullable Long current,
      @Nullable Long end,
      @Nullable MemberDescription member) {

    @Nullable Long lag() {
      return current == null || end == null ? null : end - current;
    }

    Map<String, @Nullable Object> document() {
      Map<String, @Nullable Object> document = new LinkedHashMap<>();
      document.put("topic", partition.topic());
      document.put("partition", partition.partition());
      document.put("currentOffset", current);
      document.put("logEndOffset", end);
      document.put("lag", lag());
      document.put("consumerId", member == null ? null : member.consumerId());
      document.put("host", member == null ? null : member.host());
      document.put("clientId", member == null ? null : member.clientId());
      return document;
    }
  }

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    ConsumerGroupDescription group = Groups.describe(admin, name);
    List<Position> positions = positions(admin, group);
    Map<String, Object> document = new LinkedHashMap<>();
    document.put("group", name);
    document.put("type", group.type().toString());
    document.put("state", group.groupState().toString());
    document.put("assignor", group.partitionAssignor());
    document.put("members", group.members().size());
    document.put("partitions", positions.stream().map(Position::document).toList());
    if (Topics.areSomeHidden(bootstrap.calls())) {
      System.err.println(HiddenTopics.CAUSE + "; offsets in those are left out.");
    }
    output.print(document, () -> printText(group, positions));
  }

  private void printText(ConsumerGroupDescription group, List<Position> positions) {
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

  private List<Position> positions(Admin admin, ConsumerGroupDescription group)
      throws CommandException, InterruptedException {
    Map<TopicPartition, @Nullable MemberDescription> owners =
        new TreeMap<>(
            Comparator.comparing(TopicPartition::topic)
                .thenComparingInt(TopicPartition::partition));
    Map<TopicPartition, OffsetAndMetadata> committed =
        await(admin.listConsumerGroupOffsets(name).partitionsToOffsetAndMetadata());
    committed.keySet().forEach(partition -> owners.put(partition, null));
    for (MemberDescription member : group.members()) {
      member.assignment().topicPartitions().forEach(partition -> owners.put(partition, member));
    }
    List<Position> positions = new ArrayList<>();
    for (Map.Entry<TopicPartition, @Nullable MemberDescription> owner : owners.entrySet()) {
      TopicPartition partition = owner.getKey();
      OffsetAndMetadata offset = committed.get(partition);
      positions.add(
          new Position(
              partition,
              offset == null ? null : offset.offset(),
              endOffset(admin, partition),
              owner.getValue()));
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
