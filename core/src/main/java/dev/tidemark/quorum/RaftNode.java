package dev.tidemark.quorum;

import dev.tidemark.env.Dialer;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.shard.Failures;
import dev.tidemark.shard.ShardCalls;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidUpdateVersionException;
import org.apache.kafka.common.feature.SupportedVersionRange;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.metrics.MetricConfig;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.metadata.MetadataRecordSerde;
import org.apache.kafka.raft.Batch;
import org.apache.kafka.raft.BatchReader;
import org.apache.kafka.raft.KafkaRaftClient;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.apache.kafka.raft.RaftClient;
import org.apache.kafka.raft.RaftRequest;
import org.apache.kafka.raft.SeededRaftClient;
import org.apache.kafka.raft.errors.NotLeaderException;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.Feature;
import org.apache.kafka.server.common.KRaftVersion;
import org.apache.kafka.server.common.OffsetAndEpoch;
import org.apache.kafka.snapshot.SnapshotReader;
import org.apache.kafka.snapshot.SnapshotWriter;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives one KafkaRaftClient on the control shard, from the opening of its log until it closes or
 * fails. Each turn polls the client until it is idle, and sets a timer for the next turn. Messages
 * and events from a poll are released only after the poll returns, because only then is the log
 * synced.
 */
final class RaftNode {
  private static final Logger LOG = LoggerFactory.getLogger(RaftNode.class);

  /** The most polls in one turn, so that the shard's other events can run. */
  private static final int MAX_POLLS = 64;

  /**
   * Raft asks for an immediate poll after a state change, but also keeps asking in states where it
   * can only wait for a response. After this many polls without work, the node backs off.
   */
  private static final int MAX_IDLE_POLLS = 8;

  private static final long IDLE_BACKOFF_MS = 10;
  private static final long ROUND_TRIP_MS = 20;

  private final Shard shard;
  private final Listener eventListener;
  private final RaftLogStore log;
  private final KafkaRaftClient<ApiMessageAndVersion> client;
  private final ListenerName listenerName;
  private final RaftOutbox outbox = new RaftOutbox();
  private final RaftInbox inbox = new RaftInbox(this::scheduleTurn);
  private final RaftChannel channel;
  private final Metrics metrics;
  private final QuorumTime time;
  private final ElectionPause pause;
  private final TimeoutFloor floor;
  private final Stalls stalls;
  private final CommittedVoters voters;
  private final QuorumNodeConfig config;
  private final StandaloneVoterGuard standalone;
  private final ShortenedLogGuard shortened;
  private @Nullable SyncProbe syncProbe;
  private Timers.@Nullable Timer timer;
  private @Nullable RuntimeException listenerFailure;
  private BooleanSupplier mayUpdateVoter = () -> true;
  private long requests;
  private int idlePolls;
  private boolean inTurn;
  private boolean turnQueued;
  private boolean turnFollows;
  private boolean isClosed;

  /** Receives the node's events, within a turn and after each poll. */
  interface Listener {
    void onBatch(MetadataBatch batch, int sizeInBytes);

    /** A batch with only control records has committed. */
    void onControlBatch(long lastOffset, int epoch, long appendTimeMs);

    void onSnapshot(MetadataBatch snapshot);

    void onLeaderChange(Leadership leadership);

    /** A file is damaged or unreadable. The log is still open, and {@link #onFailed} follows. */
    void onUnreadable();

    /** The node has failed and its log is closed. This is the last event. */
    void onFailed(RuntimeException cause);

    /** Another callback has thrown, so committed batches may be missing. Raft has stopped. */
    void onDeliveryFailed(RuntimeException cause);
  }

