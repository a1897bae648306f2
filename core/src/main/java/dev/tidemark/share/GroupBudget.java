package dev.tidemark.share;

import java.util.HashMap;
import java.util.Map;

/**
 * A limit that share groups have in common. Up to the limit, any group gets what it asks for.
 * Beyond it lies a reserve of a quarter, which serves a request only if that leaves as much free as
 * its group or its client holds, whichever is more. So those who have filled the budget wait, and
 * the others do not.
 *
 * <p>All consumers behind a proxy look like one client. So what a client holds beyond the group
 * counts only up to a quarter of the reserve, and its groups divide the rest among themselves.
 */
public final class GroupBudget {
  /** Who is charged: a group, and a client's principal and host. */
  public record Holder(String group, String client) {}

  private final long limit;
  private final long limitWithReserve;
  private final long keptForOtherClients;
  private final Holdings groups;
  private final Holdings clients;
  private long total;

  private static final class Holdings {
    private final long maxAdmitted;
    private final Map<String, Long> byName = new HashMap<>();

    /** What is held beyond {@code maxAdmitted}. One large batch must not use up the reserve. */
    private long excess;

    Holdings(long maxAdmitted) {
      this.maxAdmitted = maxAdmitted;
    }

    long of(String name) {
      return byName.getOrDefault(name, 0L);
    }

    void add(String name, long amount) {
      long before = of(name);
      long after = before + amount;
      excess += Math.max(0, after - maxAdmitted) - Math.max(0, before - maxAdmitted);
      byName.compute(name, (key, old) -> after == 0 ? null : after);
    }
  }

  public GroupBudget(long limit) {
    long reserve = limit / 4;
    this.limit = limit;
    this.limitWithReserve = limit + reserve;
    this.keptForOtherClients = reserve / 4;
    this.groups = new Holdings(limit);
    this.clients = new Holdings(limitWithReserve - keptForOtherClients);
  }

  public boolean admits(Holder holder, long amount) {
    if (total + amount <= limit) {
      return true;
    }
    long free = limitWithReserve - (total - Math.max(groups.excess, clients.excess)) - amount;
    long ofGroup = groups.of(holder.group);
    long ofClient = Math.min(clients.of(holder.client), ofGroup + keptForOtherClients);
    return Math.max(ofGroup, ofClient) + amount <= free;
  }

  /**
   * Whether a holder may take an amount that is known only afterwards. Another such amount may have
   * used up the reserve, so a group that holds nothing is admitted up to one and a half times the
   * limit, and up to twice if its client holds nothing either.
   */
  boolean admitsRead(Holder holder) {
    long ceiling = limit + (clients.of(holder.client) == 0 ? limit : limit / 2);
    return admits(holder, 1) || (groups.of(holder.group) == 0 && total < ceiling);
  }

  /** Counts what a holder has taken, admitted or not, or with a negative amount given back. */
  public void add(Holder holder, long amount) {
    total += amount;
    groups.add(holder.group, amount);
    clients.add(holder.client, amount);
  }

  long total() {
    return total;
  }
}
