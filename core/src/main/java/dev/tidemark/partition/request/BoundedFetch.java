package dev.tidemark.partition.request;

import dev.tidemark.freshness.Moment;
import dev.tidemark.freshness.ReadGates;
import dev.tidemark.freshness.ReadWait;
import dev.tidemark.metadata.ReadConfig;
import dev.tidemark.partition.Partitions;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.PartitionReplica;
import org.apache.kafka.common.protocol.Errors;

/** Applies {@code tidemark.read.max.staleness.ms} to the partitions of one consumer's fetch. */
final class BoundedFetch {
  private final Partitions partitions;
  private final ReadGates gates;
  private final ConsumerFetch fetch;

  BoundedFetch(Partitions partitions, ReadGates gates, ConsumerFetch fetch) {
    this.partitions = partitions;
    this.gates = gates;
    this.fetch = fetch;
  }

  /** Whether each partition is fresh enough or has waited as long as it may. */
  boolean isReady(ReadWait wait) {
    boolean ready = true;
    for (PartitionFetch wanted : fetch.partitions()) {
      PartitionReplica replica = wanted.key().roleIn(partitions);
      if (replica != null && !replica.isStopped() && !isFresh(replica, wait.arrival())) {
        wait.watch(gates.of(replica));
        boolean awaitsRound =
            replica instanceof PartitionLeader leader
                && (config(leader).confirmByRound()
                    ? partitions.mayServe()
                    : partitions.proofs().mayServe(leader))
                && leader.checkLatestOffset() == Errors.NONE;
        ready &= awaitsRound ? wait.isTimedOut() : wait.isRedirectDue();
      }
    }
    return ready;
  }

  /** The retriable error for a replica that is too stale, or {@code NONE}. */
  Errors check(PartitionReplica replica, Moment arrival) {
    if (config(replica).maxStalenessMs() < 0) {
      return Errors.NONE;
    }
    boolean fresh = isFresh(replica, arrival);
    gates.of(replica).onFetch(fresh);
    if (fresh) {
      return Errors.NONE;
    }
    // Clients from before KIP-392 treat OFFSET_NOT_AVAILABLE in a Fetch response as fatal.
    return replica instanceof PartitionLeader && fetch.reader().readsFollowers()
        ? Errors.OFFSET_NOT_AVAILABLE
        : Errors.NOT_LEADER_OR_FOLLOWER;
  }

  private boolean isFresh(PartitionReplica replica, Moment arrival) {
    ReadConfig config = config(replica);
    return config.maxStalenessMs() < 0
        || gates.of(replica).admits(arrival, config.maxStalenessMs(), config.confirmByRound());
  }

  private ReadConfig config(PartitionReplica replica) {
    return gates.topics().of(replica.log().id().topic());
  }
}
