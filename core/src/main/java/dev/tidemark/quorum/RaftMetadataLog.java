package dev.tidemark.quorum;

import dev.tidemark.env.Dialer;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.shard.BugReports;
import dev.tidemark.shard.Failures;
import dev.tidemark.shard.ShardCalls;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.NotControllerException;
import org.apache.kafka.common.errors.RecordBatchTooLargeException;
import org.apache.kafka.common.message.BrokerRegistrationRequestData.Listener;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.writer.ImageWriter;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.apache.kafka.raft.errors.BufferAllocationException;
import org.apache.kafka.raft.errors.NotLeaderException;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.OffsetAndEpoch;
import org.apache.kafka.snapshot.SnapshotWriter;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The metadata log on kafka-raft: a record is committed once a majority of the voters has synced
 * it. Runs on every node, voter or observer.
 *
 * <p>On a disk failure the node leaves the quorum: pending appends fail, the listener is notified
 * that no leader is known, and the log is reopened after a backoff. The listener then gets the
 * batches that it has not received yet, and none twice. If a read has failed, the node first takes
 * a snapshot from memory, so that reopening can drop the damaged files. Damage that remains stops
 * the node.
 */
public final class RaftMetadataLog implements MetadataLog {
  private static final Logger LOG = LoggerFactory.getLogger(RaftMetadataLog.class);

  /**
   * A batch with more records is written and replayed in a later event than the one that decided
   * it.
   */
  private static final int MAX_RECORDS_IN_ONE_EVENT = 1_000;

  /** Opening reads the whole log, so a failing disk is retried at most this often. */
  private static final long REOPEN_BACKOFF_MS = 1000;

  private final QuorumNodeConfig config;
  private final Shard shard;
  private final Dialer dialer;
  private final Directory dir;
  private final DamageAdvice advice;
  private final PendingAppends pending = new PendingAppends();
  private final SnapshotTrigger snapshotTrigger;
  private final VoterCopyCheck copyCheck;
  private BiPredicate<Integer, Uuid> isHidden = (nodeId, directoryId) -> false;
  private LineageGuard lineage;
  private @Nullable Listener listener;
  private @Nullable RaftNode node;
  private RecoveredLog.@Nullable Known reopenState;
  private @Nullable Throwable failure;
  private Leadership leadership = Leadership.UNKNOWN;
  private Consumer<String> fatalErrorHandler = LOG::error;
  private long deliveredEndOffset;
  private int lastEpoch;
  private long lastTimeMs;
  private boolean closed;

  /**
   * Creates the log without starting it.
   *
   * @param logDir the log directory that holds the metadata log
   * @param shard the control shard
   * @param dialer connects to other nodes from that shard
   */
  public RaftMetadataLog(Directory logDir, QuorumNodeConfig config, Shard shard, Dialer dialer) {
    this.config = config;
    this.shard = shard;
    this.dialer = dialer;
    this.dir = logDir.directory(SingleVoterLog.LOG_ID.dirName());
    var role = config.canVote() ? DamageAdvice.Role.CONTROLLER : DamageAdvice.Role.OBSERVER;
    this.advice = new DamageAdvice(config.nodeId(), role, dir.path());
    this.lineage = new LineageGuard(Lineage.ORIGINAL, config.clusterId());
    this.copyCheck = new VoterCopyCheck(config, shard, dialer, new CheckedVoters());
    this.snapshotTrigger = new SnapshotTrigger(config.snapshots(), shard.clock());
  }

  @Override
  public void start(Listener commitListener) throws IOException {
    if (listener != null) {
      throw new IllegalStateException("The metadata log is already started");
    }
    listener = commitListener;
    startNode(RecoveredLog.Known.NOTHING);
    if (node == null) { // the disk failed during the start, so fail the start instead of retrying
      closed = true;
      throw new IOException(unavailable());
    }
  }

  private void startNode(RecoveredLog.Known known) throws IOException {
    lineage = new LineageGuard(Lineage.read(dir), config.clusterId());
    // Static voters that rejoin with empty logs could otherwise elect each other.
    QuorumNodeConfig effective =
        lineage.own().isRecovered() ? config.withoutStaticVoters() : config;
    RaftLogStore log = RaftLogStore.open(dir, known, advice, shard.clock());
    RaftNode started = new RaftNode(effective, log, lineage, shard, dialer, new NodeListener());
    started.updateVoterOnlyIf(copyCheck::mayUpdateVoter);
    node = started;
    Failures.runOrUndo(
        () -> started.start(dir, advice),
        () -> {
          node = null;
          started.abandon();
        });
  }

  /**
   * Sets the handler that gets a one-line reason when this node has left the quorum permanently and
   * must stop.
   */
  public void onFatalError(Consumer<String> handler) {
    fatalErrorHandler = handler;
  }

