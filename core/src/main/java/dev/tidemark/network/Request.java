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

/**
 * One request of a client, and the place of its answer in the connection's order. Answered exactly
 * once, on the data shard.
 */
public final class Request {
  /** An error response may repeat its message for each entry, and an entry may take one byte. */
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

  /** The same request with another owner, to be answered separately. */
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

  /**
   * Counts towards a handler's limit per request, and returns what was counted before, also by the
   * request's earlier slices.
   */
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

  /** True for an ApiVersions request of a version we do not know. */
  public boolean unsupportedVersion() {
    return received.unsupportedVersion();
  }

  public ClientContext client() {
    return connection.client();
  }

  /** Kafka's form of the same, for its group coordinator and authorizers. */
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

  /** Remembers what the client told of its software, for later requests of this connection. */
  public void clientSoftware(ClientInformation told) {
    connection.clientSoftware(told);
  }

  /** Lets the API's access rule amend the response, also an error response, before encoding. */
  public void beforeAnswer(Consumer<ApiMessage> amendment) {
    beforeAnswer = amendment;
  }

  /** Lets the access rule name checks that {@link Steps#answer} makes ahead of the amendment. */
  public void checksAhead(Function<ApiMessage, List<Runnable>> ofResponse) {
    checksAhead = ofResponse;
  }

  List<Runnable> checksAheadOf(ApiMessage response) {
    return checksAhead.apply(response);
  }

  /** Hands over the answer, which the caller must not change afterwards. */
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

  /** Responses leave in order: one that never comes would hold up all that follow. */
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
    connection.closeFor("the response to its %s cannot be written".formatted(api().name));
    answerNothing();
  }

  /** What a failed handler had started may still complete. */
  private void requireAborted() {
    if (!aborted) {
      throw new IllegalStateException(api().name + " was answered twice");
    }
  }

  private OutboundFrame encode(ApiMessage response) {
    short version = received.unsupportedVersion() ? 0 : version();
    try {
      return ResponseEncoder.encode(api(), version, received.header().correlationId(), response);
    } catch (UnsupportedVersionException e) {
      // Our mistake, not the client's: the handler filled in what this version has no room for.
      throw new IllegalStateException(
          "the answer to %s version %d holds more than that version can".formatted(api(), version),
          e);
    }
  }

  /** Answers with a SASL token without a response header, as SaslHandshake version 0 asks. */
  void answerBare(byte[] token) {
    ByteBuffer bytes = ByteBuffer.allocate(Integer.BYTES + token.length);
    bytes.putInt(token.length).put(token).flip();
    answerFrame(OutboundFrame.of(List.of(new OutboundFrame.Bytes(bytes))));
  }

  /** Ends a request that gets no answer (Produce with acks=0). */
  public void answerNothing() {
    answerFrame(null);
  }

  /** Answers with the API's error answer, or closes the connection where the API has none. */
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
      connection.closeFor("%s cannot be answered: %s".formatted(api().name, cause.getMessage()));
      answerNothing();
    } else {
      if (cause instanceof RequestLimitException) {
        connection.logFailure(this, cause); // few responses have room for the message
      }
      answer(response);
    }
  }

  private @Nullable ApiMessage errorResponse(Throwable cause) {
    try {
      RequestedKeys.checkErrorResponse(body().data());
      return body().getErrorResponse(0, shortened(cause)).data();
    } catch (RuntimeException e) {
      return null; // it goes through lists of the request, and some may be null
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

  /** Fails a request that exceeds a limit; true if it may be handled. */
  boolean checkLimits() {
    ApiException excess = received.excess();
    if (excess != null) {
      connection.logFailure(this, excess);
      fail(excess);
    }
    return excess == null;
  }

  /** Closes the client's connection, for errors of requests that get no answer. */
  public void closeConnection(String why) {
    connection.closeFor(why);
  }

  /** The bytes of the whole frame. */
  public int sizeInBytes() {
    return received.sizeInBytes();
  }

  /**
   * The handler goes on with this request's memory after it has returned. Until {@link #tookIn} no
   * other request of the connection is started, so that they take effect in their order.
   */
  public void takesLonger() {
    takesLonger = true;
  }

  /** True from {@link #takesLonger} to {@link #tookIn}. */
  public boolean isTakingLonger() {
    return takesLonger;
  }

  /**
   * Keeps the request's memory until {@link #releaseFrame}. Unlike {@link #takesLonger}, it lets
   * the connection's next request start.
   */
  public void retainFrame() {
    frameUsers++;
  }

  public void releaseFrame() {
    frameUsers--;
    releaseFrameIfUnused();
  }

  /** Takes over the frame if the handler still uses it. */
  boolean keep(Runnable release) {
    blockIfTakingLonger();
    releaseKeptFrame = takesLonger || frameUsers > 0 ? release : null;
    return releaseKeptFrame != null;
  }

  /** The handler has returned. If it takes longer, {@link #tookIn} notifies the owner. */
  void blockIfTakingLonger() {
    blocksConnection = takesLonger;
  }

  /** The handler is through with the memory of a request that took longer. */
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

  /**
   * Handles a request that was taken in before it was understood; {@code handling} may say again
   * that it takes longer.
   */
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

  /** The answer is sent only if this is true then; else the connection is closed without it. */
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

  /** Runs a step of this request, also in a later event; whatever it throws fails the request. */
  public void goOn(Runnable step) {
    try {
      connection.run(this, step);
    } catch (RuntimeException | StackOverflowError e) {
      onHandlerFailure(e);
    }
  }

  /**
   * Runs a step that visits {@code entries} partitions or the like. If they are many, it runs as
   * with {@link #goOn} in an event of its own, so that the request's steps do not add up.
   */
  public void goOnWith(int entries, Runnable step) {
    if (entries > RequestSlices.MAX_ENTRIES) {
      connection.execute(() -> goOn(step));
    } else {
      step.run();
    }
  }

  /** Fails the request, ends what waits for it, and lets the connection's next request start. */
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

  /** True once the client is gone. */
  public boolean isAbandoned() {
    return abandoned;
  }

  /** What to do when the client is gone before the answer: forget timers, leave waiting lists. */
  public void whenAbandoned(@Nullable Runnable action) {
    onAbandoned = action;
  }

  /** What to do once when this connection has ended; replaces what was to be done before. */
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

  /** When its frame was whole, on the monotonic clock. */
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
