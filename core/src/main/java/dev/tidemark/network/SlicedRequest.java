package dev.tidemark.network;

import dev.tidemark.env.Background;
import dev.tidemark.env.OutboundFrame;
import dev.tidemark.protocol.JoinedResponse;
import dev.tidemark.protocol.LargeRequests;
import dev.tidemark.protocol.ReceivedRequest;
import dev.tidemark.protocol.RequestLimitException;
import dev.tidemark.protocol.RequestSlices;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/**
 * Handles a request's slices one after the other, each in an event of its own, and answers with
 * their joined responses. See {@link LargeRequests}.
 */
final class SlicedRequest implements RequestOwner {
  private final Request whole;
  private final RequestSlices slices;
  private final RequestHandler handler;
  private final Background background;
  private final HeldResponses held;
  private final List<ByteBuffer> responses = new ArrayList<>();
  private final List<BooleanSupplier> sendConditions = new ArrayList<>();
  private @Nullable Request current; // null while the background has the turn
  private @Nullable String whyClosed;
  private int next;
  private long heldBytes;

  /** The bytes of a shard's responses that wait for their request's later slices. */
  static final class HeldResponses {
    /** As much as the transport keeps of responses that are not read. */
    static final int MAX_BYTES = 48 << 20;

    private long bytes;
  }

  private SlicedRequest(
      Request whole,
      RequestSlices slices,
      RequestHandler handler,
      Background background,
      HeldResponses held) {
    this.whole = whole;
    this.slices = slices;
    this.handler = handler;
    this.background = background;
    this.held = held;
  }

  /** Passes a request to its handler, in slices if it has any. */
  static void handle(
      Request request, RequestHandler handler, Background background, HeldResponses held) {
    RequestSlices slices = request.slices();
    if (slices == null) {
      handler.handle(request);
    } else {
      SlicedRequest sliced = new SlicedRequest(request, slices, handler, background, held);
      request.takesLonger();
      request.whenAbandoned(sliced::onAbandoned);
      sliced.readNext();
    }
  }

  private void readNext() {
    int index = next++;
    inBackground(() -> slices.read(index), this::start);
  }

  private <T> void inBackground(Background.Work<T> work, Consumer<T> then) {
    background.run(
        LargeRequests.QUEUE,
        work,
        (result, failure) -> {
          if (whole.isAbandoned()) {
            end(whole::answerNothing);
          } else if (result != null) {
            then.accept(result);
          } else if (failure instanceof RequestLimitException limit) {
            end(() -> whole.fail(limit));
          } else {
            // An error response could name only the first slice's entries.
            whole.logFailure(whole, failure == null ? new IllegalStateException() : failure);
            whyClosed = "its %s cannot be handled in slices".formatted(whole.api().name);
            end(whole::answerNothing);
          }
        });
  }

  private void start(ReceivedRequest received) {
    Request slice = whole.slice(received, this);
    slice.goOn(() -> handler.handle(slice));
    slice.blockIfTakingLonger();
    current = slice;
    if (whole.isAbandoned()) {
      onAbandoned();
    } else {
      continueIfDone();
    }
  }

  private void continueIfDone() {
    Request slice = current;
    if (slice == null || !slice.isAnswered() || slice.isTakingLonger()) {
      return;
    }
    current = null;
    OutboundFrame frame = slice.frame();
    if (frame != null) {
      responses.add(EnvelopedRequest.copy(frame));
      sendConditions.add(slice.sendCondition());
      heldBytes += frame.length();
      held.bytes += frame.length();
    }
    if (frame != null && held.bytes > HeldResponses.MAX_BYTES) {
      String why =
          "the responses to large requests exceed %d bytes; send several requests"
              .formatted(HeldResponses.MAX_BYTES);
      end(() -> whole.fail(new RequestLimitException(why)));
    } else if (next < slices.count() && (frame != null || whole.hasNoAcks())) {
      readNext();
    } else if (responses.size() < slices.count()) {
      end(whole::answerNothing);
    } else {
      whole.leavesOnlyWhile(() -> sendConditions.stream().allMatch(BooleanSupplier::getAsBoolean));
      List<ByteBuffer> all = List.copyOf(responses);
      inBackground(
          () -> JoinedResponse.of(whole.header(), all),
          joined -> end(() -> whole.answerFrame(joined)));
    }
  }

  /** While the background reads the frame, its completion ends the request. */
  private void onAbandoned() {
    Request slice = current;
    if (slice != null) {
      current = null;
      slice.abandon();
      end(() -> {});
    }
  }

  private void end(Runnable answer) {
    held.bytes -= heldBytes;
    heldBytes = 0;
    responses.clear();
    if (whyClosed != null) {
      whole.closeConnection(whyClosed);
    }
    answer.run();
    whole.tookIn();
  }

  @Override
  public void onAnswered(Request slice) {
    continueIfDone();
  }

  @Override
  public void onTookIn() {
    continueIfDone();
  }

  /** Only at the end: with acks=0, an error in one slice must not drop the records of the next. */
  @Override
  public void closeFor(String why) {
    whyClosed = why;
  }

  @Override
  public ClientContext client() {
    return whole.client();
  }

  @Override
  public void clientSoftware(ClientInformation told) {
    whole.clientSoftware(told);
  }

  @Override
  public ApiMessage throttled(Request slice, ApiMessage response) {
    return whole.owner().throttled(whole, response);
  }

  @Override
  public void chargeTime(Request slice, long ns) {
    whole.chargeTime(ns);
  }

  @Override
  public void run(Request slice, Runnable step) {
    whole.owner().run(whole, step);
  }

  @Override
  public void logFailure(Request slice, Throwable cause) {
    whole.logFailure(slice, cause);
  }

  @Override
  public void whenEnded(Runnable action) {
    whole.whenConnectionEnds(action);
  }
}