  /**
   * Describes how the stored and configured voter addresses differ; null if they match or a leader
   * has been reached.
   */
  public @Nullable String addressMismatch() {
    RaftNode current = node;
    return current == null || current.hasHighWatermark() ? null : current.addressMismatch();
  }

  /** Whether the high watermark is known, and the listener has received all records below it. */
  public boolean hasDeliveredCommitted() {
    RaftNode current = node;
    return current != null
        && current.hasHighWatermark()
        && deliveredEndOffset >= current.highWatermark();
  }

  /** Stops this node for good if it is a copy of a running voter. Call once it is listening. */
  public void checkForCopy() {
    if (config.canVote()) {
      copyCheck.start();
    }
  }

  private final class CheckedVoters implements VoterCopyCheck.Voters {
    @Override
    public Optional<QuorumAddress> storedAddress(int nodeId, Uuid directoryId) {
      return node == null ? Optional.empty() : node.addressAmongSeveral(nodeId, directoryId);
    }

    @Override
    public List<QuorumAddress> knownAddresses() {
      return node == null ? List.of() : node.knownAddresses();
    }

    @Override
    public OffsetAndEpoch logEnd() {
      return node == null ? new OffsetAndEpoch(0, 0) : node.logEnd();
    }

    @Override
    public void onCopy() {
      excludeAsCopy();
    }

    /** Only now, since a copy that reported its address would draw the original's requests. */
    @Override
    public void onNoOriginal() {
      if (node != null) {
        node.reportAddressWhileMoved();
      }
    }
  }

  /** Stops this node, and keeps it from starting again. */
  public void excludeAsCopy() {
    copyCheck.close();
    if (!closed) {
      exclude(ExclusionMarker.explainCopy(config.nodeId(), dir));
    }
  }

  private void exclude(String reason) {
    ExclusionMarker.write(dir, reason);
    fatalErrorHandler.accept(reason);
  }

  /** Leaves the observers that match, by node id and directory id, out of DescribeQuorum. */
  public void hideObservers(BiPredicate<Integer, Uuid> matches) {
    isHidden = matches;
  }

  private ApiMessage withoutHiddenObservers(ApiMessage response) {
    if (response instanceof DescribeQuorumResponseData quorum) {
      quorum.topics().stream()
          .flatMap(topic -> topic.partitions().stream())
          .forEach(partition ->
              partition.setObservers(
                  partition.observers().stream()
                      .filter(one -> !isHidden.test(one.replicaId(), one.replicaDirectoryId()))
                      .toList()));
    }
    return response;
  }

  /** Marks a request to another node as coming from this quorum. */
  public void sign(ApiMessage request) {
    lineage.signRequest(request);
  }

  /** The APIs that Raft handles itself, for peers and clients. */
  public static List<ApiKeys> handled() {
    return RaftApis.HANDLED;
  }

  /**
   * Passes a request of one of the {@link #handled} APIs to Raft.
   *
   * @param onResponse gets the response, possibly before this method returns; never called if this
   *     node leaves the quorum first
   */
  public void handle(short version, ApiMessage request, Consumer<ApiMessage> onResponse) {
    handle(ListenerName.normalised(config.listenerName()), version, request, onResponse);
  }

  /** Passes on a request that arrived on the given controller listener. */
  public void handle(
      ListenerName listener, short version, ApiMessage request, Consumer<ApiMessage> onResponse) {
    RaftNode current = node;
    if (current == null) {
      onResponse.accept(RaftApis.errorResponse(request, Errors.BROKER_NOT_AVAILABLE));
    } else if (ControllerStatus.isRequested(request, config.clusterId())) {
      copyCheck.respond(request, current.respondWithStatus(request, lineage.own()), onResponse);
    } else if (lineage.rejects(request)) {
      ApiMessage rejection = RaftApis.errorResponse(request, Errors.INCONSISTENT_CLUSTER_ID);
      onResponse.accept(lineage.signResponse(request, version, rejection));
    } else if (!current.requestChecks().isValid(request)) {
      onResponse.accept(RaftApis.errorResponse(request, Errors.INVALID_REQUEST));
    } else {
      current.handle(
          listener,
          version,
          request,
          response ->
              onResponse.accept(
                  lineage.signResponse(request, version, withoutHiddenObservers(response))));
    }
  }

