package dev.tidemark.server.survey;

import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.monitor.ReplicationSnapshot;
import dev.tidemark.protocol.field.FilteredField;
import dev.tidemark.server.contract.PartitionFacts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData.TopicRequest;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;

/**
 * A transaction that is open in a partition although no coordinator will end it. It holds the last
 * stable offset at {@code startOffset} indefinitely.
 */
public record HangingTransaction(
    String topic,
    int partition,
    long startOffset,
    long producerId,
    short producerEpoch,
    int coordinatorEpoch) {
  private static final List<String> UNFINISHED =
      List.of("Ongoing", "PrepareCommit", "PrepareAbort");

  public TopicPartition topicPartition() {
    return new TopicPartition(topic, partition);
  }

  /**
   * Finds hanging transactions without waiting for a timeout. A coordinator tracks a partition from
   * before the transaction's first record until after its marker. So this lists the open
   * transactions, drops those that a coordinator tracks, and keeps those that are still open
   * afterwards.
   *
   * @throws IOException if a leader or coordinator does not respond, or ACLs hide topics or
   *     transactions
   */
  public static List<HangingTransaction> findAll(ClusterCalls calls, Survey survey)
      throws IOException {
    List<HangingTransaction> suspects = open(calls, survey);
    if (suspects.isEmpty()) {
      return suspects;
    }
    // Hidden topics would make the result wrong: DescribeTransactions omits them, and if
    // __transaction_state is hidden the coordinators cannot be found.
    Set<String> visible = survey.topicConfigs().keySet();
    if (survey.hidesTopics()
        && !(visible.contains(Topic.TRANSACTION_STATE_TOPIC_NAME)
            && suspects.stream().allMatch(one -> visible.contains(one.topic())))) {
      throw new IOException(HiddenTopics.CAUSE + "; " + HiddenTopics.REMEDY);
    }
    Map<Integer, Integer> coordinatorEpochs = coordinatorEpochs(survey.partitions());
    for (Node broker : survey.brokers()) {
      if (leadsTransactionState(survey, broker)) {
        if (survey.unresponsive().containsKey(broker.id())) {
          throw new IOException("broker " + broker.id() + ", a coordinator, does not respond");
        }
        removeKnown(calls, broker, suspects);
      }
    }
    var after = calls.partitions(List.of(Topic.TRANSACTION_STATE_TOPIC_NAME));
    if (!coordinatorEpochs(after).equals(coordinatorEpochs)) {
      throw new IOException("a transaction coordinator has just moved; try again");
    }
    if (!suspects.isEmpty()) {
      suspects.retainAll(open(calls, survey));
    }
    return suspects;
  }

  private static boolean leadsTransactionState(Survey survey, Node broker) {
    return survey.partitions().entrySet().stream()
        .anyMatch(
            one -> isTransactionState(one.getKey()) && one.getValue().leader() == broker.id());
  }

  private static boolean isTransactionState(TopicPartition partition) {
    return partition.topic().equals(Topic.TRANSACTION_STATE_TOPIC_NAME);
  }

  private static Map<Integer, Integer> coordinatorEpochs(
      Map<TopicPartition, PartitionFacts> partitions) throws IOException {
    Map<Integer, Integer> epochs = new HashMap<>();
    for (Map.Entry<TopicPartition, PartitionFacts> one : partitions.entrySet()) {
      if (isTransactionState(one.getKey())) {
        if (one.getValue().leader() < 0) {
          throw new IOException(one.getKey() + " has no leader");
        }
        epochs.put(one.getKey().partition(), one.getValue().leaderEpoch());
      }
    }
    return epochs;
  }

  /** All open transactions in the partitions whose last stable offset lagged in the survey. */
  private static List<HangingTransaction> open(ClusterCalls calls, Survey survey)
      throws IOException {
    List<HangingTransaction> open = new ArrayList<>();
    for (ReplicationSnapshot snapshot : survey.snapshots()) {
      Map<String, TopicRequest> topics = new TreeMap<>();
      for (ReplicaStatus replica : snapshot.replicas()) {
        // The source's coordinators end the transactions in a mirror.
        if (replica.leader() != null
            && replica.mirror() == null
            && replica.lastStableOffset() < replica.highWatermark()) {
          topics
              .computeIfAbsent(replica.topic(), name -> new TopicRequest().setName(name))
              .partitionIndexes()
              .add(replica.partition());
        }
      }
      if (!topics.isEmpty()) {
        var request =
            new DescribeProducersRequestData()
                .setTopics(
                    new DescribeProducersRequestData.TopicRequestCollection(
                        topics.values().iterator()));
        Node leader = survey.broker(snapshot.brokerId());
        addOpen(
            (DescribeProducersResponseData) calls.call(leader, request, ClusterCalls.TIMEOUT_MS),
            open);
      }
    }
    return open;
  }

  private static void addOpen(DescribeProducersResponseData response, List<HangingTransaction> open)
      throws IOException {
    for (var topic : response.topics()) {
      for (var partition : topic.partitions()) {
        ClusterCalls.check("DescribeProducers", partition.errorCode(), partition.errorMessage());
        for (ProducerState producer : partition.activeProducers()) {
          if (producer.currentTxnStartOffset() >= 0) {
            open.add(
                new HangingTransaction(
                    topic.name(),
                    partition.partitionIndex(),
                    producer.currentTxnStartOffset(),
                    producer.producerId(),
                    (short) producer.producerEpoch(),
                    producer.coordinatorEpoch()));
          }
        }
      }
    }
  }

  private static void removeKnown(
      ClusterCalls calls, Node coordinator, List<HangingTransaction> suspects) throws IOException {
    var list =
        new ListTransactionsRequestData()
            .setStateFilters(UNFINISHED)
            .setProducerIdFilters(suspects.stream().map(HangingTransaction::producerId).toList());
    var listed =
        (ListTransactionsResponseData)
            calls.call(coordinator, FilteredField.request(list), ClusterCalls.TIMEOUT_MS);
    ClusterCalls.check("ListTransactions", listed.errorCode(), null);
    Optional<Boolean> isFiltered = FilteredField.isFiltered(listed);
    if (isFiltered.orElse(false)) {
      throw new IOException(
          "ACLs hide some transactions from this user; run it as a user with Describe on all transactional ids");
    }
    if (isFiltered.isEmpty() && calls.hasAuthorizer(coordinator)) {
      throw new IOException(
          "broker %d is too old to say whether ACLs hide transactions from this user; upgrade it"
              .formatted(coordinator.id()));
    }
    var describe =
        new DescribeTransactionsRequestData()
            .setTransactionalIds(
                listed.transactionStates().stream().map(one -> one.transactionalId()).toList());
    var described =
        (DescribeTransactionsResponseData)
            calls.call(coordinator, describe, ClusterCalls.TIMEOUT_MS);
    for (var known : described.transactionStates()) {
      ClusterCalls.check("DescribeTransactions", known.errorCode(), null);
      suspects.removeIf(suspect -> {
        var topic = known.topics().find(suspect.topic());
        return suspect.producerId() == known.producerId()
            && topic != null
            && topic.partitions().contains(suspect.partition());
      });
    }
  }
}
