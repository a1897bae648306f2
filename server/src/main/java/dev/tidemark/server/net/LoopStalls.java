package dev.tidemark.server.net;

import dev.tidemark.server.metrics.Scrape;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** How long a shard's event loop worked and stalled. Written by the shard, read by any thread. */
final class LoopStalls {
  /** A turn of the loop that takes this long is a stall: no socket was polled meanwhile. */
  static final long STALL_NS = 10_000_000;

  private final AtomicLong busyNs = new AtomicLong();
  private final AtomicLong stalledNs = new AtomicLong();
  private final AtomicLong stalls = new AtomicLong();

  void onTurn(long durationNs) {
    busyNs.setRelease(busyNs.getPlain() + durationNs); // one writer, so no atomic add
    if (durationNs >= STALL_NS) {
      stalledNs.addAndGet(durationNs);
      stalls.incrementAndGet();
    }
  }

  long busyNs() {
    return busyNs.get();
  }

  void addTo(Scrape scrape, String shard) {
    List<String> labels = List.of("shard", shard);
    scrape.counter("tidemark_shard_stalls_total", labels, stalls.get());
    scrape.seconds("tidemark_shard_stalled_seconds_total", labels, stalledNs.get());
    scrape.seconds("tidemark_shard_busy_seconds_total", labels, busyNs.get());
  }
}
