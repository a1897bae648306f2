package dev.tidemark.server.link;

import static dev.tidemark.server.link.GroupOffsets.filter;
import static dev.tidemark.server.link.GroupOffsets.groupsOf;
import static dev.tidemark.server.link.GroupOffsets.offsetOf;

import dev.tidemark.link.OffsetSync;
import dev.tidemark.metadata.LinkConfig;
import java.io.IOException;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/** What makes the local group offsets follow one read of the source's. */
public final class OffsetChanges {
  private final OffsetSites sites;
  private final OffsetSync rules;
  private final OffsetLedger ledger;
  private final SortedMap<String, IOException> failures = new TreeMap<>();
  private final Set<String> skipped;
  private final Map<OffsetSync.Key, OffsetAndMetadata> own;
  private final Map<OffsetSync.Key, OffsetAndMetadata> commits;
  private final Map<OffsetSync.Key, OffsetAndMetadata> deletions;
  private final GroupMembers members;
  private final Set<String> reading;

  /**
   * Compares the clusters and changes nothing.
   *
   * @param rules hold the source's offsets, whose records the mirrors must have
   * @param delayed the groups to leave alone
   */
  public OffsetChanges(
      LinkConfig link,
      OffsetSites sites,
      OffsetSync rules,
      Set<TopicPartition> mirrors,
      Set<String> delayed)
      throws IOException, InterruptedException {
    this.sites = sites;
    this.rules = rules;
    Set<String> groups = groupsOf(rules.offsets());
    groups.addAll(sites.local().groups(link.groups()));
    var all = sites.local().read(groups, topic -> true, false, failures);
    own = filter(all, key -> mirrors.contains(key.partition()));
    ledger = new OffsetLedger(sites.local(), link.name());
    skipped = new HashSet<>(delayed);
    skipped.addAll(failures.keySet());
    failures.keySet().retainAll(groupsOf(rules.offsets()));

    var copies = filter(own, key -> ledger.isCopy(key, offsetOf(own, key)));
    commits =
        filter(rules.due(mirrors, own, copies.keySet()), key -> !skipped.contains(key.group()));
    // The source expires the offsets of a group that has moved here, also in its idle partitions.
    Set<String> moved = groupsOf(filter(all, key -> !ledger.isCopy(key, offsetOf(all, key))));
    deletions =
        filter(
            copies,
            key ->
                !rules.offsets().containsKey(key)
                    && !moved.contains(key.group())
                    && !skipped.contains(key.group()));

    members = sites.local().members(groups());
    reading = groupsOf(filter(commits, members::mayRead));
    commits.keySet().removeIf(members::mayRead);
    deletions.keySet().removeIf(key -> members.hasMembers(key.group()));
    confirmAtSource();
  }

  /**
   * Reads again before an offset is lowered or deleted. Another pass may have copied a newer one, a
   * listing omits the groups that ACLs hide, and a deleted topic takes its offsets along.
   */
  private void confirmAtSource() throws IOException, InterruptedException {
    var lowered = filter(commits, key -> offsetOf(commits, key) < offsetOf(own, key));
    Set<String> groups = groupsOf(lowered);
    groups.addAll(groupsOf(deletions));
    var current = sites.source().read(groups, topic -> true, false, failures);
    commits
        .keySet()
        .removeIf(
            key ->
                lowered.containsKey(key)
                    && (!current.containsKey(key) || offsetOf(current, key) >= offsetOf(own, key)));
    if (!deletions.isEmpty()) {
      Set<String> topics = TopicFacts.names(sites.source().admin(), sites.source().side());
      deletions
          .keySet()
          .removeIf(
              key ->
                  current.containsKey(key)
                      || failures.containsKey(key.group())
                      || !topics.contains(key.partition().topic()));
    }
  }

  /** The groups that {@link #apply} changes. */
  public Set<String> groups() {
    Set<String> groups = groupsOf(commits);
    groups.addAll(groupsOf(deletions));
    return groups;
  }

  /** The groups that keep other offsets than the source's, since their members read here. */
  public Set<String> reading() {
    return reading;
  }

  /** The groups that have committed higher offsets here than at the source, and keep them. */
  public Set<String> ahead() {
    return groupsOf(
        filter(
            rules.offsets(),
            key ->
                !commits.containsKey(key) && offsetOf(own, key) > offsetOf(rules.offsets(), key)));
  }

  /** What has failed so far, by group. */
  public SortedMap<String, IOException> failures() {
    return failures;
  }

  OffsetLedger ledger() {
    return ledger;
  }

  /** Ends the pass. One group's failure does not stop the others. */
  public void apply() throws InterruptedException {
    failures.putAll(sites.commit(commits, members));
    failures.putAll(sites.local().delete(deletions));
    skipped.addAll(failures.keySet());
    rules.onCommitted(skipped);
    ledger.record(
        filter(
            rules.offsets(),
            key ->
                commits.containsKey(key)
                    ? !failures.containsKey(key.group())
                    : offsetOf(own, key) == offsetOf(rules.offsets(), key)),
        own);
  }
}
