package dev.tidemark.transaction;

import dev.tidemark.peer.BrokerQueues;
import dev.tidemark.peer.InterBroker;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTransaction;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AddPartitionsToTxnResponse;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;

/**
 * Before the first transactional write to a partition, verifies with the producer's coordinator
 * that the partition is in the transaction (KIP-890). Otherwise the partition might never get the
 * transaction's marker. Owned by the data shard.
 */
public final class TransactionVerifier implements WriteVerifier {
  private static final short REQUEST_VERSION = 5;

  /** How a write is checked, which depends on the client's request version. */
  public enum Mode {
    /** Verify, for a client that does not know TRANSACTION_ABORTABLE. */
    VERIFY_LEGACY,
    VERIFY,
    /** Transaction version 2: the write itself adds the partition. */
    ADD;

    public static Mode ofProduce(short version) {
      return version >= 12 ? ADD : version == 11 ? VERIFY : VERIFY_LEGACY;
    }

    public static Mode ofTxnOffsetCommit(int version) {
      return version >= 5 ? ADD : version == 4 ? VERIFY : VERIFY_LEGACY;
    }
  }

  private record Query(
      AddPartitionsToTxnTransaction transaction, Consumer<Map<TopicPartition, Errors>> done) {}

  private final InterBroker peers;
  private final TransactionCoordinator local;
  private final BrokerQueues<Query> queues;

  public TransactionVerifier(InterBroker peers, TransactionCoordinator local) {
    this.peers = peers;
    this.local = local;
    this.queues = new BrokerQueues<>(peers, "transactions", new Requests());
  }

  @Override
  public void verify(
      String transactionalId,
      long producerId,
      short producerEpoch,
      Collection<TopicPartition> partitions,
      Mode mode,
      Consumer<Function<TopicPartition, Errors>> done) {
    AddPartitionsToTxnTransaction transaction =
        new AddPartitionsToTxnTransaction()
            .setTransactionalId(transactionalId)
            .setProducerId(producerId)
            .setProducerEpoch(producerEpoch)
            .setVerifyOnly(mode != Mode.ADD);
    TopicPartitions.byTopic(partitions)
        .forEach((topic, indexes) ->
            transaction
                .topics()
                .add(new AddPartitionsToTxnTopic().setName(topic).setPartitions(indexes)));
    Consumer<Map<TopicPartition, Errors>> later =
        results ->
            peers
                .shard()
                .execute(() -> done.accept(partition -> forClient(results.get(partition), mode)));
    PartitionRegistration state = statePartitionOf(transactionalId);
    if (state != null && state.leader == peers.nodeId()) {
      local.addPartitions(transaction, true, later);
    } else if (state != null && state.hasLeader()) {
      new ConcurrentRetry(
              peers.shard(),
              local.concurrentWaitMs(),
              // Kafka's collections link their elements, so each attempt needs its own copy.
              results -> queues.add(state, new Query(transaction.duplicate(), results)),
              later)
          .send();
    } else {
      later.accept(Map.of());
    }
  }

  private @Nullable PartitionRegistration statePartitionOf(String transactionalId) {
    MetadataImage image = peers.view().image();
    int index = StatePartitions.indexOf(image, transactionalId);
    return TopicPartitions.find(
        image, new TopicPartition(Topic.TRANSACTION_STATE_TOPIC_NAME, index));
  }

  /**
   * Maps the coordinator's error to the error for the client. As in Kafka, an unavailable
   * coordinator becomes NOT_ENOUGH_REPLICAS, because every producer retries that error.
   */
  private static Errors forClient(@Nullable Errors error, Mode mode) {
    if (error == null) {
      return Errors.NOT_ENOUGH_REPLICAS;
    }
    return switch (error) {
      case PRODUCER_FENCED -> Errors.INVALID_PRODUCER_EPOCH;
      case TRANSACTION_ABORTABLE -> mode == Mode.VERIFY_LEGACY ? Errors.INVALID_TXN_STATE : error;
      case CONCURRENT_TRANSACTIONS -> mode == Mode.ADD ? error : Errors.NOT_ENOUGH_REPLICAS;
      case NONE, INVALID_PRODUCER_ID_MAPPING, INVALID_REQUEST, UNKNOWN_TOPIC_OR_PARTITION -> error;
      default -> Errors.NOT_ENOUGH_REPLICAS;
    };
  }

  public void stop() {
    queues.stop();
  }

  private static final class Requests implements BrokerQueues.Codec<Query> {
    @Override
    public String key(Query query) {
      return query.transaction().transactionalId();
    }

    @Override
    public short version(ApiKeys api) {
      return REQUEST_VERSION;
    }

    @Override
    public ApiMessage request(List<Query> batch) {
      AddPartitionsToTxnRequestData request = new AddPartitionsToTxnRequestData();
      batch.forEach(query -> request.transactions().add(query.transaction()));
      return request;
    }

    @Override
    public void onResponse(List<Query> batch, @Nullable ApiMessage response) {
      for (Query query : batch) {
        AddPartitionsToTxnResult result =
            response instanceof AddPartitionsToTxnResponseData data
                ? data.resultsByTransaction().find(key(query))
                : null;
        query
            .done()
            .accept(
                result == null
                    ? Map.of()
                    : AddPartitionsToTxnResponse.errorsForTransaction(result.topicResults()));
      }
    }
  }
}
