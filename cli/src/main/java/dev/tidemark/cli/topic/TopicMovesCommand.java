package dev.tidemark.cli.topic;

import dev.tidemark.cli.cluster.Reassignments;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.OutputOptions;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.cli.move.MoveSizes;
import dev.tidemark.cli.move.MoveText;
import dev.tidemark.cli.move.MoveWait;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.PartitionReassignment;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidemark topic moves}. */
@Command(name = "moves", description = "Lists the partition reassignments in progress.")
final class TopicMovesCommand extends AdminCommand {
  @Mixin OutputOptions output = new OutputOptions();

  @Option(
      names = "--wait",
      description = "First wait until all moves have ended, showing the bytes and the time left.")
  boolean waits;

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
    if (waits) {
      new MoveWait(admin, bootstrap.calls()).untilEnded(any -> true);
    }
    Map<TopicPartition, PartitionReassignment> moves = Reassignments.inProgress(admin);
    Map<TopicPartition, @Nullable Long> left = new HashMap<>();
    if (!moves.isEmpty()) {
      MoveSizes sizes = MoveSizes.fetch(admin, bootstrap.calls());
      moves.forEach((partition, move) -> left.put(partition, sizes.bytesLeft(partition, move)));
    }
    List<Object> documents = new ArrayList<>();
    moves.forEach(
        (partition, move) -> documents.add(document(partition, move, left.get(partition))));
    output.print(documents, () -> printText(moves, left));
  }

  private static Map<String, @Nullable Object> document(
      TopicPartition partition, PartitionReassignment move, @Nullable Long bytesLeft) {
    Map<String, @Nullable Object> document = new LinkedHashMap<>();
    document.put("topic", partition.topic());
    document.put("partition", partition.partition());
    document.put("replicas", move.replicas());
    document.put("adding", move.addingReplicas());
    document.put("removing", move.removingReplicas());
    document.put("bytesLeft", bytesLeft);
    return document;
  }

  private static void printText(
      Map<TopicPartition, PartitionReassignment> moves, Map<TopicPartition, @Nullable Long> left) {
    if (moves.isEmpty()) {
      System.err.println("No replicas are being moved.");
      return;
    }
    TextTable table = new TextTable("PARTITION", "REPLICAS", "ADDING", "REMOVING", "LEFT");
    moves.forEach((partition, move) ->
        table.add(
            partition,
            Reassignments.text(move.replicas()),
            Reassignments.text(move.addingReplicas()),
            Reassignments.text(move.removingReplicas()),
            Optional.ofNullable(left.get(partition)).map(MoveText::bytes).orElse("unknown")));
    table.print();
  }
}
