package dev.tidemark.protocol;

import dev.tidemark.env.Connection;
import dev.tidemark.env.ContainedException;
import dev.tidemark.env.Dialer;
import dev.tidemark.env.InboundFrame;
import dev.tidemark.env.OutboundFrame;
import dev.tidemark.env.Timers;
import dev.tidemark.shard.Failures;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ResponseHeader;
import org.jspecify.annotations.Nullable;

/**
 * Sends this node's requests to another node over one connection. The first request opens the
 * connection, and the next request after a disconnect reopens it. Responses arrive in request
 * order, so a late response blocks all later ones; a timeout therefore closes the connection and
 * fails every request in flight. With a {@link SaslDialer}, requests wait while the connection
 * authenticates. Owned by one shard.
 */
public final class PeerConnection implements AutoCloseable {
  private final Dialer dialer;
  private final Timers timers;
  private final String clientId;
  private final String host;
  private final int port;
  private final ArrayDeque<InFlightRequest> inFlight = new ArrayDeque<>();
  private @Nullable Link link;
  private Runnable whenLost = () -> {};
  private @Nullable PeerTraffic traffic;
  private @Nullable String failureReason;
  private boolean wasRejected;
  private boolean negotiatesSasl;
  private boolean lacksSaslVersions;
  private int correlationId;
  private boolean closed;

  /** Why a request got no response. The peer may still have executed it. */
  public enum Failure {
    /** No process listens on the port. */
    REFUSED,
    /** The host could not be reached. */
    UNREACHABLE,
    /** The connection closed before the response arrived. */
    DISCONNECTED,
    /** The response did not arrive in time. */
    TIMED_OUT,
    /** The response could not be decoded, or the request could not be encoded. */
    UNREADABLE;

    /** The corresponding Kafka error. */
    public Errors error() {
      return this == TIMED_OUT ? Errors.REQUEST_TIMED_OUT : Errors.NETWORK_EXCEPTION;
    }
  }

  /** Receives a request's outcome. Exactly one method is called, never from within {@code send}. */
  public interface ResponseHandler {
    /** Receives the response. Its records are valid only during this call. */
    void onResponse(ApiMessage response);

    void onFailed(Failure failure);
  }

  /** Does not connect until the first request is sent. */
  public PeerConnection(Dialer dialer, Timers timers, String clientId, String host, int port) {
    this.dialer = dialer;
    this.timers = timers;
    this.clientId = clientId;
    this.host = host;
    this.port = port;
  }

  /**
   * Sets the action to run when an established connection is lost, even an idle one, but not when
   * this side closes it. The action runs after the requests in flight have failed.
   */
  public void whenLost(Runnable action) {
    whenLost = action;
  }

  /** Asks for the API versions before authenticating, for a peer that may not be Tidemark. */
  public void negotiateSaslVersions() {
    negotiatesSasl = true;
  }

  /** Whether the last attempt to connect found no common version of the SASL requests. */
  public boolean lacksSaslVersions() {
    return lacksSaslVersions;
  }

  /** Counts this connection's traffic from now on. */
  public void countIn(PeerTraffic totals) {
    traffic = totals;
  }

  /** What the dialer or the authentication said about the last attempt to connect, or null. */
  public @Nullable String failureReason() {
    return failureReason;
  }

  /** Whether the last attempt to connect failed in its authentication. */
  public boolean wasRejected() {
    return wasRejected;
  }

  /** The number of requests that await a response. */
  public int inFlight() {
    return inFlight.size();
  }

