package dev.tidemark.protocol;

import dev.tidemark.env.Connection;
import dev.tidemark.env.ContainedException;
import dev.tidemark.env.Dialer;
import dev.tidemark.env.InboundFrame;
import dev.tidemark.env.OutboundFrame;
import dev.tidemark.env.Timers;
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
 * This node's requests to another node, over one connection that is opened with the first request
 * and again with the next one after it was lost. Answers come in the order of the requests, so one
 * that is late holds up all behind it: with its time-out the connection ends, and all fail. Owned
 * by one shard. With a {@link SaslDialer}, requests wait while the connection authenticates.
 */
public final class PeerConnection implements AutoCloseable {
  private final Dialer dialer;
  private final Timers timers;
  private final String clientId;
  private final String host;
  private final int port;
  private final ArrayDeque<Sent> unanswered = new ArrayDeque<>();
  private @Nullable Line line;
  private Runnable whenLost = () -> {};
  private int correlationId;
  private boolean closed;

  /** Why a request has no answer; whether the peer carried it out is not known. */
  public enum Failure {
    /** No process serves that port. */
    REFUSED,
    /** The host was not reached. */
    UNREACHABLE,
    /** The connection ended before the answer came. */
    DISCONNECTED,
    /** The answer did not come in time. */
    TIMED_OUT,
    /** The response could not be decoded, or the request could not be encoded. */
    UNREADABLE;

    /** Kafka's word for it. */
    public Errors error() {
      return this == TIMED_OUT ? Errors.REQUEST_TIMED_OUT : Errors.NETWORK_EXCEPTION;
    }
  }

  /** The end of one request. Exactly one of the methods is called, never within the request. */
  public interface Answer {
    /** What the peer said. Records in it lie in memory that is valid during this call only. */
    void onResponse(ApiMessage response);

    void onFailed(Failure failure);
  }

  /** A connection to come, to be opened when it is needed. */
  public PeerConnection(Dialer dialer, Timers timers, String clientId, String host, int port) {
    this.dialer = dialer;
    this.timers = timers;
    this.clientId = clientId;
    this.host = host;
    this.port = port;
  }

  /**
   * What to do when a connection that stood has ended, also when no request was under way; not when
   * it is closed here. What has failed with it was told before.
   */
  public void whenLost(Runnable action) {
    whenLost = action;
  }

  /** How many requests wait for their answers. */
  public int unanswered() {
    return unanswered.size();
  }

  /**
   * Sends a request in one version of its API.
   *
   * @param timeoutMs from now on, at least 1
   */
  public void send(ApiKeys api, short version, ApiMessage request, long timeoutMs, Answer answer) {
    if (closed) {
      throw new IllegalStateException("The connection to " + host + ":" + port + " is closed");
    }
    int id = correlationId++;
    OutboundFrame frame;
    try {
      frame = RequestEncoder.encode(api, version, id, clientId, request);
    } catch (RuntimeException e) {
      failUnencodable(new Sent(id, api, version, OutboundFrame.of(List.of()), answer), e);
      return;
    }
    Sent sent = new Sent(id, api, version, frame, answer);
    unanswered.add(sent);
    sent.timer = timers.schedule(timeoutMs, () -> onTimedOut(sent));
    Line current = line;
    if (current == null) {
      line = new Line();
      dialer.connect(host, port, timeoutMs, line);
    } else {
      current.send(sent);
    }
  }

  /** Its sender waits for one of the two callbacks, so an exception would leave it waiting. */
  private void failUnencodable(Sent sent, RuntimeException cause) {
    sent.written = true;
    unanswered.add(sent);
    timers.schedule(
        0,
        () -> {
          if (unanswered.contains(sent)) {
            failAll(Failure.UNREADABLE);
          }
          throw new ContainedException(
              "a %s request to %s:%d fails".formatted(sent.api.name, host, port), cause);
        });
  }

  /** Ends the connection. What has no answer yet gets none. */
  @Override
  public void close() {
    closed = true;
    for (Sent sent : takeUnanswered()) {
      sent.cancelTimer();
    }
    hangUp();
  }

  /** The same, but those who wait for an answer are told first that it is disconnected. */
  public void failAndClose() {
    closed = true;
    whenLost = () -> {};
    failAll(Failure.DISCONNECTED);
  }

  private void hangUp() {
    Line current = line;
    line = null;
    if (current != null) {
      current.end();
    }
  }

