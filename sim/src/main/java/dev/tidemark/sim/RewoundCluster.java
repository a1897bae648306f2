package dev.tidemark.sim;

import static java.util.Objects.requireNonNull;

import dev.tidemark.logdir.RestoredMarker;
import dev.tidemark.sim.check.IssuedProducerIds;
import dev.tidemark.virtual.SeededRandomness;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.jspecify.annotations.Nullable;

/**
 * Takes a cluster back to an earlier state, twice. Its producers may still run, so it must not
 * issue their ids again.
 */
final class RewoundCluster {
  private static final long YEAR_MS = 365L * 24 * 3_600_000;
  private static final int REWINDS = 2;
  private static final int MAX_ATTEMPTS = 300;
  private static final long RETRY_MS = 100;

  /** How the cluster loses what it has issued. */
  enum Rewind {
    /** {@code restore --config} on every node. */
    OFFLINE_RESTORE,
    /** Snapshots of the volumes, which leave no sign of the restore. */
    VOLUME_SNAPSHOTS,
    /** Empty disks with the old cluster id and addresses, as before an online restore. */
    NEW_CLUSTER
  }

  /** What the wall clocks show. */
  enum Clocks {
    RIGHT,
    AHEAD_BEFORE_THE_BACKUP,
    BEHIND_AFTER_THE_REWIND
  }

  private final SimulatedCluster cluster;
  private final SeededRandomness randomness;
  private final IssuedProducerIds issued;
  private boolean hasTransactions;

  RewoundCluster(long seed, @Nullable Consumer<String> lines) throws IOException {
    this.cluster = new SimulatedCluster(seed, lines);
    this.randomness = cluster.randomness("rewound cluster");
    this.issued = new IssuedProducerIds(cluster.violations);
    cluster.formatted(
        Collections.nCopies(randomness.chance(50) ? 1 : 3, "broker,controller"),
        ClusterNode.SHIPPED_TIMEOUTS);
  }

  /** Returns the broken promises and the nodes' failures. */
  List<String> run() throws IOException {
    return run(
        Rewind.values()[randomness.nextInt(Rewind.values().length)],
        Clocks.values()[randomness.nextInt(Clocks.values().length)]);
  }

  List<String> run(Rewind rewind, Clocks clocks) throws IOException {
    // Without the marker, snapshots take a transactional id's epoch back unnoticed.
    hasTransactions = rewind != Rewind.VOLUME_SNAPSHOTS;
    setClocks(clocks == Clocks.AHEAD_BEFORE_THE_BACKUP ? YEAR_MS : 0);
    serveProducers();
    cluster.all().forEach(node -> node.machine().disk().backUp());
    setClocks(0);
    serveProducers();
    setClocks(clocks == Clocks.BEHIND_AFTER_THE_REWIND ? -YEAR_MS : 0);
    for (int i = 0; i < REWINDS; i++) {
      for (ClusterNode node : cluster.all()) {
        rewind(node, rewind);
      }
      serveProducers();
    }
    List<String> problems = new ArrayList<>(cluster.failures());
    problems.addAll(cluster.violations.all());
    return problems;
  }

  private static void rewind(ClusterNode node, Rewind rewind) throws IOException {
    switch (rewind) {
      case OFFLINE_RESTORE -> {
        node.restoreBackup();
        RestoredMarker.write(node.metadataLogDir());
      }
      case VOLUME_SNAPSHOTS -> node.restoreBackup();
      case NEW_CLUSTER -> node.replaceDisk();
    }
  }

  private void setClocks(long offsetMs) {
    cluster.all().forEach(node -> node.machine().clock().setWallOffsetMs(offsetMs));
  }

  /** Starts the nodes, takes an id from each, and shuts them down. */
  private void serveProducers() {
    cluster.startAll();
    var request = new InitProducerIdRequestData().setTransactionalId(null);
    for (ClusterNode node : cluster.all()) {
      var sent = cluster.send(node.id(), ClusterNode.PORT, ApiKeys.INIT_PRODUCER_ID, 4, request);
      cluster.await("a producer id", () -> !sent.isPending());
      var response = (InitProducerIdResponseData) requireNonNull(sent.response());
      StoryChecks.requireEqual("the error of InitProducerId", response.errorCode(), (short) 0);
      issued.onResponse(request, response);
    }
    if (hasTransactions) {
      startTransactionalProducer();
    }
    cluster.all().forEach(ClusterNode::stop);
    cluster.await("a shutdown", () -> cluster.all().stream().noneMatch(ClusterNode::isRunning));
  }

  private void startTransactionalProducer() {
    var find =
        new FindCoordinatorRequestData()
            .setKey("payments")
            .setKeyType(CoordinatorType.TRANSACTION.id());
    var request =
        new InitProducerIdRequestData()
            .setTransactionalId("payments")
            .setTransactionTimeoutMs(60_000);
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      if (cluster.tryCall(1, ApiKeys.FIND_COORDINATOR, 3, find)
              instanceof FindCoordinatorResponseData found
          && found.errorCode() == 0
          && cluster.tryCall(found.nodeId(), ApiKeys.INIT_PRODUCER_ID, 4, request)
              instanceof InitProducerIdResponseData response
          && response.errorCode() == 0) {
        issued.onNewProducer(request, response);
        return;
      }
      cluster.scheduler.runForMs(RETRY_MS);
    }
    throw new IllegalStateException("The transactional id got no producer id");
  }
}
