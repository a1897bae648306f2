package dev.tidemark.sim.check;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * What members of a consumer group were told of its offsets, which only grow: what was committed is
 * there for whoever asks next. The exception is a commit that its member gave up on: it may take
 * effect after later ones, as the last commit to arrive wins.
 */
public final class GroupHistory {
  private final Violations violations;
  private final Map<Integer, Long> committed = new TreeMap<>();
  private final Set<Commit> unanswered = new HashSet<>();
  private int commits;

  private record Commit(int partition, long offset) {}

  /** Of a group that has committed nothing. */
  public GroupHistory(Violations violations) {
    this.violations = violations;
  }

  /** Up to where a partition is known to be committed; to be asked before a request is sent. */
  public long known(int partition) {
    return committed.getOrDefault(partition, 0L);
  }

  /** A commit has succeeded. */
  public void committed(String member, int partition, long offset, long knownBefore) {
    commits++;
    if (offset < knownBefore) {
      violations.add(
          Invariant.COMMITTED_OFFSETS_STAY,
          "%s could commit %d of partition %d after %d was"
              .formatted(member, offset, partition, knownBefore));
    }
    committed.merge(partition, offset, Math::max);
  }

  /** A commit got no answer. */
  public void gaveUp(int partition, long offset) {
    unanswered.add(new Commit(partition, offset));
  }

  /** The group's offset was told; -1 for none. */
  public void told(String member, int partition, long offset, long knownBefore) {
    if (offset < knownBefore && unanswered.contains(new Commit(partition, offset))) {
      committed.put(partition, offset);
    } else if (offset < knownBefore) {
      violations.add(
          Invariant.COMMITTED_OFFSETS_STAY,
          "%s is told %d of partition %d, and %d was committed"
              .formatted(member, offset, partition, knownBefore));
    }
  }

  /** A member at {@code position} was given the record at {@code offset} next. */
  public void read(String member, int partition, long position, long offset) {
    if (offset != position) {
      violations.add(
          Invariant.NOTHING_SKIPPED,
          "%s at %d of partition %d is given %d next"
              .formatted(member, position, partition, offset));
    }
  }

  /** How many commits have succeeded. */
  public int commits() {
    return commits;
  }
}
