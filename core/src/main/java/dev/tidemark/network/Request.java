package dev.tidemark.network;

import dev.tidemark.env.OutboundFrame;
import dev.tidemark.protocol.ErrorText;
import dev.tidemark.protocol.FileRecords;
import dev.tidemark.protocol.ReceivedRequest;
import dev.tidemark.protocol.RequestLimitException;
import dev.tidemark.protocol.RequestSlices;
import dev.tidemark.protocol.RequestedKeys;
import dev.tidemark.protocol.ResponseEncoder;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;
import org.jspecify.annotations.Nullable;

/** A client's request and its slot in the connection's response order. It is completed exactly once, on the data shard. */
public final class Request {
  /** Bounds an error response, which may repeat its message for each one-byte entry of the request. */
  private static final int MAX_ERROR_CHARS = 8 << 20;

  private static final int MIN_MESSAGE_CHARS = 200;

  /** How Kafka's writers report a string above 32,767 bytes. */
  private static final String TOO_LONG = "too long to be serialized";

  private final ReceivedRequest received;
  private final RequestOwner connection;
  private final long startedNs;
  private final AtomicLong spent;
  private @Nullable OutboundFrame frame;
  private @Nullable Runnable onAbandoned;
  private @Nullable Runnable releaseKeptFrame;
  private BooleanSupplier mayLeave = () -> true;
  private Consumer<ApiMessage> beforeAnswer = response -> {};
  private Function<ApiMessage, List<Runnable>> checksAhead = response -> List.of();
  private int frameUsers;
  private boolean takesLonger;
  private boolean blocksConnection;
  private boolean abandoned;
  private boolean answered;
  private boolean failing;
  private boolean aborted;

  Request(ReceivedRequest received, RequestOwner connection, long startedNs) {
    this(received, connection, startedNs, new AtomicLong());
  }

  private Request(
      ReceivedRequest received, RequestOwner connection, long startedNs, AtomicLong spent) {
    this.spent = spent;
    this.received = received;
    this.connection = connection;
    this.startedNs = startedNs;
  }

  /** Returns a copy with another owner, which is completed separately. */
  Request copyFor(RequestOwner owner) {
    return slice(received, owner);
  }

  Request slice(ReceivedRequest part, RequestOwner owner) {
    return new Request(part, owner, startedNs, spent);
  }

  @Nullable RequestSlices slices() {
    return received.slices();
  }

  RequestOwner owner() {
    return connection;
  }

  boolean hasNoAcks() {
    return body().data() instanceof ProduceRequestData produce && produce.acks() == 0;
  }

  /** Adds {@code amount} to the counter for a handler's per-request limit, and returns the previous total. All slices of a request share the counter. */
  public long spend(long amount) {
    return spent.getAndAdd(amount);
  }

  public ApiKeys api() {
    return received.header().apiKey();
  }

  public short version() {
    return received.header().apiVersion();
  }

  public RequestHeader header() {
    return received.header();
  }

  public AbstractRequest body() {
    return received.body();
  }

  /** The request's message, e.g. {@code data(MetadataRequestData.class)}. */
  public <T extends ApiMessage> T data(Class<T> type) {
    return type.cast(received.body().data());
  }

  /** True for an ApiVersions request in an unsupported version. */
  public boolean unsupportedVersion() {
    return received.unsupportedVersion();
  }

  public ClientContext client() {
    return connection.client();
  }

  /** Returns the context in the form that Kafka's group coordinator and authorizers take. */
  public RequestContext context() {
    ClientContext client = client();
    return new RequestContext(
        header(),
        client.connectionId(),
        client.address(),
        Optional.of(client.port()),
        client.principal(),
        client.listenerName(),
        client.securityProtocol(),
        client.software(),
        false);
  }

  /** Records the client's software name and version for the connection's later requests. */
  public void clientSoftware(ClientInformation told) {
    connection.clientSoftware(told);
  }

  /** Lets the access rule amend the response, including an error response, before it is encoded. */
  public void beforeAnswer(Consumer<ApiMessage> amendment) {
    beforeAnswer = amendment;
  }

  /** Registers the ACL checks that {@link Steps#answer} runs before the response is amended. */
  public void checksAhead(Function<ApiMessage, List<Runnable>> ofResponse) {
    checksAhead = ofResponse;
  }

  List<Runnable> checksAheadOf(ApiMessage response) {
    return checksAhead.apply(response);
  }

