package dev.tidemark.testkit;

import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Inspects transactions and injects faults into them. Thread-safe.
 *
 * <pre>{@code
 * try (Fault held = cluster.transactions().holdMarkers()) {
 *   producer.commitTransaction(); // decided, but no marker is written yet
 *   cluster.kill(cluster.transactions().coordinator("shop"));
 * }
 * cluster.transactions().await("shop", "CompleteCommit");
 * }</pre>
 */
public final class Transactions {
  private static final String STATE_TOPIC = "__transaction_state";
  private static final List<String> STATES =
      List.of(
          "Empty",
          "Ongoing",
          "PrepareCommit",
          "PrepareAbort",
          "CompleteCommit",
          "CompleteAbort",
          "Dead");

  private final TidemarkCluster cluster;
  private final ClusterNodes nodes;
  private final ClusterView view;
  private final Disruptions disruptions;

  private record Coordinated(int broker, String state) {}

  Transactions(
      TidemarkCluster cluster, ClusterNodes nodes, ClusterView view, Disruptions disruptions) {
    this.cluster = cluster;
    this.nodes = nodes;
    this.view = view;
    this.disruptions = disruptions;
  }

  /** Waits until a running broker coordinates a transactional id; returns the broker's id. */
  public int coordinator(String transactionalId) {
    return awaitCoordinator(transactionalId).broker;
  }

  /**
   * Returns the state of a transactional id, as Kafka names it: {@code Empty}, {@code Ongoing},
   * {@code PrepareCommit}, {@code PrepareAbort}, {@code CompleteCommit}, {@code CompleteAbort}, or
   * {@code Dead} for an unknown id. Waits for a coordinator.
   */
  public String state(String transactionalId) {
    return awaitCoordinator(transactionalId).state;
  }

  /**
   * Waits until the transactional id is in the given {@link #state}.
   *
   * @throws AssertionError on timeout, with the last state
   */
  public void await(String transactionalId, String state) {
    if (!STATES.contains(state)) {
      throw new IllegalArgumentException(
          "'%s' is not a transaction state; use one of %s".formatted(state, STATES));
    }
    String _ =
        cluster.waitFor(
            () -> state(transactionalId), state::equals, transactionalId + " to be " + state);
  }

  private Coordinated awaitCoordinator(String id) {
    if (id.isEmpty()) {
      throw new IllegalArgumentException("the transactional id is empty; give the producer's");
    }
    return cluster
        .waitFor(
            () -> cluster.call(() -> find(id)),
            Optional::isPresent,
            "the transaction coordinator of " + id,
            none -> "no running broker leads its partition of " + STATE_TOPIC)
        .orElseThrow();
  }

  private Optional<Coordinated> find(String id) throws IOException, InterruptedException {
    int partitions = view.partitionCount(STATE_TOPIC);
    if (partitions == 0) {
      nodes.any().findCoordinator(id, true);
      return Optional.empty();
    }
    // Map the id to its partition as Kafka does. Querying every broker instead could find a deposed
    // coordinator.
    int partition = id.hashCode() == Integer.MIN_VALUE ? 0 : Math.abs(id.hashCode() % partitions);
    int leader = leader(partition);
    String state =
        leader == PartitionState.NOBODY ? null : cluster.node(leader).transactionState(id);
    return state == null ? Optional.empty() : Optional.of(new Coordinated(leader, state));
  }

  private int leader(int partition) throws IOException, InterruptedException {
    return view.partition(STATE_TOPIC, partition)
        .map(PartitionState::leader)
        .orElse(PartitionState.NOBODY);
  }

  /**
   * Acts like a successor's {@code initTransactions()}: aborts the open transaction and bumps the
   * epoch, so the brokers permanently reject the current producer. Markers must not be held.
   *
   * @throws IllegalArgumentException if no producer has initialized the id
   */
  public void fence(String transactionalId) {
    if (state(transactionalId).equals("Dead")) {
      throw new IllegalArgumentException(
          "transactional id %s is unknown; call initTransactions() first"
              .formatted(transactionalId));
    }
    String _ =
        cluster.waitFor(
            () -> {
              int coordinator = coordinator(transactionalId);
              return cluster.call(() -> cluster.node(coordinator).initProducerId(transactionalId));
            },
            "NONE"::equals,
            "a new producer epoch of " + transactionalId);
  }

  /** Fences the transactional ids that this client was the last to initialize. */
  void fenceClient(String clientId) {
    nodes
        .transactionalClients()
        .forEach((id, client) -> {
          if (client.equals(clientId) && !state(id).equals("Dead")) {
            fence(id);
          }
        });
  }

  /**
   * Keeps coordinators from sending markers until the fault is closed. The producer's commit or
   * abort call returns, but the transaction stays in PrepareCommit or PrepareAbort. So {@code
   * read_committed} consumers stop at the transaction's first record, and the producer's next
   * transaction waits. The hold also applies to a broker that takes over as coordinator, but not to
   * a broker that has restarted. {@link Fault#times} counts the held transactions.
   */
  public Fault holdMarkers() {
    MarkerHold hold = new MarkerHold();
    cluster.run(() -> disruptions.holdMarkers(hold));
    return new Fault(
        cluster,
        "a transaction's markers are held",
        () -> cluster.call(hold::count),
        () -> cluster.run(() -> disruptions.releaseMarkers(hold)));
  }

  /**
   * Waits for the markers of all transactions decided so far, unless they are held. A commit
   * returns before its markers are written, so an assertion right after it would otherwise race
   * with them.
   */
  void awaitMarkers() {
    Set<String> pending = new TreeSet<>(awaitPrepared());
    Set<String> _ =
        cluster.waitFor(
            () -> {
              pending.retainAll(awaitPrepared());
              return pending;
            },
            Set::isEmpty,
            "transaction markers",
            ids -> "they are missing for " + ids);
  }

  private Set<String> awaitPrepared() {
    return cluster
        .waitFor(
            () -> cluster.call(this::preparedAndNotHeld),
            Optional::isPresent,
            "the transaction coordinators",
            none -> "a partition of " + STATE_TOPIC + " has no leader or is loading")
        .orElseThrow();
  }

  /**
   * The ids of the prepared transactions whose markers are not held. Returns an empty Optional
   * while any coordinator is missing or loading.
   */
  private Optional<Set<String>> preparedAndNotHeld() throws IOException, InterruptedException {
    Set<String> all = new HashSet<>();
    int partitions = view.partitionCount(STATE_TOPIC);
    for (int partition = 0; partition < partitions; partition++) {
      int leader = leader(partition);
      Set<String> ids =
          leader == PartitionState.NOBODY ? null : cluster.node(leader).preparedTransactions();
      if (ids == null) {
        return Optional.empty();
      }
      if (!disruptions.holdsMarkers(nodes.broker(leader))) {
        all.addAll(ids);
      }
    }
    return Optional.of(all);
  }
}
