package dev.tidemark.membership;

import dev.tidemark.config.LifecycleConfig;
import dev.tidemark.controller.BrokerIncarnation;
import dev.tidemark.controller.RegisteredSession;
import dev.tidemark.controller.ReplicaReportsField;
import dev.tidemark.env.Clock;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.freshness.LeadershipProof;
import dev.tidemark.metadata.InterBrokerListener;
import dev.tidemark.metadata.MetadataListener;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metadata.RegisteredShards;
import dev.tidemark.protocol.KnownRegistrationField;
import dev.tidemark.protocol.PeerConnection;
import dev.tidemark.protocol.SessionField;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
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
 * Registers one incarnation of a broker and sends its heartbeats (KIP-631). Owned by the data shard.
 *
 * <pre>
 * WAITING ------> REGISTERING ----> LOADING ----> FENCED &lt;---> RUNNING
 *   metadata known   ^    registered    logs opened    unfenced     |
 *                    |                                              |
 *                    +---- registration unknown or stale -----------+
 * any state ----> STOPPING ----> STOPPED
 * </pre>
 *
 * <p>One heartbeat is in flight at a time. Heartbeats follow the {@link HeartbeatSchedule}, but are sent at once
 * when the controller or a request waits for one. An acknowledged heartbeat renews the {@link LeaderLease}.
 *
 * <p>A standalone broker is registered unfenced and sends no heartbeats: no other broker could take
 * over, and each acknowledgment would be a metadata write, which a full disk rejects.
 */
public final class BrokerLifecycle implements MetadataListener {
  private static final Logger LOG = LoggerFactory.getLogger(BrokerLifecycle.class);

  /** The backoff after a failed request, and the heartbeat interval while fenced or shutting down. */
  private static final long RETRY_MS = 100;

  /** How long a controlled shutdown waits without any response from a controller. */
  private static final long ALONE_STOP_MS = 3_000;

  /** How long a controlled shutdown waits for other brokers to take over the leaderships. */
  private static final long STOP_MS = 20_000;

  private enum State {
    WAITING,
    REGISTERING,
    LOADING,
    FENCED,
    RUNNING,
    LEAVING,
    GONE
  }

  private final BrokerIncarnation incarnation;
  private final LifecycleConfig settings;
  private final RoutedChannel channel;
  private final LeaderLease lease;
  private final ConfirmationRounds rounds;
  private final MetadataView view;
  private final Shard data;
  private final HeartbeatSchedule rhythm;
  private final Clock clock;
  private final Timers timers;
  private final Owner owner;
  private Supplier<List<Uuid>> offlineFolders = List::of;
  private Consumer<Consumer<List<ShardStatus>>> shardStatus;
  private IntSupplier shardCount = () -> 1;
  private History history = (previous, image, request) -> {};
  private State state = State.WAITING;
  private volatile long brokerEpoch = -1;
  private boolean isLoaded;
  private boolean isRegistrationTold;
  private boolean isStartTold;
  private boolean inFlight;
  private boolean beatAgain;
  private boolean hasController;
  private long lastAnswerMs;
  private @Nullable String lastTrouble;
  private Timers.@Nullable Timer next;
  private Timers.@Nullable Timer startLimit;
  private Timers.@Nullable Timer stopLimit;
  private Runnable whenGone = () -> {};

