package dev.tidemark.sim.check;

import dev.tidemark.freshness.ContractRead;
import dev.tidemark.freshness.Position;
import dev.tidemark.freshness.RecordResult.Served;
import dev.tidemark.freshness.RecordResult.TokenRejected;
import dev.tidemark.log.PartitionLog;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;

/**
 * Compares reads and token verdicts with true commit times. It trusts no lease and no node's clock.
 */
public final class ReadChecks {
  /** When a read arrived, and the end of what was committed at that instant. */
  public record Arrival(TopicPartition partition, long atMs, long committedEndOffset) {}

  private final Violations violations;
  private final Map<TopicPartition, CommitTimes> commits = new HashMap<>();

  ReadChecks(Violations violations) {
    this.violations = violations;
  }

  private CommitTimes of(TopicPartition partition) {
    return commits.computeIfAbsent(partition, key -> new CommitTimes());
  }

  void onCommitted(PartitionLog log, long highWatermark) {
    of(new TopicPartition(log.id().topic(), log.id().partition()))
        .onCommitted(violations.nowMs(), highWatermark, log);
  }

  public Arrival arrive(String topic, int partition) {
    TopicPartition key = new TopicPartition(topic, partition);
    return new Arrival(key, violations.nowMs(), of(key).endOffset());
  }

  /** A negative bound requires nothing. */
  void requireFresh(String host, Arrival arrival, long boundMs, long highWatermark) {
    long needed =
        boundMs == 0
            ? arrival.committedEndOffset()
            : of(arrival.partition()).endOffsetBefore(arrival.atMs() - boundMs);
    if (boundMs >= 0 && highWatermark < needed) {
      violations.add(
          Invariant.READ_FRESHNESS,
          "%s served %s up to %d, but %d was committed %d ms before the read arrived at %,d ms"
              .formatted(
                  host, arrival.partition(), highWatermark, needed, boundMs, arrival.atMs()));
    }
  }

  /** Checks the requested bound, the stated staleness and both tokens. */
  public void onServed(String host, Arrival arrival, ContractRead read, Served served) {
    requireFresh(host, arrival, read.maxStalenessMs(), served.highWatermark());
    requireFresh(host, arrival, served.stalenessMs(), served.highWatermark());
    CommitTimes truth = of(arrival.partition());
    Position token = read.token();
    Position next = served.position();
    boolean holds =
        served.highWatermark() <= truth.endOffset()
            && (next == null || truth.isCommitted(next))
            && (token == null
                || (truth.isCommitted(token)
                    && token.offset() < served.highWatermark()
                    && next != null
                    && next.offset() >= token.offset()));
    if (!holds) {
      violations.add(
          Invariant.TOKEN_VERDICT, "%s responded to %s with %s".formatted(host, read, served));
    }
  }

  /** Checks that a negative verdict is true. */
  public void onRejected(
      String host,
      Arrival arrival,
      Position token,
      TokenRejected rejected,
      PartitionHistory history) {
    CommitTimes truth = of(arrival.partition());
    boolean holds =
        switch (rejected.verdict()) {
          case PENDING -> true;
          case LOST -> truth.canNeverCommit(token);
          case LOST_FOR_NOW ->
              token.offset() >= arrival.committedEndOffset() || !truth.isCommitted(token);
          case EXPIRED -> history.mayBeDeleted(token.offset());
          case VERIFIED, TOPIC_REPLACED -> false;
        };
    if (!holds || (rejected.current() != null && !truth.isCommitted(rejected.current()))) {
      violations.add(
          Invariant.TOKEN_VERDICT, "%s responded to %s with %s".formatted(host, token, rejected));
    }
  }

  /** The token of an acks=all write must name a committed record. */
  public void requireCommitted(String host, String topic, Position token) {
    if (!of(new TopicPartition(topic, token.partition())).isCommitted(token)) {
      violations.add(
          Invariant.TOKEN_VERDICT,
          "%s acknowledged %s, which is not committed".formatted(host, token));
    }
  }
}
