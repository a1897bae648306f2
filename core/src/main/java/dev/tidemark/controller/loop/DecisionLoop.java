package dev.tidemark.controller.loop;

import dev.tidemark.controller.decision.Decision;
import dev.tidemark.controller.decision.MetadataReplay;
import dev.tidemark.controller.decision.RecordLimits;
import dev.tidemark.controller.liveness.RecentRemovals;
import dev.tidemark.env.Clock;
import dev.tidemark.env.Probe;
import dev.tidemark.env.Reply;
import dev.tidemark.metadata.RejectedException;
import dev.tidemark.quorum.Leadership;
import dev.tidemark.quorum.MetadataBatch;
import dev.tidemark.quorum.MetadataLog;
import dev.tidemark.shard.BugReports;
import dev.tidemark.shard.Failures;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.errors.NotControllerException;
import org.apache.kafka.common.errors.ThrottlingQuotaExceededException;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.common.metadata.RemoveTopicRecord;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.image.writer.ImageWriter;
import org.apache.kafka.image.writer.ImageWriterOptions;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs controller operations one at a time, each on the committed metadata image. Only one batch is
 * in flight; operations that arrive meanwhile are queued. Owned by the control shard.
 *
 * <p>The operations of brokers and of the controller itself run first, in the order of their
 * arrival, on which fencing relies. Admin operations wait in an {@link AdminQueue}.
 */
public final class DecisionLoop {
  private static final Logger LOG = LoggerFactory.getLogger(DecisionLoop.class);

  /** The limit on the queued requests of all brokers. */
  private static final int MAX_WAITING = 10_000;

  public static final int MAX_WAITING_PER_BROKER = 1_000;

  /** Admin operations get a turn after this many other batches, so that they cannot starve. */
  private static final int MAX_BATCHES_AHEAD = 16;

  /** Receives the loop's events on the control shard. */
  public interface Listener {
    /** A batch is about to be handed to the log. */
    void onAppend();

    /** A batch has committed. Called before the reply of its decision. */
    void onCommitted(MetadataDelta delta, MetadataImage image);

    /** The last append failed, or its outcome is unknown. */
    void onAppendFailed();

    /** An operation has failed after some of its batches, and this node is still active. */
    default void onInterrupted() {}

    /** The startup replay has been published, in a single {@link #onCommitted}. */
    void onReplayed();

    /** This node has become the active controller, and has applied all committed records. */
    void onActive();

    /** This node has stopped being the active controller. */
    void onResigned();

    /**
     * The known active controller has changed, possibly to none. Called after the other methods.
     */
    default void onLeadership(Leadership current) {}

    /**
     * The startup replay has begun after {@code start} returned, because the log first had to learn
     * its committed offset. The listener must call {@link DecisionLoop#endReplay} in a later event.
     */
    default void onLateReplay() {}

    /** An admin operation, or a batch of them, is about to be decided. */
    void onAdminTurn();

    /** Runs an action after the events that have already reached the control shard. */
    void runLater(Runnable action);

    /** Runs logging that is too slow for the control shard. */
    void logInBackground(Runnable logging);
  }

  private final MetadataLog log;
  private final Listener listener;
  private final RecentRemovals removals;
  private final ArrayDeque<Runnable> waiting = new ArrayDeque<>();
  private final Map<Integer, Integer> waitingByBroker = new HashMap<>();
  private final AdminQueue admin;
  private final Clock clock;
  private @Nullable Runnable whenIdle;
  private boolean isAdminPaused;
  private int batchesAhead;
  private volatile MetadataImage image = MetadataImage.EMPTY;
  private @Nullable MetadataDelta replayed = delta(MetadataImage.EMPTY);
  private MetadataProvenance replayedTo = MetadataProvenance.EMPTY;
  private final Set<Uuid> replayedDeletions = new HashSet<>();
  private boolean inFlight;
  private boolean isRunningWaiting;

  /** The next batch of the current operation, which runs before all queued ones. */
  private @Nullable Runnable continuation;

  private Leadership leadership = Leadership.UNKNOWN;
  private int activeEpoch;
  private boolean isActive;
  private boolean isStarted;
  private boolean isReplayEnding;

  /** Stays set if a change throws, since the image or the replay then lacks some records. */
  private boolean isChangingImage;

