package dev.tidemark.membership;

import dev.tidemark.config.LifecycleConfig;
import dev.tidemark.controller.broker.BrokerIncarnation;
import dev.tidemark.controller.election.ReplicaReportsField;
import dev.tidemark.controller.liveness.RegisteredSession;
import dev.tidemark.env.Clock;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.freshness.LeadershipProof;
import dev.tidemark.metadata.InterBrokerListener;
import dev.tidemark.metadata.MetadataListener;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metadata.RegisteredShards;
import dev.tidemark.protocol.PeerConnection;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.protocol.field.SessionTimeoutField;
import dev.tidemark.shard.Failures;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerHeartbeatResponseData;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.common.message.BrokerRegistrationResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Registers one incarnation of a broker and sends its heartbeats (KIP-631). Owned by the data
 * shard.
 *
 * <pre>
 * WAITING ------> REGISTERING ----> LOADING ----> FENCED &lt;---> RUNNING
 *   metadata known   ^    registered    logs opened    unfenced     |
 *                    |                                              |
 *                    +---- registration unknown or stale -----------+
 * any state ----> STOPPING ----> STOPPED
 * </pre>
 *
 * <p>One heartbeat is in flight at a time. Heartbeats follow the {@link HeartbeatSchedule}, but are
 * sent at once when the controller or a request waits for one. An acknowledged heartbeat renews the
 * {@link LeaderLease}.
 *
 * <p>A standalone broker is registered unfenced and sends no heartbeats: no other broker could take
 * over, and each acknowledgment would be a metadata write, which a full disk rejects.
 */
public final class BrokerLifecycle implements MetadataListener {
  private static final Logger LOG = LoggerFactory.getLogger(BrokerLifecycle.class);

  /**
   * The backoff after a failed request, and the heartbeat interval while fenced or shutting down.
   */
  private static final long RETRY_MS = 100;

  /** How long a controlled shutdown waits without any response from a controller. */
  private static final long NO_CONTROLLER_TIMEOUT_MS = 3_000;

  /** How long a controlled shutdown waits for other brokers to take over the leaderships. */
  private static final long SHUTDOWN_TIMEOUT_MS = 20_000;

  private enum State {
    WAITING,
    REGISTERING,
    LOADING,
    FENCED,
    RUNNING,
    STOPPING,
    STOPPED
  }

  private final BrokerIncarnation incarnation;
  private final LifecycleConfig config;
  private final RoutedChannel channel;
  private final LeaderLease lease;
  private final ConfirmationRounds rounds;
  private final MetadataView view;
  private final Shard data;
  private final HeartbeatSchedule heartbeatSchedule;
  private final HeartbeatTimeout heartbeatTimeout;
  private final Clock clock;
  private final Timers timers;
  private final Owner owner;
  private Supplier<LogDirStates> logDirStates = () -> LogDirStates.UNREPORTED;
  private Consumer<Consumer<List<ShardStatus>>> shardStatus;
  private IntSupplier shardCount = () -> 1;
  private History history = (previous, image, request) -> {};
  private Consumer<BrokerHeartbeatResponseData> whenAcknowledged = response -> {};
  private Runnable whenCopy = () -> {};
  private State state = State.WAITING;
  private volatile long brokerEpoch = -1;
  private boolean isLoaded;
  private boolean isRegistrationReported;
  private boolean isStartReported;
  private boolean inFlight;
  private boolean isHeartbeatQueued;
  private boolean hasController;
  private long lastResponseMs;
  private @Nullable String lastError;
  private Timers.@Nullable Timer next;
  private Timers.@Nullable Timer registrationTimer;
  private Timers.@Nullable Timer shutdownTimer;
  private Runnable onStopped = () -> {};

  /** Describes the state that the previous incarnation left in the log directories. */
  @FunctionalInterface
  public interface History {
    /**
     * Adds to a registration request a description of the data that has survived from the
     * incarnation {@code previous}.
     */
    void describe(
        BrokerRegistration previous, MetadataImage image, BrokerRegistrationRequestData request);
  }

  /** Receives the progress of the startup. */
  public interface Owner {
    /** The local metadata has this incarnation's registration, so the logs can be opened. */
    void onRegistered();

