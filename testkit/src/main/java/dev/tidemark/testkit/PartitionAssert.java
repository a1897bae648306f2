package dev.tidemark.testkit;

import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Assertions about a partition. Each failure message includes the whole state. */
public final class PartitionAssert {
  private final PartitionState state;

  PartitionAssert(PartitionState state) {
    this.state = state;
  }

  /** Asserts that this broker is the leader. */
  public PartitionAssert hasLeader(int brokerId) {
    return require(state.leader() == brokerId, "broker " + brokerId + " leads");
  }

  /** Asserts that the ISR consists of exactly these brokers. */
  public PartitionAssert hasInSync(Integer... brokerIds) {
    Set<Integer> expected = new TreeSet<>(Arrays.asList(brokerIds));
    return require(
        expected.equals(new TreeSet<>(state.inSync())), "the in-sync replicas are " + expected);
  }

  /** Asserts that all replicas are in sync. */
  public PartitionAssert isWhole() {
    return require(state.isWhole(), "all replicas are in sync");
  }

  /** Asserts that the high watermark of every replica has reached the leader's log end offset. */
  public PartitionAssert isReplicated() {
    return require(state.isReplicated(), "all replicas have all records");
  }

  /**
   * Asserts that only the leader has the record at this offset, so that it would be lost with the
   * leader.
   */
  public PartitionAssert hasAtLeaderOnly(long offset) {
    List<Integer> holders =
        state.replicas().stream()
            .filter(replica -> replica.logEndOffset() > offset)
            .map(ReplicaState::brokerId)
            .toList();
    return require(
        state.hasLeader() && holders.equals(List.of(state.leader())),
        "offset %d is at the leader only, and not at %s".formatted(offset, holders));
  }

  /** Asserts that the record at this offset is committed, so that consumers can read it. */
  public PartitionAssert hasCommitted(long offset) {
    return require(
        state.hasLeader() && state.replica(state.leader()).highWatermark() > offset,
        "offset " + offset + " is committed");
  }

  /** Asserts the leader's high watermark: the offset after the last committed record. */
  public PartitionAssert hasHighWatermark(long offset) {
    return require(
        state.hasLeader() && state.replica(state.leader()).highWatermark() == offset,
        "the high watermark is " + offset);
  }

  /** Asserts a broker's log end offset: the offset after its last record. */
  public PartitionAssert hasLogEndOffset(int brokerId, long offset) {
    return require(
        state.replica(brokerId).logEndOffset() == offset,
        "the log of broker %d ends at %d".formatted(brokerId, offset));
  }

  private PartitionAssert require(boolean holds, String expectation) {
    if (!holds) {
      throw new AssertionError(
          "%s-%d: expected that %s; it is %s"
              .formatted(state.topic(), state.partition(), expectation, state));
    }
    return this;
  }
}
