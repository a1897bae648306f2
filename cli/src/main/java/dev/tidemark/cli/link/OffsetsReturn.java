package dev.tidemark.cli.link;

import static dev.tidemark.server.link.GroupOffsets.filter;
import static dev.tidemark.server.link.GroupOffsets.groupsOf;
import static dev.tidemark.server.link.GroupOffsets.offsetOf;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.link.MirrorStatus;
import dev.tidemark.link.OffsetSync;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.server.diagnosis.Phrases;
import dev.tidemark.server.link.LeaderReports;
import dev.tidemark.server.link.OffsetLedger;
import dev.tidemark.server.link.TopicFacts;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;

/**
 * Takes the offsets of groups that have read mirrors back to the source. A copy holds no news, and
 * may be outdated.
 */
final class OffsetsReturn {
  private OffsetsReturn() {}

  static void run(
      LinkConfig link, Site local, Site source, List<TopicFacts> mirrors, Changes changes)
      throws CommandException, IOException, InterruptedException {
    List<String> groups = local.offsets().groups(link.groups());
    if (groups.isEmpty()) {
      return;
    }
    Set<String> topics = Set.copyOf(Site.namesOf(mirrors));
    // The link may replace a copy between any two of these reads.
    OffsetLedger earlier = new OffsetLedger(local.offsets(), link.name());
    var own = local.offsets().read(groups, topics, false);
    OffsetLedger ledger = new OffsetLedger(local.offsets(), link.name());
    var committed =
        filter(
            own,
            key ->
                !earlier.isCopy(key, offsetOf(own, key))
                    && !ledger.isCopy(key, offsetOf(own, key)));
    Set<String> moved = groupsOf(committed);
    var theirs = source.offsets().read(groupsOf(own), topics, false);
    // The source expires all offsets of a group that has moved, also those of idle partitions.
    var due =
        filter(
            own,
            key ->
                theirs.containsKey(key)
                    ? committed.containsKey(key) && offsetOf(theirs, key) < offsetOf(own, key)
                    : moved.contains(key.group()));
    for (String group :
        groupsOf(filter(own, key -> !theirs.containsKey(key) && !due.containsKey(key)))) {
      changes.note(
          "The group %s has not advanced here, and the source has deleted or expired its offsets. Set them there if it is to go on."
              .formatted(group));
    }
    leaveOutUnverified(due, local.reports(mirrors), changes);
    var agreed = filter(committed, key -> offsetOf(theirs, key) == offsetOf(own, key));
    changes.noteOverwritten(filter(theirs, due::containsKey));
    SyncOffsetsCommand.commit(
        groupsOf(due),
        source,
        changes,
        () -> {
          var failures = source.offsets().commit(due);
          TopicsCommand.requireCommitted(failures, changes);
          agreed.putAll(filter(due, key -> !failures.containsKey(key.group())));
        });
    if (!changes.isDryRun()) {
      ledger.record(agreed);
    }
    TopicsCommand.noteFailures(ledger, changes);
  }

  /** The offsets of a mirror that has diverged name other records at the source. */
  private static void leaveOutUnverified(
      Map<OffsetSync.Key, OffsetAndMetadata> due, LeaderReports reports, Changes changes) {
    var left =
        filter(
            due,
            key ->
                Optional.ofNullable(reports.mirror(key.partition()))
                    .map(MirrorStatus::hasStopped)
                    .orElse(true));
    if (!left.isEmpty()) {
      due.keySet().removeAll(left.keySet());
      changes.difference(
          "the offsets of the group %s did not go back, since %s has no leader here or has stopped; run the command again once it copies, or set them at the source"
              .formatted(
                  Phrases.firstAndCount(List.copyOf(groupsOf(left))),
                  Phrases.firstAndCount(
                      left.keySet().stream().map(OffsetSync.Key::partition).distinct().toList())));
    }
  }
}
