package dev.tidemark.server.link;

import static java.util.Objects.requireNonNull;

import dev.tidemark.link.MirrorPosition;
import dev.tidemark.link.OffsetSync;
import dev.tidemark.server.SystemClock;
import dev.tidemark.server.link.OpenTransaction.Verdict;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/** Keeps the verdicts on the transactions that hold back the mirrors' last stable offsets. */
final class TransactionWatch {
  /** Most transactions end sooner, and cost no request. */
  private static final long INTERVAL_MS = 1_000;

  private final TransactionLookup lookup;
  private final Map<TopicPartition, Long> stableOffsets = new HashMap<>();
  private final Map<TopicPartition, Long> completeAsOfMs = new HashMap<>();
  private final Map<OpenTransaction, Long> firstSeenMs = new HashMap<>();
  private final Map<OpenTransaction, Verdict> verdicts = new HashMap<>();
  private long observedAtMs = Long.MIN_VALUE;

  TransactionWatch(TransactionLookup lookup) {
    this.lookup = lookup;
  }

  void observe(Map<TopicPartition, MirrorPosition> positions, long askedAtMs)
      throws InterruptedException {
    if (askedAtMs < observedAtMs + INTERVAL_MS) {
      return;
    }
    Map<TopicPartition, MirrorPosition> stalled = new HashMap<>();
    stableOffsets.keySet().retainAll(positions.keySet());
    completeAsOfMs.clear();
    positions.forEach((partition, position) -> {
      Long before = stableOffsets.put(partition, position.lastStableOffset());
      if (before != null
          && before == position.lastStableOffset()
          && before < position.highWatermark()
          && position.lagMs() >= 0) {
        stalled.put(partition, position);
        completeAsOfMs.put(partition, askedAtMs - position.lagMs());
      }
    });
    Map<OpenTransaction, Long> open = stalled.isEmpty() ? Map.of() : lookup.find(stalled);
    observedAtMs = LeaderReports.nowMs();
    firstSeenMs.keySet().retainAll(open.keySet());
    verdicts.clear();
    open.forEach((one, timestamp) -> {
      // Time in which the mirror lags does not count, since the source may have the marker.
      long observedMs =
          requireNonNull(completeAsOfMs.get(one.partition()))
              - firstSeenMs.computeIfAbsent(one, any -> observedAtMs);
      verdicts.put(
          one,
          one.verdict(observedMs, timestamp < 0 ? 0 : SystemClock.INSTANCE.wallMs() - timestamp));
    });
  }

  /**
   * Spares a pass the wait for harmless and hanging transactions, and for the doubtful ones in
   * {@code passed}.
   */
  void excuse(OffsetSync rules, Set<TopicPartition> passed) {
    Map<TopicPartition, Long> firstAwaited = new HashMap<>();
    verdicts.forEach((one, verdict) -> {
      boolean isAwaited =
          switch (verdict) {
            case HARMLESS, HANGING -> false;
            case DOUBTFUL -> !passed.contains(one.partition());
            case AWAITED, OVERDUE -> true;
          };
      if (isAwaited) {
        firstAwaited.merge(one.partition(), one.startOffset(), Math::min);
      }
    });
    completeAsOfMs.forEach((partition, asOfMs) ->
        rules.excuseTransactions(
            partition, firstAwaited.getOrDefault(partition, Long.MAX_VALUE), asOfMs, observedAtMs));
  }

  Set<TopicPartition> doubtful() {
    return verdicts.keySet().stream()
        .filter(one -> verdicts.get(one) == Verdict.DOUBTFUL)
        .map(OpenTransaction::partition)
        .collect(Collectors.toSet());
  }

  /** One for each transaction that hangs, or has held some of these offsets back for long. */
  List<String> problems(Map<OffsetSync.Key, OffsetAndMetadata> offsets) {
    List<String> problems = new ArrayList<>();
    Set<String> owners = MirrorStalls.owners(doubtful(), offsets);
    verdicts.forEach((one, verdict) -> {
      switch (verdict) {
        case HANGING ->
            problems.add(
                "%s has a hanging transaction from offset %d on, which prevents a planned promotion. Unless its producer still runs, abort it at the source; see docs/run/migrate.md#hanging-transactions."
                    .formatted(one.partition(), one.startOffset()));
        case OVERDUE ->
            problems.add(
                "All group offsets wait for the marker of the transaction at offset %d of %s. Check that partition's in-sync replicas and the transaction coordinators at the source."
                    .formatted(one.startOffset(), one.partition()));
        case DOUBTFUL ->
            owners.stream()
                .filter(group -> one.partition().topic().startsWith(group + "-"))
                .forEach(group ->
                    problems.add(
                        "The offsets of the group %s wait for the transaction at offset %d of %s. Let its producer end it, or see docs/run/migrate.md#hanging-transactions."
                            .formatted(group, one.startOffset(), one.partition())));
        default -> {}
      }
    });
    Collections.sort(problems);
    return problems;
  }
}