  public DecisionLoop(MetadataLog log, RecentRemovals removals, Clock clock, Listener listener) {
    this.admin = new AdminQueue(clock);
    this.clock = clock;
    this.log = log;
    this.removals = removals;
    this.listener = listener;
  }

  /** The metadata as of the last committed batch. */
  public MetadataImage image() {
    return image;
  }

  /**
   * Joins the quorum. The existing log is replayed as one delta. A single voter does so, and
   * becomes active, before this method returns; other nodes do so once they know the committed
   * offset.
   */
  public void start() throws IOException {
    if (isStarted) {
      throw new IllegalStateException("The controller is already started");
    }
    log.start(new LogListener());
    isStarted = true;
    if (leadership.isActive() || log.replaysDuringStart()) {
      endReplay();
    }
  }

  /** Publishes the startup replay. Further calls have no effect. */
  public void endReplay() {
    MetadataDelta delta = replayed;
    if (delta == null) {
      return;
    }
    beginImageChange();
    replayed = null;
    publish(delta, replayedTo);
    listener.onReplayed();
    applyLeadership();
  }

  private void beginImageChange() {
    requireWholeImage();
    isChangingImage = true;
  }

  private void requireWholeImage() {
    if (isChangingImage) {
      throw new IllegalStateException("Earlier metadata could not be applied; restart this node");
    }
  }

  private void endReplayLater() {
    if (isStarted && !isReplayEnding) {
      isReplayEnding = true;
      listener.onLateReplay();
    }
  }

  /**
   * The ids of the topics deleted in the startup replay. The set does not change once the replay
   * has ended.
   */
  public Set<Uuid> replayedDeletions() {
    return replayedDeletions;
  }

  /** Becomes active or resigns, according to the log's last leader change. */
  private void applyLeadership() {
    boolean wasActive = isActive;
    isActive = leadership.isActive();
    if (wasActive && (!isActive || leadership.epoch() != activeEpoch)) {
      isActive = false;
      Probe.CONTROLLER_RESIGNS.reached();
      runWaiting(); // fails the queued operations
      listener.onResigned();
      isActive = leadership.isActive();
      wasActive = false;
    }
    if (isActive && !wasActive) {
      activeEpoch = leadership.epoch();
      listener.onActive();
    }
  }

  public boolean isActive() {
    return isActive;
  }

  public static NotControllerException notActive() {
    return new NotControllerException("This node is not the active controller");
  }

  /** Runs the operation now, or queues it behind the batch in flight. */
  public <T> void decide(Function<MetadataImage, Decision<T>> decider, Reply<T> reply) {
    if (!inFlight && continuation == null) {
      decideNow(decider, reply);
    } else {
      waiting.add(() -> decideNow(decider, reply));
    }
  }

  /** Like {@link #decide}, but rejects the request if the broker has too many queued. */
  public <T> void decideForBroker(
      int brokerId, Function<MetadataImage, Decision<T>> decider, Reply<T> reply) {
    if (!inFlight && continuation == null) {
      decideNow(decider, reply);
    } else if (waiting.size() < MAX_WAITING
        && waitingByBroker.getOrDefault(brokerId, 0) < MAX_WAITING_PER_BROKER) {
      waitingByBroker.merge(brokerId, 1, Integer::sum);
      waiting.add(() -> {
        waitingByBroker.computeIfPresent(brokerId, (id, count) -> count == 1 ? null : count - 1);
        decideNow(decider, reply);
      });
    } else {
      reply.fail(
          new ThrottlingQuotaExceededException(
              "The controller has no room for more requests of broker "
                  + brokerId
                  + "; try again"));
    }
  }

  public void decideForClient(AdminOperation<?> operation) {
    admin.add(operation);
    runWaiting();
  }

  /**
   * Runs the operation once no other one is ready to append a batch. It replaces an earlier such
   * operation that still waits, whose reply is then never called.
   */
  public <T> void decideIfIdle(Function<MetadataImage, Decision<T>> decider, Reply<T> reply) {
    whenIdle = () -> decideNow(decider, reply);
    runWaiting();
  }

  /**
   * After a turn that took time, the requests that have reached the shard are queued before the
   * next. A sole voter commits synchronously, so nothing else would let heartbeats overtake there.
   */
  private void runAdminTurn() {
    long startMs = clock.monotonicMs();
    listener.onAdminTurn();
    batchesAhead = 0;
    decideNow(admin.removeBatch(image));
    if (clock.monotonicMs() > startMs) {
      listener.runLater(this::resumeAdmin);
      isAdminPaused = true;
    }
  }

