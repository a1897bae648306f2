package dev.tidemark.replica;

import dev.tidemark.log.Batches;
import dev.tidemark.log.ClientBatch;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.AppendRejectedException;
import dev.tidemark.log.common.AppendResult;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogId;
import dev.tidemark.protocol.batch.DecompressionBudget;
import dev.tidemark.replica.isr.FollowerFetch;
import dev.tidemark.replica.isr.LagRule;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualTimers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * The replicas of one partition on brokers 1 to n, each with its own disk, and a controller. The
 * test drives every step. Initially broker 1 leads and all replicas are in sync.
 */
final class ReplicaCluster {
  static final LogId ID = new LogId("events", 0, new Uuid(7, 8));
  private static final int MAX_BYTES = 1 << 20;

  final VirtualClock clock = new VirtualClock(1_700_000_000_000L);
  final VirtualTimers timers = new VirtualTimers(clock);
  final ControllerStub controller;
  private final TreeMap<Integer, ReplicaNode> nodes = new TreeMap<>();
  private final int replicas;
  private int minInSync;
  private LogConfig settings = LogConfig.defaults();
  private LagRule lag = LagRule.defaults();

  ReplicaCluster(int replicas, int minInSync) {
    this.replicas = replicas;
    this.minInSync = minInSync;
    this.controller = new ControllerStub(1, IntStream.rangeClosed(1, replicas).boxed().toList());
  }

  ReplicaCluster logConfig(LogConfig newSettings) {
    settings = newSettings;
    return this;
  }

  ReplicaCluster lag(LagRule newLag) {
    lag = newLag;
    return this;
  }

  ReplicaCluster start() throws IOException {
    for (int id = 1; id <= replicas; id++) {
      ReplicaNode node = new ReplicaNode(id, clock, timers, controller, lag, settings);
      node.minInSync = minInSync;
      node.ownEpoch = controller.broker(id).epoch();
      nodes.put(id, node);
      node.open();
      node.apply(controller.metadata());
    }
    return this;
  }

  ReplicaNode node(int id) {
    return nodes.get(id);
  }

  Iterable<ReplicaNode> nodes() {
    return nodes.values();
  }

  PartitionLeader leader(int id) {
    return node(id).leader();
  }

  PartitionFollower follower(int id) {
    return node(id).follower();
  }

  long end(int id) {
    return node(id).log.logEndOffset();
  }

  long highWatermark(int id) {
    PartitionReplica role = node(id).role;
    return role == null ? -1 : role.highWatermark();
  }

  /** The values that a consumer can read from this replica, from the log start offset. */
  List<String> readable(int id) {
    return StoredRecord.below(node(id).log, highWatermark(id)).stream()
        .map(StoredRecord::value)
        .toList();
  }

  /** The whole log, as in "[(0,a), (1,x)]". */
  String log(int id) {
    return StoredRecord.below(node(id).log, end(id)).toString();
  }

  // --- writing ---

  Produced produce(int id, boolean forAll, String... values) throws IOException {
    return produce(id, forAll, Batches.plain(clock.wallMs(), values), values);
  }

  Produced produce(int id, boolean forAll, ByteBuffer records, String... values)
      throws IOException {
    Produced produced = new Produced(List.of(values));
    PartitionLeader leader = leader(id);
    try {
      ClientBatch batch = leader.log().clientBatch(records);
      boolean checked =
          leader
              .log()
              .validateIfSmall(batch, DecompressionBudget.of(DecompressionBudget.MAX_BATCH_BYTES));
      if (!checked) {
        throw new AssertionError("the batch is too large for a test");
      }
      AppendResult result = forAll ? leader.appendWithAcksAll(batch) : leader.append(batch);
      produced.baseOffset = result.baseOffset();
      produced.lastOffset = result.lastOffset();
      if (forAll) {
        leader.whenCommitted(result.lastOffset() + 1, produced);
      } else {
        produced.onAcknowledged(Errors.NONE);
      }
    } catch (AppendRejectedException e) {
      produced.onAcknowledged(e.error());
    }
    return produced;
  }

  // --- replication ---

  /** A leader's response to a follower's fetch that has not been delivered yet. */
  record InFlightResponse(
      int follower, int incarnation, FetchPosition position, LeaderResponse response) {}

  /** Runs one round trip: the follower sends its next request and handles the response. */
  FollowerStep fetch(int id) throws IOException {
    ReplicaNode node = node(id);
    FollowerStep step = node.follower().step();
    return switch (step) {
      case FETCH -> deliver(sendFetch(id));
      case LIST_OFFSETS -> listOffsets(node);
      default -> step;
    };
  }

  private FollowerStep listOffsets(ReplicaNode node) throws IOException {
    FetchPosition position = node.follower().position();
    ReplicaNode leader = nodes.get(position.leaderId());
    if (leader != null
        && leader.role instanceof PartitionLeader role
        && role.checkEpoch(position.leaderEpoch()) == Errors.NONE) {
      PartitionLog log = role.log();
      return node.afterTruncation(
          node.follower().onLeaderOffsets(position, log.logStartOffset(), log.logEndOffset()));
    }
    node.follower().onListOffsetsFailed(position);
    return FollowerStep.BACK_OFF;
  }

