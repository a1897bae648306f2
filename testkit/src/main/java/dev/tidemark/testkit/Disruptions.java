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

/** The faults, clock offset and histories that a test has set up. Applies them to each node, and again when a node restarts. */
final class Disruptions {
  private final ClusterNodes nodes;
  private final List<RequestFault> faults = new ArrayList<>();
  private final List<ReplicationHold> holds = new ArrayList<>();
  private final List<History> histories = new ArrayList<>();
  private final Map<Integer, Map<Integer, LinkState>> links = new TreeMap<>();
  private final Map<Integer, LinkState> clients = new TreeMap<>();
  private final Map<Integer, Long> toldMs = new TreeMap<>();
  private final List<MarkerHold> markerHolds = new ArrayList<>();
  private long aheadMs;

  Disruptions(ClusterNodes nodes) {
    this.nodes = nodes;
  }

  void begin(RequestFault fault) throws IOException, InterruptedException {
    faults.removeIf(one -> one.left().get() == 0);
    faults.add(fault);
    tellFaults();
  }

  void begin(ReplicationHold hold) throws IOException, InterruptedException {
    holds.add(hold);
    tellFaults();
  }

  void begin(History history) throws IOException, InterruptedException {
    histories.add(history);
    tellFaults();
  }

  void end(RequestFault fault) throws IOException, InterruptedException {
    fault.left().set(0);
    if (faults.remove(fault)) {
      tellFaults();
    }
  }

  void end(ReplicationHold hold) throws IOException, InterruptedException {
    holds.remove(hold);
    tellFaults();
  }

  void end(History history) throws IOException, InterruptedException {
    histories.remove(history);
    tellFaults();
  }

  void holdMarkers(MarkerHold hold) throws IOException, InterruptedException {
    hold.begin(nodes.brokers());
    markerHolds.add(hold);
    tellFaults();
  }

  void releaseMarkers(MarkerHold hold) throws IOException, InterruptedException {
    hold.end();
    markerHolds.remove(hold);
    tellFaults();
  }

  void countHeldMarkers() throws IOException {
    for (MarkerHold hold : markerHolds) {
      int unused = hold.count();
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
    tellFaults();
  }

  private void tellFaults() throws IOException, InterruptedException {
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
    calls(one, other.port(), state);
    calls(other, one.port(), state);
    controllerLink(one, other, state);
  }

  /** Sets the state of the link for the controller listeners only. */
  void controllerLink(Member one, Member other, LinkState state)
      throws IOException, InterruptedException {
    if (other.controllerPort() != 0) {
      calls(one, other.controllerPort(), state);
    }
    if (one.controllerPort() != 0) {
      calls(other, one.controllerPort(), state);
    }
  }

  private void calls(Member from, int port, LinkState state)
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
      tellTime(broker);
    }
  }

  /** Undoes {@link #advance}. All brokers must be running. */
  void resetTime() {
    aheadMs = 0;
    toldMs.clear();
    for (Member broker : nodes.brokers()) {
      EngineNode node = broker.node();
      if (node != null) {
        node.resetTime();
      }
    }
  }

  private void tellTime(Member broker) throws IOException, InterruptedException {
    EngineNode node = broker.awake();
    long missedMs = aheadMs - toldMs.getOrDefault(broker.id(), 0L);
    if (node != null && missedMs > 0) {
      toldMs.put(broker.id(), aheadMs);
      node.advanceTime(missedMs);
    }
  }

  /** Applies everything to a node that has just started. */
  void tellAnew(Member broker) throws IOException, InterruptedException {
    toldMs.remove(broker.id());
    // It may have sent markers while it started, so a renewed hold would be a race.
    markerHolds.forEach(hold -> hold.endOn(broker));
    tell(broker);
  }

  /** Applies the changes that a node may have missed while it was frozen. */
  void tell(Member broker) throws IOException, InterruptedException {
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
      tellTime(broker);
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
    tellFaults();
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
      tellTime(broker); // a frozen broker may have missed an advance
    }
  }
}
