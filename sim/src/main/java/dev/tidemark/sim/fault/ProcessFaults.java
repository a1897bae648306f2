package dev.tidemark.sim.fault;

import dev.tidemark.sim.ClusterNode;
import java.util.List;

/** Kills, stops, freezes and restarts processes and machines; {@code onDone} is called when they run again. */
final class ProcessFaults {
  private static final int STOP_LIMIT_MS = 30_000;
  private static final int MAX_STARTING_MS = 500;

  private static final int NEXT_LEADER_LIMIT_MS = 12_000;
  private static final int MAX_REIGN_MS = 300;

  private final FaultStage stage;
  private final Runnable over;

  ProcessFaults(FaultStage stage, Runnable over) {
    this.stage = stage;
    this.over = over;
  }

  void kill(List<ClusterNode> nodes, int durationMs) {
    nodes.forEach(ClusterNode::kill);
    stage.after(durationMs, "start again", () -> startAgain(nodes));
  }

  private void startAgain(List<ClusterNode> nodes) {
    nodes.forEach(ClusterNode::start);
    over.run();
  }

  void killAtStart(ClusterNode node, int durationMs) {
    node.kill();
    stage.after(
        durationMs,
        "start again",
        () -> {
          node.start();
          int laterMs = 1 + stage.randomness.nextInt(MAX_STARTING_MS);
          stage.after(laterMs, "kill at start", () -> kill(List.of(node), 1));
        });
  }

  /** Kills a leader and then its successor. The first leader restarts first, with a log that has diverged from the successor's. */
  void killInTurns(Committed committed, int durationMs) {
    int partition = stage.randomness.nextInt(stage.partitions);
    ClusterNode first = stage.leader(committed, partition);
    if (first == null) {
      over.run();
      return;
    }
    first.kill();
    stage.when(
        () -> isLedByAnother(committed, partition, first),
        NEXT_LEADER_LIMIT_MS,
        () ->
            stage.after(
                stage.randomness.nextInt(MAX_REIGN_MS),
                "the next one",
                () -> {
                  ClusterNode next = stage.leader(committed, partition);
                  if (next == null || next == first) {
                    startAgain(List.of(first));
                  } else {
                    next.kill();
                    first.start();
                    stage.after(durationMs, "start again", () -> startAgain(List.of(next)));
                  }
                }));
  }

  private boolean isLedByAnother(Committed committed, int partition, ClusterNode first) {
    ClusterNode leader = stage.leader(committed, partition);
    return leader != null && leader != first;
  }

  void powerLoss(List<ClusterNode> nodes, int durationMs) {
    nodes.forEach(ClusterNode::powerLoss);
    stage.after(durationMs, "power again", () -> startAgain(nodes));
  }

  void stop(ClusterNode node, int durationMs) {
    stop(node, durationMs, () -> {});
  }

  /** {@code whenStopped} runs after a clean shutdown. */
  void stop(ClusterNode node, int durationMs, Runnable whenStopped) {
    if (!node.isReady()) {
      over.run();
      return;
    }
    node.stop();
    // A node that cannot complete its shutdown, for lack of a controller, is eventually killed.
    stage.when(
        node::isStopped,
        STOP_LIMIT_MS,
        () -> {
          if (node.isStopped()) {
            whenStopped.run();
            stage.after(durationMs, "start again", () -> startAgain(List.of(node)));
          } else {
            kill(List.of(node), durationMs);
          }
        });
  }

  void freeze(ClusterNode node, int durationMs) {
    node.machine().freeze();
    stage.after(
        durationMs,
        "wake",
        () -> {
          node.machine().wake();
          over.run();
        });
  }

  void freezeAndKill(ClusterNode frozen, ClusterNode killed, int durationMs) {
    frozen.machine().freeze();
    killed.kill();
    stage.after(
        durationMs,
        "wake and start again",
        () -> {
          frozen.machine().wake();
          startAgain(List.of(killed));
        });
  }
}
