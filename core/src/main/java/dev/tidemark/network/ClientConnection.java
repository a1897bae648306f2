package dev.tidemark.network;

import dev.tidemark.env.Connection;
import dev.tidemark.env.InboundFrame;
import dev.tidemark.env.OutboundFrame;
import dev.tidemark.env.Probe;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.metrics.RequestMetrics;
import dev.tidemark.protocol.ErrorText;
import dev.tidemark.protocol.request.LargeRequests;
import dev.tidemark.protocol.request.ReceivedRequest;
import dev.tidemark.protocol.request.RemovedVersionException;
import dev.tidemark.protocol.request.RequestLimitException;
import dev.tidemark.quota.ClientQuotas;
import dev.tidemark.shard.Failures;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client's connection, which starts its requests and sends their responses in request order.
 *
 * <p>Kafka handles one request of a connection at a time, and clients rely on each request seeing
 * the effect of the previous one. This class does the same, with one exception: a Produce request
 * behind other Produce requests starts at once, because they are appended in order anyway and only
 * their acknowledgments wait.
 *
 * <p>A producer with acks=0 may close its socket right after sending. Its requests therefore
 * outlive the socket: they are handled in order, and throttled only for a limited time. All other
 * requests are abandoned when the socket closes.
 */
public final class ClientConnection implements Connection.Listener, RequestOwner {
  private static final Logger LOG = LoggerFactory.getLogger(ClientConnection.class);

  /** The limit on requests in flight; further ones wait as unparsed frames. */
  private static final int MAX_STARTED = 64;

  /** Reading from the socket pauses once this many frames are queued. */
  private static final int MAX_QUEUED = 8;

  /**
   * When a client disconnects, its large Produce request with acks=0 is dropped if more than this
   * many frames are waiting to be parsed.
   */
  private static final int MAX_BACKLOG = 256;

  private static final int MAX_LOGGED_ID_CHARS = 200;

  private record LargeFrame(InboundFrame frame, LargeFrameQueue.Task task) {}

  private final Connection connection;
  private final Shard shard;
  private final HandlerRegistry handlers;
  private final RequestMetrics metrics;
  private final ClientErrorLogLimiter errorLog;
  private final ArrayDeque<Request> started = new ArrayDeque<>();
  private final ArrayDeque<InboundFrame> queued = new ArrayDeque<>();
  private final LeaderSearch leaderSearch = new LeaderSearch();
  private final @Nullable SaslSession sasl;
  private final ConnectionQuota quota;
  private ClientContext client;
  private int startedOthers; // started requests that are not Produce
  private boolean paused;
  private boolean peerClosed;
  private boolean closed;
  private boolean draining;
  private boolean startScheduled;
  private boolean suspended;
  private @Nullable LargeFrame reading; // being parsed in the background
  private @Nullable String closeReason; // set while the last started requests finish
  private Map<ApiKeys, Runnable> whenEnded = Map.of();
  private Runnable whenReleased = () -> {};
  private boolean hasEnded;

  /** {@code saslListener} is required if the connection's protocol has SASL. */
  public ClientConnection(
      Connection connection,
      Shard shard,
      HandlerRegistry handlers,
      RequestMetrics metrics,
      ClientErrorLogLimiter errorLog,
      @Nullable SaslListener saslListener,
      @Nullable ClientQuotas quotas) {
    if (saslListener == null && connection.securityProtocol().startsWith("SASL_")) {
      throw new IllegalStateException(connection.listenerName() + " has no SASL mechanisms");
    }
    this.quota =
        new ConnectionQuota(
            quotas, connection, shard, handlers, metrics, this::handle, this::onMuteChanged);
    this.errorLog = errorLog;
    this.connection = connection;
    this.shard = shard;
    this.handlers = handlers;
    this.metrics = metrics;
    this.client =
        new ClientContext(
            connection.id(),
            connection.remoteAddress(),
            connection.remotePort(),
            connection
                .tlsPrincipal()
                .map(name -> new KafkaPrincipal(KafkaPrincipal.USER_TYPE, name))
                .orElse(KafkaPrincipal.ANONYMOUS),
            new ListenerName(connection.listenerName()),
            SecurityProtocol.forName(connection.securityProtocol()),
            ClientInformation.EMPTY);
    if (saslListener == null) {
      this.sasl = null;
    } else {
      connection.limitFrameBytes(saslListener.limits().maxFrameBytes());
      this.sasl = new SaslSession(saslListener, this, shard);
      sasl.start();
    }
  }

