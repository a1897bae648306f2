package dev.tidemark.link;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Probe;
import dev.tidemark.log.ArrivalSource;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.Prefetch;
import dev.tidemark.log.VerifiedReads;
import dev.tidemark.log.common.AppendRejectedException;
import dev.tidemark.log.common.LogOffsetOutOfRangeException;
import dev.tidemark.log.common.LogRead;
import dev.tidemark.log.common.SegmentRollingException;
import dev.tidemark.log.epoch.EpochEnd;
import dev.tidemark.metadata.LinkConfig;
import dev.tidemark.protocol.FetchedPartitionData;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.replica.LeaderObserver;
import dev.tidemark.replica.PartitionLeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.LongConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A mirror partition during one leader epoch of this broker. It decides what to ask the source, and
 * acts on the responses; {@link SourceFetcher} and {@link SourceQueries} send the requests.
 *
 * <pre>
 * From                To         When
 * UNROUTED            COMPARING  the source's metadata names a leader in an epoch below this one
 * COMPARING           LISTING    the log is empty and has no epoch, so only offsets can be compared
 * COMPARING, LISTING  READING    the offset is known up to which the log can stay
 * READING             VERIFYING  the header of the last batch that would stay is read
 * VERIFYING           COPYING    the source has that batch too, and the whole log can stay
 * VERIFYING, COPYING  LISTING    the fetch offset is out of the source's range
 * any                 UNROUTED   any error, or another source epoch
 * any                 DIVERGED   epochs do not explain a difference; only ENDED follows
 * any                 ENDED      the leader epoch ends, as after a {@link MirrorTruncation}
 * </pre>
 *
 * <p>OffsetForLeaderEpoch and ListOffsets name the topic only, and may be answered for a new topic
 * of that name. So the log changes only after a Fetch, which names the topic id, has succeeded.
 */
final class Mirror implements LeaderObserver {
  private static final Logger LOG = LoggerFactory.getLogger(Mirror.class);

  enum State {
    UNROUTED,
    COMPARING,
    LISTING,
    READING,
    VERIFYING,
    COPYING,
    DIVERGED,
    ENDED
  }

  /** A request's claim on its response, which lapses with any change of state. */
  record Ticket(Mirror mirror, long transitions) {
    boolean isValid() {
      return mirror.transitions == transitions;
    }
  }

  private final HostedReplica replica;
  private final PartitionLeader leader;
  private final PartitionLog log;
  private final int leaderEpoch;
  private final TopicPartition partition;
  private final SourceCluster source;
  private final long startMs;
  private State state = State.UNROUTED;
  private long transitions;
  private @Nullable MirrorProblem problem;
  private @Nullable SourceBroker broker;
  private EpochComparison comparison;
  private final MirrorAppender appender;
  private final MirrorHistory history;
  private final LegacyConversion conversion;
  private final SourceReadPoints points = new SourceReadPoints();

  /** The highest source epoch seen. A deposed leader may still answer in a lower one. */
  private int sourceEpoch;

  private long sourceStartOffset;
  private long sourceHighWatermark = -1;
  private boolean hasRequestedEpoch;

  /** While verifying: where the log would end or restart, and what the source must have before. */
  private long keptEndOffset;

  private boolean mustRestart;
  private @Nullable BatchHeader lastKeptBatch;

  Mirror(HostedReplica replica, PartitionLeader leader, SourceCluster source) {
    this.replica = replica;
    this.leader = leader;
    this.log = leader.log();
    this.leaderEpoch = leader.leaderEpoch();
    this.partition = new TopicPartition(log.id().topic(), log.id().partition());
    this.source = source;
    this.startMs = nowMs();
    this.sourceEpoch = log.epochs().latestEpoch();
    this.appender = new MirrorAppender(leader, partition, points::forgetHorizon);
    this.conversion = new LegacyConversion(log, source.context().shard().background());
    this.comparison = new EpochComparison(log, -1);
    this.history = new MirrorHistory(leader, source.context().tiers());
  }

  PartitionLeader leader() {
    return leader;
  }

  TopicPartition partition() {
    return partition;
  }

  /** Zero if the source has no topic ids. */
  Uuid sourceTopicId() {
    return leader.link().origins().get(0);
  }

  State state() {
    return state;
  }

  int sourceEpoch() {
    return sourceEpoch;
  }

  Ticket ticket() {
    return new Ticket(this, transitions);
  }

  MirrorStatus status(long lagMs) {
    return new MirrorStatus(
        leader.link().name(), problem, sourceHighWatermark, lagMs, nowMs() - startMs);
  }

