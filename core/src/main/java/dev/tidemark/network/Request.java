package dev.tidemark.network;

import dev.tidemark.env.OutboundFrame;
import dev.tidemark.protocol.ErrorText;
import dev.tidemark.protocol.FileRecords;
import dev.tidemark.protocol.ResponseEncoder;
import dev.tidemark.protocol.request.ReceivedRequest;
import dev.tidemark.protocol.request.RequestLimitException;
import dev.tidemark.protocol.request.RequestSlices;
import dev.tidemark.protocol.request.RequestedKeys;
import dev.tidemark.shard.Failures;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.AuthorizerNotReadyException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.NotControllerException;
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
 * A client's request and its slot in the connection's response order. It is completed exactly once,
 * on the data shard.
 */
public final class Request {
  /**
   * Bounds the message text in an error response, which may repeat the message for every entry of
   * the request, and an entry can be as small as one byte.
   */
  private static final int MAX_ERROR_CHARS = 8 << 20;

  private static final int MIN_MESSAGE_CHARS = 200;

  /**
   * Part of the exception message with which Kafka's writers reject a string above 32,767 bytes.
   * They throw a plain RuntimeException, so only the text identifies this case.
   */
  private static final String TOO_LONG = "too long to be serialized";

  private final ReceivedRequest received;
  private final RequestOwner owner;
  private final long startedNs;
  private final AtomicLong spent;
  private @Nullable OutboundFrame frame;
  private @Nullable Runnable onAbandoned;
  private @Nullable Runnable frameReleaser;
  private BooleanSupplier sendCondition = () -> true;
  private Consumer<ApiMessage> beforeResponse = response -> {};
  private Function<ApiMessage, List<Runnable>> prechecks = response -> List.of();
  private long leaderSearchMs;
  private int frameUsers;
  private boolean suspended;
  private boolean blocksConnection;
  private boolean closesConnection;
  private boolean abandoned;
  private boolean completed;
  private boolean failing;
  private boolean aborted;

  Request(ReceivedRequest received, RequestOwner owner, long startedNs) {
    this(received, owner, startedNs, new AtomicLong());
  }

  private Request(ReceivedRequest received, RequestOwner owner, long startedNs, AtomicLong spent) {
    this.spent = spent;
    this.received = received;
    this.owner = owner;
    this.startedNs = startedNs;
  }

  /** Returns a copy with another owner, which is completed separately. */
  Request copyFor(RequestOwner owner) {
    return slice(received, owner);
  }

  Request slice(ReceivedRequest part, RequestOwner owner) {
    Request slice = new Request(part, owner, startedNs, spent);
    slice.leaderSearchMs = leaderSearchMs;
    return slice;
  }

  void setLeaderSearchMs(long ms) {
    leaderSearchMs = ms;
  }

  /** For Metadata and FindCoordinator: for how long the client has kept sending such requests. */
  public long leaderSearchMs() {
    return leaderSearchMs;
  }

  @Nullable RequestSlices slices() {
    return received.slices();
  }

  RequestOwner owner() {
    return owner;
  }

  boolean hasNoAcks() {
    return body().data() instanceof ProduceRequestData produce && produce.acks() == 0;
  }

  /**
   * Adds {@code amount} to the counter for a handler's per-request limit, and returns the previous
   * total. All slices of a request share the counter.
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

  /** True for an ApiVersions request in an unsupported version. */
  public boolean unsupportedVersion() {
    return received.unsupportedVersion();
  }

  public ClientContext client() {
    return owner.client();
  }

  /** Returns the request context that Kafka's group coordinator and authorizers expect. */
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
  public void setClientSoftware(ClientInformation software) {
    owner.setClientSoftware(software);
  }

  /** Lets the access rule amend the response, including an error response, before it is encoded. */
  public void beforeResponse(Consumer<ApiMessage> amendment) {
    beforeResponse = amendment;
  }

  /** Registers the ACL checks that {@link Steps#respond} runs before the response is amended. */
  public void setPrechecks(Function<ApiMessage, List<Runnable>> ofResponse) {
    prechecks = ofResponse;
  }

  List<Runnable> prechecksFor(ApiMessage response) {
    return prechecks.apply(response);
  }