  private void resumeAdmin() {
    isAdminPaused = false;
    runWaiting();
  }

  private <T> void decideNow(AdminOperation<T> operation) {
    decideNow(operation.decider(), operation.reply());
  }

  private <T> void decideNow(Function<MetadataImage, Decision<T>> decider, Reply<T> reply) {
    if (!isActive) {
      reply.fail(notActive());
      return;
    }
    Decision<T> decision =
        Failures.tryGet(
            () -> {
              Decision<T> made = decider.apply(image);
              RecordLimits.check(made.records());
              return made;
            },
            e -> {
              reply.fail(rejection(e));
              return null;
            });
    if (decision == null) {
      return;
    }
    if (decision.records().isEmpty()) {
      complete(decision, reply);
      return;
    }
    inFlight = true;
    batchesAhead = admin.isEmpty() ? 0 : batchesAhead + 1;
    listener.onAppend();
    log.append(decision.records(), new Commit<>(decision, reply));
  }

  private <T> void complete(Decision<T> decision, Reply<T> reply) {
    Function<MetadataImage, Decision<T>> next = decision.next();
    T response = decision.response();
    if (next != null) {
      Reply<T> continued = reply instanceof Continued<T> ? reply : new Continued<>(reply);
      continuation = () -> decideNow(next, continued);
      runWaiting();
    } else if (response != null) {
      reply.succeed(response);
    } else {
      reply.fail(new IllegalStateException("A decision has no response"));
    }
  }

  /**
   * Runs the queued operations until one appends a batch. Not reentrant, so that batches that
   * commit synchronously do not nest.
   */
  private void runWaiting() {
    if (isRunningWaiting) {
      return;
    }
    isRunningWaiting = true;
    try {
      for (Runnable next = takeNext(); next != null; next = takeNext()) {
        next.run();
      }
    } finally {
      isRunningWaiting = false;
    }
  }

  private @Nullable Runnable takeNext() {
    if (inFlight) {
      return null;
    }
    Runnable next = continuation;
    if (next != null) {
      continuation = null;
      return next;
    }
    if (!admin.isEmpty() && !isActive) {
      return () -> admin.remove().reply().fail(notActive());
    }
    if (!admin.isEmpty()
        && !isAdminPaused
        && (waiting.isEmpty() || batchesAhead > MAX_BATCHES_AHEAD)) {
      return this::runAdminTurn;
    }
    if (!waiting.isEmpty()) {
      return waiting.remove();
    }
    next = whenIdle;
    whenIdle = null;
    return next;
  }

  /** The error for an operation whose decider has thrown. A decider changes no state. */
  static Throwable rejection(RuntimeException thrown) {
    if (thrown instanceof RejectedException rejected) {
      return rejected.toApiException();
    }
    BugReports.report(thrown);
    return thrown;
  }

  /** Takes a snapshot only with no batch in flight, when the image matches the log end. */
  private void takeSnapshotIfDue() {
    Consumer<ImageWriter> content = inFlight || !log.isSnapshotDue() ? null : imageContent();
    if (content == null) {
      return;
    }
    Failures.tryRun(
        () -> log.takeSnapshot(content),
        e ->
            LOG.error(
                "Failed to take a snapshot, so the metadata log keeps growing: {}",
                e.getMessage(),
                e));
  }

  /**
   * Null while an unregistered broker may hold a lease: a controller that starts from the snapshot
   * would not know of that lease.
   */
  private @Nullable Consumer<ImageWriter> imageContent() {
    MetadataImage current = image;
    return removals.unregisteredBrokers().isEmpty()
        ? to -> current.write(to, new ImageWriterOptions.Builder(current).build())
        : null;
  }

  /** Handles the metadata log's events. */
  private final class LogListener implements MetadataLog.Listener {
    @Override
    public void onCommit(MetadataBatch batch) {
      beginImageChange();
      MetadataDelta starting = replayed;
      MetadataDelta delta = starting == null ? delta(image) : starting;
      removals.onBatch(batch, delta);
      MetadataReplay.replay(delta, batch.records());
      if (starting == null) {
        MetadataImage before = image;
        if (MetadataChangeLogger.hasManyAcls(batch.records())) {
          listener.logInBackground(() -> MetadataChangeLogger.log(batch.records(), before));
        } else {
          MetadataChangeLogger.log(batch.records(), before);
        }
        publish(delta, provenance(batch));
        takeSnapshotIfDue();
      } else {
        recordDeletions(batch);
        replayedTo = provenance(batch);
        isChangingImage = false;
        endReplayLater();
      }
    }

