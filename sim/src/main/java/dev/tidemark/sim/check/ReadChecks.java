package dev.tidemark.sim.check;

import static java.util.Objects.requireNonNull;

import dev.tidemark.freshness.ContractRead;
import dev.tidemark.freshness.Position;
import dev.tidemark.freshness.RecordResult.Served;
import dev.tidemark.freshness.RecordResult.TokenRejected;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/**
 * Checks reads and token verdicts against the true commit times. It trusts no lease and no node's
 * clock.
 */
public final class ReadChecks {
  /** When a read arrived, and the committed end offset at that instant. */
  public record Arrival(TopicPartition partition, long atMs, long committedEndOffset) {}

  private final Violations violations;
  private final ClientResponses.Models models;

  ReadChecks(Violations violations, ClientResponses.Models models) {
    this.models = models;
    this.violations = violations;
  }

  private CommittedLog of(TopicPartition partition) {
    return requireNonNull(models.current(partition.topic(), Uuid.ZERO_UUID, partition.partition()));
  }

  private static boolean isCommitted(CommittedLog log, Position position) {
    return position.offset() < log.endOffset()
        && log.epochAt(position.offset()) == position.leaderEpoch();
  }

  private static boolean canNeverCommit(CommittedLog log, Position position) {
    return position.offset() < log.endOffset()
        ? !isCommitted(log, position)
        : log.epochAt(position.offset()) > position.leaderEpoch();
  }

  public Arrival arrive(String topic, int partition) {
    TopicPartition key = new TopicPartition(topic, partition);
    return new Arrival(key, violations.nowMs(), of(key).endOffset());
  }

  /**
   * Checks that a read includes everything committed {@code boundMs} before it arrived. A negative
   * bound disables the check.
   */
  private void requireFresh(String host, Arrival arrival, long boundMs, long highWatermark) {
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

  /**
   * Checks a served read: its records, the read's and the topic's staleness bounds, the stated
   * staleness, and the tokens in the request and the response.
   */
  public void onServed(String host, Arrival arrival, ContractRead read, Served served) {
    if (!models.isPredictable(arrival.partition())) {
      return;
    }
    requireFresh(host, arrival, read.maxStalenessMs(), served.highWatermark());
    requireFresh(host, arrival, served.stalenessMs(), served.highWatermark());
    CommittedLog model = of(arrival.partition());
    requireFresh(host, arrival, models.maxStalenessMs(model.id()), served.highWatermark());
    Position token = read.token();
    Position next = served.position();
    long visibleEnd =
        read.readCommitted() ? served.stable().lastStableOffset() : served.highWatermark();
    new ResponseRules(model, violations, host, arrival.atMs(), arrival.committedEndOffset(), -1)
        .served(read.readCommitted(), served);
    boolean startsAsRequested =
        read.offset() == ContractRead.EARLIEST
            ? served.startOffset() <= model.deletableOffset()
            : served.startOffset()
                == (read.offset() == ContractRead.LATEST ? visibleEnd : read.offset());
    if (!startsAsRequested) {
      violations.add(
          Invariant.NOTHING_SKIPPED,
          "%s responded to %s from offset %d".formatted(host, read, served.startOffset()));
    }
    boolean tokenCoversRecords =
        !served.batches().hasRemaining()
            || (next != null && next.offset() >= served.nextOffset() - 1);
    boolean holds =
        served.highWatermark() <= model.endOffset()
            && tokenCoversRecords
            && (next == null || isCommitted(model, next))
            && (token == null
                || (isCommitted(model, token)
                    && token.offset() < visibleEnd
                    && next != null
                    && next.offset() >= token.offset()));
    if (!holds) {
      violations.add(
          Invariant.TOKEN_VERDICT, "%s responded to %s with %s".formatted(host, read, served));
    }
  }

  /** Checks that the verdict with which a token was rejected is correct. */
  public void onRejected(String host, Arrival arrival, Position token, TokenRejected rejected) {
    if (!models.isPredictable(arrival.partition())) {
      return;
    }
    CommittedLog model = of(arrival.partition());
    boolean holds =
        switch (rejected.verdict()) {
          case PENDING -> true;
          case LOST -> canNeverCommit(model, token);
          case LOST_FOR_NOW ->
              token.offset() >= arrival.committedEndOffset() || !isCommitted(model, token);
          case EXPIRED -> token.offset() < model.deletableOffset() || model.isCompacted();
          case VERIFIED, TOPIC_REPLACED -> false;
        };
    if (!holds || (rejected.current() != null && !isCommitted(model, rejected.current()))) {
      violations.add(
          Invariant.TOKEN_VERDICT, "%s responded to %s with %s".formatted(host, token, rejected));
    }
  }

  /** Checks that the token of an acks=all write names a committed record. */
  public void requireCommitted(String host, String topic, Position token) {
    if (!isCommitted(of(new TopicPartition(topic, token.partition())), token)) {
      violations.add(
          Invariant.TOKEN_VERDICT,
          "%s acknowledged %s, which is not committed".formatted(host, token));
    }
  }
}
