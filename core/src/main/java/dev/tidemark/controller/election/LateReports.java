package dev.tidemark.controller.election;

import dev.tidemark.env.Timers;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Bounds how long an election under quorum commit waits for the reports of other active replicas
 * once it already has a qualified candidate. Owned by the control shard.
 */
public final class LateReports {
  public static final long WAIT_MS = 50;

  private final Timers timers;
  private final Consumer<PartitionKey> elect;
  private final Map<PartitionKey, Wait> waits = new HashMap<>();

  private static final class Wait {
    boolean expired;
  }

  /** {@code elect} retries the election of a partition whose wait has expired. */
  public LateReports(Timers timers, Consumer<PartitionKey> elect) {
    this.timers = timers;
    this.elect = elect;
  }

  /**
   * Whether the partition's election should keep waiting. True for {@link #WAIT_MS} after the first
   * call in that election.
   */
  boolean awaits(PartitionKey key) {
    return !waits.computeIfAbsent(key, this::start).expired;
  }

  private Wait start(PartitionKey key) {
    Wait wait = new Wait();
    timers.schedule(
        WAIT_MS,
        () -> {
          wait.expired = true;
          if (waits.containsKey(key)) {
            elect.accept(key);
          }
        });
    return wait;
  }

  /** Removes the waits of finished elections. */
  public void retain(Set<PartitionKey> leaderless) {
    waits.keySet().retainAll(leaderless);
  }
}
