package dev.tidemark.server.link;

import dev.tidemark.link.MirrorPosition;
import dev.tidemark.link.MirrorStatus;
import dev.tidemark.link.OffsetSync;
import dev.tidemark.metadata.LinkConfig;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * Copies a link's group offsets in passes, under the rules of {@link OffsetSync}.
 *
 * <p>No API says to which topics a group's application writes, so a pass waits for every mirror
 * that copies, however slowly. One that is stuck delays only the groups that are known to depend on
 * it. That applies only to offsets that were read after it got stuck: the last ones from a lost
 * source must not overtake its records.
 */
public final class OffsetCopy {
  private final OffsetSync rules;
  private final OffsetSites sites;
  private final MirrorStalls stalls = new MirrorStalls();
  private @Nullable Pass pass;
  private @Nullable TopicPartition awaited;
  private List<String> delays = List.of();

  private record Pass(
      String pattern,
      long startMs,
      Set<Uuid> topicIds,
      Set<TopicPartition> stuck,
      Set<String> delayed) {}

  /**
   * The result of a pass.
   *
   * @param changes null if neither cluster has a group to compare
   * @param readAtMs {@link LeaderReports#nowMs} before the source's offsets were read
   */
  public record Due(@Nullable OffsetChanges changes, long readAtMs) {}

  public OffsetCopy(OffsetSync rules, OffsetSites sites) {
    this.rules = rules;
    this.sites = sites;
  }

  /**
   * Starts or continues a pass. Returns null while a mirror lacks records that its offsets depend
   * on. Those offsets are kept, since under a steady lag newer ones would never be covered.
   *
   * @param mirrors the link's mirrors now
   */
  public @Nullable Due poll(LinkConfig link, List<TopicFacts> mirrors)
      throws IOException, InterruptedException {
    if (pass == null
        || !pass.pattern.equals(link.groups())
        || !pass.stuck.containsAll(stalls.stuck())) {
      pass = read(link, mirrors);
    }
    Pass current = pass;
    // A mirror that was deleted and created again has other records than the offsets refer to.
    List<TopicPartition> partitions =
        TopicFacts.partitionsOf(
            mirrors.stream().filter(one -> current.topicIds.contains(one.id())).toList());
    LeaderReports reports = LeaderReports.fetch(sites.calls(), partitions);
    Map<TopicPartition, MirrorPosition> positions = observe(partitions, reports);
    positions.keySet().removeAll(current.stuck);
    positions.replaceAll(
        (partition, position) -> rules.withoutLongTransactions(position, reports.askedAtMs()));
    awaited = rules.offsets().isEmpty() ? null : rules.awaited(positions, reports.askedAtMs());
    if (awaited != null) {
      return null;
    }
    pass = null;
    // Reading the ledger would create the offsets topic, perhaps before all brokers have started.
    boolean hasGroups =
        !rules.offsets().isEmpty() || !sites.local().groups(link.groups()).isEmpty();
    return new Due(
        hasGroups
            ? new OffsetChanges(link, sites, rules, positions.keySet(), current.delayed)
            : null,
        current.startMs);
  }

  private Pass read(LinkConfig link, List<TopicFacts> mirrors)
      throws IOException, InterruptedException {
    long startMs = LeaderReports.nowMs();
    Set<String> topics = mirrors.stream().map(TopicFacts::name).collect(Collectors.toSet());
    List<String> groups = mirrors.isEmpty() ? List.of() : sites.source().groups(link.groups());
    SortedMap<String, IOException> failures = new TreeMap<>();
    var offsets = sites.source().read(groups, topics::contains, false, failures);
    rules.onRead(offsets, LeaderReports.nowMs());
    Set<String> delayed = stalls.dependentGroups(offsets);
    List<String> causes = new ArrayList<>();
    if (!delayed.isEmpty()) {
      causes.add(
          "The offsets of the group %s (%d in all) wait for %s, which is not copying. Solve that mirror's problem, or delete it."
              .formatted(delayed.iterator().next(), delayed.size(), stalls.stuck().get(0)));
    }
    failures.values().forEach(failure -> causes.add(String.valueOf(failure.getMessage())));
    delays = causes;
    delayed.addAll(failures.keySet());
    return new Pass(
        link.groups(),
        startMs,
        mirrors.stream().map(TopicFacts::id).collect(Collectors.toSet()),
        Set.copyOf(stalls.stuck()),
        delayed);
  }

  /** Returns the positions of the mirrors that have not stopped for good. */
  private Map<TopicPartition, MirrorPosition> observe(
      List<TopicPartition> partitions, LeaderReports reports) {
    Map<TopicPartition, MirrorPosition> positions = new LinkedHashMap<>();
    Set<TopicPartition> failing = new HashSet<>();
    for (TopicPartition partition : partitions) {
      MirrorStatus mirror = reports.mirror(partition);
      if (mirror == null || !mirror.hasStopped()) {
        positions.put(partition, reports.position(partition));
      }
      if (mirror == null || mirror.problem() != null) {
        failing.add(partition);
      }
    }
    stalls.observe(positions, failing, reports.askedAtMs());
    return positions;
  }

  /** A partition for which the last call of {@link #poll} had to wait. */
  public @Nullable TopicPartition awaited() {
    return awaited;
  }

  /** Why the latest pass leaves groups out, each with its remedy. */
  public List<String> delays() {
    return delays;
  }

  List<String> hangingTransactions() {
    return stalls.hanging();
  }
}
