package dev.tidemark.cli.link;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.DurationConverter;
import dev.tidemark.cli.common.RetryTimer;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.link.OffsetSync;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.link.GroupMembers;
import dev.tidemark.server.link.GroupOffsets;
import dev.tidemark.server.link.OffsetLedger;
import dev.tidemark.server.link.OffsetSites;
import dev.tidemark.server.link.TopicFacts;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** A command that acts on a link's topics in both clusters. */
abstract class TopicsCommand extends ChangeCommand {
  /** Several of a consumer's default heartbeat intervals, at which it learns of a rebalance. */
  private static final long REBALANCE_TIMEOUT_MS = 15_000;

  private static final long REBALANCE_POLL_MS = 250;

  @Parameters(
      index = "1..*",
      paramLabel = "TOPIC",
      description = "The topics. Default: all of the link's.")
  List<String> named = List.of();

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      defaultValue = "1m",
      converter = DurationConverter.class,
      description = "How long to wait for the clusters. Default: ${DEFAULT-VALUE}.")
  Duration timeout = Duration.ZERO;

  @Mixin SourceOptions source = new SourceOptions();

  /** The named topics, or all that are or were mirrors of the link. */
  List<TopicFacts> selected(Site local) throws CommandException, IOException, InterruptedException {
    if (named.isEmpty()) {
      return local.topicsOf(name);
    }
    SortedMap<String, TopicFacts> topics = local.topics(new TreeSet<>(named));
    for (String one : named) {
      TopicFacts topic = topics.get(one);
      if (topic == null || !topic.link().name().equals(name)) {
        throw CommandException.failed(
            "%s is not a topic of the link %s; see 'tidemark link describe %s'"
                .formatted(TextTable.escape(one), name, name));
      }
    }
    return List.copyOf(topics.values());
  }

  /** Fails if a group's members read one of these topics. Returns the groups' offsets in them. */
  static Map<OffsetSync.Key, OffsetAndMetadata> requireIdleGroups(
      Site site, String pattern, List<TopicFacts> topics, boolean allowsActive)
      throws CommandException, IOException, InterruptedException {
    var offsets =
        site.offsets()
            .read(site.offsets().groups(pattern), Set.copyOf(Site.namesOf(topics)), false);
    if (!allowsActive) {
      GroupMembers members = membersAfterRebalances(site.offsets(), GroupOffsets.groupsOf(offsets));
      Set<String> active = GroupOffsets.groupsOf(GroupOffsets.filter(offsets, members::mayRead));
      if (!active.isEmpty()) {
        throw CommandException.failed(
            "the group %s still has members in %s; stop its consumers and let their sessions expire, or give --allow-active-groups, after which they may read records again"
                .formatted(
                    TextTable.escape(Phrases.firstAndCount(List.copyOf(active))), site.side()));
      }
    }
    return offsets;
  }

  /**
   * A user who has just stopped or started some members has caused a rebalance, during which a
   * group counts as reading all topics.
   */
  private static GroupMembers membersAfterRebalances(GroupOffsets cluster, Set<String> groups)
      throws IOException, InterruptedException {
    RetryTimer timer = new RetryTimer(true);
    GroupMembers members = cluster.members(groups);
    while (!members.rebalancing().isEmpty() && timer.elapsedMs() < REBALANCE_TIMEOUT_MS) {
      String names = Phrases.firstAndCount(List.copyOf(members.rebalancing()));
      timer.pause("the group %s is rebalancing".formatted(names), REBALANCE_POLL_MS);
      members = cluster.members(groups);
    }
    return members;
  }

  /** Commits offsets here, except in topics that a group's members read. Returns those groups. */
  static Set<String> commitUnlessRead(
      OffsetSites sites, Map<OffsetSync.Key, OffsetAndMetadata> offsets)
      throws IOException, InterruptedException {
    GroupMembers members = membersAfterRebalances(sites.local(), GroupOffsets.groupsOf(offsets));
    GroupOffsets.requireNone(
        sites.commit(GroupOffsets.filter(offsets, key -> !members.mayRead(key)), members));
    return GroupOffsets.groupsOf(GroupOffsets.filter(offsets, members::mayRead));
  }

  /** The ledger needs a right of its own, without which a command still does its work. */
  static void noteFailures(OffsetLedger ledger, Changes changes) {
    ledger
        .failures()
        .forEach(failure ->
            changes.note(
                failure.getMessage()
                    + " Check the offsets of groups that are reset or deleted at the source."));
  }

  static void noteKept(Set<String> groups, Changes changes) {
    groups.forEach(
        group -> changes.note("The group %s has members, and keeps its offsets.".formatted(group)));
  }

  /** Fails for the first group that rejected its offsets, unless it merely has members. */
  static void requireCommitted(SortedMap<String, IOException> failures, Changes changes)
      throws IOException {
    for (Map.Entry<String, IOException> failure : failures.entrySet()) {
      if (!GroupOffsets.isActive(failure.getValue())) {
        throw failure.getValue();
      }
    }
    noteKept(failures.keySet(), changes);
  }

  static String list(List<TopicFacts> topics) {
    return String.join(", ", Site.namesOf(topics));
  }
}
