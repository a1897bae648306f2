package dev.tidemark.testkit;

import dev.tidemark.testkit.spi.EngineNode;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The state of one {@link Transactions#holdMarkers} call. Needs the cluster's lock. */
final class MarkerHold {
  private final Set<Member> brokers = new HashSet<>();

  /**
   * The transactional ids seen held so far. Each has at most one held transaction, since its next
   * transaction cannot start.
   */
  private final Set<String> heldIds = new HashSet<>();

  void start(List<Member> all) {
    brokers.addAll(all);
  }

  boolean holds(Member broker) {
    return brokers.contains(broker);
  }

  void endOn(Member broker) {
    brokers.remove(broker);
  }

  void end() throws IOException {
    int _ = count();
    brokers.clear();
  }

  /**
   * Counts the transactions held so far. Only a running coordinator can list them, so also call
   * this before a broker stops.
   */
  int count() throws IOException {
    for (Member broker : brokers) {
      EngineNode node = broker.awake();
      Set<String> prepared = node == null ? null : node.preparedTransactions();
      if (prepared != null) {
        heldIds.addAll(prepared);
      }
    }
    return heldIds.size();
  }
}