    private void recordDeletions(MetadataBatch batch) {
      for (ApiMessageAndVersion record : batch.records()) {
        if (record.message() instanceof RemoveTopicRecord removal) {
          replayedDeletions.add(removal.topicId());
        }
      }
    }

    /** Replaces the whole image. */
    @Override
    public void onSnapshot(MetadataBatch snapshot) {
      beginImageChange();
      MetadataDelta delta = replayed == null ? delta(image) : delta(MetadataImage.EMPTY);
      MetadataReplay.replay(delta, snapshot.records());
      delta.finishSnapshot();
      removals.onSnapshot(snapshot.lastOffset());
      if (replayed == null) {
        publish(delta, provenance(snapshot));
      } else {
        replayed = delta;
        replayedTo = provenance(snapshot);
        isChangingImage = false;
        endReplayLater();
      }
    }

    @Override
    public void onLeaderChange(Leadership current) {
      if (current.isActive()) {
        requireWholeImage();
      }
      leadership = current;
      if (replayed != null && isStarted && current.isActive()) {
        endReplay(); // an active node has received all committed records
      } else if (replayed == null) {
        applyLeadership();
      }
      listener.onLeadership(current);
    }

    @Override
    public @Nullable Consumer<ImageWriter> snapshotContent() {
      return replayed == null && !isChangingImage ? imageContent() : null;
    }

    private MetadataProvenance provenance(MetadataBatch batch) {
      return new MetadataProvenance(batch.lastOffset(), batch.epoch(), batch.appendTimeMs(), true);
    }
  }

  private void publish(MetadataDelta delta, MetadataProvenance provenance) {
    MetadataReplay.orderScramChanges(delta);
    image = delta.apply(provenance);
    isChangingImage = false;
    listener.onCommitted(delta, image);
  }

  private static MetadataDelta delta(MetadataImage from) {
    return new MetadataDelta.Builder().setImage(from).build();
  }

  /** The reply of an operation whose first batch has committed. */
  private final class Continued<T> implements Reply<T> {
    private final Reply<T> reply;

    Continued(Reply<T> reply) {
      this.reply = reply;
    }

    @Override
    public void succeed(T result) {
      reply.succeed(result);
    }

    @Override
    public void fail(Throwable cause) {
      if (isActive) {
        listener.onInterrupted();
      }
      reply.fail(cause);
    }
  }

  /** Completes the batch in flight. */
  private final class Commit<T> implements Reply<Long> {
    private final Decision<T> decision;
    private final Reply<T> reply;

    Commit(Decision<T> decision, Reply<T> reply) {
      this.decision = decision;
      this.reply = reply;
    }

    @Override
    public void succeed(Long lastOffset) {
      inFlight = false;
      checkBrokerEpoch(lastOffset - decision.records().size() + 1);
      complete(decision, reply);
      runWaiting();
      takeSnapshotIfDue();
    }

    /** A broker epoch must equal its record's offset, or two incarnations could share an epoch. */
    private void checkBrokerEpoch(long firstOffset) {
      if (decision.records().get(0).message() instanceof RegisterBrokerRecord broker
          && broker.brokerEpoch() != firstOffset) {
        LOG.error(
            "Broker {} was registered with epoch {}, but its record has offset {}",
            broker.brokerId(),
            broker.brokerEpoch(),
            firstOffset);
      }
    }

    @Override
    public void fail(Throwable cause) {
      inFlight = false;
      listener.onAppendFailed();
      if (cause instanceof NotControllerException) {
        Probe.DECISION_DROPPED.reached();
        reply.fail(cause);
      } else {
        LOG.error("Failed to write to the metadata log: {}", cause.getMessage());
        String outcome =
            reply instanceof Continued<T>
                ? "only some of the changes were made; repeat the request"
                : "nothing was changed";
        reply.fail(
            new KafkaStorageException(
                "The controller could not write its log, so %s: %s"
                    .formatted(outcome, cause.getMessage()),
                cause));
      }
      runWaiting();
    }
  }
}
