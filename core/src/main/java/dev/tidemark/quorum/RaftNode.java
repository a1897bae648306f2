package dev.tidemark.quorum;

import dev.tidemark.env.Dialer;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.log.CorruptLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.errors.InvalidUpdateVersionException;
import org.apache.kafka.common.feature.SupportedVersionRange;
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

/** Drives one KafkaRaftClient on the control shard, from the opening of its log until it closes or fails. Each turn polls the client until it is idle, and sets a timer for the next turn. Messages and events from a poll are released only after the poll returns, because only then is the log synced. */
final class RaftNode {
  private static final Logger LOG = LoggerFactory.getLogger(RaftNode.class);

  /** The most polls in one turn, so that the shard's other events can run. */
  private static final int MAX_POLLS = 64;

  /** Raft requests an immediate poll after a state change, but also continually in states where it can only wait for a response. After this many idle polls, the node backs off. */
  private static final int MAX_IDLE_POLLS = 8;

  private static final long PAUSE_MS = 10;

  private final Shard shard;
  private final Hearer hearer;
  private final MetadataRaftLog log;
  private final KafkaRaftClient<ApiMessageAndVersion> client;
  private final ListenerName listenerName;
  private final RaftOutbox outbox = new RaftOutbox();
  private final RaftInbox inbox = new RaftInbox(this::onNews);
  private final RaftChannel channel;
  private final Metrics metrics;
  private final QuorumTime time;
  private final HeardVoters voters;
  private final QuorumSettings settings;
  private final StandaloneVoterGuard standalone;
  private Timers.@Nullable Timer timer;
  private @Nullable RuntimeException listenerFailure;
  private long requests;
  private int idlePolls;
  private boolean inTurn;
  private boolean turnQueued;
  private boolean turnFollows;
  private boolean over;

  /** Receives the node's events, within a turn and after each poll. */
  interface Hearer {
    void onBatch(MetadataBatch batch, int sizeInBytes);

    /** A batch with only control records has committed. */
    void onControlBatch(long lastOffset, int epoch, long appendTimeMs);

    void onSnapshot(MetadataBatch everything);

    void onLeaderChange(Leadership leadership);

    /** The node has failed and its log is closed. This is the last event. */
    void onFailed(RuntimeException cause);
  }

  /** Takes ownership of an open log. Does nothing before {@link #start}. */
  RaftNode(
      QuorumSettings settings, MetadataRaftLog log, Shard shard, Dialer dialer, Hearer hearer) {
    this.shard = shard;
    this.hearer = hearer;
    this.log = log;
    this.listenerName = ListenerName.normalised(settings.listenerName());
    this.voters = new HeardVoters(listenerName, settings.staticVoters());
    this.settings = settings;
    this.channel = new RaftChannel(dialer, shard.timers(), outbox, this::leaderAndEpoch, settings);
    this.time = new QuorumTime(shard.clock());
    this.metrics = new Metrics(new MetricConfig(), new ArrayList<>(), time);
    this.client =
        SeededRaftClient.create(
            settings.nodeId(),
            settings.directoryId(),
            settings.clusterId(),
            MetadataRecordSerde.INSTANCE,
            log,
            channel,
            inbox,
            new ShardExpiration(shard.timers(), this::releaseBetweenTurns),
            new BatchMemory(),
            time,
            new Random(shard.randomness().fork("raft").nextLong()),
            RaftSettings.bootstrapServers(settings),
            RaftSettings.listeners(settings),
            new SupportedVersionRange(
                Feature.KRAFT_VERSION.minimumProduction(),
                Feature.KRAFT_VERSION.latestProduction()),
            settings.canVote(),
            settings.timeouts().fetchMaxWaitMs(),
            new LogContext("[quorum node " + settings.nodeId() + "] "),
            RaftSettings.config(settings.timeouts()));
    this.standalone = new StandaloneVoterGuard(client, settings);
    channel.dropResponsesIf(standalone::isForeign);
    channel.searchAmong(voters::voters);
  }

  /** Joins the quorum and runs the first turn, in which a single voter elects itself. */
  void start(Directory folder) throws IOException {
    try {
      client.initialize(
          RaftSettings.staticVoters(settings),
          new ElectionStateStore(folder, settings.nodeId()),
          metrics,
          ignored -> {});
    } catch (UncheckedIOException e) {
      throw e.getCause() == null ? new IOException(e) : e.getCause();
    } catch (CorruptRecordException e) {
      throw new CorruptLog(
          "%s is damaged before its last batches: %s; restore the directory from a backup"
              .formatted(folder.path(), e.getMessage()));
    }
    client.register(new Commits());
    turn();
  }

