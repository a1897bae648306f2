package dev.tidemark.network;

import dev.tidemark.env.Background;
import dev.tidemark.env.OutboundFrame;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.protocol.request.JoinedResponse;
import dev.tidemark.protocol.request.LargeRequests;
import dev.tidemark.protocol.request.ReceivedRequest;
import dev.tidemark.protocol.request.RequestLimitException;
import dev.tidemark.protocol.request.RequestSlices;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/**
 * Handles a large request's slices in order, each in a separate event, and responds with their
 * joined responses. See {@link LargeRequests}.
 *
 * <p>A slice starts once the previous one has its response. Produce and DeleteRecords slices do not
 * wait for that, so that a partition with a slow follower does not delay the other partitions.
 */
final class SlicedRequest implements RequestOwner {
  private final Request whole;
  private final RequestSlices slices;
  private final RequestHandler handler;
  private final Shard shard;
  private final String queue;
  private final HeldResponses held;
  private final Map<Request, Integer> inFlight = new LinkedHashMap<>();
  private final Map<Integer, ByteBuffer> responses = new TreeMap<>();
  private final List<BooleanSupplier> sendConditions = new ArrayList<>();
  private @Nullable Request current; // the slice that the next one waits for
  private @Nullable String closeReason;
  private int started;
  private int completed;
  private long heldBytes;
  private boolean ended;

  /** Bounds the slice responses that one shard holds until their requests are complete. */
  static final class HeldResponses {
    /** The same as the transport's limit on unread responses. */
    static final int MAX_BYTES = 48 << 20;

    private final Set<SlicedRequest> holders = new LinkedHashSet<>();
    private long bytes;

    /**
     * Adds bytes for a request. While the total exceeds the limit, rejects the request that holds
     * the most.
     */
    private void add(SlicedRequest holder, int more) {
      holders.add(holder);
      holder.heldBytes += more;
      bytes += more;
      while (bytes > MAX_BYTES) {
        Collections.max(holders, Comparator.comparingLong(one -> one.heldBytes)).reject();
      }
    }

    private void remove(SlicedRequest holder) {
      bytes -= holders.remove(holder) ? holder.heldBytes : 0;
    }
  }

  SlicedRequest(
      Request whole,
      RequestSlices slices,
      RequestHandler handler,
      Shard shard,
      String queue,
      HeldResponses held) {
    this.whole = whole;
    this.slices = slices;
    this.handler = handler;
    this.shard = shard;
    this.queue = queue;
    this.held = held;
  }

  void dispatch() {
    whole.suspend();
    whole.whenAbandoned(() -> end(() -> {}));
    readNext();
  }

  private void readNext() {
    int index = started;
    whole.retainFrame();
    inBackground(() -> slices.read(index), this::startSlice, whole::releaseFrame);
  }

  private <T> void inBackground(Background.Work<T> work, Consumer<T> then, Runnable otherwise) {
    shard
        .background()
        .run(
            queue,
            work,
            Reply.of(
                result -> {
                  if (!ended && !whole.isAbandoned()) {
                    then.accept(result);
                  } else {
                    otherwise.run();
                    end(() -> fail(null));
                  }
                },
                failure -> {
                  otherwise.run();
                  end(() -> fail(failure));
                }));
  }

  /** {@code failure} is null if the client has disconnected. */
  private void fail(@Nullable Throwable failure) {
    if (failure instanceof RequestLimitException) {
      whole.fail(failure);
      return;
    }
    if (failure != null) {
      // Close the connection, since an error response could list only the first slice's entries.
      whole.logFailure(whole, failure);
      whole.closeConnection("its %s cannot be handled in slices".formatted(whole.api().name));
    }
    whole.completeWithoutResponse();
  }

  private void startSlice(ReceivedRequest received) {
    Request slice = whole.slice(received, this);
    inFlight.put(slice, started++);
    slice.runContinuation(() -> handler.handle(slice));
    if (!slice.adoptFrame(whole::releaseFrame)) {
      whole.releaseFrame();
    }
    if (ended) {
      slice.abandon(); // again, to cancel what its handler has started since
    } else {
      current = slice;
      continueIfDone();
    }
  }

  private void continueIfDone() {
    Request slice = current;
    boolean overlaps = whole.api() == ApiKeys.PRODUCE || whole.api() == ApiKeys.DELETE_RECORDS;
    if (slice == null || slice.isSuspended() || !(overlaps || slice.isCompleted())) {
      return;
    }
    current = null;
    if (started < slices.count()) {
      readNext();
    } else {
      whole.endSuspension();
    }
  }

  @Override
  public void onCompleted(Request slice) {
    Integer index = inFlight.remove(slice);
    if (index == null) {
      return; // the request has ended
    }
    OutboundFrame frame = slice.frame();
    if (frame != null) {
      responses.put(index, EnvelopedRequest.copy(frame));
      sendConditions.add(slice.sendCondition());
      held.add(this, frame.length());
    }
    if (++completed == slices.count() && frame != null && !ended) {
      respond();
    } else if (frame == null && (completed == slices.count() || !whole.hasNoAcks())) {
      end(whole::completeWithoutResponse);
    }
    continueIfDone();
  }

  private void respond() {
    whole.sendOnlyIf(() -> sendConditions.stream().allMatch(BooleanSupplier::getAsBoolean));
    List<ByteBuffer> all = List.copyOf(responses.values());
    inBackground(
        () -> JoinedResponse.of(whole.header(), all),
        joined -> end(() -> whole.respondWithFrame(joined)),
        () -> {});
  }

  private void reject() {
    String reason =
        "the responses to large requests exceed %d bytes; send several requests"
            .formatted(HeldResponses.MAX_BYTES);
    end(() -> whole.fail(new RequestLimitException(reason)));
  }

  /**
   * Passes a failure of the first slice to the request's owner, so that a forwarded request fails
   * as it would without slicing.
   */
  @Override
  public boolean interceptFailure(Request slice, Throwable cause) {
    boolean taken = started == 1 && whole.owner().interceptFailure(whole, cause);
    if (taken) {
      end(() -> {});
    }
    return taken;
  }

  private void end(Runnable completion) {
    if (ended) {
      return;
    }
    ended = true;
    current = null;
    held.remove(this);
    responses.clear();
    List<Request> cancelled = List.copyOf(inFlight.keySet());
    inFlight.clear();
    // Defer: the caller may be a partition leader, and the connection's next request must not
    // re-enter it.
    shard.execute(() -> {
      if (closeReason != null) {
        whole.closeConnection(closeReason);
      }
      completion.run();
      whole.endSuspension();
    });
    cancelled.forEach(Request::abandon);
  }

  @Override
  public void onSuspensionEnded() {
    continueIfDone();
  }

  /**
   * Defers the close: with acks=0, an error in one slice must not drop the next slice's records.
   */
  @Override
  public void closeFor(String reason) {
    closeReason = reason;
  }

  @Override
  public void closeAfterResponses(String reason) {
    whole.closeAfterResponse(reason);
  }

  @Override
  public ClientContext client() {
    return whole.client();
  }

  @Override
  public void setClientSoftware(ClientInformation software) {
    whole.setClientSoftware(software);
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
  public void execute(Runnable event) {
    shard.execute(event);
  }

  @Override
  public void logFailure(Request slice, Throwable cause) {
    whole.logFailure(slice, cause);
  }

  @Override
  public void whenEnded(ApiKeys api, Runnable action) {
    whole.whenConnectionEnds(action);
  }
}
