package dev.tidemark.cli.topic;

import dev.tidemark.cli.cluster.Reassignments;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.common.TextTable;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.PartitionReassignment;
import org.apache.kafka.common.TopicPartition;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code tidemark topic moves}. */
@Command(name = "moves", description = "Lists the partition reassignments in progress.")
final class TopicMovesCommand extends AdminCommand {
  @Mixin OutputOptions output = new OutputOptions();

  /**
   * Only the active controller lists reassignments. If there is none, the request would fail only
   * after 30 seconds.
   */
  @Override
  protected boolean needsController() {
    return true;
  }

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    Map<TopicPartition, PartitionReassignment> moves = Reassignments.inProgress(admin);
    List<Object> documents = new ArrayList<>();
    moves.forEach((partition, move) -> documents.add(document(partition, move)));
    output.print(documents, () -> printText(moves));
  }

  private static Map<String, Object> document(
      TopicPartition partition, PartitionReassignment move) {
    Map<String, Object> document = new LinkedHashMap<>();
    document.put("topic", partition.topic());
    document.put("partition", partition.partition());
    document.put("replicas", move.replicas());
    document.put("adding", move.addingReplicas());
    document.put("removing", move.removingReplicas());
    return document;
  }

  private static void printText(Map<TopicPartition, PartitionReassignment> moves) {
    if (moves.isEmpty()) {
      System.err.println("No replicas are being moved.");
      return;
    }
    TextTable table = new TextTable("PARTITION", "REPLICAS", "ADDING", "REMOVING");
    moves.forEach(
        (partition, move) ->
            table.add(
                partition,
                Reassignments.text(move.replicas()),
                Reassignments.text(move.addingReplicas()),
                Reassignments.text(move.removingReplicas())));
    table.print();
  }
}
