package dev.tidemark.sim;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The size of a simulation's cluster and workload.
 *
 * @param nodes the number of brokers, 3 or more, or {@link #DRAWN}
 * @param votersApart whether the controllers are three additional nodes; if false, the seed
 *     decides, and usually chooses combined nodes
 * @param partitions the number of partitions of the main topic, 3 or more, initially with three
 *     replicas each
 * @param recordsPerSecond the rate of the idempotent writers, 1 or more
 */
public record Layout(int nodes, boolean votersApart, int partitions, int recordsPerSecond) {
  /** Leaves the number of brokers to the seed, which usually chooses three. */
  public static final int DRAWN = 0;

  public static final Layout DEFAULT = new Layout(DRAWN, false, 3, 200);

  private static final int VOTERS = 3;

  /** {@code process.roles} of each node. */
  List<String> roles() {
    List<String> roles =
        new ArrayList<>(Collections.nCopies(nodes, votersApart ? "broker" : "broker,controller"));
    roles.addAll(Collections.nCopies(votersApart ? VOTERS : 0, "controller"));
    return roles;
  }

  Layout withNodes(int count) {
    return new Layout(count, votersApart, partitions, recordsPerSecond);
  }

  Layout withVotersApart() {
    return new Layout(nodes, true, partitions, recordsPerSecond);
  }
}
