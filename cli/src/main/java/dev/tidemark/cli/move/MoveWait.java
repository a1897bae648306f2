package dev.tidemark.cli.move;

import dev.tidemark.cli.cluster.ClusterState;
import dev.tidemark.cli.cluster.Reassignments;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.survey.ClusterCalls;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.PartitionReassignment;
import org.apache.kafka.common.TopicPartition;

/** Waits for moves, with their progress on standard error. They go on if the command is stopped. */
public final class MoveWait {
  private static final long POLL_MS = 250;
  private static final long MIN_REPORT_MS = 1_000;
  private static final long MAX_REPORT_MS = 30_000;

  /** A long move should outlast a restart of the broker that is asked, or of the controllers. */
  private static final int MAX_FAILURES = 10;

  /** How long a broker's metadata may lag behind the controller's. */
  private static final long METADATA_WAIT_MS = 10_000;

  private final Admin admin;
  private final ClusterCalls calls;
  private final TimeLeft timeLeft = new TimeLeft();

  public MoveWait(Admin admin, ClusterCalls calls) {
    this.admin = admin;
    this.calls = calls;
  }

  public void untilEnded(Predicate<TopicPartition> scope)
      throws CommandException, InterruptedException {
    long startMs = nowMs();
    long reportMs = startMs;
    int failures = 0;
    while (true) {
      long intervalMs = Math.min(MAX_REPORT_MS, MIN_REPORT_MS + (nowMs() - startMs) / 5);
      try {
        Map<TopicPartition, PartitionReassignment> moves = Reassignments.inProgress(admin);
        moves.keySet().removeIf(scope.negate());
        if (moves.isEmpty()) {
          return;
        }
        if (nowMs() >= reportMs) {
          report(moves);
          reportMs = nowMs() + intervalMs;
        }
        failures = 0;
      } catch (CommandException e) {
        if (++failures == MAX_FAILURES) {
          throw CommandException.failed(
              e.getMessage() + "; the moves go on, and running the command again resumes the wait",
              e);
        }
        System.err.println("Still waiting: " + e.getMessage());
      }
      Thread.sleep(Math.max(POLL_MS, intervalMs / 10));
    }
  }

  private void report(Map<TopicPartition, PartitionReassignment> moves)
      throws CommandException, InterruptedException {
    MoveSizes sizes = MoveSizes.fetch(admin, calls);
    Set<Integer> missing = new TreeSet<>();
    long bytes = 0;
    for (var move : moves.entrySet()) {
      bytes += Objects.requireNonNullElse(sizes.bytesLeft(move.getKey(), move.getValue()), 0L);
      missing.addAll(sizes.missing(move.getKey(), move.getValue()));
    }
    System.err.println(
        timeLeft.update(nowMs(), moves.size(), bytes)
            + (missing.isEmpty()
                ? ""
                : "; waiting for " + Phrases.brokers(missing) + " to return"));
  }

  /** Fails if a move has ended somewhere else than at its target. */
  void requireReached(Map<TopicPartition, List<Integer>> targets)
      throws CommandException, InterruptedException {
    long endMs = nowMs() + METADATA_WAIT_MS;
    while (true) {
      Map<TopicPartition, List<Integer>> elsewhere = ClusterState.fetch(admin).replicas(-1);
      elsewhere
          .entrySet()
          .removeIf(one ->
              Set.copyOf(one.getValue())
                  .equals(Set.copyOf(targets.getOrDefault(one.getKey(), one.getValue()))));
      if (elsewhere.isEmpty()) {
        return;
      }
      if (nowMs() >= endMs) {
        throw CommandException.failed(
            "the moves of %s were cancelled or changed meanwhile; run the command again to plan anew"
                .formatted(Phrases.firstAndCount(List.copyOf(elsewhere.keySet()))));
      }
      Thread.sleep(POLL_MS);
    }
  }

  private static long nowMs() {
    return System.nanoTime() / 1_000_000;
  }
}