  @Override
  public void append(List<ApiMessageAndVersion> records, Reply<Long> reply) {
    RaftNode current = node;
    if (current == null) {
      reply.fail(closed ? new NotControllerException("This node is stopping") : unavailable());
      return;
    }
    if (!leadership.isActive()) {
      reply.fail(notActive());
      return;
    }
    try {
      long lastOffset = current.append(leadership.epoch(), records);
      pending.add(lastOffset, leadership.epoch(), reply);
    } catch (NotLeaderException e) {
      reply.fail(notActive());
      return;
    } catch (RecordBatchTooLargeException | BufferAllocationException e) {
      // Any other exception stops the node, since Raft may hold the records and commit them later.
      reply.fail(new IOException("Metadata records were rejected: " + e.getMessage(), e));
      return;
    }
    if (records.size() > MAX_RECORDS_IN_ONE_EVENT) {
      current.turnInNextEvent();
    } else {
      current.turn();
    }
  }

  private Exception unavailable() {
    if (listener == null || closed) {
      return new IllegalStateException("The metadata log is not open");
    }
    Throwable cause = failure;
    return new IOException(
        "the metadata log is offline after a failure: " + (cause == null ? "" : cause.getMessage()),
        cause);
  }

  private NotControllerException notActive() {
    return new NotControllerException(
        leadership.leaderId() == Leadership.NONE
            ? "No active controller is known in epoch " + leadership.epoch()
            : "The active controller is node "
                + leadership.leaderId()
                + " in epoch "
                + leadership.epoch());
  }

  @Override
  public boolean replaysDuringStart() {
    return false;
  }

  @Override
  public @Nullable QuorumAddress leaderAddress() {
    RaftNode current = node;
    return current == null ? null : current.leaderAddress();
  }

  /**
   * The committed voter set, sorted by id; the static voters before one is committed, and empty
   * while the log is offline.
   */
  public List<QuorumVoter> voters() {
    RaftNode current = node;
    return current == null ? List.of() : current.voters();
  }

  @Override
  public @Nullable QuorumMetrics metrics() {
    RaftNode current = node;
    return current == null ? null : current.metrics();
  }

  @Override
  public void resign() {
    RaftNode current = node;
    if (current != null && leadership.isActive()) {
      LeaderAndEpoch latest = current.leaderAndEpoch();
      if (latest.isLeader(config.nodeId())) {
        current.resign(latest.epoch());
        current.turn();
      }
    }
  }

  // --- delivery to the listener ---

  /**
   * Forwards the node's events, skipping batches that were delivered before the log was reopened.
   */
  private final class NodeListener implements RaftNode.Listener {
    @Override
    public void onBatch(MetadataBatch batch, int sizeInBytes) {
      if (advanceIfNew(batch.lastOffset(), batch.epoch(), batch.appendTimeMs())) {
        snapshotTrigger.add(sizeInBytes, batch.appendTimeMs());
        requireListener().onCommit(batch);
        pending.onCommitted(batch.lastOffset(), batch.epoch());
      }
    }

    @Override
    public void onControlBatch(long lastOffset, int epoch, long appendTimeMs) {
      boolean _ = advanceIfNew(lastOffset, epoch, appendTimeMs);
    }

    @Override
    public void onSnapshot(MetadataBatch snapshot) {
      if (advanceIfNew(snapshot.lastOffset(), snapshot.epoch(), snapshot.appendTimeMs())) {
        snapshotTrigger.onTaken();
        requireListener().onSnapshot(snapshot);
      }
    }

    private boolean advanceIfNew(long lastOffset, int epoch, long appendTimeMs) {
      if (lastOffset < deliveredEndOffset) {
        return false;
      }
      deliveredEndOffset = lastOffset + 1;
      lastEpoch = epoch;
      lastTimeMs = appendTimeMs;
      return true;
    }

    @Override
    public void onLeaderChange(Leadership latest) {
      if (latest.leaderId() == Leadership.NONE) {
        LOG.info("No active controller is known in epoch {}", latest.epoch());
      } else {
        LOG.info("Node {} is the active controller in epoch {}", latest.leaderId(), latest.epoch());
      }
      leadership = latest;
      pending.failAll(notActive());
      requireListener().onLeaderChange(latest);
    }

    /**
     * Leaves the quorum until a restart. An image that lacks a batch must get no later ones, or it
     * could be written to a snapshot. The exception is rethrown in a separate event, which stops
     * the process, since the current event may be a peer's request and would only fail that.
     */
    @Override
    public void onDeliveryFailed(RuntimeException cause) {
      node = null;
      failure = cause;
      reopenState = null;
      shard.execute(() -> ShardCalls.rethrow(cause));
      endLeadership(new NotControllerException("This node is stopping after an internal error"));
    }

    private void endLeadership(Throwable cause) {
      leadership = new Leadership(Leadership.NONE, leadership.epoch(), false);
      pending.failAll(cause);
      requireListener().onLeaderChange(leadership);
    }

