package dev.tidemark.cli.topic;

import dev.tidemark.cli.cluster.Reassignments;
import dev.tidemark.cli.cluster.Topics;
import dev.tidemark.cli.common.AdminCommand;
import dev.tidemark.cli.common.CommandException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.PartitionReassignment;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.NoReassignmentInProgressException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark topic cancel-moves}. */
@Command(
    name = "cancel-moves",
    description = "Cancels reassignments in progress; the partitions keep their original replicas.")
final class TopicCancelMovesCommand extends AdminCommand {
  @Parameters(arity = "0..1", paramLabel = "NAME", description = "The topic's name.")
  @Nullable String name;

  @Option(names = "--all", description = "The moves of all topics.")
  boolean all;

  @Option(
      names = {"-p", "--partition"},
      paramLabel = "N",
      description = "Only this partition of the topic.")
  @Nullable Integer partition;

  @Override
  protected void validateArguments() throws CommandException {
    if (all == (name != null) || (all && partition != null)) {
      throw CommandException.usage("give a topic, optionally with --partition, or --all");
    }
    if (name != null) {
      Topics.requireName(name);
    }
  }

  @Override
  protected boolean needsController() {
    return true;
  }

  @Override
  protected void run(Admin admin) throws CommandException, InterruptedException {
    Map<TopicPartition, PartitionReassignment> moves = Reassignments.inProgress(admin);
    if (name != null) {
      int count = Topics.describe(admin, name).partitions().size();
      moves.keySet().removeIf(one -> !one.topic().equals(name));
      if (partition != null) {
        moves.keySet().retainAll(List.of(Topics.requirePartition(name, partition, count)));
      }
    }
    if (moves.isEmpty()) {
      System.out.println("There are no moves to cancel.");
      return;
    }
    Map<TopicPartition, Optional<NewPartitionReassignment>> cancels = new HashMap<>();
    moves.keySet().forEach(one -> cancels.put(one, Optional.empty()));
    var results = admin.alterPartitionReassignments(cancels).values();
    int failed = 0;
    for (TopicPartition one : moves.keySet()) {
      try {
        await(Objects.requireNonNull(results.get(one)));
        System.out.println(one + "  cancelled");
      } catch (CommandException e) {
        boolean hasEnded = e.getCause() instanceof NoReassignmentInProgressException;
        System.out.println(one + (hasEnded ? "  has already moved" : "  " + e.getMessage()));
        failed += hasEnded ? 0 : 1;
      }
    }
    if (failed > 0) {
      throw CommandException.failed(
          failed + " moves could not be cancelled; see 'tidemark topic moves'");
    }
  }
}