    /** The broker may lead; the startup is complete. */
    void onUnfenced();

    /** The startup has failed. This is the last event. */
    void onFailed(Throwable cause);
  }

  /**
   * Does nothing before {@link #start}.
   *
   * @param channel a channel that is used only by this class
   */
  public BrokerLifecycle(
      BrokerIncarnation incarnation,
      LifecycleConfig config,
      RoutedChannel channel,
      KnownController known,
      LeaderLease lease,
      MetadataView view,
      Shard data,
      Owner owner) {
    this.incarnation = incarnation;
    this.config = config;
    this.channel = channel;
    this.lease = lease;
    this.view = view;
    this.data = data;
    this.heartbeatSchedule = new HeartbeatSchedule(config);
    this.heartbeatTimeout = new HeartbeatTimeout(config.sessionTimeoutMs());
    this.clock = data.clock();
    this.timers = data.timers();
    this.owner = owner;
    this.rounds = new ConfirmationRounds(view, lease, config.standalone(), this::sendHeartbeatNow);
    this.shardStatus =
        done -> done.accept(List.of(new ShardStatus(view.image().offset(), List.of())));
    lease.setRenewalAction(this::sendHeartbeatNow);
    channel.whenLost(this::onConnectionLost);
    known.onChange(this::onControllerChange);
  }

  /** The epoch of the registration; -1 before it. Callable on any shard. */
  public long brokerEpoch() {
    return brokerEpoch;
  }

  public LeadershipProof leadershipProof() {
    return rounds;
  }

  /** Sets the source of the log directories' states, which each heartbeat reports. */
  public void logDirStates(Supplier<LogDirStates> source) {
    logDirStates = source;
  }

  /** Sets how the status of all data shards is collected for a heartbeat. */
  public void shardStatus(Consumer<Consumer<List<ShardStatus>>> collect) {
    shardStatus = collect;
  }

  /** Sets the source of the data shard count to register. It must always return the same number. */
  public void shardCount(IntSupplier count) {
    shardCount = count;
  }

  /** Sets the action for each heartbeat response without an error. */
  public void whenAcknowledged(Consumer<BrokerHeartbeatResponseData> action) {
    whenAcknowledged = action;
  }

  /** Sets the action for when this broker turns out to run on a copy of a live broker's disk. */
  public void whenCopy(Runnable action) {
    whenCopy = action;
  }

  /** Call before {@link #start}; otherwise the broker registers as after an unclean shutdown. */
  public void history(History ofLogDirectories) {
    history = ofLogDirectories;
  }

  /** Registers as soon as this node has cluster metadata. */
  public void start() {
    lastResponseMs = clock.monotonicMs();
    if (!config.standalone()) {
      registrationTimer =
          timers.schedule(config.registrationTimeoutMs(), this::onRegistrationTimeout);
    }
    view.addListener(this);
    view.addListener(rounds);
    advance();
  }

  private void advance() {
    MetadataImage image = view.image();
    switch (state) {
      case WAITING -> {
        if (image.features().metadataVersion().isPresent()) {
          transitionToRegistering();
        }
      }
      case LOADING -> maybeReportRegistered(image);
      case FENCED -> sendHeartbeat();
      default -> {}
    }
  }

  private void maybeReportRegistered(MetadataImage image) {
    BrokerRegistration self = image.cluster().broker(incarnation.brokerId());
    if (self != null && self.epoch() == brokerEpoch && !isRegistrationReported) {
      isRegistrationReported = true;
      data.execute(owner::onRegistered); // deferred, because the owner adds metadata listeners
    }
  }

  @Override
  public void onMetadataUpdate(MetadataDelta delta, MetadataImage image) {
    boolean isAwaited = Leaderships.isAwaited(delta, image, incarnation.brokerId());
    // Send in a later event: all listeners must have applied the offset that the heartbeat reports.
    if (isAwaited && (state == State.RUNNING || state == State.STOPPING)) {
      data.execute(this::sendHeartbeat);
    }
    if (state == State.WAITING || state == State.LOADING || state == State.FENCED) {
      data.execute(this::advance);
    }
    if (state == State.RUNNING && HeartbeatSchedule.isAckOnly(delta)) {
      alignHeartbeat(image);
    }
  }

