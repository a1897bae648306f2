package dev.tidemark.sim;

import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.sim.check.TransactionHistory;
import dev.tidemark.sim.fault.Emphasis;
import dev.tidemark.sim.load.TransactionWorkload;
import dev.tidemark.virtual.SeededRandomness;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.UpdateFeaturesResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The seed's choices for a run with transactions.
 *
 * @param compacted whether the cleaner compacts the clients' topic and the transaction state topic
 * @param deletesRecords whether DeleteRecords is used on one partition of the clients' topic
 * @param version2 whether the cluster stays at {@code transaction.version} 2
 * @param producerExpirationMs {@code producer.id.expiration.ms}; 0 for the default
 * @param idExpirationMs {@code transactional.id.expiration.ms}; 0 for the default
 */
record TransactionSetup(
    boolean compacted,
    boolean deletesRecords,
    boolean version2,
    int producerExpirationMs,
    int idExpirationMs) {
  private static final int PERCENT_OF_RUNS = 35;
  private static final int PERCENT_COMPACTED = 35;
  private static final int PERCENT_DELETING = 35;
  private static final int PERCENT_VERSION_2 = 75;
  private static final int PERCENT_EXPIRING = 50;
  private static final int MIN_EXPIRATION_MS = 300;
  private static final int MAX_EXPIRATION_MS = 3_000;
  private static final int STATE_PARTITIONS = 2;
  private static final int REPLICAS = 3;
  private static final int MAX_DELETE_RETENTION_MS = 10_000;
  private static final String SHORT_SEGMENT_BYTES = "2000";

  /** Draws the setup, or returns null for a run without transactions. */
  static @Nullable TransactionSetup draw(
      SeededRandomness randomness, boolean hasDefaults, Emphasis emphasis) {
    boolean isEmphasized = emphasis == Emphasis.EXCEPTIONS || emphasis == Emphasis.FAILOVERS;
    if (!randomness.chance(isEmphasized ? 2 * PERCENT_OF_RUNS : PERCENT_OF_RUNS)) {
      return null;
    }
    return new TransactionSetup(
        randomness.chance(PERCENT_COMPACTED),
        randomness.fork("deleting").chance(PERCENT_DELETING),
        randomness.chance(PERCENT_VERSION_2),
        // A producer must also be able to expire during a quick restart.
        hasDefaults ? 0 : drawExpirationMs(randomness) / (randomness.chance(50) ? 1 : 100),
        hasDefaults ? 0 : drawExpirationMs(randomness));
  }

  private static int drawExpirationMs(SeededRandomness randomness) {
    return randomness.chance(PERCENT_EXPIRING)
        ? MIN_EXPIRATION_MS + randomness.nextInt(MAX_EXPIRATION_MS - MIN_EXPIRATION_MS)
        : 0;
  }

  boolean expiresProducers() {
    return producerExpirationMs > 0;
  }

  /** Additions to the nodes' {@code server.properties}. */
  Map<String, String> nodeConfigs() {
    Map<String, String> nodeConfigs = new TreeMap<>();
    nodeConfigs.put("transaction.state.log.num.partitions", String.valueOf(STATE_PARTITIONS));
    nodeConfigs.put("transaction.abort.timed.out.transaction.cleanup.interval.ms", "500");
    nodeConfigs.put("log.cleaner.backoff.ms", "2000");
    if (expiresProducers()) {
      nodeConfigs.put("producer.id.expiration.ms", String.valueOf(producerExpirationMs));
    }
    if (idExpirationMs > 0) {
      nodeConfigs.put("transactional.id.expiration.ms", String.valueOf(idExpirationMs));
      nodeConfigs.put("transaction.remove.expired.transaction.cleanup.interval.ms", "500");
    }
    return nodeConfigs;
  }

  /** Creates the topics and starts the clients. */
  TransactionWorkload start(
      SimulatedCluster cluster, RunParameters parameters, TransactionHistory history) {
    Map<String, String> configs = new TreeMap<>(parameters.topicConfigs());
    if (compacted) {
      configs.put("cleanup.policy", "compact");
      configs.put("internal.segment.bytes", SHORT_SEGMENT_BYTES);
      configs.put("min.cleanable.dirty.ratio", "0.2");
      configs.put(
          "delete.retention.ms",
          String.valueOf(cluster.randomness("markers").nextInt(MAX_DELETE_RETENTION_MS)));
      require(
          cluster.create(
              1, Topic.TRANSACTION_STATE_TOPIC_NAME, STATE_PARTITIONS, REPLICAS, configs));
    }
    if (compacted && deletesRecords) {
      configs.put("cleanup.policy", "compact,delete");
    }
    if (cluster.randomness("ledger").chance(Simulation.PERCENT_QUORUM)) {
      configs.put(CommitConfig.SLACK, "1");
    }
    require(
        cluster.create(
            1, TransactionHistory.TOPIC, TransactionHistory.PARTITIONS, REPLICAS, configs));
    if (!version2) {
      downgrade(cluster, cluster.randomness("transaction.version").nextInt(2));
    }
    TransactionWorkload clients = new TransactionWorkload(cluster, history, version2);
    if (deletesRecords) {
      clients.deleteRecords(cluster);
    }
    if (expiresProducers()) {
      clients.expectExpiry();
    }
    if (idExpirationMs > 0) {
      history.expectIdExpiry();
    }
    return clients;
  }

  private static void downgrade(SimulatedCluster cluster, int level) {
    var request = AdminRequests.downgrade("transaction.version", level);
    var response =
        cluster.call(1, ApiKeys.UPDATE_FEATURES, 2, request, UpdateFeaturesResponseData.class);
    require(Errors.forCode(response.errorCode()));
  }

  private static void require(Errors error) {
    if (error != Errors.NONE) {
      throw new IllegalStateException("the setup for transactions failed with " + error);
    }
  }
}
