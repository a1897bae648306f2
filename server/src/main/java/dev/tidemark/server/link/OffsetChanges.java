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

/**
 * What makes the local group offsets follow one read of the source's. None is deleted: the source
 * also expires the offsets of a group that has moved here and is idle.
 */
public final class OffsetChanges {
  private final OffsetSites sites;
  private final OffsetSync rules;
  private final OffsetLedger ledger;
  private final SortedMap<String, IOException> failures = new TreeMap<>();
  private final Set<String> skipped;
  private final Map<OffsetSync.Key, OffsetAndMetadata> own;
  private final Map<OffsetSync.Key, OffsetAndMetadata> commits;

  private final GroupMembers members;
  private final Set<String> reading;
  private final Set<String> readingWithoutOffsets;
  private boolean wasDisturbed;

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

    var all = sites.local().read(groups, topic -> true, false, failures);
    own = filter(all, key -> mirrors.contains(key.partition()));
    ledger = new OffsetLedger(sites.local(), link.name());
    skipped = new HashSet<>(delayed);
    skipped.addAll(failures.keySet());
    failures.keySet().retainAll(groupsOf(rules.offsets()));

    var copies = filter(own, key -> ledger.isCopy(key, offsetOf(own, key)));
    rules
        .offsets()
        .forEach((key, offset) -> {
          if (ledger.isCopy(key, offset.offset())) {
            rules.onCopiedBefore(key);
          }
        });
    commits =
        filter(rules.due(mirrors, own, copies.keySet()), key -> !skipped.contains(key.group()));
    members = sites.local().members(groups());
    reading = groupsOf(filter(commits, members::mayRead));
    readingWithoutOffsets =
        groupsOf(
            filter(
                commits,
                key -> members.mayRead(key) && (!own.containsKey(key) || copies.containsKey(key))));
    commits.keySet().removeIf(members::mayRead);

    confirmAtSource();
  }

  /** A pass can wait long, and must not undo what another has copied meanwhile, such as a reset. */
  private void confirmAtSource() throws InterruptedException {
    var current = sites.source().read(groups(), topic -> true, false, failures);
    commits
        .entrySet()
        .removeIf(commit -> {
          long wanted = commit.getValue().offset();
          long now = offsetOf(current, commit.getKey());
          long local = offsetOf(own, commit.getKey());
          return now < wanted || (wanted < local && now >= local);
        });
  }

  /** The groups that {@link #apply} changes. */
  public Set<String> groups() {
    return groupsOf(commits);
  }

  /** The local offsets that {@link #apply} overwrites. */
  public Map<OffsetSync.Key, OffsetAndMetadata> overwritten() {
    return filter(own, commits::containsKey);
  }

  /**
   * Counts the failed groups that have members as {@link #reading}. Committing for them needs a
   * right that the caller may lack.
   */
  public void excuseGroupsWithMembers() {
    for (String group : groups()) {
      if (members.hasMembers(group) && failures.remove(group) != null) {
        reading.add(group);
        commits.keySet().removeIf(key -> key.group().equals(group));
      }
    }
  }

  /** The groups that keep other offsets than the source's, since their members read here. */
  public Set<String> reading() {
    return reading;
  }

  /**
   * Those of {@link #reading} that have no offset, or an outdated copy, and no commit of their own.
   */
  public Set<String> readingWithoutOffsets() {
    return readingWithoutOffsets;
  }

  /** The groups that have committed higher offsets here than at the source, and keep them. */
  public Set<String> ahead() {
    return groupsOf(
        filter(
            rules.offsets(),
            key ->
                !commits.containsKey(key) && offsetOf(own, key) > offsetOf(rules.offsets(), key)));
  }

  /**
   * Whether {@link #apply} left out an offset that changed here meanwhile, and may still be due.
   */
  public boolean wasDisturbed() {
    return wasDisturbed;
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
    // A reset of a consumer's own offset must stay due if its commit fails.
    ledger.announce(
        filter(
            commits,
            key ->
                offsetOf(own, key) < offsetOf(commits, key)
                    || ledger.isCopy(key, offsetOf(own, key))));
    // OffsetCommit has no condition, so this is as late as a newer commit here can be noticed.
    var current = sites.local().read(groups(), topic -> true, false, failures);
    var raced = filter(commits, key -> offsetOf(current, key) != offsetOf(own, key));
    wasDisturbed =
        raced.keySet().stream()
            .anyMatch(key ->
                offsetOf(current, key) < offsetOf(raced, key)
                    || offsetOf(raced, key) < offsetOf(own, key));
    commits.keySet().removeAll(raced.keySet());
    failures.putAll(sites.commit(commits, members));

    skipped.addAll(failures.keySet());
    rules.onCommitted(skipped);
    ledger.record(
        filter(
            rules.offsets(),
            key ->
                commits.containsKey(key)
                    ? !failures.containsKey(key.group())
                    : offsetOf(own, key) == offsetOf(rules.offsets(), key)));
  }
}