  // --- registration ---

  private void transitionToRegistering() {
    state = State.REGISTERING;
    register();
  }

  private void register() {
    BrokerRegistrationRequestData request =
        incarnation.registration(config.clusterId(), brokerEpoch);
    RegisteredSession.put(request, config.sessionTimeoutMs());
    InterBrokerListener.put(request, config.interBrokerListener());
    RegisteredShards.put(request, shardCount.getAsInt());
    BrokerRegistration known = view.image().cluster().broker(id());
    PrivateField.KNOWN_REGISTRATION.putLong(request, known == null ? -1 : known.epoch());
    if (known != null && brokerEpoch < 0) {
      history.describe(known, view.image(), request);
    }
    channel.send(
        ApiKeys.BROKER_REGISTRATION,
        request,
        config.sessionTimeoutMs(),
        new LocalController.RejectionListener() {
          @Override
          public void onRejected(Throwable cause) {
            // There is no other controller to wait for.
            if (config.standalone() && state == State.REGISTERING) {
              transitionToStopped();
              owner.onFailed(cause);
            }
          }

          @Override
          public void onResponse(ApiMessage response) {
            onRegistration((BrokerRegistrationResponseData) response);
          }

          @Override
          public void onFailed(PeerConnection.Failure failure) {
            registerLater("the active controller is unreachable: " + failure);
          }
        });
  }

  private void registerLater(String reason) {
    if (!reason.equals(lastError)) {
      LOG.warn("Broker {} is not registered yet and keeps retrying: {}", id(), reason);
    }
    lastError = reason;
    if (state == State.REGISTERING) {
      schedule(RETRY_MS);
    }
  }

  private void onRegistration(BrokerRegistrationResponseData response) {
    if (state != State.REGISTERING) {
      return;
    }
    Errors error = Errors.forCode(response.errorCode());
    switch (error) {
      case NONE -> onRegistered(response.brokerEpoch());
      case INCONSISTENT_CLUSTER_ID, INVALID_REGISTRATION, UNSUPPORTED_VERSION ->
          fail(RegistrationErrors.rejected(id(), error));
      case DUPLICATE_BROKER_REGISTRATION -> registerLater(RegistrationErrors.duplicate(id()));
      case FENCED_INSTANCE_ID -> {
        transitionToStopped();
        whenCopy.run();
      }
      case STALE_BROKER_EPOCH -> registerLater("it has yet to catch up with the metadata");
      default ->
          registerLater("the controller responded with %s: %s".formatted(error, error.message()));
    }
  }

  private void onRegistered(long epoch) {
    LOG.info("Broker {} is registered with epoch {}", incarnation.brokerId(), epoch);
    brokerEpoch = epoch;
    lastError = null;
    state = isLoaded ? State.FENCED : State.LOADING;
    advance();
    if (!config.standalone()) {
      schedule(config.heartbeatIntervalMs());
    }
  }

  private void onRegistrationTimeout() {
    if (!isRegistrationReported) {
      fail(RegistrationErrors.timedOut(id(), config.registrationTimeoutMs(), lastError));
    }
  }

  private void fail(String reason) {
    if (isStartReported) {
      LOG.error("{}", reason);
      schedule(config.heartbeatIntervalMs());
      return;
    }
    transitionToStopped();
    owner.onFailed(new IOException(reason));
  }

  // --- heartbeats ---

  /** Called once the logs are open. The broker then requests to be unfenced. */
  public void onLoaded() {
    isLoaded = true;
    if (state == State.LOADING) {
      state = State.FENCED;
      if (config.standalone()) {
        updateFencedState(false);
      } else {
        sendHeartbeat();
      }
    }
  }

  /**
   * Sends a heartbeat now, for example because a log directory has failed or a request waits for
   * the lease.
   */
  public void sendHeartbeatNow() {
    if (state == State.RUNNING || state == State.FENCED || state == State.STOPPING) {
      // Heartbeats may stop for good, and the caller would only fail its own request.
      Failures.escalate(this::sendHeartbeat, event -> timers.schedule(0, event));
    }
  }