  private long nowMs() {
    return source.context().shard().clock().monotonicMs();
  }

  private void transitionTo(State next) {
    if (state == State.ENDED || (state == State.DIVERGED && next != State.ENDED)) {
      throw new IllegalStateException(
          "The mirror %s cannot go from %s to %s".formatted(log.id(), state, next));
    }
    state = next;
    transitions++;
    appender.reset();
    if (broker != null && (next == State.UNROUTED || isOver())) {
      broker.remove(this);
      broker = null;
    }
    wakeBroker();
  }

  private boolean isOver() {
    return state == State.DIVERGED || state == State.ENDED;
  }

  private void wakeBroker() {
    if (broker != null) {
      broker.wake();
    }
  }

  // --- routing ---

  /** Whether newer metadata of the source could let the mirror go on. */
  boolean needsMetadata() {
    return state == State.UNROUTED && !hasRequestedEpoch;
  }

  /** The source's metadata names a leader. */
  void onSourceLeader(SourceBroker named, int epoch) {
    if (isOver() || hasRequestedEpoch || (epoch == sourceEpoch && named.equals(broker))) {
      return;
    }
    if (epoch < sourceEpoch) {
      if (state == State.UNROUTED) {
        fail(
            new MirrorProblem(
                MirrorProblem.Kind.SOURCE_UNAVAILABLE,
                "The source reports leader epoch %d for %s, which has had epoch %d. Its metadata is outdated, or it was restored from a backup."
                    .formatted(epoch, partition, sourceEpoch)));
      }
      return;
    }
    transitionTo(State.UNROUTED);
    sourceEpoch = epoch;
    if (epoch >= leaderEpoch) {
      requestHigherEpoch();
      return;
    }
    broker = named;
    named.add(this);
    sourceStartOffset = 0;
    EpochEnd compactedBelow = appender.compactedBelow();
    comparison = new EpochComparison(log, compactedBelow == null ? -1 : compactedBelow.epoch());
    transitionTo(State.COMPARING);
    verifyIfCompared();
  }

  /** Consumers that have seen an epoch ignore a leader with a lower one. */
  private void requestHigherEpoch() {
    int margin = source.config().epochMargin();
    if (sourceEpoch > LinkConfig.MAX_EPOCH - margin) {
      diverge(
          "The source's leader epoch %d leaves the mirror none above it.".formatted(sourceEpoch));
    } else {
      Probe.MIRROR_RAISES_EPOCH.reached();
      source.context().epochs().request(leader, sourceEpoch + margin);
      hasRequestedEpoch = true;
    }
  }

  /** Stops until the source's metadata names a leader again. */
  void fail(MirrorProblem cause) {
    if (!isOver()) {
      problem = cause;
      transitionTo(State.UNROUTED);
      source.onProblem(cause);
    }
  }

  /** Stops until the source's metadata has been read again, without a problem to report. */
  void reroute() {
    if (!isOver()) {
      transitionTo(State.UNROUTED);
      source.refreshSoon();
    }
  }

  private void diverge(String cause) {
    stopIf(MirrorProblem.diverged(cause));
  }

  private void stopIf(@Nullable MirrorProblem cause) {
    if (cause != null && cause.kind() == MirrorProblem.Kind.DIVERGED) {
      problem = cause;
      transitionTo(State.DIVERGED);
      LOG.error("[Partition {}] The mirror has stopped. {}", log.id(), cause.message());
    } else if (cause != null) {
      fail(cause);
    }
  }

  private boolean failsWith(Errors error) {
    if (error != Errors.NONE) {
      fail(MirrorProblem.of(error, partition.topic()));
    }
    return error != Errors.NONE;
  }

  // --- comparing ---

  int epochToCompare() {
    return comparison.nextEpoch();
  }

  void onEpochEnd(Errors error, EpochEnd end) {
    if (failsWith(error)) {
      return;
    }
    String conflict = comparison.conflictWith(end, sourceEpoch, appender.compactedBelow());
    if (conflict != null) {
      diverge(conflict);
    } else {
      comparison.onSourceEnd(end);
      transitionTo(State.COMPARING);
      verifyIfCompared();
    }
  }

  private void verifyIfCompared() {
    if (comparison.isComplete()) {
      keptEndOffset = comparison.endOffset();
      mustRestart = false;
      if (log.epochs().latestEpoch() < 0 && keptEndOffset > 0 && !history.exists()) {
        transitionTo(State.LISTING);
      } else {
        readLastKeptBatch();
      }
    }
  }

