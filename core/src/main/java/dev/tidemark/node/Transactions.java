package dev.tidemark.node;

import dev.tidemark.api.LeasedRegistry;
import dev.tidemark.api.ServingLease;
import dev.tidemark.api.access.ApiRule;
import dev.tidemark.api.transaction.AddOffsetsToTxnHandler;
import dev.tidemark.api.transaction.AddPartitionsToTxnHandler;
import dev.tidemark.api.transaction.DescribeTransactionsHandler;
import dev.tidemark.api.transaction.EndTxnHandler;
import dev.tidemark.api.transaction.InitProducerIdHandler;
import dev.tidemark.api.transaction.ListTransactionsHandler;
import dev.tidemark.api.transaction.MarkerWriter;
import dev.tidemark.api.transaction.WriteTxnMarkersHandler;
import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.InternalTopicConfig;
import dev.tidemark.config.TransactionConfigs;
import dev.tidemark.env.Shard;
import dev.tidemark.network.HandlerRegistry;
import dev.tidemark.partition.Partitions;
import dev.tidemark.peer.InterBroker;
import dev.tidemark.transaction.MarkerSender;
import dev.tidemark.transaction.ProducerIds;
import dev.tidemark.transaction.TransactionConfig;
import dev.tidemark.transaction.TransactionCoordinator;
import dev.tidemark.transaction.TransactionVerifier;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.ApiKeys;

/** Wires a broker's transaction coordinator and verifier, and registers their handlers. */
final class Transactions {
  /**
   * The extra time that a coordinator gets to abort a timed-out transaction before the transaction
   * is reported as late. The value is Kafka's.
   */
  private static final long LATE_MARGIN_MS = 300_000;

  private final BrokerConfig config;
  private final InterBroker peers;
  private final ProducerIds producerIds;
  private final MarkerWriter markerWriter;
  private final MarkerSender markerSender;
  private final TransactionCoordinator coordinator;
  private final TransactionVerifier verifier;

  Transactions(
      BrokerConfig config,
      InterBroker peers,
      Partitions partitions,
      ProducerIds producerIds,
      MarkerWriter markerWriter) {
    this.config = config;
    this.peers = peers;
    this.producerIds = producerIds;
    this.markerWriter = markerWriter;
    this.markerSender = new MarkerSender(peers, markerWriter::write);
    this.coordinator =
        new TransactionCoordinator(
            peers.nodeId(),
            new TransactionConfig(
                config.get(TransactionConfigs.MAX_TIMEOUT_MS),
                config.get(TransactionConfigs.ID_EXPIRATION_MS),
                config.get(TransactionConfigs.TIMEOUT_CHECK_INTERVAL_MS),
                config.get(TransactionConfigs.EXPIRATION_CHECK_INTERVAL_MS),
                config.get(TransactionConfigs.CONCURRENT_WAIT_MS),
                config.heap().transactionalIdBytes()),
            peers.shard(),
            peers.view(),
            new TransactionCoordinator.Ports(
                index -> partitions.find(Topic.TRANSACTION_STATE_TOPIC_NAME, index),
                partitions.proofs(),
                producerIds,
                markerSender));
    this.verifier = new TransactionVerifier(peers, coordinator);
  }

  TransactionCoordinator coordinator() {
    return coordinator;
  }

  TransactionVerifier verifier() {
    return verifier;
  }

  /**
   * The wall-clock cutoff for late transactions: an open transaction whose last record is older
   * should already have been aborted.
   */
  static long lateBeforeMs(BrokerConfig config, Shard shard) {
    return shard.inApplicationTime().clock().wallMs()
        - config.get(TransactionConfigs.MAX_TIMEOUT_MS)
        - LATE_MARGIN_MS;
  }

  void register(HandlerRegistry registry, ServingLease lease) {
    int offsetsPartitions = InternalTopicConfig.offsets(config.texts()).numPartitions();
    // An idempotent producer needs no coordinator, and so no lease.
    registry.add(
        ApiKeys.INIT_PRODUCER_ID,
        ApiRule.INIT_PRODUCER_ID,
        new InitProducerIdHandler(producerIds, coordinator));
    new LeasedRegistry(registry, lease)
        .coordinatorWrite(
            ApiKeys.ADD_PARTITIONS_TO_TXN,
            ApiRule.ADD_PARTITIONS_TO_TXN,
            new AddPartitionsToTxnHandler(coordinator))
        .coordinatorWrite(
            ApiKeys.ADD_OFFSETS_TO_TXN,
            ApiRule.ADD_OFFSETS_TO_TXN,
            new AddOffsetsToTxnHandler(coordinator, peers.view(), offsetsPartitions))
        .coordinatorWrite(ApiKeys.END_TXN, ApiRule.END_TXN, new EndTxnHandler(coordinator))
        .coordinatorRead(
            ApiKeys.DESCRIBE_TRANSACTIONS,
            ApiRule.DESCRIBE_TRANSACTIONS,
            new DescribeTransactionsHandler(coordinator))
        .coordinatorRead(
            ApiKeys.LIST_TRANSACTIONS,
            ApiRule.LIST_TRANSACTIONS,
            new ListTransactionsHandler(coordinator, peers.shard().background()))
        .leaderWrite(
            ApiKeys.WRITE_TXN_MARKERS,
            ApiRule.WRITE_TXN_MARKERS,
            new WriteTxnMarkersHandler(markerWriter, peers.view(), peers.shard()));
  }

  void stop() {
    coordinator.stop();
    markerSender.stop();
    verifier.stop();
  }
}
