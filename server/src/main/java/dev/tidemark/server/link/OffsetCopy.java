package dev.tidemark.server.link;

import static dev.tidemark.server.link.GroupOffsets.filter;
import static dev.tidemark.server.link.GroupOffsets.groupsOf;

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
 * <p>No API says to which topics a group's application writes, so a pass waits for every mirror.
 * One that has been an obstacle for {@link MirrorStalls#STUCK_MS} delays only the groups that are
 * known to depend on it. If it fails, passes leave those groups out. If it is slow, or has a
 * doubtful transaction, the pass keeps waiting for their sake, and others overtake it. That applies
 * only to offsets that were read after the obstacle was known: the last ones from a lost source
 * must not overtake its records.
 */
public final class OffsetCopy {
  private final OffsetSync rules;
  private final OffsetSites sites;
  private final MirrorStalls stalls = new MirrorStalls();
  private final TransactionWatch transactions;
  private final Set<TopicPartition> slow = new HashSet<>();

  /** The groups that have got newer offsets than those of {@link #pass}. */
  private final Set<String> overtaken = new HashSet<>();

  private @Nullable Pass pass;
  private @Nullable Pass overtaking;
  private @Nullable TopicPartition awaited;
  private List<String> delays = List.of();

  private record Pass(
      OffsetSync rules,
      String pattern,
      long startMs,
      Set<Uuid> topicIds,
      Set<TopicPartition> stuck,
      Set<TopicPartition> doubtful,
      Set<String> delayed) {}

  /**
   * The result of a pass.
   *
   * @param changes null if neither cluster has a group to compare
   * @param readAtMs {@link LeaderReports#nowMs} before the source's offsets were read
   * @param isPartial whether some groups still wait for an earlier pass
   */
  public record Due(@Nullable OffsetChanges changes, long readAtMs, boolean isPartial) {}

  public OffsetCopy(OffsetSync rules, OffsetSites sites) {
    this.rules = rules;
    this.sites = sites;
    this.transactions =
        new TransactionWatch(new TransactionLookup(sites.source().admin(), sites.local().admin()));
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
      overtaking = null;
      overtaken.clear();
      pass = read(link, mirrors, rules, Set.of(), Set.of());
    } else if (slow.isEmpty() && transactions.doubtful().isEmpty()) {
      overtaking = null;
    } else if (overtaking == null
        || !overtaking.stuck.containsAll(slow)
        || !overtaking.doubtful.containsAll(transactions.doubtful())) {
      overtaking = read(link, mirrors, rules.fork(), slow, transactions.doubtful());
    }
    Pass first = pass;
    Pass second = overtaking;
    List<TopicPartition> partitions = TopicFacts.partitionsOf(mirrors);
    LeaderReports reports = LeaderReports.fetch(sites.calls(), partitions);
    Map<TopicPartition, MirrorPosition> positions = observe(link, partitions, reports);
    var needed = neededBy(first, mirrors, positions);
    awaited = awaitedBy(first, needed, reports);
    if (awaited == null) {
      pass = null;
      first.delayed.addAll(overtaken);
      return due(link, first, needed.keySet(), false);
    }
    if (second != null) {
      needed = neededBy(second, mirrors, positions);
      if (awaitedBy(second, needed, reports) == null) {
        overtaking = null;
        overtaken.addAll(
            groupsOf(filter(second.rules.offsets(), key -> !second.delayed.contains(key.group()))));
        return due(link, second, needed.keySet(), !second.delayed.isEmpty());
      }
    }
    return null;
  }

  private static Map<TopicPartition, MirrorPosition> neededBy(
      Pass pass, List<TopicFacts> mirrors, Map<TopicPartition, MirrorPosition> positions) {
    // A mirror that was deleted and created again has other records than the offsets refer to.
    Set<String> topics =
        mirrors.stream()
            .filter(one -> pass.topicIds.contains(one.id()))
            .map(TopicFacts::name)
            .collect(Collectors.toSet());
    Map<TopicPartition, MirrorPosition> needed = new LinkedHashMap<>(positions);
    needed.keySet().removeIf(key -> !topics.contains(key.topic()) || pass.stuck.contains(key));
    return needed;
  }

  private @Nullable TopicPartition awaitedBy(
      Pass one, Map<TopicPartition, MirrorPosition> needed, LeaderReports reports) {
    transactions.excuse(one.rules, one.doubtful);
    return one.rules.offsets().isEmpty() ? null : one.rules.awaited(needed, reports.askedAtMs());
  }

  private Due due(LinkConfig link, Pass done, Set<TopicPartition> covered, boolean isPartial)
      throws IOException, InterruptedException {
    // Reading the ledger would create the offsets topic, perhaps before all brokers have started.
    boolean hasGroups =
        !done.rules.offsets().isEmpty() || !sites.local().groups(link.groups()).isEmpty();
    return new Due(
        hasGroups ? new OffsetChanges(link, sites, done.rules, covered, done.delayed) : null,
        done.startMs,
        isPartial);
  }

  private Pass read(
      LinkConfig link,
      List<TopicFacts> mirrors,
      OffsetSync own,
      Set<TopicPartition> lagging,
      Set<TopicPartition> doubtful)
      throws IOException, InterruptedException {
    long startMs = LeaderReports.nowMs();
    Set<String> topics = mirrors.stream().map(TopicFacts::name).collect(Collectors.toSet());
    List<String> groups = mirrors.isEmpty() ? List.of() : sites.source().groups(link.groups());
    SortedMap<String, IOException> failures = new TreeMap<>();
    var offsets = sites.source().read(groups, topics::contains, false, failures);
    own.onRead(offsets, LeaderReports.nowMs());
    Set<String> delayed = MirrorStalls.dependentGroups(stalls.stuck(), offsets);
    List<String> causes = new ArrayList<>();
    if (!delayed.isEmpty()) {
      causes.add(
          "The offsets of the group %s (%d in all) wait for %s, which is not copying. Solve that mirror's problem, or delete it."
              .formatted(delayed.iterator().next(), delayed.size(), stalls.stuck().get(0)));
    }
    failures.values().forEach(failure -> causes.add(String.valueOf(failure.getMessage())));
    delays = causes;
    delayed.addAll(failures.keySet());
    delayed.addAll(MirrorStalls.dependentGroups(lagging, offsets));
    delayed.addAll(MirrorStalls.owners(doubtful, offsets));
    Set<TopicPartition> stuck = new HashSet<>(stalls.stuck());
    stuck.addAll(lagging);
    return new Pass(
        own,
        link.groups(),
        startMs,
        mirrors.stream().map(TopicFacts::id).collect(Collectors.toSet()),
        stuck,
        doubtful,
        delayed);
  }

  /** Returns the positions of the mirrors that have not stopped for good. */
  private Map<TopicPartition, MirrorPosition> observe(
      LinkConfig link, List<TopicPartition> partitions, LeaderReports reports)
      throws InterruptedException {
    slow.clear();
    Map<TopicPartition, MirrorPosition> positions = new LinkedHashMap<>();
    Set<TopicPartition> failing = new HashSet<>();
    for (TopicPartition partition : partitions) {
      MirrorStatus mirror = reports.mirror(partition);
      if (mirror == null || !mirror.hasStopped()) {
        positions.put(partition, reports.position(partition));
      }
      if (mirror == null || mirror.problem() != null) {
        failing.add(partition);
      } else if (link.bytesPerSecond() > 0 && mirror.behindMs() >= MirrorStalls.STUCK_MS) {
        slow.add(partition);
      }
    }
    stalls.observe(positions, failing, reports.askedAtMs());
    transactions.observe(positions, reports.askedAtMs());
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

  List<String> transactionProblems() {
    return transactions.problems(rules.offsets());
  }
}