  /** Takes ownership of an open log. Does nothing before {@link #start}. */
  RaftNode(
      QuorumNodeConfig config,
      RaftLogStore log,
      LineageGuard lineage,
      Shard shard,
      Dialer dialer,
      Listener eventListener) {
    this.shard = shard;
    this.eventListener = eventListener;
    this.log = log;
    this.listenerName = ListenerName.normalised(config.listenerName());
    this.voters = new CommittedVoters(listenerName, config.staticVoters());
    this.config = config;
    this.floor = new TimeoutFloor(config.timeouts());
    log.syncTimer.reportTo(floor::onSync);
    this.channel = new RaftChannel(dialer, shard, floor, outbox, this::leaderAndEpoch, config);
    this.pause = new ElectionPause(floor, shard.clock(), shard.randomness().fork("election-pause"));
    this.stalls = new Stalls(shard.clock(), config.timeouts());
    this.time = new QuorumTime(shard.clock(), config.timeouts(), floor, stalls);
    this.metrics = new Metrics(new MetricConfig(), new ArrayList<>(), time);
    this.client =
        SeededRaftClient.create(
            config.nodeId(),
            config.directoryId(),
            config.clusterId(),
            MetadataRecordSerde.INSTANCE,
            log,
            channel,
            inbox,
            new ShardExpiration(shard.timers(), this::releaseBetweenTurns),
            new BatchMemory(),
            time,
            new Random(shard.randomness().fork("raft").nextLong()),
            RaftClientConfigs.bootstrapServers(config),
            RaftClientConfigs.listeners(config),
            new SupportedVersionRange(
                Feature.KRAFT_VERSION.minimumProduction(),
                Feature.KRAFT_VERSION.latestProduction()),
            config.canVote(),
            config.timeouts().fetchMaxWaitMs(),
            new LogContext("[quorum node " + config.nodeId() + "] "),
            RaftClientConfigs.config(config.timeouts()));
    this.standalone = new StandaloneVoterGuard(client, config);
    this.shortened = new ShortenedLogGuard(log);
    channel.signRequestsWith(request -> {
      lineage.signRequest(request);
      if (request instanceof FetchRequestData) {
        stalls.announceIn(request);
      }
    });
    channel.whenLeaderResponds(stalls::onReceived);
    channel.dropResponsesIf(one ->
        lineage.drops(one, this::fail) || standalone.isForeign(one) || shortened.blocks(one));
    channel.searchAmong(voters::voters);
    channel.withholdRequestsIf(this::isWithheld);
    channel.whenLeaderRefuses(this::suspectLeader);
    channel
        .locator()
        .recognizeVotersWith(status -> storedAddress(status.nodeId(), status.directoryId()));
  }

  void updateVoterOnlyIf(BooleanSupplier condition) {
    mayUpdateVoter = condition;
  }

  private boolean isWithheld(ApiMessage request) {
    return request.apiKey() == ApiKeys.UPDATE_RAFT_VOTER.id
        ? !mayUpdateVoter.getAsBoolean()
        : RaftApis.isPreVote(request) && pause.isActive();
  }

  private Optional<QuorumAddress> storedAddress(int nodeId, Uuid directoryId) {
    return client
        .voterNode(nodeId, listenerName)
        .filter(voter -> SeededRaftClient.isVoter(client, nodeId, directoryId))
        .map(voter -> new QuorumAddress(voter.host(), voter.port()));
  }

  /**
   * Starts an election without waiting for the fetch timeout. The voters take turns by id, to avoid
   * a split vote. If a majority still reaches the leader, the pre-vote fails and nothing changes.
   */
  private void suspectLeader() {
    LeaderAndEpoch current = client.leaderAndEpoch();
    long ahead =
        voters.voters().stream()
            .filter(voter -> voter.nodeId() < config.nodeId() && !current.isLeader(voter.nodeId()))
            .count();
    long delayMs =
        2L * config.timeouts().retryBackoffMs() + ahead * config.timeouts().electionTimeoutMs() / 2;
    suspectLeaderFor(delayMs);
  }

  private void suspectLeaderFor(long delayMs) {
    try {
      SeededRaftClient.suspectLeader(client, time.milliseconds(), delayMs);
    } catch (UncheckedIOException e) {
      fail(e);
    }
  }