  /** Completes the request with a response, which the caller must not modify afterwards. */
  public void respond(ApiMessage response) {
    if (completed) {
      FileRecords.releaseAll(response);
      requireAborted();
      return;
    }
    Optional<OutboundFrame> encoded =
        Failures.tryGet(
            () -> encodeUnlessIntercepted(response),
            e -> {
              FileRecords.releaseAll(response);
              onEncodingFailure(e);
              return Optional.empty();
            });
    encoded.ifPresent(this::respondWithFrame);
  }

  private Optional<OutboundFrame> encodeUnlessIntercepted(ApiMessage response) {
    beforeResponse.accept(response);
    if (owner.interceptResponse(this, response)) {
      completed = true;
      onAbandoned = null;
      return Optional.empty();
    }
    return Optional.of(encode(owner.throttled(this, response)));
  }

  /**
   * Completes a request whose response could not be encoded, since a missing response would block
   * all later ones.
   */
  private void onEncodingFailure(Throwable cause) {
    boolean quotesRequest =
        sizeInBytes() > ErrorText.MAX_CHARS
            && String.valueOf(cause.getMessage()).contains(TOO_LONG);
    if (quotesRequest && !failing) {
      beforeResponse = response -> {};
      fail(
          new InvalidRequestException(
              "A message that quotes the request exceeds %d bytes. Use shorter names and values."
                  .formatted(Short.MAX_VALUE)));
      return;
    }
    if (!quotesRequest) {
      owner.logFailure(this, cause);
    }
    owner.closeFor("the %s response could not be serialized".formatted(api().name));
    completeWithoutResponse();
  }

  /**
   * Throws unless the handler has failed. Only then may a request be completed twice, because work
   * that the handler started may still finish.
   */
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
  void respondWithToken(byte[] token) {
    ByteBuffer bytes = ByteBuffer.allocate(Integer.BYTES + token.length);
    bytes.putInt(token.length).put(token).flip();
    respondWithFrame(OutboundFrame.of(List.of(new OutboundFrame.Bytes(bytes))));
  }

  /** Completes a request that gets no response, such as Produce with acks=0. */
  public void completeWithoutResponse() {
    respondWithFrame(null);
  }

  /** Sends the API's error response, or closes the connection if there is none. */
  public void fail(Throwable failure) {
    failing = true;
    // Kafka has no error code for unloaded ACLs. Only a controller that has just started lacks
    // them, and the sender should look for the active one.
    Throwable cause =
        failure instanceof AuthorizerNotReadyException
            ? new NotControllerException("This controller has not loaded its ACLs yet. Retry.")
            : failure;
    if (owner.interceptFailure(this, cause)) {
      return;
    }
    ApiMessage response =
        cause instanceof RequestLimitException limit
            ? limit.asTopLevelError(header())
            : errorResponse(cause);
    if (response == null) {
      owner.closeFor(
          "%s failed and has no error response: %s".formatted(api().name, cause.getMessage()));
      completeWithoutResponse();
    } else {
      if (cause instanceof RequestLimitException) {
        owner.logFailure(this, cause); // few responses have a field for the message
      }
      respond(response);
    }
  }

