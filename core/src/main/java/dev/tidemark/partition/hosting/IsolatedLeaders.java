package dev.tidemark.partition.hosting;

import dev.tidemark.env.Shard;
import dev.tidemark.log.common.LogId;
import dev.tidemark.membership.LedPartitionCalls;
import dev.tidemark.membership.WithdrawalRequest;
import dev.tidemark.metadata.CommitConfig;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metadata.TopicConfigs;
import dev.tidemark.partition.Partitions;
import dev.tidemark.replica.PartitionLeader;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resigns as the leader of partitions that are stuck under min ISR because too few followers can
 * reach this broker, provided that enough followers can reach the controller to continue under a
 * new leader. Owned by the data shard.
 */
public final class IsolatedLeaders {
  private static final Logger LOG = LoggerFactory.getLogger(IsolatedLeaders.class);
  private static final int CHECKS_PER_TIMEOUT = 10;

  private final Shard shard;
  private final Partitions partitions;
  private final MetadataView view;
  private final TopicConfigs configs;
  private final LedPartitionCalls calls;
  private final long timeoutMs;
  private Map<LogId, Long> isolatedSinceMs = Map.of();

  /** {@code timeoutMs} is {@code tidemark.leader.isolation.timeout.ms}. */
  public IsolatedLeaders(
      Shard shard,
      Partitions partitions,
      MetadataView view,
      TopicConfigs configs,
      LedPartitionCalls calls,
      long timeoutMs) {
    this.shard = shard;
    this.partitions = partitions;
    this.view = view;
    this.configs = configs;
    this.calls = calls;
    this.timeoutMs = timeoutMs;
  }

  /** Checks periodically from now on, unless the timeout is 0. */
  public void schedule() {
    if (timeoutMs > 0) {
      shard.timers().schedule(Math.max(1, timeoutMs / CHECKS_PER_TIMEOUT), this::check);
    }
  }

  private void check() {
    long nowMs = shard.clock().monotonicMs();
    Map<LogId, Long> isolated = new HashMap<>();
    Map<LogId, WithdrawalRequest> resigning = new LinkedHashMap<>();
    partitions.forEachLeader(leader -> {
      if (!leader.isStopped() && leader.isUnderMinIsr()) {
        check(leader, nowMs, isolated, resigning);
      }
    });
    isolatedSinceMs = isolated;
    if (!resigning.isEmpty()) {
      LOG.warn(
          "Too few followers have fetched from this broker for {} ms, although they reach the controller. Resigning as the leader of {} partitions; check the network between the brokers",
          timeoutMs,
          resigning.size());
      calls.withdraw(resigning, irreplaceable -> {});
    }
    schedule();
  }

  private void check(
      PartitionLeader leader,
      long nowMs,
      Map<LogId, Long> isolated,
      Map<LogId, WithdrawalRequest> resigning) {
    LogId id = leader.log().id();
    PartitionRegistration state = view.partition(id.topicId(), id.partition());
    if (state == null) {
      return;
    }
    long silentSinceMs = shard.replicaClock().monotonicMs() - timeoutMs / 2;
    List<Integer> unreachable =
        Arrays.stream(state.replicas)
            .filter(broker ->
                broker != state.leader
                    && isUnfenced(broker)
                    && leader.lastFetchMs(broker) < silentSinceMs)
            .boxed()
            .toList();
    if (unreachable.size() >= configs.of(view.image(), id.topic()).minInsyncReplicas()
        && Arrays.stream(state.elr).filter(unreachable::contains).count()
            > CommitConfig.of(view.image(), id.topic()).slack()) {
      long sinceMs = isolatedSinceMs.getOrDefault(id, nowMs);
      isolated.put(id, sinceMs);
      // The second half of the timeout gives a follower that has just started time to connect.
      if (nowMs - sinceMs >= timeoutMs / 2) {
        // Also names the followers that can still reach this broker. They are on the same side of
        // the network partition, so they would otherwise be elected first and be just as stuck.
        List<Integer> peers =
            Arrays.stream(state.replicas)
                .filter(broker ->
                    broker != state.leader && isUnfenced(broker) && !unreachable.contains(broker))
                .boxed()
                .toList();
        resigning.put(id, new WithdrawalRequest(state.leaderEpoch, false, peers));
      }
    }
  }

  private boolean isUnfenced(int brokerId) {
    BrokerRegistration broker = view.image().cluster().broker(brokerId);
    return broker != null && !broker.fenced() && !broker.inControlledShutdown();
  }
}
