package dev.tidemark.cli.link;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.DurationConverter;
import dev.tidemark.cli.common.TextTable;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.link.GroupOffsets;
import dev.tidemark.server.link.TopicFacts;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** A command that acts on a link's topics in both clusters. */
abstract class TopicsCommand extends ChangeCommand {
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

  /**
   * Fails if a group with offsets in these topics has members. Returns all groups with such
   * offsets.
   */
  static Set<String> requireIdleGroups(
      Site site, String pattern, List<TopicFacts> topics, boolean allowsActive)
      throws CommandException, IOException, InterruptedException {
    GroupOffsets offsets = site.offsets();
    Set<String> groups =
        GroupOffsets.groupsOf(
            offsets.read(offsets.groups(pattern), Set.copyOf(Site.namesOf(topics)), false));
    List<String> active =
        allowsActive || groups.isEmpty() ? List.of() : offsets.withMembers(groups);
    if (!active.isEmpty()) {
      throw CommandException.failed(
          "the group %s still has members in %s; stop its consumers and let their sessions expire, or give --allow-active-groups, after which they may read records again"
              .formatted(TextTable.escape(Phrases.firstAndCount(active)), site.side()));
    }
    return groups;
  }

  /** Fails for the first group that rejected its offsets, unless it merely has members. */
  static void requireCommitted(SortedMap<String, IOException> failures, Changes changes)
      throws IOException {
    for (Map.Entry<String, IOException> failure : failures.entrySet()) {
      if (!GroupOffsets.isActive(failure.getValue())) {
        throw failure.getValue();
      }
      changes.note("The group %s has members, and keeps its offsets.".formatted(failure.getKey()));
    }
  }

  static String list(List<TopicFacts> topics) {
    return String.join(", ", Site.namesOf(topics));
  }
}
