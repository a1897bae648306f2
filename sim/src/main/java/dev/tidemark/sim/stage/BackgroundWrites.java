package dev.tidemark.sim.stage;

import dev.tidemark.virtual.Scheduler;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * Writes with acks=all at a fixed rate while other steps run, and measures their latency in virtual
 * time.
 */
public final class BackgroundWrites {
  private static final long INTERVAL_MS = 10;
  private static final long NS_PER_MS = 1_000_000;

  private final ReplicaStage stage;
  private final int broker;
  private final Map<Write, Long> sentMs = new LinkedHashMap<>();
  private int unsent;
  private int failed;
  private long elapsedMs;
  private long slowestMs;

  /** Starts sending {@code count} records, 100 per second. */
  public BackgroundWrites(ReplicaStage stage, int broker, int count) {
    this.stage = stage;
    this.broker = broker;
    this.unsent = count;
    tick();
  }

  private void tick() {
    sentMs.forEach((write, atMs) -> {
      slowestMs = Math.max(slowestMs, elapsedMs - atMs);
      if (!write.isPending() && !(write.hasResponse() && write.error() == Errors.NONE)) {
        failed++;
      }
    });
    sentMs.keySet().removeIf(write -> !write.isPending());
    if (unsent > 0 && elapsedMs % INTERVAL_MS == 0) {
      unsent--;
      MemoryRecords batch =
          MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[] {'w'}));
      sentMs.put(stage.client().produce(broker, (short) -1, batch), elapsedMs);
    }
    elapsedMs++;
    if (!isDone()) {
      Scheduler.Event _ =
          stage.cluster.scheduler.after(NS_PER_MS, "client", "background writes", this::tick);
    }
  }

  private boolean isDone() {
    return unsent == 0 && sentMs.isEmpty();
  }

  /**
   * Waits for the last response; throws {@link AssertionError} if a write failed or took longer
   * than {@code limitMs}.
   */
  public void requireWithin(long limitMs) {
    stage.cluster.scheduler.runForMs(unsent * INTERVAL_MS);
    stage.await("the background writes", this::isDone);
    stage.settle();
    if (failed > 0 || slowestMs > limitMs) {
      throw new AssertionError(
          "%d writes failed, and the slowest took %d ms".formatted(failed, slowestMs));
    }
  }
}
