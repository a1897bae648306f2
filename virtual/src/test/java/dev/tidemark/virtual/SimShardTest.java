package dev.tidemark.virtual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.env.Background;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Timers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SimShardTest {
  private static final long MS = 1_000_000;
  private static final int TASKS = 30;

  private final Scheduler scheduler = new Scheduler(new Trace(null));
  private final VirtualNetwork network = new VirtualNetwork(scheduler, 1);
  private final SimNode node = new SimNode("n", network, 1, 1_000, 0);
  private final SimShard shard = node.newShard("shard-0");
  private final List<Object> done = new ArrayList<>();
  private boolean isInTask;

  @Test
  void eventsRunOneAtATimeInOrder() {
    IntStream.range(0, 100).forEach(i -> shard.execute(() -> done.add(i)));
    scheduler.runForMs(10);
    assertThat(done).hasSize(100);
    assertThat(done).isEqualTo(IntStream.range(0, 100).boxed().toList());
  }

  @Test
  void aTimerWithAHugeDelayDoesNotRun() {
    shard.execute(() -> {
      shard.schedule(Long.MAX_VALUE, () -> done.add("longest"));
      shard.schedule(1L << 58, () -> done.add("zero in nanoseconds"));
      shard.schedule(1, () -> done.add("soon"));
    });
    scheduler.runForMs(10);
    assertThat(done).containsExactly("soon");
  }

  @Test
  void aSyncOnAShardThatMustNotSyncFailsTheRunUnlessItIsInTheBackground() {
    shard.forbidSyncs();
    Background.Work<String> sync =
        () -> {
          node.disk().root().writeAtomically("file", new byte[1]);
          return "synced";
        };
    shard.execute(() ->
        shard
            .background()
            .run("queue", sync, Reply.of(ok -> done.add("" + ok), failure -> done.add("failed"))));
    scheduler.runForMs(10);
    assertThat(done).containsExactly("synced");

    shard.execute(() -> {
      try {
        done.add(sync.run());
      } catch (IOException e) {
        done.add(e);
      }
    });
    assertThatThrownBy(() -> scheduler.runForMs(10))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("n/shard-0 syncs /file");
  }

  @Test
  void eventsInterleaveWithBackgroundTasksThatPause() {
    runTasksBesideEvents(this::useFiles);

    assertThat(done).contains("event inside a task");
    assertThat(done).filteredOn("completed"::equals).hasSize(TASKS);
  }

  @Test
  void aTaskDoesNotPauseWhileItHoldsAMonitor() {
    runTasksBesideEvents(this::useFilesUnderMonitor);

    assertThat(done).containsOnly("completed");
  }

  @Test
  void aPausedTaskEndsWithItsProcess() {
    shard.afterEach(() -> {
      if (isInTask) {
        node.kill();
        done.add("killed");
      }
    });
    runTasksBesideEvents(this::useFiles);

    assertThat(isInTask).as("the task has not run to its end").isTrue();
    assertThat(done).endsWith("killed");
  }

  @Test
  void anExceptionFromAnEventDuringAPauseEndsTheRun() {
    shard.afterEach(() -> {
      if (isInTask) {
        throw new IllegalStateException("a bug");
      }
    });
    assertThatThrownBy(() -> runTasksBesideEvents(this::useFiles)).hasMessage("a bug");
  }

  private void runTasksBesideEvents(Background.Work<String> task) {
    node.pauseBackground(true);
    for (int i = 0; i < TASKS; i++) {
      shard.run("queue", task, Reply.of(done::add, failure -> done.add("failed")));
    }
    for (int ms = 0; ms < 1_000; ms++) {
      var _ =
          shard.schedule(
              ms,
              () -> {
                if (isInTask) {
                  done.add("event inside a task");
                }
              });
    }
    scheduler.runForMs(30_000);
  }

  private String useFiles() throws IOException {
    isInTask = true;
    node.disk().root().writeAtomically("file", new byte[1]);
    isInTask = false;
    return "completed";
  }

  private synchronized String useFilesUnderMonitor() throws IOException {
    return useFiles();
  }

  @Test
  void aTrapThrowsOnceAndTheShardContinues() {
    node.setTrap(
        new ExceptionTrap(PortCall.CLOCK, false, any -> true, 0), (where, e) -> done.add("thrown"));
    for (int i = 0; i < 2; i++) {
      shard.execute(() -> done.add(shard.clock().wallMs()));
    }
    scheduler.runForMs(1);

    assertThat(done).containsExactly("thrown", 1_000L);
  }

  @Test
  void aSlowEventDelaysLaterEventsAndTheWorkThatItStarts() {
    SimShard other = node.newShard("shard-1");
    shard.execute(() -> {
      scheduler.spend(50 * MS);
      other.execute(() -> done.add("other " + scheduler.nowNs() / MS));
    });
    scheduler.runForMs(10);
    shard.execute(() -> done.add("next " + scheduler.nowNs() / MS));
    scheduler.runForMs(100);
    assertThat(done).containsExactlyInAnyOrder("other 50", "next 50");
  }

  @Test
  void aTimerThatWasCancelledWhileItWaitedForTheShardDoesNotRun() {
    Timers.Timer[] timer = new Timers.Timer[1];
    shard.execute(() -> {
      timer[0] = shard.timers().schedule(1, () -> done.add("timer"));
      shard.execute(() -> {
        scheduler.spend(5 * MS);
        timer[0].cancel();
      });
    });
    scheduler.runForMs(100);
    assertThat(done).isEmpty();
  }

  @Test
  void aTimerNeverRunsEarlyByTheShardsOwnClock() {
    for (int driftPpm : new int[] {-200, 0, 200}) {
      SimNode drifting = new SimNode("d", network, 1, 0, driftPpm);
      SimShard one = drifting.newShard("shard-0");
      long startMs = drifting.clock().monotonicMs();
      List<Long> ran = new ArrayList<>();
      var _ = one.timers().schedule(60_000, () -> ran.add(drifting.clock().monotonicMs()));
      scheduler.runForMs(61_000);
      assertThat(ran).hasSize(1);
      assertThat(ran.get(0) - startMs).isBetween(60_000L, 60_050L);
    }
  }

  @Test
  void tasksOfOneQueueRunInOrderAndCompleteOnTheShard() {
    for (int i = 0; i < 20; i++) {
      int number = i;
      shard
          .background()
          .run(
              "queue",
              () -> number,
              Reply.whenDone(failure -> {
                assertThat(shard.isCurrent()).isTrue();
                done.add(number);
              }));
    }
    scheduler.runForMs(1_000);
    assertThat(done).isEqualTo(IntStream.range(0, 20).boxed().toList());
  }

  @Test
  void thePendingWorkOfAKilledProcessIsDropped() {
    shard.execute(() -> done.add("event"));
    shard
        .background()
        .run("queue", () -> done.add("work"), Reply.whenDone(failure -> done.add("done")));
    var _ = shard.timers().schedule(1, () -> done.add("timer"));
    node.kill();
    scheduler.runForMs(1_000);
    assertThat(done).isEmpty();
  }
}