  void onSourceStart(Errors error, long startOffset) {
    if (failsWith(error)) {
      return;
    }
    boolean isEmpty = log.logStartOffset() == log.logEndOffset() && !history.exists();
    if (startOffset <= fetchOffset() && !isEmpty) {
      failsWith(Errors.OFFSET_OUT_OF_RANGE); // the source's log has become shorter
      return;
    }
    sourceStartOffset = startOffset;
    // A tail that the source has lost is truncated first, so that it is kept.
    mustRestart =
        keptEndOffset == log.logEndOffset()
            && (isEmpty ? startOffset != keptEndOffset : startOffset > keptEndOffset);
    readLastKeptBatch();
  }

  private void readLastKeptBatch() {
    lastKeptBatch = null;
    transitionTo(State.READING);
    long offset = keptEndOffset - 1;
    if (mustRestart || offset < Math.max(sourceStartOffset, log.logStartOffset())) {
      transitionTo(State.VERIFYING);
      return;
    }
    Ticket ticket = ticket();
    Prefetch.before(
        log,
        offset,
        1,
        leader.background(),
        () -> {
          if (ticket.isValid()) {
            readBatchAt(offset);
          }
        });
  }

  private void readBatchAt(long offset) {
    try {
      LogRead read = log.read(offset, 1, true, keptEndOffset);
      // With its CRC, so that damage here is not taken for a difference.
      lastKeptBatch = read.isEmpty() ? null : SourceBatches.first(VerifiedReads.batches(log, read));
      transitionTo(State.VERIFYING);
    } catch (LogOffsetOutOfRangeException e) {
      reroute(); // retention has deleted it meanwhile
    } catch (IOException e) {
      log.status().failureLog().warn("Read at " + offset, e);
      // The scrubber repairs a damaged batch. Meanwhile the epochs and the topic id must do.
      transitionTo(State.VERIFYING);
    }
  }

  // --- fetching ---

  /** Whether the next Fetch request should have this partition. */
  boolean wantsFetch() {
    if (leader.isDraining() || log.failure() != null) {
      return false;
    }
    return state == State.VERIFYING || (state == State.COPYING && appender.isReady());
  }

  boolean isConverting() {
    return conversion.isRunning();
  }

  long fetchOffset() {
    if (state == State.COPYING) {
      return appender.fetchOffset();
    }
    if (mustRestart) {
      return sourceStartOffset;
    }
    return lastKeptBatch == null ? Math.max(keptEndOffset, sourceStartOffset) : keptEndOffset - 1;
  }

  /** {@code data} is null if an incremental response has nothing new for this partition. */
  void onFetched(@Nullable PartitionData data) {
    Errors error = data == null ? Errors.NONE : Errors.forCode(data.errorCode());
    ByteBuffer records = data == null ? null : FetchedPartitionData.recordsOf(data);
    if (error == Errors.OFFSET_OUT_OF_RANGE) {
      if (state == State.COPYING) {
        keptEndOffset = log.logEndOffset();
        lastKeptBatch = null;
      }
      transitionTo(State.LISTING);
      return;
    }
    if (failsWith(error)) {
      return;
    }
    if (data != null) {
      sourceHighWatermark = data.highWatermark();
      sourceStartOffset =
          mustRestart ? sourceStartOffset : Math.max(sourceStartOffset, data.logStartOffset());
    }
    long startOffset =
        state == State.COPYING
            ? Math.min(fetchOffset(), log.logEndOffset())
            : lastKeptBatch == null ? -1 : lastKeptBatch.baseOffset();
    if (startOffset >= 0 && LegacyConversion.isNeeded(records)) {
      SourceBroker waiting = requireNonNull(broker);
      conversion.start(
          ticket(),
          requireNonNull(records),
          startOffset,
          batches -> onBatches(batches, ArrivalSource.TIMESTAMPS, true),
          () -> {
            waiting.wake();
            wakeBroker();
          });
    } else {
      onBatches(records, SourceBatches.arrivalsIn(data), false);
    }
  }

  private void onBatches(
      @Nullable ByteBuffer records, ArrivalSource arrivals, boolean areConverted) {
    if (state == State.VERIFYING) {
      verify(SourceBatches.first(records), areConverted);
    } else {
      copy(records, arrivals);
    }
  }

