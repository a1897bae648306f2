package dev.tidemark.server.link;

import static dev.tidemark.server.link.Calls.await;

import dev.tidemark.link.OffsetSync;
import dev.tidemark.server.survey.ClusterCalls;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.FenceProducersOptions;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.FindCoordinatorRequest;

/**
 * Commits offsets for groups that have members. A coordinator rejects an outsider's OffsetCommit
 * then, but accepts a TxnOffsetCommit without a member id, as producers sent it before KIP-447.
 *
 * @param id the transactional id
 */
record TransactionalCommit(Admin admin, ClusterCalls calls, String id) {
  /** Also bounds how long a crash leaves the offsets pending. */
  private static final int TRANSACTION_TIMEOUT_MS = 15_000;

  private static final int MAX_GROUPS_PER_TRANSACTION = 50;

  /** Has topic names, and keeps the producer epoch at the end of a transaction. */
  private static final int VERSION = 3;

  /** Returns the failures by group. The offsets become visible shortly afterwards. */
  SortedMap<String, IOException> commit(Map<OffsetSync.Key, OffsetAndMetadata> offsets)
      throws InterruptedException {
    SortedMap<String, IOException> failures = new TreeMap<>();
    var groups = List.copyOf(GroupOffsets.byGroup(offsets).entrySet());
    for (int start = 0; start < groups.size(); start += MAX_GROUPS_PER_TRANSACTION) {
      var some = groups.subList(start, Math.min(groups.size(), start + MAX_GROUPS_PER_TRANSACTION));
      try {
        Transaction transaction = begin();
        for (var group : some) {
          try {
            add(transaction, group.getKey(), group.getValue());
          } catch (IOException e) {
            failures.put(group.getKey(), failure(group.getKey(), e));
          }
        }
        end(transaction);
      } catch (IOException e) {
        some.forEach(group -> failures.putIfAbsent(group.getKey(), failure(group.getKey(), e)));
      }
    }
    return failures;
  }

  private record Transaction(Node coordinator, long producerId, short epoch) {}

  private static IOException failure(String group, IOException cause) {
    return new IOException(
        "Cannot commit the offsets of %s while it has members here; if that lasts, stop them. %s"
            .formatted(group, cause.getMessage()),
        cause.getCause());
  }

  private Transaction begin() throws IOException, InterruptedException {
    var producer =
        admin.fenceProducers(
            List.of(id), new FenceProducersOptions().timeoutMs(TRANSACTION_TIMEOUT_MS));
    String action = "use the transactional id " + id;
    long producerId = await(action, producer.producerId(id));
    return new Transaction(
        coordinator(FindCoordinatorRequest.CoordinatorType.TRANSACTION, id),
        producerId,
        await(action, producer.epochId(id)));
  }

  private void add(
      Transaction transaction, String group, Map<TopicPartition, OffsetAndMetadata> offsets)
      throws IOException {
    var addition =
        new AddOffsetsToTxnRequestData()
            .setTransactionalId(id)
            .setProducerId(transaction.producerId)
            .setProducerEpoch(transaction.epoch)
            .setGroupId(group);
    var added = (AddOffsetsToTxnResponseData) call(transaction.coordinator, addition);
    ClusterCalls.check("AddOffsetsToTxn", added.errorCode(), null);
    Map<String, TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic> topics = new TreeMap<>();
    offsets.forEach((partition, offset) ->
        topics
            .computeIfAbsent(
                partition.topic(),
                name -> new TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic().setName(name))
            .partitions()
            .add(
                new TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition()
                    .setPartitionIndex(partition.partition())
                    .setCommittedOffset(offset.offset())
                    .setCommittedLeaderEpoch(offset.leaderEpoch().orElse(-1))
                    .setCommittedMetadata(offset.metadata())));
    var request =
        new TxnOffsetCommitRequestData()
            .setTransactionalId(id)
            .setProducerId(transaction.producerId)
            .setProducerEpoch(transaction.epoch)
            .setGroupId(group)
            .setTopics(List.copyOf(topics.values()));
    Node coordinator = coordinator(FindCoordinatorRequest.CoordinatorType.GROUP, group);
    for (var topic : ((TxnOffsetCommitResponseData) call(coordinator, request)).topics()) {
      for (var partition : topic.partitions()) {
        ClusterCalls.check("TxnOffsetCommit", partition.errorCode(), null);
      }
    }
  }

  private void end(Transaction transaction) throws IOException {
    var request =
        new EndTxnRequestData()
            .setTransactionalId(id)
            .setProducerId(transaction.producerId)
            .setProducerEpoch(transaction.epoch)
            .setCommitted(true);
    ClusterCalls.check(
        "EndTxn", ((EndTxnResponseData) call(transaction.coordinator, request)).errorCode(), null);
  }

  private Node coordinator(FindCoordinatorRequest.CoordinatorType type, String key)
      throws IOException {
    var request =
        new FindCoordinatorRequestData().setKeyType(type.id()).setCoordinatorKeys(List.of(key));
    var found =
        ((FindCoordinatorResponseData) calls.any(request, ClusterCalls.TIMEOUT_MS))
            .coordinators()
            .get(0);
    ClusterCalls.check("FindCoordinator", found.errorCode(), found.errorMessage());
    return new Node(found.nodeId(), found.host(), found.port());
  }

  private ApiMessage call(Node broker, ApiMessage request) throws IOException {
    return calls.caller().call(broker.host(), broker.port(), request, VERSION);
  }
}
