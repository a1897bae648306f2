package dev.tidemark.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Background;
import dev.tidemark.env.Reply;
import dev.tidemark.virtual.FakeShard;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ShardBackgroundTest {
  @Test
  void groupEventsRunWhileAllThreadsWaitForADisk() throws InterruptedException {
    BackgroundPool pool = new BackgroundPool(1);
    CompletableFuture<Void> disk = new CompletableFuture<>();
    CountDownLatch ran = new CountDownLatch(1);
    pool.submit("flush", disk::join);
    try {
      new ShardBackground(new FakeShard(), pool)
          .run(
              Background.GROUP_EVENTS,
              () -> {
                ran.countDown();
                return true;
              },
              Reply.whenDone(failure -> {}));

      assertThat(ran.await(10, TimeUnit.SECONDS)).isTrue();
    } finally {
      disk.complete(null);
      pool.stop();
    }
  }
}