  /** Completes the request with a response, which the caller must not modify afterwards. */
  public void answer(ApiMessage response) {
    if (answered) {
      FileRecords.releaseAll(response);
      requireAborted();
      return;
    }
    OutboundFrame encoded;
    try {
      beforeAnswer.accept(response);
      if (connection.takesResponse(this, response)) {
        answered = true;
        onAbandoned = null;
        return;
      }
      encoded = encode(connection.throttled(this, response));
    } catch (RuntimeException | StackOverflowError e) {
      FileRecords.releaseAll(response);
      onUnwritable(e);
      return;
    }
    answerFrame(encoded);
  }

  /** Completes the request anyway, since a missing response would block all later ones. */
  private void onUnwritable(Throwable cause) {
    boolean quotesRequest =
        sizeInBytes() > ErrorText.MAX_CHARS
            && String.valueOf(cause.getMessage()).contains(TOO_LONG);
    if (quotesRequest && !failing) {
      beforeAnswer = response -> {};
      fail(
          new InvalidRequestException(
              "A message that quotes the request exceeds %d bytes. Use shorter names and values."
                  .formatted(Short.MAX_VALUE)));
      return;
    }
    if (!quotesRequest) {
      connection.logFailure(this, cause);
    }
    connection.closeFor("the %s response could not be serialized".formatted(api().name));
    answerNothing();
  }

  /** A second completion is legal only after a handler failure, whose work may still finish. */
  private void requireAborted() {
    if (!aborted) {
      throw new IllegalStateException(api().name + " was completed twice");
    }
  }

  private OutboundFrame encode(ApiMessage response) {
    short version = received.unsupportedVersion() ? 0 : version();
    try {
      return ResponseEncoder.encode(api(), version, received.header().correlationId(), response);
    } catch (UnsupportedVersionException e) {
      // A broker bug, not a client error: the handler set a field that this version lacks.
      throw new IllegalStateException(
          "the %s response has a field that version %d does not support".formatted(api(), version),
          e);
    }
  }

  /** Responds with a SASL token without a response header, as SaslHandshake version 0 requires. */
  void answerBare(byte[] token) {
    ByteBuffer bytes = ByteBuffer.allocate(Integer.BYTES + token.length);
    bytes.putInt(token.length).put(token).flip();
    answerFrame(OutboundFrame.of(List.of(new OutboundFrame.Bytes(bytes))));
  }

  /** Completes a request that gets no response, such as Produce with acks=0. */
  public void answerNothing() {
    answerFrame(null);
  }

  /** Sends the API's error response, or closes the connection if there is none. */
  public void fail(Throwable cause) {
    failing = true;
    if (connection.takesFailure(this, cause)) {
      return;
    }
    ApiMessage response =
        cause instanceof RequestLimitException limit
            ? limit.asOneError(header())
            : errorResponse(cause);
    if (response == null) {
      connection.closeFor("%s failed and has no error response: %s".formatted(api().name, cause.getMessage()));
      answerNothing();
    } else {
      if (cause instanceof RequestLimitException) {
        connection.logFailure(this, cause); // few responses have a field for the message
      }
      answer(response);
    }
  }

  private @Nullable ApiMessage errorResponse(Throwable cause) {
    try {
      RequestedKeys.checkErrorResponse(body().data());
      return body().getErrorResponse(0, shortened(cause)).data();
    } catch (RuntimeException e) {
      return null; // getErrorResponse iterates over the request's lists, which may be null
    }
  }

  private Throwable shortened(Throwable cause) {
    int maxChars =
        Math.min(
            ErrorText.MAX_CHARS,
            Math.max(MIN_MESSAGE_CHARS, MAX_ERROR_CHARS / Math.max(1, sizeInBytes())));
    String message = cause.getMessage();
    return message == null || message.length() <= maxChars
        ? cause
        : Errors.forException(cause).exception(ErrorText.shorten(message, maxChars));
  }

  /** Returns true if the request is within its limits, and fails it otherwise. */
  boolean checkLimits() {
    ApiException excess = received.excess();
    if (excess != null) {
      connection.logFailure(this, excess);
      fail(excess);
    }
    return excess == null;
  }

  /** Closes the client's connection, to signal an error for a request that gets no response. */
  public void closeConnection(String why) {
    connection.closeFor(why);
  }

  /** The size of the whole frame. */
  public int sizeInBytes() {
    return received.sizeInBytes();
  }

  /** Declares that the handler keeps using the request's frame after it returns. The connection starts no other request until {@link #tookIn}, so that requests take effect in order. */
  public void takesLonger() {
    takesLonger = true;
  }

