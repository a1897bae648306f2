package dev.tidemark.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Background;
import dev.tidemark.env.Reply;
import dev.tidemark.race.MailboxShard;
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

  @Test
  void theGroupEventsOfTwoPartitionsRunAtTheSameTime() throws InterruptedException {
    BackgroundPool pool = new BackgroundPool(1);
    pool.reserve(2);
    CompletableFuture<Boolean> end = new CompletableFuture<>();
    CountDownLatch started = new CountDownLatch(2);
    ShardBackground background = new ShardBackground(new MailboxShard(), pool);
    try {
      for (int partition = 0; partition < 2; partition++) {
        background.run(
            Background.GROUP_EVENTS + partition,
            () -> {
              started.countDown();
              return end.join();
            },
            Reply.whenDone(failure -> {}));
      }

      assertThat(started.await(10, TimeUnit.SECONDS)).isTrue();
    } finally {
      end.complete(true);
      pool.stop();
    }
  }
}