  private void verify(@Nullable BatchHeader first, boolean isConverted) {
    if (leader.isDraining() || (lastKeptBatch != null && first == null)) {
      return; // a new leader's high watermark may still be below the batch
    }
    if (lastKeptBatch != null
        && (isConverted
            ? SourceBatches.convertedContradicts(
                requireNonNull(first), lastKeptBatch, log.config().compact())
            : SourceBatches.contradicts(requireNonNull(first), lastKeptBatch))) {
      diverge(
          "The source has another batch at offset %d of %s."
              .formatted(keptEndOffset - 1, partition));
    } else if (history.exists() && keptEndOffset < log.logStartOffset()) {
      diverge(
          "The source has lost %s from offset %d on, and the mirror has those records only in its bucket. Save them with 'tidemark consume' if you need them."
              .formatted(partition, keptEndOffset));
    } else if (MirrorTruncation.isNeeded(leader, keptEndOffset)) {
      history.beforeTruncation(
          keptEndOffset,
          unlessChanged(() ->
              stopIf(
                  MirrorTruncation.tryTruncate(replica, leader, keptEndOffset, source.context()))));
    } else if (mustRestart) {
      restart();
    } else {
      problem = null;
      source.context().truncations().remove(log.id());
      transitionTo(State.COPYING);
    }
  }

  private void restart() {
    Probe.MIRROR_RESTARTS.reached();
    long offset = sourceStartOffset;
    history.beforeRestart(
        offset,
        unlessChanged(
            () -> MirrorTruncation.restartAt(replica, offset, source.context().epochs())));
  }

  private Runnable unlessChanged(Runnable action) {
    Ticket ticket = ticket();
    return () -> {
      if (ticket.isValid() && !leader.isDraining()) {
        action.run();
      }
    };
  }

  private void copy(@Nullable ByteBuffer records, ArrivalSource arrivals) {
    BatchHeader first = SourceBatches.first(records);
    long endOffset = log.logEndOffset();
    try {
      if (first != null
          && first.baseOffset() < endOffset
          && sourceStartOffset == endOffset
          && log.sizeInBytes() > 0
          && !leader.isDraining()) {
        restart(); // the source starts within a batch, which only an empty log accepts
        return;
      }
      if (first != null) {
        stopIf(
            appender.append(requireNonNull(records), arrivals, sourceEpoch, sourceHighWatermark));
      }
      long startOffset = Math.min(sourceStartOffset, leader.highWatermark());
      if (state == State.COPYING) {
        history.deleteBelow(startOffset);
      }
    } catch (SegmentRollingException e) {
      log.rolls().afterRoll(this::wakeBroker); // the records are fetched again
    } catch (AppendRejectedException e) {
      if (!leader.isDraining() && log.failure() == null) {
        fail(
            new MirrorProblem(
                MirrorProblem.Kind.SOURCE_UNAVAILABLE, String.valueOf(e.getMessage())));
      }
    } catch (LogOffsetOutOfRangeException | IOException e) {
      LOG.error("[Partition {}] Mirroring failed: {}", log.id(), e.getMessage());
    }
  }

  // --- read points ---

  void requestPoint(boolean round, LongConsumer done) {
    points.request(round, done);
    wakeBroker();
  }

  /** The request for a read point, if one should be sent now. */
  @Nullable LongConsumer takeWantedPoint() {
    return state == State.COPYING ? points.take(log.logEndOffset()) : null;
  }

  boolean wantsQuery() {
    return state == State.COMPARING
        || state == State.LISTING
        || (state == State.COPYING && points.areWanted());
  }

  void onSourceHighWatermark(long offset) {
    sourceHighWatermark = Math.max(sourceHighWatermark, offset);
  }

  // --- the leader ---

  @Override
  public long sourceHorizon() {
    return points.horizon();
  }

  @Override
  public int caughtUpEpoch() {
    return state == State.COPYING && log.logEndOffset() >= sourceHighWatermark ? sourceEpoch : -1;
  }

  @Override
  public void onFirstFetch() {
    points.forgetHorizon(); // as a deposed leader, the follower may have copied until now
  }

  @Override
  public void onLogEnd(PartitionLeader changed) {
    // Only this mirror appends.
  }

  @Override
  public void onHighWatermark(PartitionLeader changed) {
    wakeBroker();
  }

  @Override
  public void onLowWatermark(PartitionLeader changed) {
    // Nobody waits for the followers' log start offsets.
  }

  @Override
  public void onLeadershipChanged(PartitionLeader changed) {
    leader.removeObserver(this);
    transitionTo(State.ENDED);
    source.remove(this);
  }
}