    @Override
    public void onUnreadable() {
      RaftNode current = node;
      Consumer<ImageWriter> content = requireListener().snapshotContent();
      if (current == null || content == null) {
        return;
      }
      LOG.warn("Node {} cannot read all of {}; taking a new snapshot", config.nodeId(), dir.path());
      Failures.contain(
          () -> snapshotDelivered(current, content),
          e -> LOG.error("Failed to take a snapshot in place of the unreadable metadata", e));
    }

    @Override
    public void onFailed(RuntimeException cause) {
      RaftNode failed = node;
      node = null;
      failure =
          cause instanceof UncheckedIOException wrapped && wrapped.getCause() != null
              ? wrapped.getCause()
              : cause;
      reopenState = failed == null ? null : failed.reopenState();
      endLeadership(failure);
      if (cause instanceof LineageGuard.SupersededException superseded) {
        onSuperseded(superseded, failed != null && failed.isBlank());
      } else if (cause instanceof QuorumConflictException) {
        int leaderId = failed == null ? -1 : failed.leaderAndEpoch().leaderId().orElse(-1);
        boolean isOther = leaderId >= 0 && leaderId != config.nodeId();
        fatalErrorHandler.accept(
            cause.getMessage() + (isOther ? " (the leader is node " + leaderId + ")" : ""));
      } else {
        LOG.error("The metadata log failed and will be reopened", cause);
        reopenLater();
      }
    }
  }

  /** A new node has nothing that could contradict the recovered quorum, so it follows that one. */
  private void onSuperseded(LineageGuard.SupersededException cause, boolean isNew) {
    if (!isNew) {
      exclude(String.valueOf(cause.getMessage()));
    } else if (Failures.tryRun(() -> cause.successor.write(dir), this::onReopenFailed)) {
      shard.execute(this::reopen);
    }
  }

  private Listener requireListener() {
    Listener commitListener = listener;
    if (commitListener == null) {
      throw new IllegalStateException("The metadata log is not started");
    }
    return commitListener;
  }

  private void reopenLater() {
    var _ = shard.timers().schedule(REOPEN_BACKOFF_MS, this::reopen);
  }

  private void reopen() {
    RecoveredLog.Known saved = reopenState;
    if (closed || node != null || saved == null) {
      return;
    }
    if (Failures.tryRun(() -> startNode(saved), this::onReopenFailed)) {
      LOG.warn("The metadata log was reopened and has rejoined the quorum");
      failure = null;
    }
  }

  private void onReopenFailed(Exception cause) {
    failure = cause;
    if (cause instanceof CorruptLogException) {
      fatalErrorHandler.accept(String.valueOf(cause.getMessage()));
    } else {
      BugReports.report(cause);
      LOG.error("Failed to reopen the metadata log; will retry: {}", cause.getMessage());
      reopenLater();
    }
  }

  // --- snapshots ---

  @Override
  public boolean isSnapshotDue() {
    return node != null && snapshotTrigger.isDue();
  }

  @Override
  public void takeSnapshot(Consumer<ImageWriter> content) throws IOException {
    RaftNode current = node;
    if (current == null) {
      throw new IOException(unavailable());
    }
    snapshotTrigger.onAttempt();
    try {
      snapshotDelivered(current, content);
      current.cleanLog();
    } catch (UncheckedIOException e) {
      throw e.getCause() == null ? new IOException(e) : e.getCause();
    }
  }

  private void snapshotDelivered(RaftNode current, Consumer<ImageWriter> content) {
    SnapshotId id = new SnapshotId(deliveredEndOffset, lastEpoch);
    SnapshotWriter<ApiMessageAndVersion> writer = current.createSnapshot(id, lastTimeMs);
    if (writer != null) {
      writeSnapshot(content, writer);
      LOG.info("Wrote the metadata snapshot {}", id.fileName());
    }
    snapshotTrigger.onTaken();
  }

  private static void writeSnapshot(
      Consumer<ImageWriter> content, SnapshotWriter<ApiMessageAndVersion> writer) {
    ImageSnapshot snapshot = new ImageSnapshot(writer);
    boolean written = false;
    try {
      content.accept(snapshot);
      written = true;
    } finally {
      snapshot.close(written); // Kafka's images close it themselves
    }
  }

  // --- state and closing ---

  @Override
  public QuorumState state() {
    RaftNode current = node;
    if (current == null) {
      return new QuorumState(
          Leadership.NONE,
          leadership.epoch(),
          config.directoryId(),
          deliveredEndOffset,
          deliveredEndOffset);
    }
    LeaderAndEpoch latest = current.leaderAndEpoch();
    return new QuorumState(
        latest.leaderId().orElse(Leadership.NONE),
        latest.epoch(),
        config.directoryId(),
        current.highWatermark(),
        current.logEndOffset());
  }

  @Override
  public void close() throws IOException {
    closed = true;
    copyCheck.close();
    RaftNode current = node;
    node = null;
    if (current != null) {
      current.close();
    }
  }
}
