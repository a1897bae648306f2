package dev.tidemark.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class BackgroundPoolTest {
  private static final long SHORT_MS = 50;
  private static final long LONG_S = 30;

  private final BackgroundPool pool = new BackgroundPool(2, SHORT_MS);
  private final CountDownLatch diskAnswers = new CountDownLatch(1);

  /** Blocks like a thread that waits for a disk. */
  private void hang() {
    try {
      boolean _ = diskAnswers.await(LONG_S, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void aHungStoreTakesNoThreadFromDisksAndDoesNotDelayShutdown() throws Exception {
    BackgroundPool disks = new BackgroundPool(1);
    CompletableFuture<Thread> hung = new CompletableFuture<>();
    Semaphore storeResponds = new Semaphore(0);
    disks
        .newDetached("remote", 1)
        .submit(
            "upload",
            () -> {
              hung.complete(Thread.currentThread());
              storeResponds.acquireUninterruptibly();
            });
    Thread uploader = hung.get(20, TimeUnit.SECONDS);
    AtomicBoolean isSynced = new AtomicBoolean();

    disks.submit("sync", () -> isSynced.set(true));
    disks.stop();

    assertThat(isSynced).isTrue();
    assertThat(uploader.isAlive() && uploader.isDaemon()).isTrue();
    storeResponds.release();
  }

  @Test
  void stopRunsQueuedTasksAndDoesNotWaitForeverForAHangingOne() throws InterruptedException {
    CountDownLatch done = new CountDownLatch(3);
    pool.submit("bad disk", this::hang);
    for (int i = 0; i < 3; i++) {
      pool.submit("good disk", done::countDown);
    }
    pool.stop();
    assertThat(done.await(LONG_S, TimeUnit.SECONDS)).isTrue();
    assertThat(diskAnswers.getCount()).as("the other one hangs still").isEqualTo(1);
    diskAnswers.countDown();
  }

  @Test
  void stopWaitsForRunningTasks() throws InterruptedException {
    CountDownLatch begun = new CountDownLatch(1);
    boolean[] ended = {false};
    BackgroundPool patient = new BackgroundPool(1, LONG_S * 1000);
    patient.submit(
        "disk",
        () -> {
          begun.countDown();
          hang();
          ended[0] = true;
        });
    assertThat(begun.await(LONG_S, TimeUnit.SECONDS)).isTrue();
    diskAnswers.countDown();
    patient.stop();
    assertThat(ended[0]).isTrue();
  }

  @Test
  void stopWaitsAsLongAsTasksKeepCompleting() throws InterruptedException {
    long limitMs = 300;
    int tasks = 10;
    CountDownLatch done = new CountDownLatch(tasks);
    BackgroundPool slow = new BackgroundPool(1, limitMs);
    CountDownLatch never = new CountDownLatch(1);
    for (int i = 0; i < tasks; i++) {
      slow.submit(
          "disk",
          () -> {
            try {
              boolean _ = never.await(limitMs / 3, TimeUnit.MILLISECONDS); // a slow disk
            } catch (InterruptedException e) {
              throw new AssertionError(e);
            }
            done.countDown();
          });
    }
    slow.stop();
    assertThat(done.getCount()).isZero();
  }
}
