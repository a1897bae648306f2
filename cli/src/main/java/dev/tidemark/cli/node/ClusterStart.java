package dev.tidemark.cli.node;

import dev.tidemark.server.node.BrokerProcess;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Starts the nodes of a process: all of them, or none. */
final class ClusterStart {
  private static final long ABORT_TIMEOUT_MS = 60_000;

  private final List<NodeStart> nodes;
  private final @Nullable EphemeralDirectory tempDir;

  /** Indexed like {@code nodes}; null for a node that has not started. */
  private final List<@Nullable BrokerProcess> started;

  private ClusterStart(List<NodeStart> nodes, @Nullable EphemeralDirectory tempDir) {
    this.nodes = nodes;
    this.tempDir = tempDir;
    this.started = new ArrayList<>(Collections.nCopies(nodes.size(), null));
  }

  /**
   * Starts the nodes in order. Several voters start in parallel, because each waits for a majority.
   * Clients are admitted once all have started. If a node fails to start, the others are shut down.
   *
   * @param voters how many of the first nodes are voters
   */
  static List<BrokerProcess> run(
      List<NodeStart> nodes, int voters, @Nullable EphemeralDirectory tempDir)
      throws IOException, InterruptedException {
    ClusterStart start = new ClusterStart(nodes, tempDir);
    try {
      int parallel = voters > 1 ? voters : 0;
      start.startInParallel(parallel);
      for (int i = parallel; i < nodes.size(); i++) {
        start.throwIfExiting();
        start.started.set(i, nodes.get(i).startWithoutClients());
      }
      start.admitClients();
      return start.running();
    } catch (IOException | InterruptedException | RuntimeException e) {
      start.undo(e);
      throw e;
    }
  }

  /**
   * Stops the brokers in reverse order, since the first may be the only controller. If one fails to
   * stop, the others are still stopped. All brokers finish their controlled shutdown before any of
   * them stops, because a controlled shutdown needs a majority of the controllers.
   */
  static void stop(List<BrokerProcess> brokers) throws IOException, InterruptedException {
    try {
      inReverse(brokers, BrokerProcess::controlledShutdown);
    } finally {
      inReverse(brokers, BrokerProcess::stop);
    }
  }

  private static void inReverse(List<BrokerProcess> brokers, Step step)
      throws IOException, InterruptedException {
    if (!brokers.isEmpty()) {
      int last = brokers.size() - 1;
      try {
        step.run(brokers.get(last));
      } finally {
        inReverse(brokers.subList(0, last), step);
      }
    }
  }

  private void admitClients() throws IOException, InterruptedException {
    for (int i = 0; i < nodes.size(); i++) {
      // A node that fails here stops itself.
      BrokerProcess node = Objects.requireNonNull(started.set(i, null));
      started.set(i, node.admitClients(nodes.size()));
    }
  }

  private List<BrokerProcess> running() {
    return started.stream().filter(Objects::nonNull).map(Objects::requireNonNull).toList();
  }

  private void throwIfExiting() throws InterruptedException {
    if (tempDir != null && tempDir.isExiting()) {
      throw new InterruptedException();
    }
  }

  /** Starts the first {@code count} nodes in parallel. */
  private void startInParallel(int count) throws IOException, InterruptedException {
    throwIfExiting();
    if (count == 0) {
      return;
    }
    ExecutorService threads = Executors.newFixedThreadPool(count);
    CompletionService<Void> starts = new ExecutorCompletionService<>(threads);
    for (int i = 0; i < count; i++) {
      int index = i;
      Future<Void> _ = starts.submit(() -> start(index));
    }
    try {
      for (int i = 0; i < count; i++) {
        Void _ = starts.take().get();
      }
    } catch (ExecutionException e) {
      throw failure(e.getCause());
    } finally {
      threads.shutdownNow(); // after a failure, interrupts the other starts
      boolean _ = threads.awaitTermination(ABORT_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    }
  }

  private @Nullable Void start(int index) throws IOException, InterruptedException {
    started.set(
        index, nodes.get(index).startWithoutClients()); // each thread writes its own element
    return null;
  }

  private static RuntimeException failure(@Nullable Throwable cause)
      throws IOException, InterruptedException {
    if (cause instanceof IOException failure) {
      throw failure;
    }
    if (cause instanceof InterruptedException failure) {
      throw failure;
    }
    return cause instanceof RuntimeException failure ? failure : new IllegalStateException(cause);
  }

  private void undo(Exception cause) {
    try {
      stop(running());
    } catch (IOException | InterruptedException | RuntimeException alsoFailed) {
      cause.addSuppressed(alsoFailed);
    } finally {
      if (tempDir != null) {
        tempDir.delete();
      }
    }
  }

  /** One phase of shutdown. */
  @FunctionalInterface
  private interface Step {
    void run(BrokerProcess broker) throws IOException, InterruptedException;
  }
}
