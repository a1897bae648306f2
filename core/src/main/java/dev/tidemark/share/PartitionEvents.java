package dev.tidemark.share;

import dev.tidemark.env.Probe;
import dev.tidemark.log.epoch.EpochHistory;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.shard.ShardCalls;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.server.share.persister.PartitionData;

/**
 * The events of one share partition. Each runs only while the partition is open, and closes it if
 * it throws, since its state may then be half changed.
 */
final class PartitionEvents {
  private static final int INTERNAL_ERROR_RETRIES = 3;

  private final ShareContext context;
  private final PartitionLeader leader;
  private final Consumer<Runnable> runner;

  PartitionEvents(ShareContext context, PartitionLeader leader, Consumer<Runnable> runner) {
    this.context = context;
    this.leader = leader;
    this.runner = runner;
  }

  ShareContext context() {
    return context;
  }

  /** The monotonic clock of locks and pauses, which an application's tests can advance. */
  long applicationMs() {
    return context.shard().inApplicationTime().clock().monotonicMs();
  }

  void run(Runnable step) {
    runner.accept(step);
  }

  /** A callback that passes its result to {@code step} in an event. */
  <T> Consumer<T> callback(Consumer<T> step) {
    return result -> run(() -> step.accept(result));
  }

  void fail(Throwable cause) {
    run(() -> {
      throw new IllegalStateException("A share partition failed", cause);
    });
  }

  void retry(int failures, Runnable step) {
    context.shard().timers().schedule(Backoff.delayMs(failures), () -> run(step));
  }

  <R> void callServices(ShardCalls.Call<ShareServices, R> call, Consumer<R> done) {
    context.services().call(0, call, callback(done), this::fail);
  }

  /**
   * Repeats a call to the share coordinator until its result is final. An internal error is retried
   * a few times only, since it may be permanent, as for a state that is too large to store.
   */
  void callState(StateCall call, Consumer<PartitionData> done) {
    EpochHistory log =
        new EpochHistory(
            leader.leaderEpoch(),
            leader.highWatermark(),
            leader.log().logEndOffset(),
            leader.log().epochs().epochStarts());
    callState(call.about(log), 0, INTERNAL_ERROR_RETRIES, done);
  }

  private void callState(
      StateCall call, int failures, int retriesLeft, Consumer<PartitionData> done) {
    this.<PartitionData>callServices(
        (services, result) -> services.state().send(call, result),
        result -> {
          if (call.isRetriable(result, context.view().image())) {
            Probe.SHARE_STATE_RETRIED.reached();
            retry(failures, () -> callState(call, failures + 1, retriesLeft, done));
          } else if (result.errorCode() == Errors.UNKNOWN_SERVER_ERROR.code() && retriesLeft > 0) {
            retry(failures, () -> callState(call, failures + 1, retriesLeft - 1, done));
          } else {
            done.accept(result);
          }
        });
  }
}
