package dev.tidemark.sim;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The cluster and the load of a simulation.
 *
 * @param nodes brokers, 3 or more
 * @param votersApart three more nodes vote; else the seed decides, mostly for the brokers
 * @param partitions of the topic that clients use, 3 or more, each with three replicas at first
 * @param recordsPerSecond what idempotent writers offer, 1 or more
 */
public record Layout(int nodes, boolean votersApart, int partitions, int recordsPerSecond) {
  /** What runs unless something else is asked for. */
  public static final Layout USUAL = new Layout(3, false, 3, 200);

  private static final int VOTERS = 3;

  /** {@code process.roles} of each node. */
  List<String> roles() {
    List<String> roles =
        new ArrayList<>(Collections.nCopies(nodes, votersApart ? "broker" : "broker,controller"));
    roles.addAll(Collections.nCopies(votersApart ? VOTERS : 0, "controller"));
    return roles;
  }

  Layout withVotersApart() {
    return new Layout(nodes, true, partitions, recordsPerSecond);
  }
}
