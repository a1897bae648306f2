package dev.tidemark.cli.node;

import dev.tidemark.server.node.BrokerProcess;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;

/**
 * The nodes of this process, which the dashboard of {@code dev} may kill and restart. Thread-safe.
 */
public final class RunningNodes implements DevBrokers {
  private final List<NodeStart> restarts = new ArrayList<>();
  private final Map<Integer, BrokerProcess> running = new TreeMap<>();
  private final Map<Integer, Thread> watchers = new HashMap<>();
  private final CountDownLatch failed = new CountDownLatch(1);
  private final int voters;
  private boolean stopped;

  RunningNodes(List<NodeStart> nodes, List<BrokerProcess> started, int voters) {
    this.voters = voters;
    restarts.addAll(nodes);
    for (int i = 0; i < started.size(); i++) {
      add(i + 1, started.get(i));
    }
  }

  private void add(int id, BrokerProcess broker) {
    running.put(id, broker);
    Thread watcher =
        new Thread(
            () -> {
              try {
                broker.awaitFatalFailure();
                failed.countDown();
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
            },
            "watch");
    watcher.setDaemon(true);
    watcher.start();
    watchers.put(id, watcher);
  }

  public synchronized List<BrokerProcess> all() {
    return List.copyOf(running.values());
  }

  @Override
  public int count() {
    return restarts.size();
  }

  @Override
  public int voters() {
    return voters;
  }

  @Override
  public synchronized Optional<BrokerProcess> running(int id) {
    return Optional.ofNullable(running.get(id));
  }

  @Override
  public synchronized void kill(int id) throws IOException, InterruptedException {
    BrokerProcess broker = running.remove(id);
    if (broker != null && !stopped) {
      restarts.set(id - 1, restarts.get(id - 1).onPortsOf(broker));
      Objects.requireNonNull(watchers.remove(id)).interrupt();
      broker.kill();
    }
  }

  @Override
  public synchronized void restart(int id) throws IOException, InterruptedException {
    if (!running.containsKey(id) && !stopped) {
      add(id, restarts.get(id - 1).start());
    }
  }

  /** Waits until any node fails fatally. */
  void awaitFatalFailure() throws InterruptedException {
    failed.await();
  }

  synchronized void stop() throws IOException, InterruptedException {
    stopped = true;
    ClusterStart.stop(all());
  }
}
