package dev.tidemark.cli.failover;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.failover.FailoverPlan.Move;
import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.monitor.ReplicationSnapshot;
import dev.tidemark.monitor.SnapshotQuery;
import dev.tidemark.server.call.SnapshotCall;
import dev.tidemark.server.contract.PartitionFacts;
import dev.tidemark.server.survey.ClusterCalls;
import dev.tidemark.server.survey.Survey;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;

/**
 * Carries out leadership moves and times them. A clean move puts the target first in the replica
 * list and runs a preferred election, so the controller fences and drains the old leader as in any
 * planned handover.
 */
public final class Failover {
  private static final long MIN_POLL_MS = 5;
  private static final long MAX_POLL_MS = 250;
  private static final long PROGRESS_INTERVAL_MS = 2_000;

  private final ClusterCalls calls;
  private final ElectionCalls elections;
  private final Survey survey;
  private final List<Move> moves;
  private final Duration timeout;
  private final Consumer<String> progress;
  private final Map<TopicPartition, MoveProgress> states = new LinkedHashMap<>();
  private CompletableFuture<Map<TopicPartition, String>> rejections = new CompletableFuture<>();
  private long startNs;

  /** {@code moves} must not be empty. */
  public Failover(
      ClusterCalls calls,
      Survey survey,
      List<Move> moves,
      Duration timeout,
      Consumer<String> progress) {
    this.calls = calls;
    this.elections = new ElectionCalls(calls);
    this.survey = survey;
    this.moves = moves;
    this.timeout = timeout;
    this.progress = progress;
    moves.forEach(move -> states.put(move.partition(), new MoveProgress(move)));
  }

  /**
   * Elects the targets. Afterwards, restores the original replica order unless {@code
   * makePreferred} is set.
   */
  public void promote(boolean makePreferred) throws IOException, InterruptedException {
    calls.prefer(survey.broker(moves.get(0).to()));
    try (Cleanup restore = new Cleanup(() -> restoreOrder(makePreferred))) {
      restore.alsoOnExit();
      elections.reorder(
          moves.stream().filter(move -> !move.isUnclean()).toList(), Failover::electionOrder);
      startNs = System.nanoTime();
      rejections = ClusterCalls.async(() -> elections.elect(moves));
      await("the new leader", MoveProgress::awaitsPromotion);
      // Wait for the rejoin before restoring the replica order, which would otherwise inflate the
      // measured time.
      await(
          "the old leader to rejoin",
          state -> state.awaitsRejoin() && survey.isServing(state.move().before().leader()));
    }
  }

  /** Waits for all old leaders to rejoin the ISR, including those that were down or hung. */
  public void awaitRejoin() throws IOException, InterruptedException {
    await("the old leader to restart and rejoin", MoveProgress::awaitsRejoin);
  }

  /** Returns what has been observed so far. */
  public List<MoveProgress.Outcome> outcomes() {
    return states.values().stream().map(MoveProgress::outcome).toList();
  }

  /**
   * The replica order for the election: the target first, and the old leader last so that it is not
   * elected again if the target fails.
   */
  private static List<Integer> electionOrder(Move move) {
    return move.before().replicas().stream()
        .sorted(
            Comparator.comparing((Integer id) -> id != move.to())
                .thenComparing(id -> id == move.before().leader()))
        .toList();
  }

  private void restoreOrder(boolean makePreferred) throws IOException {
    if (makePreferred) {
      return;
    }
    var current = metadata();
    // Restore only the replica lists that this failover set or left unchanged. Any other list comes
    // from a concurrent reassignment, which must not be undone.
    elections.reorder(
        moves.stream()
            .filter(move -> {
              PartitionFacts facts = current.get(move.partition());
              return !move.isUnclean()
                  && facts != null
                  && (facts.replicas().equals(electionOrder(move))
                      || facts.replicas().equals(move.before().replicas()));
            })
            .toList(),
        move -> move.before().replicas());
  }

  private void await(String awaited, Predicate<MoveProgress> isPending)
      throws IOException, InterruptedException {
    long reportedMs = elapsedMs();
    while (true) {
      List<MoveProgress> pending = states.values().stream().filter(isPending).toList();
      if (pending.isEmpty()) {
        return;
      }
      if (elapsedMs() > timeout.toMillis()) {
        pending.forEach(
            state -> state.fail("timed out waiting for " + awaited + "; run 'tidemark doctor'"));
        return;
      }
      if (elapsedMs() - reportedMs >= PROGRESS_INTERVAL_MS) {
        reportedMs = elapsedMs();
        progress.accept(
            "%d s: %d of %d partitions wait for %s"
                .formatted(reportedMs / 1000, pending.size(), moves.size(), awaited));
      }
      Thread.sleep(Math.min(MAX_POLL_MS, MIN_POLL_MS + elapsedMs() / 50));
      observe();
    }
  }

  private void observe() throws IOException {
    rejections
        .getNow(Map.of())
        .forEach((partition, reason) -> requireNonNull(states.get(partition)).fail(reason));
    var current = metadata();
    Map<Integer, List<TopicPartition>> bySuccessor = new TreeMap<>();
    states.forEach((partition, state) -> {
      state.onMetadata(current.get(partition), elapsedMs());
      if (state.awaitsRejoin() && state.successor() >= 0) {
        bySuccessor.computeIfAbsent(state.successor(), id -> new ArrayList<>()).add(partition);
      }
    });
    bySuccessor.forEach((id, partitions) -> {
      for (ReplicaStatus status : replicasOn(id, partitions)) {
        requireNonNull(states.get(status.topicPartition())).onSuccessor(status, elapsedMs());
      }
    });
  }

  private List<ReplicaStatus> replicasOn(int broker, List<TopicPartition> partitions) {
    try {
      return SnapshotCall.fetch(
              calls.caller(),
              survey.broker(broker),
              new SnapshotQuery(partitions, null, Long.MAX_VALUE, false),
              ClusterCalls.TIMEOUT_MS)
          .map(ReplicationSnapshot::replicas)
          .orElse(List.of());
    } catch (IOException e) {
      return List.of(); // if the broker has died, the metadata will name another leader
    }
  }

  private Map<TopicPartition, PartitionFacts> metadata() throws IOException {
    return calls.partitions(states.keySet().stream().map(TopicPartition::topic).toList());
  }

  private long elapsedMs() {
    return (System.nanoTime() - startNs) / 1_000_000;
  }
}