  /**
   * Sends a request in the given API version.
   *
   * @param timeoutMs measured from now, at least 1
   */
  public void send(
      ApiKeys api, short version, ApiMessage request, long timeoutMs, ResponseHandler handler) {
    if (closed) {
      throw new IllegalStateException("The connection to " + host + ":" + port + " is closed");
    }
    int id = correlationId++;
    OutboundFrame frame =
        Failures.tryGet(
            () -> RequestEncoder.encode(api, version, id, clientId, request),
            e -> {
              failUnencodable(
                  new InFlightRequest(id, api, version, OutboundFrame.of(List.of()), handler), e);
              return null;
            });
    if (frame == null) {
      return;
    }
    InFlightRequest pending = new InFlightRequest(id, api, version, frame, handler);
    pending.timer = timers.schedule(timeoutMs, () -> onTimedOut(pending));
    inFlight.add(pending);
    Link current = link;
    if (current == null) {
      failureReason = null;
      wasRejected = false;
      lacksSaslVersions = false;
      link = new Link();
      dialer.connect(host, port, timeoutMs, link);
    } else {
      current.send(pending);
    }
  }

  /** Fails the request through its callback, since an exception would leave the sender waiting. */
  private void failUnencodable(InFlightRequest pending, RuntimeException cause) {
    pending.written = true;
    inFlight.add(pending);
    timers.schedule(
        0,
        () -> {
          if (inFlight.contains(pending)) {
            failAll(Failure.UNREADABLE);
          }
          throw new ContainedException(
              "could not encode a %s request to %s:%d".formatted(pending.api.name, host, port),
              cause);
        });
  }

  /** Closes the connection without completing the requests in flight. */
  @Override
  public void close() {
    closed = true;
    for (InFlightRequest pending : drainInFlight()) {
      pending.cancelTimer();
    }
    disconnect();
  }

  /** Closes the connection and fails the requests in flight with {@code DISCONNECTED}. */
  public void failAndClose() {
    closed = true;
    whenLost = () -> {};
    failAll(Failure.DISCONNECTED);
  }

  private void disconnect() {
    Link current = link;
    link = null;
    if (current != null) {
      current.end();
    }
  }

  private List<InFlightRequest> drainInFlight() {
    List<InFlightRequest> all = new ArrayList<>(inFlight);
    inFlight.clear();
    return all;
  }

  private void onTimedOut(InFlightRequest timedOut) {
    if (inFlight.contains(timedOut)) {
      failAll(Failure.TIMED_OUT);
    }
  }

  /** Disconnects first, so that a request sent from a failure callback opens a new connection. */
  private void failAll(Failure failure) {
    List<InFlightRequest> failed = drainInFlight();
    boolean established = link != null && link.established;
    disconnect();
    for (InFlightRequest pending : failed) {
      pending.cancelTimer();
    }
    for (InFlightRequest pending : failed) {
      pending.handler.onFailed(failure);
    }
    if (established) {
      whenLost.run();
    }
  }

  private void completeOldest(ByteBuffer frame) {
    if (traffic != null) {
      traffic.onResponse(frame.remaining());
    }
    InFlightRequest pending = inFlight.peek();
    ApiMessage response =
        pending == null || !pending.written
            ? null
            : parse(pending.api, pending.version, pending.correlationId, frame);
    if (pending == null || response == null) {
      failAll(Failure.UNREADABLE);
      return;
    }
    inFlight.remove();
    pending.cancelTimer();
    pending.handler.onResponse(response);
  }

  private static @Nullable ApiMessage parse(
      ApiKeys api, short version, int correlationId, ByteBuffer frame) {
    short headerVersion = api.responseHeaderVersion(version);
    boolean matches =
        Failures.tryGet(
            () -> ResponseHeader.parse(frame, headerVersion).correlationId() == correlationId,
            e -> false);
    if (!matches) {
      return null;
    }
    return Failures.tryGet(
        () -> AbstractResponse.parseResponse(api, new ByteBufferAccessor(frame), version).data(),
        e -> null);
  }

  /** A request that awaits its response. */
  private static final class InFlightRequest {
    private final int correlationId;
    private final ApiKeys api;
    private final short version;
    private final OutboundFrame frame;
    private final ResponseHandler handler;
    private Timers.@Nullable Timer timer;
    private boolean written;

    InFlightRequest(
        int correlationId,
        ApiKeys api,
        short version,
        OutboundFrame frame,
        ResponseHandler handler) {
      this.correlationId = correlationId;
      this.api = api;
      this.version = version;
      this.frame = frame;
      this.handler = handler;
    }

