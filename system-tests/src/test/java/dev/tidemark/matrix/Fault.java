package dev.tidemark.matrix;

import java.time.Duration;
import java.util.List;

/**
 * What the applications go through. They must resume after {@link #inject}, before {@link #repair}.
 * The first of the {@code nodes} leads all logs, coordinates all groups and is the first bootstrap
 * server. The last is the active controller, until the faults that end the quorum.
 */
enum Fault {
  KILL("Kill"),
  /** A node loses its links to the other nodes. Clients still reach it. */
  CUT("Cut"),
  /** A node is stopped for maintenance, a second dies, and only the first returns. */
  TWO_FAILURES("Two failures"),
  /** All nodes are killed and started again. */
  RESTART("Restart");

  /** Lets clients learn that the stopped node is gone. */
  private static final Duration MAINTENANCE = Duration.ofSeconds(5);

  /** Longer than the usual request timeout, so that clients ask the last node for metadata. */
  private static final Duration OUTAGE = Duration.ofSeconds(35);

  private final String title;

  Fault(String title) {
    this.title = title;
  }

  void inject(Cluster cluster, List<Integer> nodes, Traffic traffic) throws Exception {
    switch (this) {
      case KILL -> cluster.kill(nodes.getFirst());
      case TWO_FAILURES -> {
        cluster.stop(nodes.getFirst());
        traffic.continueFor(MAINTENANCE);
        cluster.kill(nodes.get(1));
        traffic.continueFor(OUTAGE);
        cluster.start(nodes.getFirst());
      }
      case CUT -> cluster.links().isolate(nodes.getFirst());
      case RESTART -> {
        for (int id : nodes) {
          cluster.kill(id);
        }
        for (int id : nodes) {
          cluster.start(id);
        }
      }
    }
  }

  void repair(Cluster cluster, List<Integer> nodes) throws Exception {
    switch (this) {
      case KILL -> cluster.start(nodes.getFirst());
      case TWO_FAILURES -> cluster.start(nodes.get(1));
      case CUT -> cluster.links().heal();
      case RESTART -> {}
    }
  }

  @Override
  public String toString() {
    return title;
  }
}
