package dev.tidemark.sim.check;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Checks that a consumer group's committed offsets only grow: once a commit has succeeded, no later
 * OffsetFetch may return a lower offset. The exception is a commit that got no response. Such a
 * commit may take effect after later ones, since the last commit to arrive wins.
 */
public final class GroupHistory {
  private final Violations violations;
  private final Map<Integer, Long> committed = new TreeMap<>();
  private final Set<Commit> inDoubt = new HashSet<>();
  private final Set<Commit> sent = new HashSet<>();
  private int commits;

  private record Commit(int partition, long offset) {}

  public GroupHistory(Violations violations) {
    this.violations = violations;
  }

  /** The highest offset known to be committed. Read it before sending a request. */
  public long known(int partition) {
    return committed.getOrDefault(partition, 0L);
  }

  /** Records that a member is about to commit an offset. */
  public void onCommitSent(int partition, long offset) {
    sent.add(new Commit(partition, offset));
  }

  /** Records a successful commit. */
  public void committed(String member, int partition, long offset, long knownBefore) {
    commits++;
    if (offset < knownBefore) {
      violations.add(
          Invariant.COMMITTED_OFFSETS_STAY,
          "%s committed offset %d of partition %d after %d was committed"
              .formatted(member, offset, partition, knownBefore));
    }
    committed.merge(partition, offset, Math::max);
  }

  /** Records a commit that got no response. */
  public void onNoResponse(int partition, long offset) {
    inDoubt.add(new Commit(partition, offset));
  }

  /** Checks the offset in an OffsetFetch response. */
  public void onOffsetFetched(String member, int partition, long offset, long knownBefore) {
    if (offset < knownBefore && inDoubt.contains(new Commit(partition, offset))) {
      committed.put(partition, offset);
    } else if (offset < knownBefore) {
      violations.add(
          Invariant.COMMITTED_OFFSETS_STAY,
          "%s fetched offset %d of partition %d, but %d was committed"
              .formatted(member, offset, partition, knownBefore));
    } else if (offset > 0 && !sent.contains(new Commit(partition, offset))) {
      violations.add(
          Invariant.COMMITTED_OFFSETS_STAY,
          "%s fetched offset %d of partition %d, which nobody has committed"
              .formatted(member, offset, partition));
    }
  }

  /** Checks that the next record that a member received is the one at its {@code position}. */
  public void read(String member, int partition, long position, long offset) {
    if (offset != position) {
      violations.add(
          Invariant.NOTHING_SKIPPED,
          "%s at offset %d of partition %d received %d next"
              .formatted(member, position, partition, offset));
    }
  }

  /** How many commits have succeeded. */
  public int commits() {
    return commits;
  }
}
