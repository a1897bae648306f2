package dev.tidemark.cli.link;

import static dev.tidemark.server.link.Calls.await;
import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.Polling;
import dev.tidemark.link.MirrorStatus;
import dev.tidemark.monitor.ReplicaStatus;
import dev.tidemark.protocol.TopicLink;
import dev.tidemark.server.link.LeaderReports;
import dev.tidemark.server.link.TopicFacts;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;

/** Promotes mirrors without the source, and works out what that loses. */
final class ForcedPromotion {
  private static final Duration END_TIMEOUT = Duration.ofSeconds(5);

  /** The lags of mirrors that keep up differ by less. */
  private static final long LAG_SPREAD_MS = 5_000;

  private ForcedPromotion() {}

  static List<PromotedPartition> run(
      Site local, List<TopicFacts> mirrors, LeaderReports before, Changes changes, Polling polling)
      throws CommandException, IOException, InterruptedException {
    Map<TopicPartition, List<Long>> open = openTransactions(local, before);
    Map<TopicPartition, Long> ends = new HashMap<>();
    before.leaders().forEach((key, leader) -> ends.put(key, leader.logEndOffset()));
    changes.make(
        "promote %s without the source".formatted(TopicsCommand.list(mirrors)),
        () -> {
          local.setState(mirrors, TopicLink.State.WRITABLE, polling);
          ends.putAll(finalEnds(local, mirrors, changes));
        });
    long elapsedMs = LeaderReports.nowMs() - before.askedAtMs();
    List<PromotedPartition> partitions = new ArrayList<>();
    for (TopicPartition key : TopicFacts.partitionsOf(mirrors)) {
      MirrorStatus mirror = before.mirror(key);
      Long end = ends.get(key);
      // An election meanwhile may have removed records that the lag had counted.
      boolean isKnown =
          mirror != null
              && end != null
              && end >= requireNonNull(before.leaders().get(key)).highWatermark();
      long sourceEnd = mirror == null ? -1 : mirror.sourceHighWatermark();
      long lagMs = isKnown ? requireNonNull(mirror).lagMs() : -1;
      partitions.add(
          new PromotedPartition(
              key.topic(),
              key.partition(),
              end,
              end == null || sourceEnd < 0 ? null : Long.valueOf(Math.max(0, sourceEnd - end)),
              lagMs < 0 ? null : Long.valueOf(lagMs + elapsedMs),
              open.getOrDefault(key, List.of())));
    }
    return partitions;
  }

  /**
   * The mirrors that group offsets may have overtaken. The loss of the source adds to all lags
   * alike.
   */
  static List<TopicPartition> stragglers(LeaderReports reports) {
    Map<TopicPartition, Long> behindMs = new HashMap<>();
    for (TopicPartition key : reports.leaders().keySet()) {
      MirrorStatus mirror = reports.mirror(key);
      if (mirror != null) {
        behindMs.put(key, mirror.behindMs());
      }
    }
    long leastMs = behindMs.values().stream().reduce(Math::min).orElse(0L);
    behindMs.values().removeIf(ms -> ms < MirrorStatus.LAGGING_MS || ms - leastMs < LAG_SPREAD_MS);
    return behindMs.keySet().stream()
        .sorted(Comparator.comparing(TopicPartition::toString))
        .toList();
  }

  /** A partition without a leader must not cost the operator the report on the others. */
  private static Map<TopicPartition, Long> finalEnds(
      Site local, List<TopicFacts> promoted, Changes changes)
      throws IOException, InterruptedException {
    Map<TopicPartition, Long> ends = new HashMap<>();
    try {
      new Polling(END_TIMEOUT)
          .until(() -> {
            ends.putAll(EpochEnds.ofCopies(local, local.topics(Site.namesOf(promoted)).values()));
            return null;
          });
    } catch (CommandException e) {
      changes.note(
          "The end offsets are those from just before the promotion (%s)."
              .formatted(e.getMessage()));
    }
    return ends;
  }

  private static Map<TopicPartition, List<Long>> openTransactions(Site local, LeaderReports reports)
      throws IOException, InterruptedException {
    List<TopicPartition> unstable =
        reports.leaders().values().stream()
            .filter(one -> one.lastStableOffset() < one.highWatermark())
            .map(ReplicaStatus::topicPartition)
            .toList();
    Map<TopicPartition, List<Long>> open = new HashMap<>();
    if (!unstable.isEmpty()) {
      await("list the open transactions", local.admin().describeProducers(unstable).all())
          .forEach((key, state) ->
              open.put(
                  key,
                  state.activeProducers().stream()
                      .filter(producer -> producer.currentTransactionStartOffset().isPresent())
                      .map(producer -> producer.producerId())
                      .sorted()
                      .toList()));
    }
    return open;
  }
}