  /** Names the sender of a connection from this process. */
  public ClientConnection as(KafkaPrincipal principal) {
    client = client.withPrincipal(principal);
    return this;
  }

  void onAuthenticated(KafkaPrincipal principal) {
    client = client.withPrincipal(principal);
    connection.limitFrameBytes(Integer.MAX_VALUE);
  }

  void whenReleased(Runnable action) {
    whenReleased = action;
  }

  /** Whether the oldest request is of one of these APIs, and is older than {@code ms}. */
  boolean hasWaitedFor(Set<ApiKeys> apis, long ms) {
    Request oldest = started.peek();
    return oldest != null
        && apis.contains(oldest.api())
        && metrics.nowNs() - oldest.startedNs() > ms * 1_000_000;
  }

  private boolean isAuthenticated() {
    return sasl == null || sasl.hasUser();
  }

  @Override
  public ClientContext client() {
    return client;
  }

  @Override
  public void whenEnded(ApiKeys api, Runnable action) {
    if (hasEnded) {
      action.run();
      return;
    }
    if (whenEnded.isEmpty()) {
      whenEnded = new TreeMap<>();
    }
    whenEnded.put(api, action);
  }

  @Override
  public void setClientSoftware(ClientInformation software) {
    client = client.withSoftware(software);
  }

  @Override
  public void onFrame(Connection from, InboundFrame frame) {
    shard.requireCurrent();
    if (closed) {
      frame.release();
    } else if (queued.isEmpty() && mayStart(frame)) {
      start(frame);
    } else {
      queued.add(frame);
      updateReading();
    }
  }

  private void updateReading() {
    int limit = isAuthenticated() ? MAX_QUEUED : 1;
    boolean pause =
        quota.isMuted() || (paused ? queued.size() > limit / 2 : queued.size() >= limit);
    if (pause != paused && !peerClosed) {
      paused = pause;
      connection.pauseReading(pause);
    }
  }

  private void onMuteChanged() {
    updateReading();
    if (!quota.isMuted()) {
      drainOnce(true);
    }
  }

  private boolean mayStart(InboundFrame frame) {
    if (reading != null || suspended || closeReason != null || quota.isMuted()) {
      return false;
    }
    if (started.isEmpty()) {
      return true;
    }
    return startedOthers == 0 && isProduce(frame) && started.size() < MAX_STARTED;
  }

  private static boolean isProduce(InboundFrame frame) {
    return frame.buffer().remaining() >= 2
        && frame.buffer().getShort(frame.buffer().position()) == ApiKeys.PRODUCE.id;
  }

  private void start(InboundFrame frame) {
    Failures.contain(() -> parseAndStart(frame), this::reject);
  }

  private void parseAndStart(InboundFrame frame) {
    long startedNs;
    ReceivedRequest received;
    boolean passedOn = false;
    try {
      startedNs = metrics.nowNs();
      ReceivedRequest token = sasl == null ? null : sasl.admit(frame.buffer());
      if (token == null && LargeRequests.isLarge(frame.buffer())) {
        readInBackground(frame);
        passedOn = true;
        return;
      }
      received = token == null ? ReceivedRequest.parse(frame.buffer()) : token;
      passedOn = true;
    } finally {
      if (!passedOn) {
        frame.release();
      }
    }
    start(frame, received, startedNs);
  }

  private void readInBackground(InboundFrame frame) {
    ByteBuffer bytes = frame.buffer().duplicate();
    LargeFrameQueue.Task task =
        handlers
            .queueFor(client, LargeRequests.clientIdOf(bytes))
            .add(
                bytes,
                shard.background(),
                Reply.of(
                    received -> onRead(frame, received),
                    failure -> onReadFailed(frame, failure),
                    () -> drainOnce(true)));
    reading = new LargeFrame(frame, task);
  }

  private void onRead(InboundFrame frame, ReceivedRequest received) {
    reading = null;
    if (!closed && (!peerClosed || outlivesPeer(frame))) {
      long startedNs = metrics.nowNs();
      Failures.contain(() -> start(frame, received, startedNs), this::reject);
    } else {
      frame.release();
    }
  }

  private void onReadFailed(InboundFrame frame, Throwable failure) {
    reading = null;
    frame.release();
    reject(failure);
  }

  private void cancelReading() {
    if (reading != null && reading.task().cancel()) {
      reading.frame().release();
      reading = null;
    }
  }

