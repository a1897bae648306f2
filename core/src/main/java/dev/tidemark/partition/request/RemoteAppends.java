package dev.tidemark.partition.request;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Shard;
import dev.tidemark.shard.Failures;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends batches from connections on other shards. Those connections send further batches without
 * waiting, so while one batch is validated in the background, this class queues the later batches
 * of its connection to keep them in order.
 */
final class RemoteAppends {
  private static final Logger LOG = LoggerFactory.getLogger(RemoteAppends.class);

  private final BiConsumer<ProduceBatch, AppendListener> appender;
  private final Clock clock;
  private final Map<String, Lane> blocked = new HashMap<>();

  RemoteAppends(BiConsumer<ProduceBatch, AppendListener> appender, Clock clock) {
    this.clock = clock;
    this.appender = appender;
  }

  /** The listeners are called on {@code caller}. */
  void append(String connectionId, List<Append> appends, Shard caller) {
    Lane lane = blocked.get(connectionId);
    if (lane == null) {
      lane = new Lane(connectionId, caller);
    }
    lane.queue.addAll(appends);
    lane.drain();
  }

  /** Logs an unexpected exception, and returns the batch's result. */
  static PartitionProduceResponse failed(ProduceBatch batch, RuntimeException cause) {
    LOG.error("An append to {}-{} failed", batch.topic(), batch.partition(), cause);
    return new PartitionProduceResponse()
        .setIndex(batch.partition())
        .setErrorCode(Errors.forException(cause).code())
        .setBaseOffset(-1);
  }

  /** The batches of one connection, in their order. */
  private final class Lane {
    private final String connectionId;
    private final Shard caller;
    private final ArrayDeque<Append> queue = new ArrayDeque<>();
    private List<Runnable> outbox = new ArrayList<>();
    private boolean draining;
    private boolean awaitsResult;

    Lane(String connectionId, Shard caller) {
      this.connectionId = connectionId;
      this.caller = caller;
    }

    void drain() {
      draining = true;
      try {
        while (!awaitsResult && !queue.isEmpty()) {
          appendNext();
        }
      } finally { // a batch that an exception has dropped must not be overtaken either
        draining = false;
        if (awaitsResult) {
          blocked.put(connectionId, this);
        } else {
          blocked.remove(connectionId);
        }
      }
      if (!outbox.isEmpty()) {
        // One event for all results wakes the caller once.
        List<Runnable> results = outbox;
        outbox = new ArrayList<>();
        caller.execute(() -> results.forEach(Runnable::run));
      }
    }

    private void appendNext() {
      awaitsResult = true;
      Relay relay = new Relay(queue.remove());
      Failures.contain(() -> appender.accept(relay.append.batch(), relay), relay::onFailure);
    }

    private final class Relay implements AppendListener {
      private final Append append;
      private final long startedNs = clock.monotonicNs();

      Relay(Append append) {
        this.append = append;
      }

      @Override
      public void onResult(PartitionProduceResponse result, boolean awaitsAck) {
        long workedNs =
            draining ? clock.monotonicNs() - startedNs : 0; // 0 if validated in the background
        outbox.add(() -> {
          append.listener().onRemoteWork(workedNs);
          append.listener().onResult(result, awaitsAck);
        });
        awaitsResult = false;
        if (!draining) {
          drain();
        }
      }

      @Override
      public void onAcknowledged(Errors error) {
        Runnable acknowledge = () -> append.listener().onAcknowledged(error);
        if (draining) {
          outbox.add(acknowledge); // after its result
        } else {
          caller.execute(acknowledge);
        }
      }

      /**
       * Fails only this partition and not the whole request, since the request's other batches may
       * still be using its buffer.
       */
      @Override
      public void onFailure(RuntimeException cause) {
        onResult(failed(append.batch(), cause), false);
      }

      /**
       * Always false: if one batch were dropped, the connection's next batch could overtake its
       * retry.
       */
      @Override
      public boolean isCancelled() {
        return false;
      }
    }
  }
}