  /** Joins the quorum and runs the first turn, in which a single voter elects itself. */
  void start(Directory dir, DamageAdvice advice) throws IOException {
    try {
      client.initialize(
          RaftClientConfigs.staticVoters(config),
          new ElectionStateStore(
              dir,
              config.nodeId(),
              id -> client.voterNode(id, listenerName).isPresent(),
              log.syncTimer),
          metrics,
          ignored -> {});
    } catch (UncheckedIOException e) {
      throw e.getCause() == null ? new IOException(e) : e.getCause();
    } catch (ShortenedLogGuard.ElectedException e) {
      throw advice.forOnlyVoter().damaged(shortened.describe(dir.path()));
    }
    if (shortened.isShortened()) {
      LOG.warn(
          "{}. Node {} fetches them again, and helps to elect no leader that lacks them. If no voter has them, {}",
          shortened.describe(dir.path()),
          config.nodeId(),
          RefetchMarker.SEE_RUNBOOK);
    }
    syncProbe = new SyncProbe(dir, shard, floor, this::turn);
    client.register(new RaftListener());
    turn();
  }

  QuorumMetrics metrics() {
    return QuorumMetrics.of(metrics, channel.traffic());
  }

  // --- polling ---

  private void scheduleTurn() {
    if (!inTurn && !turnFollows && !turnQueued && !isClosed) {
      shard.execute(() -> {
        turnQueued = false;
        turn();
      });
      turnQueued = true;
    }
  }

  /** Polls Raft until it is idle. Has no effect within a turn. */
  void turn() {
    if (inTurn || isClosed) {
      return;
    }
    inTurn = true;
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
    try {
      int polls = 0;
      while (!isClosed && poll()) {
        outbox.release(this::onEventFailure);
        if (++polls == MAX_POLLS || !wantsPoll()) {
          break;
        }
      }
    } finally {
      inTurn = false;
    }
    if (!isClosed) {
      // The limit shows how long a stall was. It costs no turn while Fetches come.
      long delayMs =
          Math.min(untilNextTurnMs(), config.timeouts().fetchMaxWaitMs() + ROUND_TRIP_MS);
      stalls.onRunning(delayMs);
      timer = shard.timers().schedule(delayMs, this::turn);
    }
  }

  void turnInNextEvent() {
    shard.execute(this::turn);
  }

  private boolean wantsPoll() {
    if (inbox.hasWork() || inbox.waitMs() > 0) {
      idlePolls = 0;
      return inbox.hasWork();
    }
    return ++idlePolls < MAX_IDLE_POLLS;
  }

  private long untilNextTurnMs() {
    if (inbox.hasWork()) {
      return 0;
    }
    return inbox.waitMs() > 0 ? inbox.waitMs() : IDLE_BACKOFF_MS;
  }

  private boolean poll() {
    return Failures.tryGet(
        () -> {
          stalls.onRunning(0);
          inbox.onPoll();
          client.poll();
          RuntimeException swallowed =
              listenerFailure == null ? log.readFailure() : listenerFailure;
          if (swallowed != null) {
            throw swallowed;
          }
          LeaderAndEpoch current = client.leaderAndEpoch();
          pause.update(current.epoch(), current.leaderId().isPresent());
          if (current.leaderId().isPresent()) {
            stalls.onLeaderKnown(current.epoch());
          }
          if (syncProbe != null) {
            syncProbe.update(current.leaderId().isPresent());
          }
          if (current.isLeader(config.nodeId())) {
            floor.onLeading(
                client.logEndOffset(), client.highWatermark().orElse(-1), time.milliseconds());
          }
          return true;
        },
        e -> {
          if (log.readFailure() != null) {
            eventListener.onUnreadable();
          }
          fail(e);
          return false;
        });
  }

  /** Releases the messages that a timeout produced; they depend on no unsynced data. */
  private void releaseBetweenTurns() {
    if (!inTurn && !isClosed) {
      outbox.release(this::onEventFailure);
    }
  }

