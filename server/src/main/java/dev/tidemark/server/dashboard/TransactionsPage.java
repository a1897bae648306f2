package dev.tidemark.server.dashboard;

import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.internals.Topic.TRANSACTION_STATE_TOPIC_NAME;
import static org.apache.kafka.common.resource.ResourceType.TOPIC;
import static org.apache.kafka.common.resource.ResourceType.TRANSACTIONAL_ID;

import dev.tidemark.server.dashboard.BrokerCalls.Peer;
import dev.tidemark.server.http.Viewer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TransactionState;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The transactional ids that the user may describe, those with an open transaction first. */
record TransactionsPage(ClusterLayout layout, BrokerCalls calls, Viewer viewer) {
  private static final int VERSION = 0;
  private static final Set<String> OPEN =
      Set.of("Ongoing", "PrepareCommit", "PrepareAbort", "PrepareEpochFence");

  /** {@code openMs} is null unless a transaction is open. */
  record Row(
      String id,
      String state,
      long producerId,
      int producerEpoch,
      int coordinator,
      @Nullable Long openMs,
      int timeoutMs,
      List<String> partitions) {}

  Page<Row> list(String filter, int requestedPage) {
    List<String> ids =
        calls
            .askAll(layout.leadersOf(TRANSACTION_STATE_TOPIC_NAME), TransactionsPage::listAt)
            .stream()
            .filter(one -> one.transactionalId().contains(filter))
            .sorted(
                Comparator.comparing((ListTransactionsResponseData.TransactionState one) ->
                        !OPEN.contains(one.transactionState()))
                    .thenComparing(one -> one.transactionalId()))
            .map(one -> one.transactionalId())
            .distinct()
            .toList();
    Set<String> allowed = viewer.allowed(DESCRIBE, TRANSACTIONAL_ID, ids);
    Page<String> page = Page.of(ids.stream().filter(allowed::contains).toList(), requestedPage);
    List<TransactionState> states =
        calls.askOwners(page.rows(), this::coordinator, some -> peer -> describe(peer, some));
    Set<String> topics =
        viewer.allowed(
            DESCRIBE,
            TOPIC,
            states.stream()
                .flatMap(one -> one.topics().stream())
                .map(one -> one.topic())
                .collect(Collectors.toSet()));
    return page.withRows(
        states.stream()
            .map(one -> row(one, topics))
            .sorted(Comparator.comparingInt(row -> page.rows().indexOf(row.id())))
            .toList());
  }

  private static List<ListTransactionsResponseData.TransactionState> listAt(Peer coordinator)
      throws IOException {
    var response =
        (ListTransactionsResponseData) coordinator.call(new ListTransactionsRequestData(), VERSION);
    BrokerCalls.check(response.errorCode());
    return response.transactionStates();
  }

  private static List<TransactionState> describe(Peer coordinator, List<String> ids)
      throws IOException {
    var response =
        (DescribeTransactionsResponseData)
            coordinator.call(
                new DescribeTransactionsRequestData().setTransactionalIds(ids), VERSION);
    List<TransactionState> states = new ArrayList<>();
    for (TransactionState state : response.transactionStates()) {
      if (state.errorCode() != Errors.TRANSACTIONAL_ID_NOT_FOUND.code()) {
        BrokerCalls.check(state.errorCode());
        states.add(state);
      }
    }
    return states;
  }

  private Row row(TransactionState state, Set<String> visibleTopics) {
    return new Row(
        state.transactionalId(),
        state.transactionState(),
        state.producerId(),
        state.producerEpoch(),
        coordinator(state.transactionalId()),
        OPEN.contains(state.transactionState())
            ? Math.max(0, System.currentTimeMillis() - state.transactionStartTimeMs())
            : null,
        state.transactionTimeoutMs(),
        state.topics().stream()
            .filter(topic -> visibleTopics.contains(topic.topic()))
            .flatMap(topic -> topic.partitions().stream().map(index -> topic.topic() + "-" + index))
            .sorted()
            .toList());
  }

  private int coordinator(String id) {
    return layout.leader(layout.partitionFor(TRANSACTION_STATE_TOPIC_NAME, id));
  }
}
