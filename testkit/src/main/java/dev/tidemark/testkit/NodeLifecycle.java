package dev.tidemark.testkit;

import dev.tidemark.testkit.spi.EngineNode;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Starts, kills and wakes nodes, and reapplies the test's faults to them. Needs the cluster's lock.
 */
final class NodeLifecycle {
  private final ClusterNodes nodes;
  private final Disruptions disruptions;

  NodeLifecycle(ClusterNodes nodes, Disruptions disruptions) {
    this.nodes = nodes;
    this.disruptions = disruptions;
  }

  private Member running(int id) {
    Member member = nodes.member(id);
    if (!member.isRunning()) {
      throw new IllegalStateException(
          "%s is not running; start(%d) starts it".formatted(member.name(), id));
    }
    return member;
  }

  /** Returns a running node that is about to stop, after counting the held markers. */
  Member beforeStop(int id) throws IOException {
    disruptions.countHeldMarkers();
    return running(id);
  }

  EngineNode awake(int id) {
    Member member = running(id);
    EngineNode node = member.awake();
    if (node == null) {
      throw new IllegalStateException(
          "%s is frozen; wake(%d) wakes it".formatted(member.name(), id));
    }
    return node;
  }

  void kill(int id) throws IOException, InterruptedException {
    Member victim = beforeStop(id);
    victim.kill();
    for (Member other : nodes.brokers()) {
      EngineNode node = other.awake();
      if (node != null) {
        node.dropHeldFrom(victim.port());
      }
    }
  }

  void start(IntStream ids) throws IOException, InterruptedException {
    List<Member> members = ids.distinct().mapToObj(nodes::member).toList();
    for (Member member : members) {
      if (member.isRunning()) {
        throw new IllegalStateException(member.name() + " is already running");
      }
    }
    nodes.start(members);
    onStarted(members);
  }

  void startStopped() throws IOException, InterruptedException {
    onStarted(nodes.startStopped());
  }

  int addBroker() throws IOException, InterruptedException {
    Member added = nodes.addBroker();
    disruptions.onStarted(added);
    return added.id();
  }

  private void onStarted(List<Member> started) throws IOException, InterruptedException {
    for (Member member : started) {
      disruptions.onStarted(member);
    }
  }

  void wake(int id) throws IOException, InterruptedException {
    running(id).wake();
    disruptions.applyTo(running(id));
  }
}
