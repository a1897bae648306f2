package dev.tidemark.sim.check;

import static java.util.Objects.requireNonNull;

import dev.tidemark.log.common.LogId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.coordinator.transaction.TransactionLog;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.apache.kafka.coordinator.transaction.generated.TransactionLogValue;

/**
 * Checks the transactions of one topic, and the consume-transform-produce application that copies
 * records between its partitions.
 */
public final class TransactionHistory {
  public static final String TOPIC = "ledger";
  public static final int PARTITIONS = 3;

  /**
   * The partition from which the application copies each committed record whose key starts with
   * {@link #INPUT}.
   */
  public static final int INPUT_PARTITION = 0;

  /** The partition from which a run may delete records. */
  public static final int PRUNED_PARTITION = 1;

  public static final int OUTPUT_PARTITION = 2;
  public static final String COPYING_GROUP = "mill";
  public static final String INPUT = "in-";
  public static final String OUTPUT = "out-";

  private final Violations violations;

  private final Map<String, Transaction> transactions = new LinkedHashMap<>();
  private final Map<Integer, CommittedLog> logs = new HashMap<>();
  private final List<CommittedLog> coordinatorLogs = new ArrayList<>();
  private long groupOffset;

  /**
   * The keys that an application gets from a Fetch response, and the offset that it fetches next.
   */
  public record Delivery(List<String> keys, long nextOffset) {}

  private boolean idsExpire;

  public TransactionHistory(Violations violations) {
    this.violations = violations;
  }

  void onNewLog(CommittedLog log) {
    if (log.id().topic().equals(Topic.TRANSACTION_STATE_TOPIC_NAME)) {
      coordinatorLogs.add(log);
    } else if (log.id().topic().equals(TOPIC)) {
      logs.put(log.id().partition(), log);
      log.onMarker(span -> onMarker(log.id(), span));
    }
  }

  private void onMarker(LogId id, TransactionSpan span) {
    boolean commit = !span.isAborted();
    String description =
        "the marker at %d of %s %s it"
            .formatted(span.markerOffset, id, commit ? "commits" : "aborts");
    for (DecodedRecord record : span.records) {
      Transaction transaction = find(record.valueText());
      transaction.observe(Transaction.Witness.MARKER, commit, description);
      if (commit) {
        transaction.onCommittedRecord(record.keyText());
      }
    }
  }

  public Transaction begin(String transactionalId) {
    Transaction begun = new Transaction(transactionalId + "-" + transactions.size(), violations);
    transactions.put(begun.name(), begun);
    return begun;
  }

  private Transaction find(String name) {
    return requireNonNull(transactions.get(name), name);
  }

  /**
   * Checks a successful {@code read_committed} response, and returns what an application gets from
   * it.
   */
  public Delivery onFetch(int nodeId, long position, FetchResponseData.PartitionData data) {
    List<String> keys = new ArrayList<>();
    AbortFilter filter = new AbortFilter(data);
    long next = position;
    for (RecordBatch batch : FetchResponse.recordsOrFail(data).batches()) {
      if (!batch.isValid()) {
        break;
      }
      boolean passes = filter.passes(batch);
      for (DecodedRecord record :
          batch.isControlBatch() ? List.<DecodedRecord>of() : DecodedRecord.of(batch)) {
        if (record.offset() >= position) {
          find(record.valueText())
              .observe(
                  Transaction.Witness.READER,
                  passes,
                  "a reader %s %d of %s-%d on node %d"
                      .formatted(
                          passes ? "got" : "dropped",
                          record.offset(),
                          TOPIC,
                          data.partitionIndex(),
                          nodeId));
          if (passes) {
            keys.add(record.keyText());
          }
        }
      }
      next = batch.nextOffset();
    }
    return new Delivery(keys, next);
  }

  /** Records the stable offset that the copying application has fetched for its group. */
  public void onGroupOffset(long offset) {
    groupOffset = Math.max(groupOffset, offset);
  }

  /**
   * Called when a producer gets an error that ends its transaction. Checks that the coordinator has
   * really bumped the producer's epoch.
   */
  public void onFenced(
      String transactionalId, long producerId, short epoch, Errors error, String description) {
    ByteBuffer key = ByteBuffer.wrap(TransactionLog.keyToBytes(transactionalId));
    DecodedRecord state =
        coordinatorLogs.stream()
            .map(log -> log.newest(key))
            .filter(Objects::nonNull)
            .findAny()
            .orElse(null);
    ByteBuffer value = state == null ? null : state.value();
    if (value != null) {
      ByteBuffer bytes = value.duplicate();
      short version = bytes.getShort();
      TransactionLogValue stored = new TransactionLogValue(new ByteBufferAccessor(bytes), version);
      // The model may lag, because a coordinator does not wait for a completion record or an
      // expired id's tombstone to commit.
      boolean mayHaveExpired =
          idsExpire
              && error == Errors.INVALID_PRODUCER_ID_MAPPING
              && stored.transactionStatus() != TransactionState.ONGOING.id();
      if (!mayHaveExpired && stored.producerId() == producerId && stored.producerEpoch() <= epoch) {
        violations.add(
            Invariant.WRONG_ERROR,
            "%s in epoch %d, although its state is %s".formatted(description, epoch, stored));
      }
    }
  }

  /** Declares that coordinators may expire a transactional id between its transactions. */
  public void expectIdExpiry() {
    idsExpire = true;
  }

  /** Reports an error that no fault explains. */
  public void onUnexpected(String description) {
    violations.add(description);
  }

  /** The committed end offset of a partition, exclusive. */
  public long endOffset(int partition) {
    return requireNonNull(logs.get(partition)).endOffset();
  }

  /** The highest offset below which records of a partition may have been deleted. */
  public long deletableOffset(int partition) {
    return requireNonNull(logs.get(partition)).deletableOffset();
  }

  public int commits() {
    return (int) transactions.values().stream().filter(Transaction::isCommitted).count();
  }

  /** Whether the group's offset is past every committed input. */
  public boolean isInputConsumed() {
    return inputs().allMatch(record -> record.offset() < groupOffset);
  }

  private Stream<DecodedRecord> inputs() {
    return committed(INPUT_PARTITION, INPUT);
  }

  private Stream<DecodedRecord> committed(int partition, String keyPrefix) {
    return requireNonNull(logs.get(partition)).spans().stream()
        .flatMap(span -> span.records.stream())
        .filter(record ->
            record.keyText().startsWith(keyPrefix) && find(record.valueText()).isCommitted())
        .sorted(Comparator.comparingLong(DecodedRecord::offset));
  }

  /**
   * Checks all transactions, and that each input has exactly one output. Call once no transaction
   * is open and all input is consumed.
   */
  public void verify() {
    transactions.values().forEach(Transaction::verify);
    List<String> expected = inputs().map(record -> OUTPUT + record.keyText()).toList();
    List<String> outputs = committed(OUTPUT_PARTITION, OUTPUT).map(DecodedRecord::keyText).toList();
    int at = Arrays.mismatch(expected.toArray(), outputs.toArray());
    if (at >= 0) {
      violations.add(
          Invariant.EXACTLY_ONCE,
          "the group consumed %d inputs and committed %d outputs; output %d is %s instead of %s"
              .formatted(expected.size(), outputs.size(), at, get(outputs, at), get(expected, at)));
    }
  }

  private static String get(List<String> keys, int index) {
    return index < keys.size() ? keys.get(index) : "nothing";
  }
}