    void cancelTimer() {
      if (timer != null) {
        timer.cancel();
      }
    }
  }

  /**
   * One connection, starting with the attempt to open it. It ignores events once it is replaced.
   */
  private final class Link
      implements Dialer.Attempt, Connection.Listener, PeerAuthentication.Channel {
    private final @Nullable PeerAuthentication authentication =
        dialer instanceof SaslDialer sasl
            ? new PeerAuthentication(sasl, host, negotiatesSasl, this)
            : null;
    private @Nullable Connection connection;
    private @Nullable Consumer<ByteBuffer> onSaslResponse;
    private boolean established;

    /** Writes the request, or leaves it queued until the connection is open and authenticated. */
    void send(InFlightRequest pending) {
      if (connection != null && (authentication == null || authentication.ensureAuthenticated())) {
        write(pending);
      }
    }

    private void write(InFlightRequest pending) {
      if (connection != null && !pending.written) {
        pending.written = true;
        if (traffic != null) {
          traffic.onRequest(pending.frame.length());
        }
        connection.send(pending.frame);
      }
    }

    @Override
    public void exchange(
        ApiKeys api, short version, ApiMessage request, Consumer<ApiMessage> onResponse) {
      if (connection == null || !isCurrent()) {
        return;
      }
      int id = correlationId++;
      onSaslResponse =
          frame -> {
            ApiMessage response = parse(api, version, id, frame);
            if (response == null) {
              onRejected("its response cannot be read");
            } else {
              onResponse.accept(response);
            }
          };
      connection.send(RequestEncoder.encode(api, version, id, clientId, request));
    }

    @Override
    public void onAuthenticated() {
      if (isCurrent()) {
        established = true;
        List.copyOf(inFlight).forEach(this::write);
      }
    }

    @Override
    public void onUnsupported() {
      if (isCurrent()) {
        lacksSaslVersions = true;
        failAll(Failure.DISCONNECTED);
      }
    }

    @Override
    public void onRejected(String reason) {
      if (isCurrent()) {
        failureReason = reason;
        wasRejected = true;
        ((SaslDialer) dialer).logFailure(host, port, reason);
        failAll(Failure.DISCONNECTED);
      }
    }

    /**
     * Passes a frame to the oldest request or to the SASL exchange. Requests written before a
     * re-authentication get their responses first.
     */
    private void onResponse(ByteBuffer frame) {
      Consumer<ByteBuffer> sasl = onSaslResponse;
      InFlightRequest oldest = inFlight.peek();
      if (sasl != null && (oldest == null || !oldest.written)) {
        onSaslResponse = null;
        sasl.accept(frame);
      } else {
        completeOldest(frame);
      }
    }

    void end() {
      if (connection != null) {
        connection.close();
      }
    }

    private boolean isCurrent() {
      return link == this;
    }

    @Override
    public Connection.Listener onConnected(Connection opened) {
      connection = opened;
      established = authentication == null;
      if (isCurrent()) {
        inFlight.forEach(this::send);
      } else {
        opened.close();
      }
      return this;
    }

    @Override
    public boolean isWanted() {
      return isCurrent();
    }

    @Override
    public void onRefused() {
      lost(Failure.REFUSED);
    }

    @Override
    public void onUnreachable(String reason) {
      if (isCurrent()) {
        failureReason = reason;
      }
      lost(Failure.UNREACHABLE);
    }

    private void lost(Failure failure) {
      if (isCurrent()) {
        failAll(failure);
      }
    }

    @Override
    public void onFrame(Connection from, InboundFrame frame) {
      try {
        if (isCurrent()) {
          onResponse(frame.buffer());
        }
      } finally {
        frame.release();
      }
    }

    @Override
    public void onDrained(Connection from) {
      // No backpressure is needed: requests are small, and few are in flight.
    }

    @Override
    public void onClosed(Connection from) {
      connection = null;
      lost(Failure.DISCONNECTED);
    }
  }
}