  /**
   * Aligns the next heartbeat with those of other brokers, unless the lease has expired or a
   * controlled shutdown is waiting.
   */
  private void alignHeartbeat(MetadataImage image) {
    long nowMs = clock.monotonicMs();
    if (heartbeatSchedule.shouldPostpone(nowMs)
        && lease.isHeld(nowMs)
        && !Leaderships.isAnyStopping(image)) {
      long dueMs = heartbeatSchedule.alignedDueMs(nowMs);
      schedule(dueMs - nowMs);
      heartbeatSchedule.setDue(dueMs);
    }
  }

  private void schedule(long delayMs) {
    heartbeatSchedule.clearDue();
    if (next != null) {
      next.cancel();
    }
    next = timers.schedule(delayMs, this::onTimer);
  }

  private void onTimer() {
    next = null;
    switch (state) {
      case REGISTERING -> register();
      case LOADING, FENCED, RUNNING, STOPPING -> sendHeartbeat();
      default -> {}
    }
  }

  private void sendHeartbeat() {
    if (inFlight || brokerEpoch < 0 || config.standalone()) {
      isHeartbeatQueued = inFlight;
      return;
    }
    inFlight = true;
    isHeartbeatQueued = false;
    // Every shard takes part, so one hung shard gets the whole broker fenced.
    LogDirStates logDirs = logDirStates.get();
    shardStatus.accept(shards -> send(logDirs.addTo(heartbeat(shards))));
  }

  private void send(BrokerHeartbeatRequestData request) {
    long sentMs = clock.monotonicMs();
    long sentWallMs = clock.wallMs();
    heartbeatSchedule.onSent(sentMs);
    PrivateField.WALL_CLOCK.putLong(request, sentWallMs);
    channel.send(
        ApiKeys.BROKER_HEARTBEAT,
        rounds.onSending(request),
        heartbeatTimeout.ms(),
        new PeerConnection.ResponseHandler() {
          @Override
          public void onResponse(ApiMessage response) {
            inFlight = false;
            heartbeatTimeout.onResponse(clock.monotonicMs() - sentMs);
            rounds.onResponse((BrokerHeartbeatResponseData) response);
            onHeartbeat((BrokerHeartbeatResponseData) response, sentMs, sentWallMs);
          }

          @Override
          public void onFailed(PeerConnection.Failure failure) {
            inFlight = false;
            if (failure == PeerConnection.Failure.TIMED_OUT) {
              heartbeatTimeout.onTimedOut(view.image().offset() > request.currentMetadataOffset());
            }
            rounds.onResponse(null);
            if (failure == PeerConnection.Failure.REFUSED && hasController) {
              hasController = false;
              lease.onControllerElection();
            }
            onHeartbeatFailed();
          }
        });
  }

  /**
   * Builds a heartbeat. It reports the lowest metadata offset of all shards, since a lagging shard
   * may still act as a leader.
   */
  private BrokerHeartbeatRequestData heartbeat(List<ShardStatus> shards) {
    return ReplicaReportsField.put(
        new BrokerHeartbeatRequestData()
            .setBrokerId(incarnation.brokerId())
            .setBrokerEpoch(brokerEpoch)
            .setCurrentMetadataOffset(
                shards.stream().mapToLong(ShardStatus::metadataOffset).min().orElseThrow())
            .setWantFence(!isLoaded)
            .setWantShutDown(state == State.STOPPING),
        shards.stream().flatMap(shard -> shard.reports().stream()).toList());
  }

  private void onHeartbeat(BrokerHeartbeatResponseData response, long sentMs, long sentWallMs) {
    if (state == State.STOPPED || state == State.REGISTERING) {
      return;
    }
    Errors error = Errors.forCode(response.errorCode());
    switch (error) {
      case NONE -> {
        lastResponseMs = clock.monotonicMs();
        hasController = true;
        whenAcknowledged.accept(response);
        onAcknowledged(response, sentMs, sentWallMs);
      }
      case STALE_BROKER_EPOCH, BROKER_ID_NOT_REGISTERED -> onRegistrationLost(error);
      default -> onHeartbeatFailed();
    }
  }