  /** Sends a follower's fetch to its leader, and returns the response without delivering it. */
  InFlightResponse sendFetch(int id) throws IOException {
    return sendFetch(id, MAX_BYTES);
  }

  InFlightResponse sendFetch(int id, int maxBytes) throws IOException {
    ReplicaNode node = node(id);
    FetchPosition position = node.follower().position();
    return new InFlightResponse(id, node.incarnation, position, response(node, position, maxBytes));
  }

  /** Sends a fetch whose response has no space for records. */
  InFlightResponse sendFetchWithoutRecords(int id) throws IOException {
    InFlightResponse full = sendFetch(id);
    LeaderResponse response = full.response();
    return new InFlightResponse(
        id,
        full.incarnation(),
        full.position(),
        new LeaderResponse(
            response.error(),
            response.highWatermark(),
            response.logStartOffset(),
            response.logEndOffset(),
            response.diverging(),
            null));
  }

  private LeaderResponse response(ReplicaNode from, FetchPosition position, int maxBytes)
      throws IOException {
    ReplicaNode to = nodes.get(position.leaderId());
    if (to == null || !to.isUp()) {
      return LeaderResponse.failed(Errors.NETWORK_EXCEPTION);
    }
    if (!(to.role instanceof PartitionLeader leader)) {
      return LeaderResponse.failed(Errors.NOT_LEADER_OR_FOLLOWER);
    }
    ReplicaFetchResponse response =
        DirectFetch.from(
            leader,
            new FollowerFetch(
                from.id,
                from.ownEpoch,
                position.leaderEpoch(),
                position.fetchOffset(),
                position.lastFetchedEpoch(),
                position.logStartOffset(),
                position.highWatermark(),
                maxBytes,
                true));
    return new LeaderResponse(
        response.error(),
        response.highWatermark(),
        response.logStartOffset(),
        response.logEndOffset(),
        response.diverging(),
        response.read() == null || response.read().slice() == null
            ? null
            : StoredRecord.bytes(response.read().slice()),
        false,
        false,
        response.range(),
        null,
        response.compaction());
  }

  /** Delivers a response to its follower. */
  FollowerStep deliver(InFlightResponse response) throws IOException {
    ReplicaNode node = node(response.follower());
    if (node.incarnation != response.incarnation()
        || !(node.role instanceof PartitionFollower follower)) {
      return FollowerStep.NONE;
    }
    return node.afterTruncation(follower.onFetchResponse(response.position(), response.response()));
  }

  /** Lets all running followers fetch until nothing changes. */
  void catchUp() throws IOException {
    for (int round = 0; round < 20; round++) {
      for (ReplicaNode node : nodes.values()) {
        if (node.role instanceof PartitionFollower) {
          fetch(node.id);
        }
        node.work();
      }
    }
  }

  // --- control ---

  /** If false, brokers apply committed metadata only on {@link #publishTo}. */
  boolean publishesAtOnce = true;

  /** Applies the committed metadata on all running brokers. */
  void publishToAll() {
    for (ReplicaNode node : nodes.values()) {
      publishTo(node.id);
    }
  }

  void publishTo(int id) {
    if (node(id).isUp()) {
      node(id).apply(controller.metadata());
    }
  }

  void elect(int id) {
    controller.elect(id);
    publishIfAtOnce();
  }

  /** Kills the process; its writes survive in the page cache. The controller notices. */
  void kill(int id) {
    stop(id);
    node(id).disk.processKill();
    fence(id);
  }

  /**
   * Powers off the broker; the seed decides which unsynced writes survive. The controller notices.
   */
  void losePower(int id, long seed) {
    stop(id);
    node(id).disk.powerLoss(seed);
    fence(id);
  }

  private void stop(int id) {
    ReplicaNode node = node(id);
    node.checkpointRecoveryPoint();
    node.down();
  }

  /**
   * Expires the broker's session. If it is a live leader, the partition has no leader until the
   * next election.
   */
  void fence(int id) {
    controller.setFenced(id, true);
    controller.removeFromIsr(id);
    if (node(id).isUp() && controller.partition.leaderId() == id) {
      controller.removeLeader();
    }
    publishIfAtOnce();
  }

  private void publishIfAtOnce() {
    if (publishesAtOnce) {
      publishToAll();
    }
  }

  /**
   * Restarts the broker from its disk under a new registration. It loses any leadership: its
   * in-memory state is gone, so it needs a new epoch (KAFKA-10527).
   */
  void restart(int id) throws IOException {
    ReplicaNode node = node(id);
    node.ownEpoch = controller.register(id);
    if (controller.partition.leaderId() == id) {
      controller.removeLeader();
    }
    node.open();
    node.apply(controller.metadata());
    publishIfAtOnce();
  }
}
