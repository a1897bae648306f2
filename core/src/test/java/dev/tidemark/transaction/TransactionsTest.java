package dev.tidemark.transaction;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.config.HeapBudget;
import dev.tidemark.env.Background;
import dev.tidemark.env.ContainedException;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.AbortedTxn;
import dev.tidemark.node.SimBroker;
import dev.tidemark.node.SimClient;
import dev.tidemark.node.SimExchange;
import dev.tidemark.node.SimFetch;
import dev.tidemark.protocol.field.MarkerFields;
import dev.tidemark.replica.PartitionLeader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.requests.AddPartitionsToTxnRequest;
import org.apache.kafka.common.requests.AddPartitionsToTxnResponse;
import org.apache.kafka.common.requests.FetchResponse;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Transactions on one broker, over the wire. */
class TransactionsTest {
  private static final Map<String, String> CONFIG =
      Map.of(
          "transaction.state.log.num.partitions", "2",
          "offsets.topic.num.partitions", "1",
          // Transactions must then sync what they rely on by themselves.
          "log.flush.interval.messages", SimClient.UNSYNCED,
          "transactional.id.expiration.ms", "100000",
          "transaction.remove.expired.transaction.cleanup.interval.ms", "10000");

  /** The queue of the log directory's syncs, without those of its journal. */
  private static final String SEGMENT_SYNCS = PartitionLeader.SYNCS + " /data";

  private SimBroker broker = SimBroker.create(CONFIG);

  @BeforeEach
  void createTopics() {
    client().create("a");
    client().create("b");
  }

  private SimClient client() {
    return new SimClient(broker, broker.clock());
  }

  private SimTransactor producer(boolean version2) {
    return new SimTransactor(broker, "app", version2).started();
  }

  /** The values that a read_committed consumer gets, filtered as Kafka's consumer does. */
  private List<String> committed(String topic) {
    PartitionData part = client().fetch(SimFetch.of(topic, 0).readCommitted());
    List<String> values = new ArrayList<>();
    Set<Long> aborting = new HashSet<>();
    for (RecordBatch batch : FetchResponse.recordsOrFail(part).batches()) {
      part.abortedTransactions().stream()
          .filter(aborted -> aborted.firstOffset() == batch.baseOffset())
          .forEach(aborted -> aborting.add(aborted.producerId()));
      if (batch.isControlBatch()) {
        aborting.remove(batch.producerId());
      } else if (!aborting.contains(batch.producerId())) {
        for (Record record : batch) {
          values.add(UTF_8.decode(record.value()).toString());
        }
      }
    }
    return values;
  }