  // --- polling ---

  private void onNews() {
    if (!inTurn && !turnFollows && !turnQueued && !over) {
      turnQueued = true;
      shard.execute(
          () -> {
            turnQueued = false;
            turn();
          });
    }
  }

  /** Polls Raft until it is idle. Has no effect within a turn. */
  void turn() {
    if (inTurn || over) {
      return;
    }
    inTurn = true;
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
    try {
      int polls = 0;
      while (!over && poll()) {
        outbox.release();
        if (++polls == MAX_POLLS || !wantsPoll()) {
          break;
        }
      }
    } finally {
      inTurn = false;
    }
    if (!over) {
      timer = shard.timers().schedule(untilNextTurnMs(), this::turn);
    }
  }

  void turnInNextEvent() {
    shard.execute(this::turn);
  }

  private boolean wantsPoll() {
    if (inbox.hasNews() || inbox.waitMs() > 0) {
      idlePolls = 0;
      return inbox.hasNews();
    }
    return ++idlePolls < MAX_IDLE_POLLS;
  }

  private long untilNextTurnMs() {
    if (inbox.hasNews()) {
      return 0;
    }
    return inbox.waitMs() > 0 ? Math.min(inbox.waitMs(), Integer.MAX_VALUE) : PAUSE_MS;
  }

  private boolean poll() {
    try {
      inbox.onPoll();
      client.poll();
      if (listenerFailure != null) {
        throw listenerFailure;
      }
      return true;
    } catch (RuntimeException e) {
      fail(e);
      return false;
    }
  }

  /** Releases the messages that a timeout produced; they depend on no unsynced data. */
  private void releaseBetweenTurns() {
    if (!inTurn && !over) {
      outbox.release();
    }
  }

  private void fail(RuntimeException cause) {
    if (!over) {
      end();
      try {
        log.close(false);
      } catch (IOException e) {
        cause.addSuppressed(e);
      }
      hearer.onFailed(cause);
    }
  }

  private void end() {
    over = true;
    outbox.drop();
    channel.close();
    metrics.close();
    if (timer != null) {
      timer.cancel();
    }
  }

  /** Closes the log and leaves the quorum, without notifying peers. */
  void close() throws IOException {
    if (!over) {
      end();
      log.close(true);
    }
  }

  // --- requests ---

  /**
 * Handles a peer's request. The callback runs once, possibly before this method returns, or never if this node closes first.
 *
 * @param listener where the request arrived; the response has the leader's address on that listener
 */
  void handle(
      ListenerName listener, short version, ApiMessage request, Consumer<ApiMessage> answer) {
    if (standalone.isImpossible(request)) {
      standalone.investigate(request, channel, this::fail);
      ApiMessage refusal = RaftApis.refusal(request, Errors.INVALID_REQUEST);
      standalone.sign(refusal, version);
      answer.accept(refusal);
      return;
    }
    turnFollows = true;
    take(requests++, listener, version, request, answer);
    turnFollows = false;
    turn();
    if (request.apiKey() == ApiKeys.UPDATE_RAFT_VOTER.id) {
      shard.execute(this::storeStaticVoters);
    }
  }

  /**
   * Writes the static voters to the log once each has reported its directory id. From then on an
   * emptied disk cannot vote, and voters can be changed (KIP-853).
   */
  private void storeStaticVoters() {
    LeaderAndEpoch now = client.leaderAndEpoch();
    if (over || client.kraftVersion().isReconfigSupported() || !now.isLeader(settings.nodeId())) {
      return;
    }
    try {
      client.upgradeKRaftVersion(now.epoch(), KRaftVersion.KRAFT_VERSION_1, false);
    } catch (InvalidUpdateVersionException | NotLeaderException e) {
      LOG.info("The voter set stays static until every voter has joined: {}", e.getMessage());
    }
    turn();
  }

  /** See {@link RaftSettings#addressMismatch}. */
  @Nullable String addressMismatch() {
    Set<Integer> ids = new TreeSet<>(channel.destinations());
    ids.add(settings.nodeId());
    return RaftSettings.addressMismatch(
        settings, ids.stream().flatMap(id -> client.voterNode(id, listenerName).stream()).toList());
  }

