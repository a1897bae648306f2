package org.apache.kafka.raft;

import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.feature.SupportedVersionRange;
import org.apache.kafka.common.memory.MemoryPool;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.server.common.serialization.RecordSerde;
import org.jspecify.annotations.NullMarked;

/**
 * Creates a Raft client with a custom message queue, memory pool and random number generator. This
 * class is in Kafka's package because the constructor that accepts them is package-private.
 */
@NullMarked
public final class SeededRaftClient {
  private SeededRaftClient() {}

  /** Creates a client without initializing it. */
  public static <T> KafkaRaftClient<T> create(
      int nodeId,
      Uuid directoryId,
      String clusterId,
      RecordSerde<T> serde,
      RaftLog log,
      NetworkChannel channel,
      RaftMessageQueue queue,
      ExpirationService expiration,
      MemoryPool memory,
      Time time,
      Random random,
      Collection<InetSocketAddress> bootstrapServers,
      Endpoints localListeners,
      SupportedVersionRange kraftVersions,
      boolean canBecomeVoter,
      int fetchMaxWaitMs,
      LogContext logContext,
      QuorumConfig config) {
    return new KafkaRaftClient<>(
        OptionalInt.of(nodeId),
        directoryId,
        serde,
        channel,
        queue,
        log,
        memory,
        time,
        expiration,
        fetchMaxWaitMs,
        canBecomeVoter,
        clusterId,
        bootstrapServers,
        localListeners,
        kraftVersions,
        logContext,
        random,
        config);
  }

  /** The current leader's address on a listener; empty if it is unknown. */
  public static Optional<InetSocketAddress> leaderAddress(
      KafkaRaftClient<?> client, ListenerName listener) {
    return client.quorum().leaderEndpoints().address(listener);
  }

  /**
   * Makes a following voter grant pre-votes from now on, and ask for them within {@code delayMs},
   * unless a Fetch succeeds first. It passes through the states of a lost pre-vote, which change
   * neither its epoch nor its vote.
   */
  public static void suspectLeader(KafkaRaftClient<?> client, long nowMs, long delayMs) {
    QuorumState quorum = client.quorum();
    if (!quorum.isFollower() || !quorum.isVoter()) {
      return;
    }
    FollowerState before = quorum.followerStateOrThrow();
    long remainingMs = before.remainingFetchTimeMs(nowMs);
    quorum.transitionToProspective();
    quorum.transitionToFollower(before.epoch(), before.leaderId(), before.leaderEndpoints());
    quorum.followerStateOrThrow().overrideFetchTimeout(nowMs, Math.min(remainingMs, delayMs));
  }

  /** Whether this node is the only member of the latest voter set. */
  public static boolean isOnlyVoter(KafkaRaftClient<?> client) {
    return client.quorum().isOnlyVoter();
  }

  /** Whether the latest voter set contains this node with this directory id. */
  public static boolean isVoter(KafkaRaftClient<?> client, int nodeId, Uuid directoryId) {
    return client.quorum().isVoter(ReplicaKey.of(nodeId, directoryId));
  }
}