  /** Rejects a frame that could not be turned into a request. */
  private void reject(Throwable cause) {
    OutboundFrame response = cause instanceof RequestLimitException limit ? limit.response() : null;
    if (response != null && started.isEmpty() && isAuthenticated() && !closed && !peerClosed) {
      errorLog.logFailure("A request from " + client.connectionId(), cause);
      connection.send(response);
    } else if (cause instanceof RemovedVersionException removed) {
      closeOldClient(removed);
    } else if (cause instanceof InvalidRequestException
        || cause instanceof UnsupportedVersionException) {
      closeFor(String.valueOf(cause.getMessage()));
    } else {
      errorLog.logFailure("A request from " + client.connectionId(), cause);
      closeFor("the request could not be started");
    }
  }

  private void start(InboundFrame frame, ReceivedRequest received, long startedNs) {
    boolean adopted = false;
    try {
      Request request = new Request(received, this, startedNs);
      request.setLeaderSearchMs(leaderSearch.onRequest(request.api(), startedNs));
      started.add(request);
      if (request.api() != ApiKeys.PRODUCE) {
        startedOthers++;
      }
      quota.start(request, isAuthenticated());
      adopted = request.adoptFrame(frame::release);
      suspended |= request.isSuspended();
    } finally {
      if (!adopted) {
        frame.release();
      }
    }
  }

  /** Resumes this connection's queued requests after a suspension. */
  @Override
  public void onSuspensionEnded() {
    shard.requireCurrent();
    suspended = false;
    drainOnce(true);
  }

  @Override
  public ApiMessage throttled(Request request, ApiMessage response) {
    return quota.onResponse(request, response);
  }

  @Override
  public void chargeTime(Request request, long ns) {
    quota.chargeTime(request, ns);
  }

  private void handle(Request request) {
    Failures.contain(() -> dispatch(request), request::onHandlerFailure);
  }

  private void dispatch(Request request) {
    RequestHandler handler = handlers.handler(request.api());
    if (handler == null || !handlers.supports(request.api(), responseVersion(request))) {
      request.fail(
          new UnsupportedVersionException(
              "this broker does not support version %d of %s"
                  .formatted(request.version(), request.api().name)));
    } else if (sasl == null || !sasl.handle(request)) {
      handlers.dispatch(request, handler, shard);
    }
  }

  private static short responseVersion(Request request) {
    return request.unsupportedVersion() ? 0 : request.version();
  }

  @Override
  public void run(Request request, Runnable step) {
    shard.requireCurrent();
    quota.timed(request, step);
  }

  @Override
  public void execute(Runnable event) {
    shard.execute(event);
  }

  @Override
  public void logFailure(Request request, Throwable cause) {
    errorLog.logFailure(
        "%s version %d from %s"
            .formatted(request.api().name, request.version(), client.connectionId()),
        cause);
  }

  /**
   * Sends the completed responses in order. Queued requests start in a later event, because the
   * caller may be a partition leader that is advancing its high watermark, and a Produce request
   * must not re-enter that leader.
   */
  @Override
  public void onCompleted(Request request) {
    shard.requireCurrent();
    Failures.change(() -> sendCompleted(request), e -> closeAfterInternalError());
  }

  private void sendCompleted(Request request) {
    metrics.onResponse(request.body(), request.startedNs());
    if (closed || request.isAbandoned()) {
      request.abandon();
    }
    drainOnce(false);
    if (!draining && !startScheduled && mayStartQueued()) {
      shard.execute(() -> {
        startScheduled = false;
        drainOnce(true);
      });
      startScheduled = true;
    }
  }

  private boolean mayStartQueued() {
    return !queued.isEmpty() && mayStart(queued.getFirst());
  }

  private void drainOnce(boolean startQueued) {
    if (draining) {
      return; // a caller further up the stack is already draining
    }
    draining = true;
    try {
      Failures.change(
          () -> drain(startQueued),
          e -> {
            draining = false; // so that closing abandons the started requests
            closeAfterInternalError();
          });
    } finally {
      draining = false;
    }
  }

  /** A response may be missing, and nothing would send the others or start the queued requests. */
  private void closeAfterInternalError() {
    closeFor("an internal error interrupted its responses");
  }

