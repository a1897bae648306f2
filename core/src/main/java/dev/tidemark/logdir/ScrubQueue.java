package dev.tidemark.logdir;

import dev.tidemark.env.Background.Work;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The scrubber's queue in one log directory. The scrubber runs one task at a time for all
 * directories, so it must not wait for a hung one: after a timeout, all tasks fail until the hung
 * task has returned. Owned by the data shard.
 */
final class ScrubQueue {
  private final Shard shard;
  private final String name;
  private final Runnable onHang;
  private final IoWatchdog watchdog;
  private final List<Reply<?>> pending = new ArrayList<>();
  private boolean isHung;

  ScrubQueue(Shard shard, String name, Runnable onHang) {
    this.shard = shard;
    this.name = name;
    this.onHang = onHang;
    this.watchdog =
        new IoWatchdog(shard.clock(), shard.timers(), LogDirWork.IO_TIMEOUT_MS, this::onTimeout);
  }

  <T> void run(Work<T> work, Reply<T> reply) {
    if (isHung) {
      failLater(reply);
      return;
    }
    Reply<T> unlessTimedOut =
        reply.via(callback -> {
          watchdog.onCompleted();
          isHung = false;
          if (pending.remove(reply)) {
            callback.run();
          }
        });
    watchdog.beforeQueueing();
    shard.background().run(name, work, unlessTimedOut);
    watchdog.onQueued();
    pending.add(reply);
  }

  private void onTimeout() {
    isHung = true;
    pending.forEach(this::failLater);
    pending.clear();
    onHang.run();
  }

  private void failLater(Reply<?> reply) {
    shard.execute(() -> reply.fail(new IOException("an earlier read or sync has not returned")));
  }
}