  private List<Sent> takeUnanswered() {
    List<Sent> all = new ArrayList<>(unanswered);
    unanswered.clear();
    return all;
  }

  private void onTimedOut(Sent late) {
    if (unanswered.contains(late)) {
      failAll(Failure.TIMED_OUT);
    }
  }

  /** Ends the connection first, so that a request made from a failure's callback opens another. */
  private void failAll(Failure failure) {
    List<Sent> failed = takeUnanswered();
    boolean stood = line != null && line.stood;
    hangUp();
    for (Sent sent : failed) {
      sent.cancelTimer();
    }
    for (Sent sent : failed) {
      sent.answer.onFailed(failure);
    }
    if (stood) {
      whenLost.run();
    }
  }

  private void onAnswer(ByteBuffer frame) {
    Sent sent = unanswered.peek();
    ApiMessage response =
        sent == null || !sent.written
            ? null
            : parse(sent.api, sent.version, sent.correlationId, frame);
    if (sent == null || response == null) {
      failAll(Failure.UNREADABLE);
      return;
    }
    unanswered.remove();
    sent.cancelTimer();
    sent.answer.onResponse(response);
  }

  private static @Nullable ApiMessage parse(
      ApiKeys api, short version, int correlationId, ByteBuffer frame) {
    try {
      short headerVersion = api.responseHeaderVersion(version);
      if (ResponseHeader.parse(frame, headerVersion).correlationId() != correlationId) {
        return null;
      }
      return AbstractResponse.parseResponse(api, new ByteBufferAccessor(frame), version).data();
    } catch (RuntimeException e) { // Kafka's generated readers throw what the byte brings about
      return null;
    }
  }

  /** A request on its way. */
  private static final class Sent {
    private final int correlationId;
    private final ApiKeys api;
    private final short version;
    private final OutboundFrame frame;
    private final Answer answer;
    private Timers.@Nullable Timer timer;
    private boolean written;

    Sent(int correlationId, ApiKeys api, short version, OutboundFrame frame, Answer answer) {
      this.correlationId = correlationId;
      this.api = api;
      this.version = version;
      this.frame = frame;
      this.answer = answer;
    }

    void cancelTimer() {
      if (timer != null) {
        timer.cancel();
      }
    }
  }

  /** One connection, from the attempt on; deaf once it is not the current one any more. */
  private final class Line
      implements Dialer.Attempt, Connection.Listener, PeerAuthentication.Channel {
    private final @Nullable PeerAuthentication authentication =
        dialer instanceof SaslDialer sasl ? new PeerAuthentication(sasl, host, this) : null;
    private @Nullable Connection connection;
    private @Nullable Consumer<ByteBuffer> onSaslResponse;
    private boolean stood;

    /** What cannot leave yet does once the connection stands and is authenticated. */
    void send(Sent sent) {
      if (connection != null && (authentication == null || authentication.ensureAuthenticated())) {
        write(sent);
      }
    }

    private void write(Sent sent) {
      if (connection != null && !sent.written) {
        sent.written = true;
        connection.send(sent.frame);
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
        stood = true;
        List.copyOf(unanswered).forEach(this::write);
      }
    }

    @Override
    public void onRejected(String why) {
      if (isCurrent()) {
        ((SaslDialer) dialer).logFailure(host, port, why);
        failAll(Failure.DISCONNECTED);
      }
    }

    /** Requests that left before a re-authentication are answered before it. */
    private void onResponse(ByteBuffer frame) {
      Consumer<ByteBuffer> sasl = onSaslResponse;
      Sent oldest = unanswered.peek();
      if (sasl != null && (oldest == null || !oldest.written)) {
        onSaslResponse = null;
        sasl.accept(frame);
      } else {
        onAnswer(frame);
      }
    }

    void end() {
      if (connection != null) {
        connection.close();
      }
    }

    private boolean isCurrent() {
      return line == this;
    }

    @Override
    public Connection.Listener onConnected(Connection opened) {
      connection = opened;
      stood = authentication == null;
      if (isCurrent()) {
        unanswered.forEach(this::send);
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
    public void onUnreachable(String why) {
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
      // Requests are small, and few are under way.
    }

    @Override
    public void onClosed(Connection from) {
      connection = null;
      lost(Failure.DISCONNECTED);
    }
  }
}
