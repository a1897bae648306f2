package dev.tidemark.sim.fault;

import dev.tidemark.env.ContainedException;
import dev.tidemark.metadata.MetadataNotApplied;
import dev.tidemark.node.NodeInsight;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.virtual.ExceptionTrap;
import dev.tidemark.virtual.PortCall;
import dev.tidemark.virtual.SimShard;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Makes one event or background task of a process throw, and then acts as the server and the operator would. The process stops if it is starting or its control shard has thrown. After a {@link ContainedException} it must recover without help. After any other exception it keeps serving, under all checks, until it is restarted. */
public final class EventExceptions {
  private static final int MAX_SITES_TO_PASS = 40;
  private static final int PERCENT_BACKGROUND = 25;
  private static final int PERCENT_CONTROL = 15;
  private static final int PERCENT_AT_START = 10;
  private static final int SEARCH_MS = 1_500;
  private static final int HURRIED_MS = 200;
  private static final int STOP_LIMIT_MS = 60_000;

  private static final List<PortCall> OF_EVENTS =
      List.of(
          PortCall.START,
          PortCall.CLOCK,
          PortCall.CLOCK,
          PortCall.TIMER,
          PortCall.EXECUTE,
          PortCall.BACKGROUND,
          PortCall.FILE,
          PortCall.FILE,
          PortCall.SEND);
  private static final List<PortCall> OF_TASKS =
      List.of(PortCall.START, PortCall.FILE, PortCall.FILE, PortCall.FILE);

  private final FaultStage stage;
  private final ClusterNode node;
  private final ExceptionTrap trap;
  private final Consumer<String> story;
  private final Runnable over;
  private @Nullable NodeInsight process;
  private boolean needsRestart;
  private boolean isStopping;
  private boolean isOver;

  EventExceptions(FaultStage stage, ClusterNode node, Consumer<String> story, Runnable over) {
    this.stage = stage;
    this.node = node;
    this.story = story;
    this.over = over;
    boolean inBackground = stage.randomness.chance(PERCENT_BACKGROUND);
    boolean onControl = !node.isBroker() || stage.randomness.chance(PERCENT_CONTROL);
    List<PortCall> calls = inBackground ? OF_TASKS : OF_EVENTS;
    this.trap =
        new ExceptionTrap(
            calls.get(stage.randomness.nextInt(calls.size())),
            inBackground,
            shard -> isControl(shard) == onControl,
            stage.randomness.nextInt(1 + stage.randomness.nextInt(MAX_SITES_TO_PASS)));
  }

  /** Whether any node has thrown an injected exception, which may fail a request that involves it. */
  public static boolean haveOccurred(List<ClusterNode> nodes) {
    return nodes.stream().anyMatch(node -> node.machine().hasThrown());
  }

  void begin(int durationMs) {
    if (stage.randomness.chance(PERCENT_AT_START) || !node.isRunning()) {
      node.kill();
      node.start();
    }
    process = node.insight();
    node.machine().setTrap(trap, this::onFailure);
    stage.when(
        () -> trap.thrown() != null,
        SEARCH_MS,
        () -> {
          trap.hurry();
          stage.when(() -> trap.thrown() != null, HURRIED_MS, () -> afterSearch(durationMs));
        });
  }

  private void afterSearch(int durationMs) {
    node.machine().removeTrap();
    Throwable thrown = trap.thrown();
    if (thrown == null) {
      end();
    } else {
      story.accept(String.valueOf(thrown.getMessage()));
      stage.after(durationMs, "the operator looks", this::restartIfNeeded);
    }
  }

  private void restartIfNeeded() {
    if (needsRestart) {
      restart();
    }
    stage.when(() -> !isStopping, STOP_LIMIT_MS, this::end);
  }

  /** A server attempts a clean shutdown even after a fatal exception. */
  private void restart() {
    if (isStopping || node.insight() != process) {
      return;
    }
    if (!isOver && node.isReady() && stage.randomness.chance(50)) {
      isStopping = true;
      new ProcessFaults(stage, () -> isStopping = false).stop(node, 1);
    } else {
      node.kill();
      node.start();
    }
  }

  private void end() {
    isOver = true;
    over.run();
  }

  private boolean isControl(SimShard shard) {
    return !node.dataShards().contains(shard);
  }

  /** An exception that does not follow from an injected one still fails the run. */
  private void onFailure(SimShard shard, RuntimeException failure) {
    if (!needsRestart && !isInjected(failure)) {
      throw failure;
    }
    boolean isContained = failure instanceof ContainedException;
    if (!needsRestart) {
      story.accept(isContained ? "contained" : "not contained");
    }
    needsRestart |= !isContained;
    boolean isFatal = isControl(shard) || failure instanceof MetadataNotApplied;
    if (!node.isReady() || (!isContained && (isFatal || isOver))) {
      stage.after(0, "the process stops", this::restart);
    }
  }

  private static boolean isInjected(Throwable failure) {
    return failure instanceof ExceptionTrap.InjectedException
        || (failure.getCause() != null && isInjected(failure.getCause()));
  }
}