  private @Nullable ApiMessage errorResponse(Throwable cause) {
    return Failures.tryGet(
        () -> {
          RequestedKeys.checkErrorResponse(body().data());
          return body().getErrorResponse(0, shortened(cause)).data();
        },
        e -> null); // getErrorResponse iterates over the request's lists, which may be null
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
      owner.logFailure(this, excess);
      fail(excess);
    }
    return excess == null;
  }

  /** Closes the client's connection, to signal an error for a request that gets no response. */
  public void closeConnection(String reason) {
    owner.closeFor(reason);
  }

  /** Closes the client's connection after this request's response. No later request starts. */
  public void closeAfterResponse(String reason) {
    if (!closesConnection) {
      closesConnection = true;
      owner.closeAfterResponses(reason);
    }
  }

  /**
   * Closes the connection after the response to a Produce request that a bug has failed. If that
   * response is lost, the producer sends the batches again, so no later ones may overtake them.
   */
  public void onInternalError() {
    if (api() == ApiKeys.PRODUCE) {
      owner.closeAfterResponses("Produce failed with an internal error");
    }
  }

  /** The size of the whole frame. */
  public int sizeInBytes() {
    return received.sizeInBytes();
  }

  /**
   * Declares that the handler keeps using the request's frame after it returns. The connection
   * starts no other request until {@link #endSuspension}, so that requests take effect in order.
   */
  public void suspend() {
    suspended = true;
  }

  /** True from {@link #suspend} until {@link #endSuspension}. */
  public boolean isSuspended() {
    return suspended;
  }

  /**
   * Retains the request's frame until {@link #releaseFrame}. Unlike {@link #suspend}, this lets the
   * connection's next request start.
   */
  public void retainFrame() {
    frameUsers++;
  }

  public void releaseFrame() {
    frameUsers--;
    releaseFrameIfUnused();
  }

  /** If the handler still uses the frame, takes ownership of it and returns true. */
  boolean adoptFrame(Runnable release) {
    blockIfSuspended();
    frameReleaser = suspended || frameUsers > 0 ? release : null;
    return frameReleaser != null;
  }

  /**
   * Called after the handler returns, so that {@link #endSuspension} notifies the owner of a
   * suspension.
   */
  void blockIfSuspended() {
    blocksConnection = suspended;
  }

  /** Ends the suspension: releases the frame unless it is retained, and unblocks the connection. */
  public void endSuspension() {
    suspended = false;
    releaseFrameIfUnused();
    if (blocksConnection) {
      blocksConnection = false;
      owner.onSuspensionEnded();
    }
  }

  private void releaseFrameIfUnused() {
    Runnable release = frameReleaser;
    if (release != null && !suspended && frameUsers == 0) {
      frameReleaser = null;
      release.run();
    }
  }

  /**
   * Runs {@code handling} for a suspended request, and then ends the suspension unless {@code
   * handling} suspends the request again.
   */
  public void resume(Runnable handling) {
    runContinuation(() -> {
      suspended = false;
      Failures.runOrUndo(
          handling::run,
          () -> suspended = true); // the next request must not start before this one has failed
      if (!suspended) {
        endSuspension();
      }
    });
  }

  /**
   * Sets a condition that is checked just before the response is sent. If it is false, the
   * connection is closed instead.
   */
  public void sendOnlyIf(BooleanSupplier condition) {
    sendCondition = condition;
  }

  BooleanSupplier sendCondition() {
    return sendCondition;
  }

  /** Charges work on another shard to the client's request quota. */
  public void chargeTime(long ns) {
    owner.chargeTime(this, ns);
  }

  boolean canSend() {
    return sendCondition.getAsBoolean();
  }

  /** Runs a step of this request, possibly in a later event. An exception fails the request. */
  public void runContinuation(Runnable step) {
    Failures.contain(() -> owner.run(this, step), this::onHandlerFailure);
  }

  /**
   * Runs a step that visits {@code entries} partitions or similar items. If there are many, it runs
   * through {@link #runContinuation} in a separate event, so that no event runs several large
   * steps.
   */
  public void runOrDefer(int entries, Runnable step) {
    if (entries > RequestSlices.MAX_ENTRIES) {
      owner.execute(() -> runContinuation(step));
    } else {
      step.run();
    }
  }

  /** Fails the request, cancels its pending work, and lets the connection's next request start. */
  public void onHandlerFailure(Throwable cause) {
    aborted = true;
    if (!(cause instanceof ApiException)) {
      owner.logFailure(this, cause);
      onInternalError();
    }
    Runnable cancel = onAbandoned;
    if (!completed) {
      fail(cause);
    }
    if (suspended) {
      endSuspension();
    }
    if (cancel != null) {
      cancel.run();
    }
  }

  void logFailure(Request inner, Throwable cause) {
    owner.logFailure(inner, cause);
  }

  /** True once an exception has failed this request. Its frame may have been released since. */
  public boolean isAborted() {
    return aborted;
  }

  /** True once the client has disconnected. */
  public boolean isAbandoned() {
    return abandoned;
  }

  /** Sets the action that cancels pending work if the client disconnects before the response. */
  public void whenAbandoned(@Nullable Runnable action) {
    onAbandoned = action;
  }

  /**
   * Sets the action to run once when the connection ends, or at once if it has ended. Replaces any
   * previous action of the same API.
   */
  public void whenConnectionEnds(Runnable action) {
    owner.whenEnded(api(), action);
  }

  void respondWithFrame(@Nullable OutboundFrame response) {
    if (completed) {
      requireAborted();
      return;
    }
    completed = true;
    onAbandoned = null;
    frame = response;
    owner.onCompleted(this);
  }

  /** When the frame was fully received, on the monotonic clock. */
  public long startedNs() {
    return startedNs;
  }

  boolean isCompleted() {
    return completed;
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
