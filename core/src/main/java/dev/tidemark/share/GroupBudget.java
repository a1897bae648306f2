package dev.tidemark.share;

import java.util.HashMap;
import java.util.Map;

/**
 * A limit that share groups have in common. Up to the limit, any group gets what it asks for.
 * Beyond it lies a reserve of a quarter, which serves a group only while that holds less than it
 * leaves free. So the groups that have filled the budget wait, and the others do not.
 */
public final class GroupBudget {
  private final long limit;
  private final Map<String, Long> heldByGroup = new HashMap<>();
  private long total;

  /** What single groups hold beyond the limit. One large batch must not use up the reserve. */
  private long excess;

  public GroupBudget(long limit) {
    this.limit = limit;
  }

  public boolean admits(String group, long amount) {
    long free = limit + limit / 4 - (total - excess) - amount;
    return total + amount <= limit || heldByGroup.getOrDefault(group, 0L) + amount <= free;
  }

  /** Counts what a group has taken, admitted or not, or with a negative amount given back. */
  public void add(String group, long amount) {
    long before = heldByGroup.getOrDefault(group, 0L);
    long after = before + amount;
    total += amount;
    excess += Math.max(0, after - limit) - Math.max(0, before - limit);
    heldByGroup.compute(group, (key, old) -> after == 0 ? null : after);
  }

  long total() {
    return total;
  }
}