  /** Describes the state that the previous incarnation left in the log directories. */
  @FunctionalInterface
  public interface History {
    /** Adds to a registration request which data of {@code previous} has survived. */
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
      LifecycleConfig settings,
      RoutedChannel channel,
      KnownController known,
      LeaderLease lease,
      MetadataView view,
      Shard data,
      Owner owner) {
    this.incarnation = incarnation;
    this.settings = settings;
    this.channel = channel;
    this.lease = lease;
    this.view = view;
    this.data = data;
    this.rhythm = new HeartbeatSchedule(settings);
    this.clock = data.clock();
    this.timers = data.timers();
    this.owner = owner;
    this.rounds = new ConfirmationRounds(view, lease, clock, settings.standalone(), this::beatNow);
    this.shardStatus =
        done -> done.accept(List.of(new ShardStatus(view.image().offset(), List.of())));
    lease.onWanted(this::beatNow);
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

  /** Sets the source of the offline log directories that each heartbeat reports. */
  public void offlineFolders(Supplier<List<Uuid>> failed) {
    offlineFolders = failed;
  }

  /** Sets how the status of all data shards is collected for a heartbeat. */
  public void shardStatus(Consumer<Consumer<List<ShardStatus>>> collect) {
    shardStatus = collect;
  }

  /** Sets the number of data shards to register. It must be the same each time. */
  public void shardCount(IntSupplier count) {
    shardCount = count;
  }

  /** Call before {@link #start}; otherwise the broker registers as after an unclean shutdown. */
  public void history(History ofLogDirectories) {
    history = ofLogDirectories;
  }

  /** Registers as soon as this node has cluster metadata. */
  public void start() {
    lastAnswerMs = clock.monotonicMs();
    if (!settings.standalone()) {
      startLimit = timers.schedule(settings.registrationTimeoutMs(), this::onStartLimit);
    }
    view.addListener(this);
    view.addListener(rounds);
    goOn();
  }

  private void goOn() {
    MetadataImage image = view.image();
    switch (state) {
      case WAITING -> {
        if (image.features().metadataVersion().isPresent()) {
          transitionToRegistering();
        }
      }
      case LOADING -> tellIfRegistered(image);
      case FENCED -> beat();
      default -> {}
    }
  }

  private void tellIfRegistered(MetadataImage image) {
    BrokerRegistration self = image.cluster().broker(incarnation.brokerId());
    if (self != null && self.epoch() == brokerEpoch && !isRegistrationTold) {
      isRegistrationTold = true;
      data.execute(owner::onRegistered); // the owner adds listeners of its own
    }
  }

  @Override
  public void onMetadataUpdate(MetadataDelta delta, MetadataImage image) {
    boolean isAwaited = Leaderships.isAwaited(delta, image, incarnation.brokerId());
    // Send in a later event: all listeners must have applied the offset that the heartbeat reports.
    if (isAwaited && (state == State.RUNNING || state == State.LEAVING)) {
      data.execute(this::beat);
    }
    if (state == State.WAITING || state == State.LOADING || state == State.FENCED) {
      data.execute(this::goOn);
    }
    if (state == State.RUNNING && HeartbeatSchedule.isAnswerOnly(delta)) {
      joinOthers(image);
    }
  }

  // --- registration ---

  private void transitionToRegistering() {
    state = State.REGISTERING;
    register();
  }

  private void register() {
    BrokerRegistrationRequestData request =
        incarnation.registration(settings.clusterId(), brokerEpoch);
    RegisteredSession.put(request, settings.sessionTimeoutMs());
    InterBrokerListener.put(request, settings.interBrokerListener());
    RegisteredShards.put(request, shardCount.getAsInt());
    BrokerRegistration known = view.image().cluster().broker(id());
    KnownRegistrationField.put(request, known == null ? -1 : known.epoch());
    if (known != null && brokerEpoch < 0) {
      history.describe(known, view.image(), request);
    }
    channel.send(
        ApiKeys.BROKER_REGISTRATION,
        request,
        settings.sessionTimeoutMs(),
        new LocalController.RejectionListener() {
          @Override
          public void onRejected(Throwable cause) {
            // There is no other controller to wait for.
            if (settings.standalone() && state == State.REGISTERING) {
              transitionToGone();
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

  private void registerLater(String why) {
    if (!why.equals(lastTrouble)) {
      LOG.warn("Broker {} is not registered yet and keeps retrying: {}", id(), why);
    }
    lastTrouble = why;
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
          fail(RegistrationErrors.refused(id(), error));
      case DUPLICATE_BROKER_REGISTRATION -> registerLater(RegistrationErrors.duplicate(id()));
      case STALE_BROKER_EPOCH -> registerLater("it has yet to catch up with the metadata");
      default -> registerLater("the controller responded with %s: %s".formatted(error, error.message()));
    }
  }

  private void onRegistered(long epoch) {
    LOG.info("Broker {} is registered with epoch {}", incarnation.brokerId(), epoch);
    brokerEpoch = epoch;
    lastTrouble = null;
    state = isLoaded ? State.FENCED : State.LOADING;
    goOn();
    if (!settings.standalone()) {
      schedule(settings.heartbeatIntervalMs());
    }
  }

  private void onStartLimit() {
    if (!isRegistrationTold) {
      fail(RegistrationErrors.late(id(), settings.registrationTimeoutMs(), lastTrouble));
    }
  }

  private void fail(String why) {
    if (isStartTold) {
      LOG.error("{}", why);
      schedule(settings.heartbeatIntervalMs());
      return;
    }
    transitionToGone();
    owner.onFailed(new IOException(why));
  }

  // --- heartbeats ---

  /** Called once the logs are open. The broker then requests to be unfenced. */
  public void onLoaded() {
    isLoaded = true;
    if (state == State.LOADING) {
      state = State.FENCED;
      if (settings.standalone()) {
        follow(false);
      } else {
        beat();
      }
    }
  }

  /** Sends a heartbeat now, for example because a log directory has failed or a request waits for the lease. */
  public void beatNow() {
    if (state == State.RUNNING || state == State.FENCED || state == State.LEAVING) {
      beat();
    }
  }

  /** Aligns the next heartbeat with those of other brokers, unless the lease has expired or a controlled shutdown is waiting. */
  private void joinOthers(MetadataImage image) {
    long nowMs = clock.monotonicMs();
    if (rhythm.isPostponed(nowMs) && lease.isHeld(nowMs) && !Leaderships.isAnyStopping(image)) {
      long dueMs = rhythm.joinMs(nowMs);
      schedule(dueMs - nowMs);
      rhythm.rest(dueMs);
    }
  }

  private void schedule(long delayMs) {
    rhythm.interrupt();
    if (next != null) {
      next.cancel();
    }
    next = timers.schedule(delayMs, this::onTimer);
  }

  private void onTimer() {
    next = null;
    switch (state) {
      case REGISTERING -> register();
      case LOADING, FENCED, RUNNING, LEAVING -> beat();
      default -> {}
    }
  }

  private void beat() {
    if (inFlight || brokerEpoch < 0 || settings.standalone()) {
      beatAgain = inFlight;
      return;
    }
    inFlight = true;
    beatAgain = false;
    // Every shard takes part, so one hung shard gets the whole broker fenced.
    List<Uuid> offlineDirs = offlineFolders.get();
    shardStatus.accept(shards -> send(heartbeat(shards).setOfflineLogDirs(offlineDirs)));
  }

  private void send(BrokerHeartbeatRequestData request) {
    long sentMs = clock.monotonicMs();
    long sentWallMs = clock.wallMs();
    rhythm.onSent(sentMs);
    channel.send(
        ApiKeys.BROKER_HEARTBEAT,
        rounds.onSending(request),
        Math.max(1, settings.sessionTimeoutMs() / 2),
        new PeerConnection.Answer() {
          @Override
          public void onResponse(ApiMessage response) {
            inFlight = false;
            rounds.onResponse((BrokerHeartbeatResponseData) response);
            onHeartbeat((BrokerHeartbeatResponseData) response, sentMs, sentWallMs);
          }

          @Override
          public void onFailed(PeerConnection.Failure failure) {
            inFlight = false;
            rounds.onResponse(null);
            if (failure == PeerConnection.Failure.REFUSED && hasController) {
              hasController = false;
              lease.onControllerElection();
            }
            onNoAnswer();
          }
        });
  }

  /** Acknowledges the lowest offset of all shards, since a lagging shard may still lead. */
  private BrokerHeartbeatRequestData heartbeat(List<ShardStatus> shards) {
    return ReplicaReportsField.put(
        new BrokerHeartbeatRequestData()
            .setBrokerId(incarnation.brokerId())
            .setBrokerEpoch(brokerEpoch)
            .setCurrentMetadataOffset(
                shards.stream().mapToLong(ShardStatus::metadataOffset).min().orElseThrow())
            .setWantFence(!isLoaded)
            .setWantShutDown(state == State.LEAVING),
        shards.stream().flatMap(shard -> shard.reports().stream()).toList());
  }

  private void onHeartbeat(BrokerHeartbeatResponseData response, long sentMs, long sentWallMs) {
    if (state == State.GONE || state == State.REGISTERING) {
      return;
    }
    Errors error = Errors.forCode(response.errorCode());
    switch (error) {
      case NONE -> {
        lastAnswerMs = clock.monotonicMs();
        hasController = true;
        onAcknowledged(response, sentMs, sentWallMs);
      }
      case STALE_BROKER_EPOCH, BROKER_ID_NOT_REGISTERED -> onUnknownHere(error);
      default -> onNoAnswer();
    }
  }

  private void onAcknowledged(BrokerHeartbeatResponseData response, long sentMs, long sentWallMs) {
    if (response.isFenced()) {
      lease.lose();
    } else {
      long sessionMs = SessionField.shorter(response, settings.sessionTimeoutMs());
      rhythm.onSession(sessionMs);
      lease.grant(sentMs, sentWallMs, sessionMs);
    }
    if (state == State.LEAVING) {
      if (response.shouldShutDown()) {
        LOG.info("Other brokers have taken over the leaderships of broker {}", incarnation.brokerId());
        transitionToGone();
        return;
      }
    } else if (isLoaded) {
      follow(response.isFenced());
    }
    boolean waits = state == State.FENCED || state == State.LEAVING;
    schedule(waits ? RETRY_MS : settings.heartbeatIntervalMs());
    if (beatAgain) {
      beat();
    } else if (!waits) {
      rhythm.rest(clock.monotonicMs() + settings.heartbeatIntervalMs());
    }
  }

  private void follow(boolean isFenced) {
    State before = state;
    state = isFenced ? State.FENCED : State.RUNNING;
    if (before == State.RUNNING && isFenced) {
      LOG.warn("The controller has fenced broker {}", incarnation.brokerId());
    }
    if (!isFenced && !isStartTold) {
      isStartTold = true;
      owner.onUnfenced();
    }
  }

  /** Registers again after another incarnation has taken the id, or the broker was unregistered. */
  private void onUnknownHere(Errors error) {
    lease.lose();
    if (state == State.LEAVING) {
      transitionToGone();
      return;
    }
    LOG.warn(
        "The controller does not know broker {} with epoch {} ({}); registering again",
        incarnation.brokerId(),
        brokerEpoch,
        error);
    transitionToRegistering();
  }

  private void onNoAnswer() {
    boolean isAlone = clock.monotonicMs() - lastAnswerMs >= ALONE_STOP_MS;
    if (state == State.LEAVING && isAlone) {
      LOG.warn("Broker {} stops without a controlled shutdown: the controller does not respond", id());
      transitionToGone();
    } else if (state != State.GONE && state != State.REGISTERING) {
      schedule(RETRY_MS);
    }
  }

  private int id() {
    return incarnation.brokerId();
  }

  private void onConnectionLost() {
    lease.lose();
    if (state == State.RUNNING || state == State.FENCED || state == State.LEAVING) {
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

  /** Starts a controlled shutdown (KIP-631). {@code done} runs once other brokers have taken over or the wait times out. The lease is given up by then. */
  public void leave(Runnable done) {
    whenGone = done;
    if (state == State.GONE || brokerEpoch < 0 || settings.standalone()) {
      transitionToGone();
      return;
    }
    state = State.LEAVING;
    lastAnswerMs = clock.monotonicMs();
    stopLimit =
        timers.schedule(
            STOP_MS,
            () -> {
              LOG.warn("Controlled shutdown of broker {} timed out; stopping although it may still lead partitions", id());
              transitionToGone();
            });
    beat();
  }

  /** Stops without notifying the controller. */
  public void end() {
    if (state != State.GONE) {
      transitionToGone();
    }
  }

  private void transitionToGone() {
    state = State.GONE;
    lease.lose();
    cancel(next);
    cancel(startLimit);
    cancel(stopLimit);
    channel.close();
    Runnable gone = whenGone;
    whenGone = () -> {};
    gone.run();
  }

  private static void cancel(Timers.@Nullable Timer timer) {
    if (timer != null) {
      timer.cancel();
    }
  }
}
