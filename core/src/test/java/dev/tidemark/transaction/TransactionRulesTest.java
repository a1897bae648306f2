package dev.tidemark.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.coordinator.transaction.TransactionLog;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The states that take 32,766 epochs to reach, and the stored form of a state. */
class TransactionRulesTest {
  private static final long OLD = 7;
  private static final long NEW = 8;
  private static final short LAST = ProducerIdentity.LAST_USABLE_EPOCH;
  private static final List<TopicPartition> PARTITIONS =
      List.of(new TopicPartition("a", 0), new TopicPartition("a", 2), new TopicPartition("b", 1));

  private final TransactionRecord idle =
      TransactionRecord.empty(new ProducerIdentity(OLD, LAST, (short) -1, -1, -1), 1000, 5);
  private final TransactionRecord open = idle.withPartitions(PARTITIONS, true, 10);

  private static TransactionRecord withNewId(Transition.Rule rule, TransactionRecord current) {
    assertThat(rule.decide(current, -1, 20)).isInstanceOf(Transition.NeedsProducerId.class);
    return ((Transition.Write) rule.decide(current, NEW, 20)).next();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void endingInTheLastEpochMovesToANewProducerId(boolean commit) {
    Transition.Rule end = TransactionRules.endAndBump(OLD, LAST, commit);
    TransactionRecord prepared = withNewId(end, open);
    assertThat(prepared.producer().id()).isEqualTo(OLD);
    assertThat(prepared.producer().epoch()).isEqualTo(Short.MAX_VALUE);

    TransactionRecord completed = reloaded(reloaded(prepared).completed(30));
    assertThat(completed.producer().id()).isEqualTo(NEW);
    assertThat(completed.producer().epoch()).isZero();
    assertThat(end.decide(completed, -1, 40)).as("a retry").isEqualTo(Transition.UNCHANGED);
    assertThat(TransactionRules.add(OLD, LAST, PARTITIONS, true).decide(completed, -1, 40))
        .isEqualTo(new Transition.Respond(Errors.INVALID_PRODUCER_ID_MAPPING));
  }

  @Test
  void aTimeoutInTheLastEpochLetsTheProducerRecoverWithANewId() {
    TransactionRecord aborted = withNewId(TransactionRules.timeOut(open, true), open).completed(30);
    Transition recovered = TransactionRules.init(OLD, LAST, 1000, true, 0).decide(aborted, -1, 40);
    assertThat(((Transition.Write) recovered).next().producer().id()).isEqualTo(NEW);
  }

  @Test
  void initInTheLastEpochMovesToANewIdAndItsRetryGetsTheSame() {
    Transition.Rule init = TransactionRules.init(OLD, LAST, 1000, false, 0);
    TransactionRecord first = withNewId(init, idle);
    assertThat(((Transition.Write) init.decide(first, -1, 20)).next()).isEqualTo(first);
  }

  @Test
  void beforeVersion2AFenceInTheLastEpochIsFollowedByANewId() {
    Transition.Rule init = TransactionRules.init(-1, (short) -1, 1000, false, 0);
    TransactionRecord abort = ((Transition.AbortFirst) init.decide(open, -1, 20)).abort();
    assertThat(abort.producer().epoch()).isEqualTo(Short.MAX_VALUE);
    assertThat(withNewId(init, abort.completed(30)).producer().id()).isEqualTo(NEW);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void kafkaReadsTheStoredRecord(boolean flexible) {
    TransactionRecord prepared = open.prepared(true, open.producer().bumped(true), flexible, 20);
    Record stored =
        MemoryRecords.readableRecords(TransactionLogFormat.batch("app", prepared, flexible, 20))
            .records()
            .iterator()
            .next();

    TransactionMetadata read =
        ((TransactionLog.TxnRecord) TransactionLog.read(stored.key(), stored.value())).metadata();
    assertThat(read.transactionalId()).isEqualTo("app");
    assertThat(read.state()).isEqualTo(TransactionState.PREPARE_COMMIT);
    assertThat(read.producerId()).isEqualTo(OLD);
    assertThat(read.txnStartTimestamp()).isEqualTo(10);
    assertThat(read.topicPartitions()).containsExactlyInAnyOrderElementsOf(PARTITIONS);
    assertThat(read.clientTransactionVersion().supportsEpochBump()).isEqualTo(flexible);
  }

  private static TransactionRecord reloaded(TransactionRecord record) {
    List<TransactionRecord> read = new ArrayList<>();
    TransactionLogFormat.read(
        TransactionLogFormat.batch("app", record, true, 0), (id, one) -> read.add(one));
    assertThat(read).containsExactly(record);
    return read.get(0);
  }
}
