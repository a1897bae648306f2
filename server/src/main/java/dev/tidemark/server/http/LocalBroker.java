package dev.tidemark.server.http;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.env.Shard;
import dev.tidemark.node.Broker;
import dev.tidemark.server.call.NodeCallers;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.jspecify.annotations.Nullable;

/**
 * Hands work to the broker's data shard, with a timeout that also fires if that shard hangs.
 * Thread-safe.
 */
public final class LocalBroker {
  private final BrokerConfig config;
  private final NodeCallers callers;
  private final Shard data;
  private final ScheduledExecutorService timers;
  private volatile @Nullable Broker broker;

  public LocalBroker(
      BrokerConfig config, NodeCallers callers, Shard data, ScheduledExecutorService timers) {
    this.config = config;
    this.callers = callers;
    this.data = data;
    this.timers = timers;
  }

  public BrokerConfig config() {
    return config;
  }

  /** The callers for requests to other nodes. */
  public NodeCallers callers() {
    return callers;
  }

  /** Sets the broker once it is serving. Call with null before the broker stops. */
  public void set(@Nullable Broker serving) {
    broker = serving;
  }

  /**
   * Runs {@code operation} on the data shard. The operation completes the given future, immediately
   * or later.
   */
  public <T> CompletableFuture<T> call(
      long timeoutMs, BiConsumer<Broker, CompletableFuture<T>> operation) {
    return call(
        timeoutMs,
        operation,
        message -> HttpException.unavailable(Errors.REQUEST_TIMED_OUT, message));
  }

  /** Like {@code call}, for an operation that must not be retried blindly after a timeout. */
  public <T> CompletableFuture<T> write(
      long timeoutMs, BiConsumer<Broker, CompletableFuture<T>> operation) {
    return call(
        timeoutMs,
        operation,
        message ->
            HttpException.unknownOutcome(
                Errors.REQUEST_TIMED_OUT, message + " The write may still take effect."));
  }

  private <T> CompletableFuture<T> call(
      long timeoutMs,
      BiConsumer<Broker, CompletableFuture<T>> operation,
      Function<String, HttpException> timeoutError) {
    CompletableFuture<T> result = new CompletableFuture<>();
    Future<?> timeout =
        timers.schedule(
            () ->
                result.completeExceptionally(
                    timeoutError.apply(
                        "The broker did not respond within " + timeoutMs + " ms; see /livez.")),
            timeoutMs,
            TimeUnit.MILLISECONDS);
    data.execute(() -> {
      try {
        if (!result.isDone()) {
          operation.accept(serving(), result);
        }
      } catch (RuntimeException e) {
        result.completeExceptionally(e);
      }
    });
    return result.whenComplete((value, failure) -> timeout.cancel(false));
  }

  /** Runs {@code step} on the data shard after a delay. Call on that shard. */
  public void schedule(long delayMs, Runnable step) {
    data.timers().schedule(delayMs, step);
  }

  /** The metadata that this node knows to be committed. Throws a 503 error unless it is serving. */
  public MetadataImage metadata() {
    return serving().committedMetadata();
  }

  private Broker serving() {
    Broker serving = broker;
    if (serving == null) {
      throw HttpException.unavailable(
          Errors.BROKER_NOT_AVAILABLE,
          config.cluster().isBroker()
              ? "The broker is starting or stopping; see /readyz. Retry, or use another broker."
              : "This node is only a controller. Use a broker's HTTP listener.");
    }
    return serving;
  }
}