  private void onAcknowledged(BrokerHeartbeatResponseData response, long sentMs, long sentWallMs) {
    if (response.isFenced()) {
      lease.revoke();
    } else {
      long sessionMs = SessionTimeoutField.shorter(response, config.sessionTimeoutMs());
      heartbeatSchedule.onSession(sessionMs);
      lease.grant(sentMs, sentWallMs, sessionMs);
    }
    if (state == State.STOPPING) {
      if (response.shouldShutDown()) {
        LOG.info("Controlled shutdown of broker {} is complete", incarnation.brokerId());
        transitionToStopped();
        return;
      }
    } else if (isLoaded) {
      updateFencedState(response.isFenced());
    }
    boolean waits = state == State.FENCED || state == State.STOPPING;
    schedule(waits ? RETRY_MS : config.heartbeatIntervalMs());
    if (isHeartbeatQueued) {
      sendHeartbeat();
    } else if (!waits) {
      heartbeatSchedule.setDue(clock.monotonicMs() + config.heartbeatIntervalMs());
    }
  }

  private void updateFencedState(boolean isFenced) {
    State before = state;
    state = isFenced ? State.FENCED : State.RUNNING;
    if (before == State.RUNNING && isFenced) {
      LOG.warn("The controller has fenced broker {}", incarnation.brokerId());
    }
    if (!isFenced && !isStartReported) {
      isStartReported = true;
      owner.onUnfenced();
    }
  }

  /** Registers again after another incarnation has taken the id, or the broker was unregistered. */
  private void onRegistrationLost(Errors error) {
    lease.revoke();
    if (state == State.STOPPING) {
      transitionToStopped();
      return;
    }
    LOG.warn(
        "The controller does not know broker {} with epoch {} ({}); registering again",
        incarnation.brokerId(),
        brokerEpoch,
        error);
    transitionToRegistering();
  }

  private void onHeartbeatFailed() {
    boolean isTimedOut = clock.monotonicMs() - lastResponseMs >= NO_CONTROLLER_TIMEOUT_MS;
    if (state == State.STOPPING && isTimedOut) {
      LOG.warn(
          "Broker {} stops without a controlled shutdown: the controller does not respond", id());
      transitionToStopped();
    } else if (state != State.STOPPED && state != State.REGISTERING) {
      schedule(RETRY_MS);
    }
  }

  private int id() {
    return incarnation.brokerId();
  }

  private void onConnectionLost() {
    if (lease.isStrict()) {
      lease.revoke();
    }
    if (state == State.RUNNING || state == State.FENCED || state == State.STOPPING) {
      schedule(0);
    }
  }

  /** Contacts a new active controller at once. */
  private void onControllerChange() {
    lease.onControllerElection();
    if (state == State.REGISTERING || state == State.RUNNING || state == State.FENCED) {
      schedule(0);
    }
  }

  // --- shutdown ---

  /**
   * Starts a controlled shutdown (KIP-631). {@code done} runs once other brokers have taken over or
   * the wait times out. The lease is given up by then.
   */
  public void startControlledShutdown(Runnable done) {
    onStopped = done;
    if (state == State.STOPPED || brokerEpoch < 0 || config.standalone()) {
      transitionToStopped();
      return;
    }
    state = State.STOPPING;
    lastResponseMs = clock.monotonicMs();
    shutdownTimer =
        timers.schedule(
            SHUTDOWN_TIMEOUT_MS,
            () -> {
              LOG.warn(
                  "Controlled shutdown of broker {} timed out; stopping although it may still lead partitions",
                  id());
              transitionToStopped();
            });
    sendHeartbeat();
  }

  /** Stops without notifying the controller. */
  public void stop() {
    if (state != State.STOPPED) {
      transitionToStopped();
    }
  }

  private void transitionToStopped() {
    state = State.STOPPED;
    lease.stop();
    cancel(next);
    cancel(registrationTimer);
    cancel(shutdownTimer);
    channel.close();
    Runnable callback = onStopped;
    onStopped = () -> {};
    callback.run();
  }

  private static void cancel(Timers.@Nullable Timer timer) {
    if (timer != null) {
      timer.cancel();
    }
  }
}
