package dev.tidemark.sim.check;

import static dev.tidemark.sim.check.TransactionHistory.INPUT;
import static dev.tidemark.sim.check.TransactionHistory.INPUT_PARTITION;
import static dev.tidemark.sim.check.TransactionHistory.OUTPUT;
import static dev.tidemark.sim.check.TransactionHistory.TOPIC;

import dev.tidemark.group.OffsetsReplay;
import dev.tidemark.transaction.PreparedCommits;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;

/**
 * What a restore from one cut would give the transactional applications, by the replays that a
 * backup uses. Each transaction must be whole or absent, and the copying application's offset must
 * match its outputs.
 */
final class RestoredTransactions {
  private final Violations violations;
  private final Map<CommittedLog, Long> ledger = new LinkedHashMap<>();
  private final Map<Integer, OffsetsReplay> offsets = new TreeMap<>();
  private final Map<TopicPartition, List<Long>> committedProducers = new HashMap<>();
  private int statePartitions;

  RestoredTransactions(Violations violations) {
    this.violations = violations;
  }

  /** Ignores the logs of other topics. */
  void add(CommittedLog log, long endOffset) {
    switch (log.id().topic()) {
      case TOPIC -> ledger.put(log, endOffset);
      case Topic.GROUP_METADATA_TOPIC_NAME ->
          replay(
              log,
              endOffset,
              offsets.computeIfAbsent(log.id().partition(), any -> new OffsetsReplay())::replay);
      case Topic.TRANSACTION_STATE_TOPIC_NAME -> {
        PreparedCommits commits = new PreparedCommits();
        replay(log, endOffset, commits::replay);
        commits.addTo(committedProducers);
        statePartitions++;
      }
      default -> {}
    }
  }

  private static void replay(CommittedLog log, long endOffset, Consumer<ByteBuffer> replay) {
    for (CommittedBatch one : log.between(0, endOffset)) {
      ByteBuffer bytes = ByteBuffer.allocate(one.batch.sizeInBytes());
      one.batch.writeTo(bytes);
      replay.accept(bytes.flip());
    }
  }

  int partitions() {
    return ledger.size() + offsets.size() + statePartitions;
  }

  void verify() {
    long position = position();
    Map<String, Boolean> isRestored = new HashMap<>();
    Set<String> consumed = new TreeSet<>();
    Set<String> outputs = new TreeSet<>();
    ledger.forEach((log, endOffset) -> {
      for (TransactionSpan span : log.spans()) {
        for (DecodedRecord record : span.records) {
          boolean isIn = record.offset() < endOffset && isCommitted(log, span, endOffset);
          if (isIn != isRestored.computeIfAbsent(record.valueText(), any -> isIn)
              || (isIn && span.isAborted())) {
            violations.add(Invariant.ONE_INSTANT, "a cut splits or revives " + record.valueText());
          }
          if (isIn && record.keyText().startsWith(OUTPUT)) {
            outputs.add(record.keyText());
          } else if (!span.isAborted()
              && log.id().partition() == INPUT_PARTITION
              && record.keyText().startsWith(INPUT)
              && record.offset() < position) {
            consumed.add(OUTPUT + record.keyText());
          }
        }
      }
    });
    if (!consumed.equals(outputs)) {
      violations.add(
          Invariant.ONE_INSTANT,
          "a cut has %d outputs, but its offset %d follows %d inputs"
              .formatted(outputs.size(), position, consumed.size()));
    }
  }

  private boolean isCommitted(CommittedLog log, TransactionSpan span, long endOffset) {
    return span.markerOffset < endOffset
        ? !span.isAborted()
        : producersIn(TOPIC, log.id().partition()).contains(span.producerId);
  }

  private List<Long> producersIn(String topic, int partition) {
    return committedProducers.getOrDefault(new TopicPartition(topic, partition), List.of());
  }

  private long position() {
    return offsets.entrySet().stream()
        .flatMap(one ->
            one
                .getValue()
                .offsets(producersIn(Topic.GROUP_METADATA_TOPIC_NAME, one.getKey()))
                .stream())
        .filter(commit -> commit.key().group().startsWith(TransactionHistory.COPYING_GROUP))
        .mapToLong(commit -> commit.offset())
        .findAny()
        .orElse(0);
  }
}