  private void onEventFailure(RuntimeException cause) {
    abandon(cause);
    eventListener.onDeliveryFailed(cause);
  }

  private void fail(RuntimeException cause) {
    if (!isClosed) {
      abandon(cause);
      eventListener.onFailed(cause);
    }
  }

  private void abandon(Exception cause) {
    try {
      abandon();
    } catch (IOException e) {
      cause.addSuppressed(e);
    }
  }

  /** Stops without a sync or an event, so that no request or timer drives this node again. */
  void abandon() throws IOException {
    if (!isClosed) {
      stop();
      log.close(false);
    }
  }

  private void stop() {
    isClosed = true;
    if (syncProbe != null) {
      syncProbe.stop();
    }
    outbox.drop();
    channel.close();
    metrics.close();
    if (timer != null) {
      timer.cancel();
    }
  }

  /** Closes the log and leaves the quorum, without notifying peers. */
  void close() throws IOException {
    if (!isClosed) {
      stop();
      log.close(true);
    }
  }

  // --- requests ---

  /**
   * Handles a peer's request. The callback runs once, possibly before this method returns, or never
   * if this node closes first.
   *
   * @param listener where the request arrived; the response has the leader's address on that
   *     listener
   */
  void handle(
      ListenerName listener, short version, ApiMessage request, Consumer<ApiMessage> onResponse) {
    if (shortened.blocks(request)) {
      onResponse.accept(RaftApis.errorResponse(request, Errors.BROKER_NOT_AVAILABLE));
      return;
    }
    if (standalone.isImpossible(request)) {
      standalone.investigate(request, channel, this::fail);
      ApiMessage errorResponse = RaftApis.errorResponse(request, Errors.INVALID_REQUEST);
      standalone.sign(errorResponse, version);
      onResponse.accept(errorResponse);
      return;
    }
    Failures.change(
        () -> {
          turnFollows = true;
          enqueue(requests++, listener, version, request, onResponse);
          turnFollows = false;
          turn();
        },
        // Stops the node. Failing only this request could leave Raft without a timer.
        e -> shard.execute(() -> ShardCalls.rethrow(e)));
    if (request.apiKey() == ApiKeys.UPDATE_RAFT_VOTER.id) {
      shard.execute(this::storeStaticVoters);
    }
  }

  /**
   * Writes the static voters to the log once each has reported its directory id. From then on a
   * voter whose disk was wiped cannot vote, and voters can be changed (KIP-853).
   */
  private void storeStaticVoters() {
    LeaderAndEpoch current = client.leaderAndEpoch();
    if (isClosed
        || client.kraftVersion().isReconfigSupported()
        || !current.isLeader(config.nodeId())) {
      return;
    }
    try {
      client.upgradeKRaftVersion(current.epoch(), KRaftVersion.KRAFT_VERSION_1, false);
    } catch (InvalidUpdateVersionException | NotLeaderException e) {
      LOG.info("The voter set stays static until every voter has joined: {}", e.getMessage());
    }
    turn();
  }

  /** See {@link RaftClientConfigs#addressMismatch}. */
  @Nullable String addressMismatch() {
    Set<Integer> ids = new TreeSet<>(channel.destinations());
    ids.add(config.nodeId());
    return RaftClientConfigs.addressMismatch(
        config, ids.stream().flatMap(id -> client.voterNode(id, listenerName).stream()).toList());
  }

