package dev.tidemark.sim.check;

import static java.util.Objects.requireNonNull;

import dev.tidemark.log.LogId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.FetchResponseData;
import org.jspecify.annotations.Nullable;

/** Checks the transactions of one topic, and the application that copies records within it. */
public final class TransactionHistory {
  public static final String TOPIC = "ledger";
  public static final int PARTITIONS = 3;

  /** The committed records of this partition whose keys start with {@link #INPUT} are copied. */
  public static final int INPUT_PARTITION = 0;

  public static final int OUTPUT_PARTITION = 2;
  public static final String INPUT = "in-";
  public static final String OUTPUT = "out-";

  private final Violations violations;
  private final boolean compacted;
  private final Map<String, Transaction> transactions = new LinkedHashMap<>();
  private final List<TransactionalLog> logs = new ArrayList<>();
  private long groupOffset;

  /** What an application gets from a Fetch response, and where it continues. */
  public record Delivery(List<String> keys, long nextOffset) {}

  public TransactionHistory(Violations violations, boolean compacted) {
    this.violations = violations;
    this.compacted = compacted;
    for (int i = 0; i < PARTITIONS; i++) {
      logs.add(new TransactionalLog(TOPIC + "-" + i, compacted, this::find, violations));
    }
  }

  /** Whether the cleaner rewrites a log during the run, so that its replicas' bytes differ. */
  boolean isCompacted(LogId id) {
    return compacted
        && (id.topic().equals(TOPIC) || id.topic().equals(Topic.TRANSACTION_STATE_TOPIC_NAME));
  }

  @Nullable TransactionalLog modelOf(LogId id) {
    return id.topic().equals(TOPIC) ? logs.get(id.partition()) : null;
  }

  public Transaction begin(String transactionalId) {
    Transaction begun = new Transaction(transactionalId + "-" + transactions.size(), violations);
    transactions.put(begun.name(), begun);
    return begun;
  }

  private Transaction find(String name) {
    return requireNonNull(transactions.get(name), name);
  }

  /** Judges a successful {@code read_committed} response. */
  public Delivery onFetch(int nodeId, long position, FetchResponseData.PartitionData data) {
    List<TransactionalLog.Entry> delivered = new ArrayList<>();
    long next = logs.get(data.partitionIndex()).onFetch(nodeId, position, data, delivered);
    return new Delivery(delivered.stream().map(TransactionalLog.Entry::key).toList(), next);
  }

  /** The copying application has fetched its group's stable offset. */
  public void onGroupOffset(long offset) {
    groupOffset = Math.max(groupOffset, offset);
  }

  /** A client got an error that no fault explains. */
  public void onUnexpected(String what) {
    violations.add(what);
  }

  /** The end of what is replicated in a partition, exclusive. */
  public long endOffset(int partition) {
    return logs.get(partition).endOffset();
  }

  public int commits() {
    return (int) transactions.values().stream().filter(Transaction::isCommitted).count();
  }

  /** Whether the group's offset is past every committed input. */
  public boolean isInputConsumed() {
    return inputs().allMatch(entry -> entry.offset() < groupOffset);
  }

  private Stream<TransactionalLog.Entry> inputs() {
    return logs.get(INPUT_PARTITION).committed().filter(entry -> entry.key().startsWith(INPUT));
  }

  /** To be called when no transaction is open and all input is consumed. */
  public void verify() {
    transactions.values().forEach(Transaction::verify);
    List<String> expected = inputs().map(entry -> OUTPUT + entry.key()).toList();
    List<String> outputs =
        logs.get(OUTPUT_PARTITION)
            .committed()
            .map(TransactionalLog.Entry::key)
            .filter(key -> key.startsWith(OUTPUT))
            .toList();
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
