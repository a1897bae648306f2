package dev.tidemark.testkit;

import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Says what a partition is to be like; each method fails with the whole state. */
public final class PartitionAssert {
  private final PartitionState state;

  PartitionAssert(PartitionState state) {
    this.state = state;
  }

  /** That broker leads it. */
  public PartitionAssert hasLeader(int brokerId) {
    return require(state.leader() == brokerId, "broker " + brokerId + " leads");
  }

  /** These brokers and no others are in sync. */
  public PartitionAssert hasInSync(Integer... brokerIds) {
    Set<Integer> wanted = new TreeSet<>(Arrays.asList(brokerIds));
    return require(
        wanted.equals(new TreeSet<>(state.inSync())), "the in-sync replicas are " + wanted);
  }

  /** All replicas are in sync. */
  public PartitionAssert isWhole() {
    return require(state.isWhole(), "all replicas are in sync");
  }

  /** All replicas have all records, and know them to be committed. */
  public PartitionAssert isReplicated() {
    return require(state.isReplicated(), "all replicas have all records");
  }

  /**
   * The record at that offset is in the leader's log and in no other: who was told that it is
   * written was told so by the leader only, and it is lost with the leader.
   */
  public PartitionAssert hasAtLeaderOnly(long offset) {
    List<Integer> having =
        state.replicas().stream()
            .filter(replica -> replica.logEndOffset() > offset)
            .map(ReplicaState::brokerId)
            .toList();
    return require(
        state.hasLeader() && having.equals(List.of(state.leader())),
        "offset %d is at the leader only, and not at %s".formatted(offset, having));
  }

  /** The record at that offset is committed, so that consumers may read it. */
  public PartitionAssert hasCommitted(long offset) {
    return require(
        state.hasLeader() && state.replica(state.leader()).highWatermark() > offset,
        "offset " + offset + " is committed");
  }

  /** The leader's high watermark is this: the offset behind the last committed record. */
  public PartitionAssert hasHighWatermark(long offset) {
    return require(
        state.hasLeader() && state.replica(state.leader()).highWatermark() == offset,
        "the high watermark is " + offset);
  }

  /** The log on that broker ends here: the offset behind its last record. */
  public PartitionAssert hasLogEndOffset(int brokerId, long offset) {
    return require(
        state.replica(brokerId).logEndOffset() == offset,
        "the log of broker %d ends at %d".formatted(brokerId, offset));
  }

  private PartitionAssert require(boolean holds, String what) {
    if (!holds) {
      throw new AssertionError(
          "%s-%d: expected that %s; it is %s"
              .formatted(state.topic(), state.partition(), what, state));
    }
    return this;
  }
}