  private void enqueue(
      long number,
      ListenerName listener,
      short version,
      ApiMessage request,
      Consumer<ApiMessage> onResponse) {
    if (request instanceof FetchRequestData fetch && leaderAndEpoch().isLeader(config.nodeId())) {
      int sender = fetch.replicaState().replicaId();
      if (client.voterNode(sender, listenerName).isPresent()) {
        stalls.onReceived(sender, fetch);
      }
    }
    var _ =
        client
            .handle(new RaftRequest.Inbound(listener, 0, version, request, time.milliseconds()))
            .whenComplete((response, failure) -> {
              if (response != null) {
                standalone.sign(response.data(), version);
                if (request instanceof FetchRequestData
                    && RaftApis.isSent(ApiKeys.FETCH, version)) {
                  stalls.announceIn(response.data());
                }
                RaftApis.stabilizeErrorMessage(request, response.data());
                outbox.response(number, () -> onResponse.accept(response.data()));
                if (RaftApis.acceptsResignation(response.data())) {
                  // Raft would reject the successor's pre-vote, and the old leader may be too
                  // busy closing to grant it.
                  outbox.event(
                      () -> suspectLeaderFor(config.timeouts().electionBackoffMaxMs() / 2));
                }
              } else {
                Errors error = Errors.forException(failure);
                outbox.response(
                    number, () -> onResponse.accept(RaftApis.errorResponse(request, error)));
              }
            });
  }

  /**
   * Appends records, which the next turn writes, and returns the offset of the last one. Throws
   * {@link org.apache.kafka.raft.errors.NotLeaderException}, or Kafka's exception for oversized
   * records.
   */
  long append(int epoch, List<ApiMessageAndVersion> records) {
    turnFollows = true;
    try {
      long lastOffset = client.prepareAppend(epoch, records);
      client.schedulePreparedAppend();
      return lastOffset;
    } finally {
      turnFollows = false;
    }
  }

  void resign(int epoch) {
    client.resign(epoch);
  }

  @Nullable SnapshotWriter<ApiMessageAndVersion> createSnapshot(SnapshotId id, long lastTimeMs) {
    return client.createSnapshot(id.asOffsetAndEpoch(), lastTimeMs).orElse(null);
  }

  /** Deletes the log prefix and the snapshots that are older than the retained snapshots. */
  void cleanLog() {
    boolean _ = log.maybeClean();
  }

  RecoveredLog.Known reopenState() {
    return log.reopenState();
  }

  LeaderAndEpoch leaderAndEpoch() {
    return client.leaderAndEpoch();
  }

  @Nullable QuorumAddress leaderAddress() {
    return SeededRaftClient.leaderAddress(client, listenerName)
        .map(address -> new QuorumAddress(address.getHostString(), address.getPort()))
        .orElse(null);
  }

  /** The address at which the other voters call that one; empty unless it is one of several. */
  Optional<QuorumAddress> addressAmongSeveral(int nodeId, Uuid directoryId) {
    return SeededRaftClient.isOnlyVoter(client)
        ? Optional.empty()
        : storedAddress(nodeId, directoryId);
  }

  /** The addresses of the leader, and of the voters that Raft has called. */
  List<QuorumAddress> knownAddresses() {
    return Stream.concat(
            Stream.ofNullable(leaderAddress()),
            channel.destinations().stream()
                .sorted()
                .flatMap(id -> client.voterNode(id, listenerName).stream())
                .map(voter -> new QuorumAddress(voter.host(), voter.port())))
        .toList();
  }

  void reportAddressWhileMoved() {
    channel
        .locator()
        .reportAddressWhile(() ->
            addressAmongSeveral(config.nodeId(), config.directoryId())
                .filter(at -> !at.equals(config.address()))
                .isPresent());
  }

  ApiMessage respondWithStatus(ApiMessage request, Lineage lineage) {
    ApiMessage response = status(lineage).toResponse();
    channel.locator().onStatusRequest(request, response);
    return response;
  }

  RaftRequestChecks requestChecks() {
    return new RaftRequestChecks(
        config.nodeId(),
        listenerName.value(),
        leaderAndEpoch(),
        id -> client.voterNode(id, listenerName).isPresent());
  }

  List<QuorumVoter> voters() {
    return voters.voters();
  }

  boolean hasHighWatermark() {
    return client.highWatermark().isPresent();
  }

  long highWatermark() {
    OptionalLong known = client.highWatermark();
    return known.orElse(log.highWatermark().offset());
  }

  /** Whether the log has neither records nor a voter set. */
  boolean isBlank() {
    return logEndOffset() == 0 && log.latestSnapshotId().isEmpty();
  }

