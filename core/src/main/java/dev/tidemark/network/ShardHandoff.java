package dev.tidemark.network;

import dev.tidemark.env.Shard;
import dev.tidemark.shard.Failures;
import java.util.function.Consumer;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Hands a request to a shard other than its connection's. The handler gets a copy of the request,
 * and the response returns to the connection's shard to be throttled and encoded.
 *
 * <p>The request must not refer to its frame, which rules out Produce.
 */
final class ShardHandoff implements RequestOwner {
  private static final long NOT_WORKING = Long.MIN_VALUE;

  private final Request original;
  private final ClientContext client;
  private final Shard origin;
  private final Shard target;
  private long workingSinceNs = NOT_WORKING;
  private long workedNs;

  private ShardHandoff(Request original, Shard origin, Shard target) {
    this.original = original;
    this.client = original.client();
    this.origin = origin;
    this.target = target;
  }

  /** Must be called on {@code origin}; {@code handler} runs on {@code target}. */
  static void start(Request original, Shard origin, Shard target, RequestHandler handler) {
    Request copy = original.copyFor(new ShardHandoff(original, origin, target));
    original.whenAbandoned(() -> target.execute(copy::abandon));
    target.execute(() -> copy.runContinuation(() -> handler.handle(copy)));
  }

  @Override
  public ClientContext client() {
    return client;
  }

  @Override
  public void run(Request request, Runnable step) {
    target.requireCurrent();
    boolean outermost = workingSinceNs == NOT_WORKING;
    if (outermost) {
      workingSinceNs = target.clock().monotonicNs();
    }
    try {
      step.run();
    } finally {
      if (outermost) {
        workedNs = workedSoFarNs();
        workingSinceNs = NOT_WORKING;
      }
    }
  }

  @Override
  public void execute(Runnable event) {
    target.execute(event);
  }

  @Override
  public void logFailure(Request request, Throwable cause) {
    onOrigin(source -> source.logFailure(source, cause));
  }

  private long workedSoFarNs() {
    return workingSinceNs == NOT_WORKING
        ? workedNs
        : workedNs + target.clock().monotonicNs() - workingSinceNs;
  }

  @Override
  public boolean interceptResponse(Request request, ApiMessage response) {
    long tookNs = workedSoFarNs();
    var condition = request.sendCondition();
    onOrigin(source -> {
      source.sendOnlyIf(condition);
      source.chargeTime(tookNs);
      source.respond(response);
    });
    return true;
  }

  @Override
  public void onCompleted(Request request) {
    onOrigin(Request::completeWithoutResponse);
  }

  @Override
  public void closeFor(String reason) {
    onOrigin(source -> source.closeConnection(reason));
  }

  @Override
  public void closeAfterResponses(String reason) {
    onOrigin(source -> source.closeAfterResponse(reason));
  }

  @Override
  public void setClientSoftware(ClientInformation software) {
    onOrigin(source -> source.setClientSoftware(software));
  }

  @Override
  public void whenEnded(ApiKeys api, Runnable action) {
    onOrigin(source -> source.whenConnectionEnds(() -> target.execute(action)));
  }

  @Override
  public void onSuspensionEnded() {
    // The copy holds no frame, and the connection waits for the response anyway.
  }

  private void onOrigin(Consumer<Request> step) {
    origin.execute(() -> Failures.contain(() -> step.accept(original), original::onHandlerFailure));
  }
}
