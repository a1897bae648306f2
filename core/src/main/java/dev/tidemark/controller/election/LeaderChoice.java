package dev.tidemark.controller.election;

import dev.tidemark.env.Probe;
import java.util.List;
import java.util.function.IntPredicate;
import org.apache.kafka.metadata.LeaderConstants;

/**
 * The leader chosen for a partition. In order of preference: an ISR member; an ELR member
 * (KIP-966); if both sets are empty, the replica whose log covers all others; and, if unclean
 * elections are allowed, the best active replica.
 *
 * @param isUnclean whether acknowledged records may be lost with this leader
 */
record LeaderChoice(int leader, boolean isUnclean) {
  static final LeaderChoice NONE = new LeaderChoice(LeaderConstants.NO_LEADER, false);

  /** {@code isActive} tests whether a replica can lead now. */
  static LeaderChoice of(
      List<Integer> replicas,
      List<Integer> isr,
      List<Integer> elr,
      LogComparison logs,
      boolean allowsUnclean,
      IntPredicate isActive) {
    for (int replica : replicas) {
      if (isr.contains(replica) && isActive.test(replica)) {
        return new LeaderChoice(replica, false);
      }
    }
    for (int replica : replicas) {
      if (elr.contains(replica) && isActive.test(replica)) {
        Probe.ELECTED_FROM_ELIGIBLE.reached();
        return new LeaderChoice(replica, false);
      }
    }
    if (isr.isEmpty() && elr.isEmpty()) {
      LeaderChoice covering = byComparison(logs, isActive);
      if (!covering.equals(NONE)) {
        return covering;
      }
    }
    if (allowsUnclean) {
      for (int replica : logs.ranked()) {
        if (isActive.test(replica)) {
          return new LeaderChoice(replica, true);
        }
      }
    }
    return NONE;
  }

  /** The best active replica whose log covers all others, if there is one. */
  static LeaderChoice byComparison(LogComparison logs, IntPredicate isActive) {
    for (int replica : logs.safeLeaders()) {
      if (isActive.test(replica)) {
        Probe.ELECTED_BY_LOG_COMPARISON.reached();
        return new LeaderChoice(replica, true);
      }
    }
    return NONE;
  }
}