  private void take(
      long number,
      ListenerName listener,
      short version,
      ApiMessage request,
      Consumer<ApiMessage> answer) {
    var unused =
        client
            .handle(new RaftRequest.Inbound(listener, 0, version, request, time.milliseconds()))
            .whenComplete(
                (response, failure) -> {
                  if (response != null) {
                    standalone.sign(response.data(), version);
                    outbox.answer(number, () -> answer.accept(response.data()));
                  } else {
                    Errors error = Errors.forException(failure);
                    outbox.answer(number, () -> answer.accept(RaftApis.refusal(request, error)));
                  }
                });
  }

  /** Appends records, which the next turn writes, and returns the offset of the last one. Throws {@link org.apache.kafka.raft.errors.NotLeaderException}, or Kafka's exception for oversized records. */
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
  void shorten() {
    boolean unused = log.maybeClean();
  }

  MetadataRaftLog.Remains remains() {
    return log.remains();
  }

  LeaderAndEpoch leaderAndEpoch() {
    return client.leaderAndEpoch();
  }

  @Nullable QuorumAddress leaderAddress() {
    return SeededRaftClient.leaderAddress(client, listenerName)
        .map(address -> new QuorumAddress(address.getHostString(), address.getPort()))
        .orElse(null);
  }

  RaftRequestChecks requestChecks() {
    return new RaftRequestChecks(
        settings.nodeId(),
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

  long logEndOffset() {
    return log.endOffset().offset();
  }

  // --- events from Raft ---

  /** Raft calls this listener within polls, and within futures that swallow exceptions. */
  private final class Commits implements RaftClient.Listener<ApiMessageAndVersion> {
    @Override
    public void handleCommit(BatchReader<ApiMessageAndVersion> reader) {
      guard(
          () -> {
            try (reader) {
              reader.forEachRemaining(RaftNode.this::tell);
            }
          });
    }

    @Override
    public void handleLoadSnapshot(SnapshotReader<ApiMessageAndVersion> reader) {
      guard(
          () -> {
            try (reader) {
              MetadataBatch all = everything(reader, voters);
              outbox.news(() -> hearer.onSnapshot(all));
            }
          });
    }

    /** The bootstrap snapshot holds only the voter set; the first leader appends the bootstrap metadata. */
    @Override
    public void handleLoadBootstrap(SnapshotReader<ApiMessageAndVersion> reader) {
      try (reader) {
        reader.forEachRemaining(voters::hear);
      }
    }

    @Override
    public void handleLeaderChange(LeaderAndEpoch now) {
      Leadership leadership =
          new Leadership(
              now.leaderId().orElse(Leadership.NONE),
              now.epoch(),
              client.nodeId().isPresent() && now.isLeader(client.nodeId().getAsInt()));
      outbox.news(() -> hearer.onLeaderChange(leadership));
    }

    private void guard(Runnable hearing) {
      try {
        hearing.run();
      } catch (RuntimeException e) {
        listenerFailure = e;
      }
    }
  }

  private void tell(Batch<ApiMessageAndVersion> batch) {
    voters.hear(batch);
    if (batch.records().isEmpty()) {
      outbox.news(this::resignIfRemoved);
      outbox.news(
          () -> hearer.onControlBatch(batch.lastOffset(), batch.epoch(), batch.appendTimestamp()));
      return;
    }
    MetadataBatch told =
        new MetadataBatch(
            batch.baseOffset(),
            batch.lastOffset(),
            batch.epoch(),
            batch.appendTimestamp(),
            batch.records());
    outbox.news(() -> hearer.onBatch(told, batch.sizeInBytes()));
  }

  /** Kafka's client resigns only if its removal commits before that request times out. A removed node that stayed leader could never be added again, since it does not fetch. */
  private void resignIfRemoved() {
    int self = settings.nodeId();
    LeaderAndEpoch now = client.leaderAndEpoch();
    if (!over
        && now.isLeader(self)
        && !SeededRaftClient.isVoter(client, self, settings.directoryId())
        && voters.voters().stream().noneMatch(voter -> voter.nodeId() == self)) {
      client.resign(now.epoch());
    }
  }

  private static MetadataBatch everything(
      SnapshotReader<ApiMessageAndVersion> reader, HeardVoters voters) {
    OffsetAndEpoch id = reader.snapshotId();
    List<ApiMessageAndVersion> records = new ArrayList<>();
    reader.forEachRemaining(
        batch -> {
          voters.hear(batch);
          records.addAll(batch.records());
        });
    return new MetadataBatch(
        0, id.offset() - 1, id.epoch(), reader.lastContainedLogTimestamp(), records);
  }
}
