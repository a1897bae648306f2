package dev.tidemark.testkit;

import dev.tidemark.testkit.spi.EngineNode;
import dev.tidemark.testkit.spi.Interception;
import dev.tidemark.testkit.spi.LinkState;
import dev.tidemark.testkit.spi.ReplicationHold;
import dev.tidemark.testkit.spi.RequestFault;
import dev.tidemark.testkit.spi.WithContent;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * The faults, clock offset and histories that a test has set up. Applies them to each node, and
 * again when a node restarts.
 */
final class Disruptions {
  private final ClusterNodes nodes;
  private final List<RequestFault> faults = new ArrayList<>();
  private final List<ReplicationHold> holds = new ArrayList<>();
  private final List<History> histories = new ArrayList<>();
  private final Map<Integer, Map<Integer, LinkState>> links = new TreeMap<>();
  private final Map<Integer, LinkState> clients = new TreeMap<>();
  private final Map<Integer, Long> appliedAheadMs = new TreeMap<>();
  private final List<MarkerHold> markerHolds = new ArrayList<>();
  private long aheadMs;

  Disruptions(ClusterNodes nodes) {
    this.nodes = nodes;
  }

  void add(RequestFault fault) throws IOException, InterruptedException {
    faults.removeIf(one -> one.left().get() == 0);
    faults.add(fault);
    applyFaults();
  }

  void add(ReplicationHold hold) throws IOException, InterruptedException {
    holds.add(hold);
    applyFaults();
  }

  void add(History history) throws IOException, InterruptedException {
    histories.add(history);
    applyFaults();
  }

  void remove(RequestFault fault) throws IOException, InterruptedException {
    fault.left().set(0);
    if (faults.remove(fault)) {
      applyFaults();
    }
  }

  void remove(ReplicationHold hold) throws IOException, InterruptedException {
    holds.remove(hold);
    applyFaults();
  }

  void remove(History history) throws IOException, InterruptedException {
    histories.remove(history);
    applyFaults();
  }

  void holdMarkers(MarkerHold hold) throws IOException, InterruptedException {
    hold.start(nodes.brokers());
    markerHolds.add(hold);
    applyFaults();
  }

  void releaseMarkers(MarkerHold hold) throws IOException, InterruptedException {
    hold.end();
    markerHolds.remove(hold);
    applyFaults();
  }

  void countHeldMarkers() throws IOException {
    for (MarkerHold hold : markerHolds) {
      int _ = hold.count();
    }
  }

  boolean holdsMarkers(Member broker) {
    return markerHolds.stream().anyMatch(hold -> hold.holds(broker));
  }

  long aheadMs() {
    return aheadMs;
  }

  void endHistories() throws IOException, InterruptedException {
    histories.clear();
    applyFaults();
  }

  private void applyFaults() throws IOException, InterruptedException {
    for (Member broker : nodes.brokers()) {
      EngineNode node = broker.awake();
      if (node != null) {
        node.intercept(interception());
        node.holdMarkers(holdsMarkers(broker));
      }
    }
  }

  private Interception interception() {
    return new Interception(
        List.copyOf(faults),
        List.copyOf(holds),
        histories.stream().<Consumer<WithContent<Write>>>map(history -> history::add).toList());
  }

  /** Sets the state of the link between two nodes, in both directions. */
  void link(Member one, Member other, LinkState state) throws IOException, InterruptedException {
    setOutgoing(one, other.port(), state);
    setOutgoing(other, one.port(), state);
    controllerLink(one, other, state);
  }

  /** Sets the state of the link for the controller listeners only. */
  void controllerLink(Member one, Member other, LinkState state)
      throws IOException, InterruptedException {
    if (other.controllerPort() != 0) {
      setOutgoing(one, other.controllerPort(), state);
    }
    if (one.controllerPort() != 0) {
      setOutgoing(other, one.controllerPort(), state);
    }
  }

  boolean areLinksBetweenNodesSound() {
    return links.values().stream()
        .flatMap(byPort -> byPort.values().stream())
        .allMatch(LinkState.SOUND::equals);
  }

  private void setOutgoing(Member from, int port, LinkState state)
      throws IOException, InterruptedException {
    links.computeIfAbsent(from.id(), id -> new TreeMap<>()).put(port, state);
    EngineNode node = from.awake();
    if (node != null) {
      node.links(Set.of(port), state);
    }
  }

  void clients(Member broker, LinkState state) throws IOException, InterruptedException {
    clients.put(broker.id(), state);
    EngineNode node = broker.awake();
    if (node != null) {
      node.clientLinks(state);
    }
  }

  void advance(long ms) throws IOException, InterruptedException {
    aheadMs += ms;
    for (Member broker : nodes.brokers()) {
      applyTime(broker);
    }
  }

  /** Undoes {@link #advance}. All brokers must be running. */
  void resetTime() {
    aheadMs = 0;
    appliedAheadMs.clear();
    for (Member broker : nodes.brokers()) {
      EngineNode node = broker.node();
      if (node != null) {
        node.resetTime();
      }
    }
  }

  private void applyTime(Member broker) throws IOException, InterruptedException {
    EngineNode node = broker.awake();
    long missedMs = aheadMs - appliedAheadMs.getOrDefault(broker.id(), 0L);
    if (node != null && missedMs > 0) {
      appliedAheadMs.put(broker.id(), aheadMs);
      node.advanceTime(missedMs);
    }
  }

  /** Applies the current faults, histories and clock offset to a node that has just started. */
  void onStarted(Member broker) throws IOException, InterruptedException {
    appliedAheadMs.remove(broker.id());
    // End the marker holds on this broker. It may have sent markers during startup, so holding it
    // again would be a race.
    markerHolds.forEach(hold -> hold.endOn(broker));
    applyTo(broker);
  }

  /** Applies the changes that a node may have missed while it was frozen. */
  void applyTo(Member broker) throws IOException, InterruptedException {
    EngineNode node = broker.awake();
    if (node == null) {
      return;
    }
    for (Map.Entry<Integer, LinkState> link :
        links.getOrDefault(broker.id(), Map.of()).entrySet()) {
      node.links(Set.of(link.getKey()), link.getValue());
    }
    if (broker.isBroker()) {
      node.intercept(interception());
      node.holdMarkers(holdsMarkers(broker));
      node.clientLinks(clients.getOrDefault(broker.id(), LinkState.SOUND));
      applyTime(broker);
    }
  }

  /** Ends all faults. Histories and the clock offset stay. */
  void heal() throws IOException, InterruptedException {
    nodes.all().forEach(Member::wake);
    for (RequestFault fault : faults) {
      fault.left().set(0);
    }
    faults.clear();
    holds.clear();
    for (MarkerHold hold : markerHolds) {
      hold.end();
    }
    markerHolds.clear();
    applyFaults();
    for (Member node : nodes.all()) {
      EngineNode running = node.node();
      if (running != null) {
        running.links(links.getOrDefault(node.id(), Map.of()).keySet(), LinkState.SOUND);
        running.clientLinks(LinkState.SOUND);
        running.holdReplication(false);
      }
    }
    links.clear();
    clients.clear();
    for (Member broker : nodes.brokers()) {
      applyTime(broker); // a frozen broker may have missed an advance
    }
  }
}