  /** True from {@link #takesLonger} until {@link #tookIn}. */
  public boolean isTakingLonger() {
    return takesLonger;
  }

  /** Retains the request's frame until {@link #releaseFrame}. Unlike {@link #takesLonger}, this lets the connection's next request start. */
  public void retainFrame() {
    frameUsers++;
  }

  public void releaseFrame() {
    frameUsers--;
    releaseFrameIfUnused();
  }

  /** Takes ownership of the frame and returns true if the handler still uses it. */
  boolean keep(Runnable release) {
    blockIfTakingLonger();
    releaseKeptFrame = takesLonger || frameUsers > 0 ? release : null;
    return releaseKeptFrame != null;
  }

  /** Called after the handler returns, so that {@link #tookIn} notifies the owner of a suspension. */
  void blockIfTakingLonger() {
    blocksConnection = takesLonger;
  }

  /** Ends the suspension: releases the frame unless it is retained, and unblocks the connection. */
  public void tookIn() {
    takesLonger = false;
    releaseFrameIfUnused();
    if (blocksConnection) {
      blocksConnection = false;
      connection.onTookIn();
    }
  }

  private void releaseFrameIfUnused() {
    Runnable release = releaseKeptFrame;
    if (release != null && !takesLonger && frameUsers == 0) {
      releaseKeptFrame = null;
      release.run();
    }
  }

  /** Runs {@code handling} for a suspended request, and then ends the suspension unless {@code handling} suspends the request again. */
  public void resume(Runnable handling) {
    goOn(
        () -> {
          takesLonger = false;
          try {
            handling.run();
          } finally {
            if (!takesLonger) {
              tookIn();
            }
          }
        });
  }

  /** Closes the connection instead of sending the response if the condition is false by then. */
  public void leavesOnlyWhile(BooleanSupplier condition) {
    mayLeave = condition;
  }

  BooleanSupplier sendCondition() {
    return mayLeave;
  }

  /** Charges work on another shard to the client's request quota. */
  public void chargeTime(long ns) {
    connection.chargeTime(this, ns);
  }

  boolean mayLeave() {
    return mayLeave.getAsBoolean();
  }

  /** Runs a step of this request, possibly in a later event. An exception fails the request. */
  public void goOn(Runnable step) {
    try {
      connection.run(this, step);
    } catch (RuntimeException | StackOverflowError e) {
      onHandlerFailure(e);
    }
  }

  /** Runs a step that visits {@code entries} partitions or similar items. If there are many, it runs through {@link #goOn} in a separate event, so that no event runs several large steps. */
  public void goOnWith(int entries, Runnable step) {
    if (entries > RequestSlices.MAX_ENTRIES) {
      connection.execute(() -> goOn(step));
    } else {
      step.run();
    }
  }

  /** Fails the request, cancels its pending work, and lets the connection's next request start. */
  public void onHandlerFailure(Throwable cause) {
    aborted = true;
    if (!(cause instanceof ApiException)) {
      connection.logFailure(this, cause);
    }
    Runnable cancel = onAbandoned;
    if (!answered) {
      fail(cause);
    }
    if (takesLonger) {
      tookIn();
    }
    if (cancel != null) {
      cancel.run();
    }
  }

  void logFailure(Request inner, Throwable cause) {
    connection.logFailure(inner, cause);
  }

  /** True once the client has disconnected. */
  public boolean isAbandoned() {
    return abandoned;
  }

  /** Sets the action that cancels pending work if the client disconnects before the response. */
  public void whenAbandoned(@Nullable Runnable action) {
    onAbandoned = action;
  }

  /** Sets the action to run once when the connection ends, replacing any previous one. */
  public void whenConnectionEnds(Runnable action) {
    connection.whenEnded(action);
  }

  void answerFrame(@Nullable OutboundFrame answer) {
    if (answered) {
      requireAborted();
      return;
    }
    answered = true;
    onAbandoned = null;
    frame = answer;
    connection.onAnswered(this);
  }

  /** When the frame was fully received, on the monotonic clock. */
  long startedNs() {
    return startedNs;
  }

  boolean isAnswered() {
    return answered;
  }

  @Nullable OutboundFrame frame() {
    return frame;
  }

  void abandon() {
    abandoned = true;
    Runnable action = onAbandoned;
    onAbandoned = null;
    if (action != null) {
      action.run();
    }
    OutboundFrame unsent = frame;
    frame = null;
    if (unsent != null) {
      unsent.release();
    }
  }
}