  private void restart(SimTransactor producer) {
    broker = broker.killedAndStarted();
    broker.advanceMs(200);
    producer.broker = broker;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void readersSeeCommittedTransactionsWholeAndAbortedOnesNever(boolean version2) {
    SimTransactor producer = producer(version2);
    producer.send("a", "a1");
    producer.send("b", "b1");
    assertThat(committed("a")).isEmpty();
    assertThat(producer.end(true)).isEqualTo(Errors.NONE);
    producer.send("a", "a2");
    assertThat(producer.end(false)).isEqualTo(Errors.NONE);
    producer.send("a", "a3");
    assertThat(producer.end(true)).isEqualTo(Errors.NONE);

    assertThat(committed("a")).containsExactly("a1", "a3");
    assertThat(committed("b")).containsExactly("b1");
    assertThat(producer.epoch).isEqualTo((short) (version2 ? 3 : 0));
    restart(producer);
    assertThat(committed("a")).containsExactly("a1", "a3");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNewProducerAbortsTheOpenTransactionAndFencesTheOldOne(boolean version2) {
    SimTransactor old = producer(version2);
    old.send("a", "old");
    SimTransactor next = producer(version2);
    next.send("a", "new");

    assertThat(old.produce("a", "late")).isEqualTo(Errors.INVALID_PRODUCER_EPOCH);
    assertThat(old.produce("b", "late")).isEqualTo(Errors.INVALID_PRODUCER_EPOCH);
    assertThat(old.end(true)).isEqualTo(Errors.PRODUCER_FENCED);
    assertThat(old.init(1000)).isEqualTo(Errors.PRODUCER_FENCED);
    assertThat(next.end(true)).isEqualTo(Errors.NONE);
    assertThat(committed("a")).containsExactly("new");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aZombiesEndTxnIsNotARetryOfItsSuccessorsWithoutAnEpochBump(boolean commit) {
    SimTransactor zombie = producer(true);
    SimTransactor next = producer(false);
    next.send("a", "new");
    assertThat(next.end(commit)).isEqualTo(Errors.NONE);

    assertThat(zombie.end(commit)).isEqualTo(Errors.PRODUCER_FENCED);
  }

  @Test
  void aWriteOutsideItsTransactionIsRejected() {
    SimTransactor producer = producer(false);
    assertThat(producer.produce("a", "never added")).isEqualTo(Errors.TRANSACTION_ABORTABLE);
    assertThat(producer.sendOffset("g", "a", 1, false)).isEqualTo(Errors.TRANSACTION_ABORTABLE);
    assertThat(producer.add("a")).isEqualTo(Errors.NONE);
    assertThat(producer.end(false)).isEqualTo(Errors.NONE);
    assertThat(producer.produce("a", "late")).isEqualTo(Errors.TRANSACTION_ABORTABLE);
  }

  @Test
  void aLateEndTxnOfVersion5DoesNotEndTheNextTransaction() {
    SimTransactor producer = producer(true);
    producer.send("a", "first");
    SimTransactor late = producer.copy();
    producer.end(true);
    assertThat(late.copy().end(true)).as("a retry").isEqualTo(Errors.NONE);
    assertThat(late.copy().end(false)).isEqualTo(Errors.INVALID_TXN_STATE);
    producer.send("a", "second");

    assertThat(late.end(true)).isEqualTo(Errors.PRODUCER_FENCED);
    assertThat(committed("a")).containsExactly("first");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTransactionTimesOutAcrossARestartAndItsProducerRecovers(boolean version2) {
    SimTransactor producer = producer(version2);
    producer.send("a", "abandoned");
    broker.advanceMs(SimTransactor.TIMEOUT_MS - 5_000);
    restart(producer);
    assertThat(producer.state()).isEqualTo("Ongoing");
    broker.advanceMs(11_000);

    assertThat(producer.state()).isEqualTo("CompleteAbort");
    assertThat(producer.end(true)).isIn(Errors.PRODUCER_FENCED, Errors.INVALID_TXN_STATE);
    producer.started().send("a", "next");
    producer.end(true);
    assertThat(committed("a")).containsExactly("next");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theNextCoordinatorFinishesADecidedTransaction(boolean version2) {
    SimTransactor producer = producer(version2);
    producer.send("a", "decided");
    broker.transactions().holdMarkers(true);
    assertThat(producer.end(true)).isEqualTo(Errors.NONE);
    assertThat(producer.state()).isEqualTo("PrepareCommit");
    assertThat(producer.add("b")).isEqualTo(Errors.CONCURRENT_TRANSACTIONS);
    assertThat(committed("a")).isEmpty();

    restart(producer);

    assertThat(committed("a")).containsExactly("decided");
    assertThat(producer.state()).isEqualTo("CompleteCommit");
  }

  @Test
  void anIdThatWaitsForItsMarkersDoesNotDelayTheOthersInALeadersRequest() {
    SimTransactor waiting = producer(true);
    SimTransactor other = new SimTransactor(broker, "other", true).started();
    waiting.send("a", "first");
    broker.transactions().holdMarkers(true);
    waiting.end(true);
    var data = new AddPartitionsToTxnRequestData();
    data.transactions().add(waiting.verification("a"));
    data.transactions().add(other.verification("a"));

    SimExchange exchange = broker.send(new AddPartitionsToTxnRequest(data, (short) 5));

    assertThat(exchange.hasResponse()).isTrue();
    var errors = ((AddPartitionsToTxnResponse) exchange.response()).errors();
    assertThat(errors.get("app").values()).containsExactly(Errors.CONCURRENT_TRANSACTIONS);
    assertThat(errors.get("other").values()).containsExactly(Errors.NONE);
  }

  @Test
  void theNextTransactionWaitsForTheMarkersInsteadOfFailing() {
    SimTransactor producer = producer(true);
    producer.send("a", "first");
    broker.transactions().holdMarkers(true);
    producer.end(true);
    SimExchange next = producer.startProduce("a", "second");
    assertThat(next.hasResponse()).isFalse();

    broker.transactions().holdMarkers(false);
    broker.release();

    assertThat(producer.produced("a", next)).isEqualTo(Errors.NONE);
    assertThat(committed("a")).containsExactly("first");
  }

  @Test
  void aRetriedEpochBumpIsRecognizedAfterARestart() {
    SimTransactor producer = producer(true);
    SimTransactor retry = producer.copy();
    producer.started();
    restart(retry);

    assertThat(retry.started().epoch).isEqualTo(producer.epoch);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void offsetsTakeEffectWithTheirTransaction(boolean version2) {
    SimTransactor producer = producer(version2);
    assertThat(producer.sendOffset("g", "a", 5, true)).isEqualTo(Errors.NONE);
    assertThat(stableOffset(producer)).isEqualTo(Errors.UNSTABLE_OFFSET_COMMIT);
    producer.end(true);
    assertThat(producer.sendOffset("g", "a", 9, true)).isEqualTo(Errors.NONE);
    producer.end(false);
    broker.advanceMs(100);

    assertThat(stableOffset(producer)).isEqualTo(5L);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theMarkerOfManyOffsetsIsAppliedInTheBackground(boolean version2) {
    SimTransactor producer = producer(version2);
    assertThat(client().partitions("a", 50)).isEqualTo(Errors.NONE);
    for (int offset = 0; offset <= 20; offset++) {
      assertThat(producer.sendOffsets("g", "a", 50, offset, offset == 0)).isEqualTo(Errors.NONE);
    }

    broker.hold(Background.GROUP_EVENTS);
    assertThat(producer.end(true)).isEqualTo(Errors.NONE);
    broker.advanceMs(100);
    assertThat(producer.state()).isEqualTo("PrepareCommit");
    broker.release();
    broker.advanceMs(100);

    assertThat(producer.state()).isEqualTo("CompleteCommit");
    assertThat(stableOffset(producer)).isEqualTo(20L);
  }

  private void cutPower(SimTransactor producer) {
    broker = broker.afterPowerLoss(1);
    broker.advanceMs(200);
    producer.broker = broker;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPowerLossForgetsNeitherTheOwnerOfAnIdNorItsOpenTransaction(boolean version2) {
    client().create("synced", "flush.messages", "1");
    SimTransactor zombie = producer(version2);
    broker = broker.stoppedAndStarted();
    for (int i = 0; i < 50; i++) {
      producer(version2).send("synced", "abandoned");
    }
    SimTransactor owner = producer(version2);
    owner.send("synced", "live");

    cutPower(owner);
    zombie.broker = broker;

    assertThat(zombie.add("a")).isEqualTo(Errors.PRODUCER_FENCED);
    assertThat(owner.end(true)).isEqualTo(Errors.NONE);
    assertThat(committed("synced")).containsExactly("live");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTransactionCompletesOnlyOnceItsMarkersAreSynced(boolean inOffsetsTopic) {
    SimTransactor producer = producer(true);
    if (inOffsetsTopic) {
      assertThat(producer.sendOffset("g", "a", 7, true)).isEqualTo(Errors.NONE);
    } else {
      producer.send("a", "a1");
    }
    broker.hold(SEGMENT_SYNCS); // the coordinator's own records go through the journal

    assertThat(producer.end(true)).isEqualTo(Errors.NONE);
    broker.advanceMs(200);
    assertThat(producer.state()).isEqualTo("PrepareCommit");
    broker.release();
    assertThat(producer.state()).isEqualTo("CompleteCommit");
  }

  @Test
  void laterMarkersShareTheJournalsSync() {
    SimTransactor producer = producer(true);
    for (String value : List.of("1", "2")) {
      producer.send("a", value);
      producer.send("b", value);
      assertThat(producer.end(true)).isEqualTo(Errors.NONE);
      assertThat(producer.state()).isEqualTo("CompleteCommit");
      broker.hold(SEGMENT_SYNCS);
    }

    cutPower(producer);

    assertThat(committed("a")).containsExactly("1", "2");
    assertThat(committed("b")).containsExactly("1", "2");
  }

  @Test
  void transactionsWaitForNoSyncIfTheTransactionLogIsConfiguredNotToSync() {
    client().create("__transaction_state", "flush.messages", String.valueOf(Long.MAX_VALUE));
    broker.hold(PartitionLeader.SYNCS);
    SimTransactor producer = producer(true);
    producer.send("a", "a1");

    assertThat(producer.end(true)).isEqualTo(Errors.NONE);
    assertThat(producer.state()).isEqualTo("CompleteCommit");
  }

  private static Object stableOffset(SimTransactor producer) {
    var request =
        new OffsetFetchRequestData()
            .setGroupId("g")
            .setRequireStable(true)
            .setTopics(
                List.of(
                    new OffsetFetchRequestTopic().setName("a").setPartitionIndexes(List.of(0))));
    var part =
        ((OffsetFetchResponseData) producer.call(request, 7)).topics().get(0).partitions().get(0);
    return part.errorCode() == 0
        ? (Object) part.committedOffset()
        : Errors.forCode(part.errorCode());
  }

  @Test
  void aDeletedTopicDoesNotKeepATransactionFromCompleting() {
    SimTransactor producer = producer(true);
    producer.send("a", "kept");
    producer.send("b", "deleted");
    client().delete("b");

    assertThat(producer.end(true)).isEqualTo(Errors.NONE);
    assertThat(producer.state()).isEqualTo("CompleteCommit");
    assertThat(committed("a")).containsExactly("kept");
  }

  @Test
  void anUnusedIdExpiresPermanently() {
    SimTransactor producer = producer(true);
    broker.advanceMs(90_000);
    assertThat(producer.state()).isEqualTo("Empty");
    broker.advanceMs(21_000);
    restart(producer);

    assertThat(producer.state()).isEqualTo("TRANSACTIONAL_ID_NOT_FOUND");
    assertThat(producer.produce("a", "v")).isEqualTo(Errors.INVALID_PRODUCER_ID_MAPPING);
  }

  @Test
  void timeoutsOutsideTheBrokersRangeAreRejected() {
    SimTransactor producer = new SimTransactor(broker, "app", true);
    assertThat(producer.init(900_001)).isEqualTo(Errors.INVALID_TRANSACTION_TIMEOUT);
    assertThat(producer.init(0)).isEqualTo(Errors.INVALID_TRANSACTION_TIMEOUT);
  }

  @Test
  void newIdsAreRejectedWhenTheirShareOfTheHeapIsFull() {
    broker = broker.restartedWith(new HeapBudget(8 * 1024));
    List<Errors> results = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      results.add(new SimTransactor(broker, "id" + i, true).init(1000));
    }
    assertThat(results)
        .containsExactly(
            Errors.NONE,
            Errors.NONE,
            Errors.NONE,
            Errors.NONE,
            Errors.NONE,
            Errors.COORDINATOR_NOT_AVAILABLE);
    assertThat(new SimTransactor(broker, "id0", true).init(1000)).isEqualTo(Errors.NONE);
  }

  @Test
  void transactionsAreListedByPatternAndAnExplosivePatternIsRejected() {
    SimTransactor producer = producer(true);
    new SimTransactor(broker, "other", true).started();

    assertThat(list(producer, "a[a-z]{2}").transactionStates())
        .extracting(state -> state.transactionalId())
        .containsExactly("app");
    for (String invalid : List.of("(", "((a{1000}){1000}){1000}")) {
      assertThat(list(producer, invalid).errorCode())
          .isEqualTo(Errors.INVALID_REGULAR_EXPRESSION.code());
    }
  }

  private static ListTransactionsResponseData list(SimTransactor producer, String pattern) {
    return (ListTransactionsResponseData)
        producer.call(new ListTransactionsRequestData().setTransactionalIdPattern(pattern), 2);
  }

  @Test
  void anExplosiveSubscriptionPatternIsRejected() {
    var heartbeat =
        new ConsumerGroupHeartbeatRequestData()
            .setGroupId("g")
            .setMemberId("m")
            .setRebalanceTimeoutMs(1000)
            .setTopicPartitions(List.of())
            .setSubscribedTopicRegex("((a{1000}){1000}){1000}");
    var response = (ConsumerGroupHeartbeatResponseData) producer(true).call(heartbeat, 1);
    assertThat(response.errorCode()).isEqualTo(Errors.INVALID_REGULAR_EXPRESSION.code());
  }

  @Test
  void aMarkerRequestThatItsRetryOvertookDoesNotEndTheNextTransaction() {
    SimTransactor producer = producer(false);
    int leaderEpoch = broker.leader("a").leaderEpoch();
    producer.send("a", "first");
    assertThat(writeMarker(producer, 2, leaderEpoch, 0)).isEqualTo(Errors.NONE);
    producer.send("a", "second");

    assertThat(writeMarker(producer, 1, leaderEpoch, 0)).isEqualTo(Errors.STALE_BROKER_EPOCH);
    assertThat(writeMarker(producer, 3, leaderEpoch + 1, 0)).isEqualTo(Errors.UNKNOWN_LEADER_EPOCH);
    assertThat(writeMarker(producer, 4, leaderEpoch, 2)).isEqualTo(Errors.INVALID_PRODUCER_EPOCH);
    assertThat(committed("a")).containsExactly("first");
  }

  @Test
  void aRequestWithTooManyMarkersAppendsNone() {
    var topic =
        new WritableTxnMarkerTopic()
            .setName("a")
            .setPartitionIndexes(Collections.nCopies(10_001, 0));
    var request =
        new WriteTxnMarkersRequestData()
            .setMarkers(List.of(new WritableTxnMarker().setTopics(List.of(topic))));

    var response = (WriteTxnMarkersResponseData) producer(true).call(request, 2);

    assertThat(response.markers().get(0).topics().get(0).partitions().get(0).errorCode())
        .isEqualTo(Errors.INVALID_REQUEST.code());
    assertThat(broker.leader("a").log().logEndOffset()).isZero();
  }

  private Errors writeMarker(SimTransactor producer, long sequence, int leaderEpoch, int version) {
    WritableTxnMarkerTopic topic =
        new WritableTxnMarkerTopic().setName("a").setPartitionIndexes(List.of(0));
    MarkerFields.setLeaderEpoch(topic, leaderEpoch);
    WriteTxnMarkersRequestData request = new WriteTxnMarkersRequestData();
    request
        .markers()
        .add(
            new WritableTxnMarker()
                .setProducerId(producer.producerId)
                .setProducerEpoch(producer.epoch)
                .setTransactionResult(true)
                .setTransactionVersion((byte) version)
                .setTopics(List.of(topic)));
    MarkerFields.setSender(
        request, new MarkerFields.Sender(1, broker.image().cluster().broker(1).epoch(), sequence));
    var response = (WriteTxnMarkersResponseData) producer.call(request, 2);
    return Errors.forCode(
        response.markers().get(0).topics().get(0).partitions().get(0).errorCode());
  }

  @Test
  void aFetchGetsExactlyTheAbortedTransactionsOfItsRangeFromALongIndex() throws IOException {
    SimTransactor producer = producer(true);
    for (int i = 0; i < 300; i++) {
      producer.send("a", "aborted");
      producer.end(false);
    }
    PartitionLog log = broker.leader("a").log();
    assertThat(log.abortedTransactions(0, 600)).hasSize(300);
    assertThat(log.abortedTransactions(401, 405))
        .extracting(AbortedTxn::firstOffset)
        .containsExactly(400L, 402L, 404L);
    assertThat(log.abortedTransactions(600, 601)).isEmpty();
  }

  @Test
  void anIdWhoseRecordCannotBeEncodedFailsAndIsForgotten() {
    producer(true);
    var request =
        new InitProducerIdRequestData()
            .setTransactionalId("x".repeat(40_000))
            .setTransactionTimeoutMs(1_000);
    List<Errors> results = new ArrayList<>();
    broker.transactions().initProducerId(request, "client", result -> results.add(result.error()));

    assertThatThrownBy(() -> broker.advanceMs(100)).isInstanceOf(ContainedException.class);
    assertThat(results).containsExactly(Errors.UNKNOWN_SERVER_ERROR);
    producer(true).send("a", "served");
  }
}