  ControllerStatus status(Lineage lineage) {
    return new ControllerStatus(
        config.nodeId(),
        config.directoryId(),
        metrics().state().equals("leader"),
        log.lastFetchedEpoch(),
        logEndOffset(),
        lineage);
  }

  OffsetAndEpoch logEnd() {
    return new OffsetAndEpoch(logEndOffset(), log.lastFetchedEpoch());
  }

  long logEndOffset() {
    return log.endOffset().offset();
  }

  // --- events from Raft ---

  /** Raft calls this listener within polls, and within futures that swallow exceptions. */
  private final class RaftListener implements RaftClient.Listener<ApiMessageAndVersion> {
    @Override
    public void handleCommit(BatchReader<ApiMessageAndVersion> reader) {
      guard(() -> {
        try (reader) {
          reader.forEachRemaining(RaftNode.this::deliver);
        }
      });
    }

    @Override
    public void handleLoadSnapshot(SnapshotReader<ApiMessageAndVersion> reader) {
      guard(() -> {
        try (reader) {
          MetadataBatch all = readSnapshot(reader, voters);
          outbox.event(() -> eventListener.onSnapshot(all));
        }
      });
    }

    /**
     * The bootstrap snapshot holds only the voter set; the first leader appends the bootstrap
     * metadata.
     */
    @Override
    public void handleLoadBootstrap(SnapshotReader<ApiMessageAndVersion> reader) {
      try (reader) {
        reader.forEachRemaining(voters::replay);
      }
    }

    @Override
    public void handleLeaderChange(LeaderAndEpoch current) {
      Leadership leadership =
          new Leadership(
              current.leaderId().orElse(Leadership.NONE),
              current.epoch(),
              client.nodeId().isPresent() && current.isLeader(client.nodeId().getAsInt()));
      outbox.event(() -> eventListener.onLeaderChange(leadership));
    }

    private void guard(Runnable action) {
      try {
        action.run();
      } catch (RuntimeException e) {
        listenerFailure = e;
      } catch (Error e) { // Raft would swallow it, and go on with the next batches
        listenerFailure = new IllegalStateException(e);
      }
    }
  }

  private void deliver(Batch<ApiMessageAndVersion> batch) {
    voters.replay(batch);
    if (batch.records().isEmpty()) {
      outbox.event(this::resignIfRemoved);
      outbox.event(() ->
          eventListener.onControlBatch(batch.lastOffset(), batch.epoch(), batch.appendTimestamp()));
      return;
    }
    MetadataBatch committed =
        new MetadataBatch(
            batch.baseOffset(),
            batch.lastOffset(),
            batch.epoch(),
            batch.appendTimestamp(),
            batch.records());
    outbox.event(() -> eventListener.onBatch(committed, batch.sizeInBytes()));
  }

  /**
   * Resigns if this leader has been removed from the voters. Kafka's client does so only if the
   * removal commits before the RemoveRaftVoter request times out. A removed node that stayed leader
   * could never be added again, since it does not fetch.
   */
  private void resignIfRemoved() {
    int self = config.nodeId();
    LeaderAndEpoch current = client.leaderAndEpoch();
    if (!isClosed
        && current.isLeader(self)
        && !SeededRaftClient.isVoter(client, self, config.directoryId())
        && voters.voters().stream().noneMatch(voter -> voter.nodeId() == self)) {
      client.resign(current.epoch());
    }
  }

  private static MetadataBatch readSnapshot(
      SnapshotReader<ApiMessageAndVersion> reader, CommittedVoters voters) {
    OffsetAndEpoch id = reader.snapshotId();
    List<ApiMessageAndVersion> records = new ArrayList<>();
    reader.forEachRemaining(batch -> {
      voters.replay(batch);
      records.addAll(batch.records());
    });
    return new MetadataBatch(
        0, id.offset() - 1, id.epoch(), reader.lastContainedLogTimestamp(), records);
  }
}