  private void drain(boolean startQueued) {
    while (!closed) {
      Request oldest = started.peek();
      if (oldest != null && peerClosed && (oldest.isCompleted() || !oldest.hasNoAcks())) {
        removeOldest().abandon();
      } else if (oldest != null && oldest.isCompleted()) {
        sendOldest();
      } else if (startQueued && mayStartQueued()) {
        start(queued.removeFirst());
      } else {
        break;
      }
    }
    if (closed) {
      abandonStarted();
    } else if (closeReason != null && started.isEmpty()) {
      closeFor(closeReason);
    } else if (peerClosed && reading == null && started.isEmpty() && queued.isEmpty()) {
      release();
    } else {
      updateReading();
    }
  }

  /** An abandoned request may complete at once, and so change the queue. */
  private void abandonStarted() {
    while (!started.isEmpty()) {
      started.remove().abandon();
    }
  }

  private Request removeOldest() {
    Request request = started.remove();
    if (request.api() != ApiKeys.PRODUCE) {
      startedOthers--;
    }
    return request;
  }

  private void sendOldest() {
    Request request = started.element();
    OutboundFrame frame = request.frame();
    boolean canSend = frame != null && request.canSend(); // if this throws, closing releases it
    removeOldest();
    if (frame != null && canSend) {
      connection.send(frame);
    } else if (frame != null) {
      Probe.ANSWER_WITHOUT_LEASE.reached();
      request.abandon();
      closeFor("the lease expired before the %s response was sent".formatted(request.api().name));
    }
  }

  /** Closes the connection and logs the reason. */
  @Override
  public void closeFor(String reason) {
    if (!closed) {
      if (errorLog.shouldLog(ClientErrorLogLimiter.Kind.BAD_REQUEST)) {
        LOG.info(
            "Closing connection {} from {}: {}",
            client.connectionId(),
            client.address(),
            ErrorText.shorten(reason));
      }
      end();
    }
  }

  /** Such a client sees only a closed connection, so the operator must learn the cause here. */
  private void closeOldClient(RemovedVersionException cause) {
    if (!closed) {
      if (errorLog.shouldLog(ClientErrorLogLimiter.Kind.OLD_CLIENT)) {
        LOG.warn(
            "Disconnecting client '{}' at {}: {}. Upgrade it to a release that works with Kafka 4.",
            ErrorText.shorten(cause.clientId(), MAX_LOGGED_ID_CHARS),
            client.address(),
            cause.getMessage());
      }
      end();
    }
  }

  @Override
  public void closeAfterResponses(String reason) {
    closeReason = reason;
    drainOnce(false);
  }

  /** Closes the connection after a failed or abandoned authentication, and logs the reason. */
  void closeUnauthenticated(String reason) {
    if (!closed) {
      if (errorLog.shouldLog(ClientErrorLogLimiter.Kind.AUTHENTICATION_FAILED)) {
        LOG.info(
            "Failed authentication with {} on connection {}: {}",
            client.address(),
            client.connectionId(),
            reason);
      }
      end();
    }
  }

  private void end() {
    release();
    connection.closeAfterSending(); // responses that are already queued are still sent
    if (!isAuthenticated()) {
      connection.close(); // an unauthenticated peer that does not read must not keep the socket
    }
  }

  @Override
  public void onDrained(Connection from) {
    // The transport bounds its own send buffer, so this class needs no backpressure.
  }

  @Override
  public void onClosed(Connection from) {
    shard.requireCurrent();
    peerClosed = true;
    quota.onPeerClosed();
    if (reading != null && !outlivesPeer(reading.frame())) {
      cancelReading();
    } else if (reading != null && reading.task().backlog() > MAX_BACKLOG) {
      closeFor(
          "the client disconnected while its Produce with acks=0 was queued behind more than %d large requests; use acks=1"
              .formatted(MAX_BACKLOG));
    }
    for (Iterator<InboundFrame> frames = queued.iterator(); frames.hasNext(); ) {
      InboundFrame frame = frames.next();
      if (!outlivesPeer(frame)) {
        frames.remove();
        frame.release();
      }
    }
    drainOnce(true);
  }

  private boolean outlivesPeer(InboundFrame frame) {
    return isAuthenticated() && LargeRequests.hasNoAcks(frame.buffer());
  }

  private void release() {
    if (closed) {
      return;
    }
    closed = true;
    if (sasl != null) {
      sasl.onClosed();
    }
    quota.close();
    cancelReading();
    queued.forEach(InboundFrame::release);
    queued.clear();
    if (!draining) {
      abandonStarted();
    }
    hasEnded = true;
    whenReleased.run();
    whenEnded.values().forEach(Runnable::run);
  }
}
