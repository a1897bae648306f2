package dev.tidemark.testkit.engine;

import dev.tidemark.env.Shard;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Blocks a node's shard threads, as a long machine or GC pause would. Its sockets stay open, and
 * the operating system buffers incoming data.
 */
final class Freeze {
  private static final long TIMEOUT_MS = 10_000;

  private final CountDownLatch end = new CountDownLatch(1);

  /** Returns once all shards are blocked. */
  static Freeze of(List<Shard> shards) throws InterruptedException {
    Freeze freeze = new Freeze();
    CountDownLatch blocked = new CountDownLatch(shards.size());
    for (Shard shard : shards) {
      shard.execute(() -> {
        blocked.countDown();
        freeze.block();
      });
    }
    if (!blocked.await(TIMEOUT_MS, TimeUnit.MILLISECONDS)) {
      freeze.end();
      throw new IllegalStateException(
          "the broker was still busy after " + TIMEOUT_MS + " ms, so it is not frozen");
    }
    return freeze;
  }

  private void block() {
    boolean interrupted = false;
    while (end.getCount() > 0) {
      try {
        end.await();
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  void end() {
    end.countDown();
  }
}
