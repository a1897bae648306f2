package dev.tidemark.replica.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.replica.isr.ReplicaRounds;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A follower of many partitions whose next append each waits for the disk, as after a restart. */
class SlowAppendsTest {
  private static final int PARTITIONS = 800;
  private static final int LAST = PARTITIONS - 1;

  private final TwoBrokers brokers = new TwoBrokers();
  private final Wire wire = newWire();
  private final ReplicaFetcher fetcher = brokers.newFetcher(ReplicaFetcherConfig.defaults(), wire);
  private int diskMs = 5;
  private String value = "v";

  private Wire newWire() {
    var rounds = new ReplicaRounds(brokers.clock, brokers.timers);
    return new Wire(brokers, brokers.newSession(ReplicaSessionConfig.defaults(), rounds));
  }

  private void spreadOver(int fetchers) {
    int each = PARTITIONS / fetchers;
    for (int from = each; from < PARTITIONS; from += each) {
      var followers = brokers.followers.subList(from, from + each);
      followers.forEach(fetcher::remove);
      brokers.newFetcher(ReplicaFetcherConfig.defaults(), newWire()).add(followers);
    }
    brokers.timers.advanceMs(5_000);
  }

  @BeforeEach
  void start() throws Exception {
    wire.oneWayMs = 10;
    for (int i = 0; i < PARTITIONS; i++) {
      var _ = brokers.addPartition();
    }
    fetcher.add(brokers.followers);
    brokers.timers.advanceMs(5_000);
  }

  private void writeToAllColdLogs() throws Exception {
    Set<String> cached = new HashSet<>();
    brokers
        .followerDisk
        .faults()
        .failWhere(path -> {
          brokers.clock.advanceMs(cached.add(path) ? diskMs : 0);
          return false;
        });
    for (int i = 0; i < PARTITIONS; i++) {
      brokers.produce(i, value);
    }
  }

  private void runUntilAppended(int partition) {
    for (int events = 0; events < 1_000 && brokers.end(partition) == 0; events++) {
      brokers.timers.runNext();
    }
    assertThat(brokers.end(partition)).isOne();
  }

  private void runFirstStep() throws Exception {
    writeToAllColdLogs();
    runUntilAppended(0);
    assertThat(brokers.end(LAST)).isZero();
  }

  private void assertAllCommit() {
    brokers.timers.advanceMs(2L * PARTITIONS * diskMs);
    assertThat(brokers.leaders.values())
        .allMatch(leader -> leader.highWatermark() == leader.log().logEndOffset());
  }

  private long fullFetches() {
    return wire.requests.stream().filter(request -> request.sessionEpoch() == 0).count();
  }

  @ParameterizedTest
  @CsvSource({"1, 5", "16, 5", "2, 40"})
  void theShardsOtherTimersKeepRunning(int fetchers, int appendMs) throws Exception {
    spreadOver(fetchers);
    diskMs = appendMs;
    List<Long> delaysMs = new ArrayList<>();
    for (int afterMs = 500; afterMs <= 5_000; afterMs += 500) {
      long dueMs = brokers.clock.monotonicMs() + afterMs;
      brokers.timers.schedule(afterMs, () -> delaysMs.add(brokers.clock.monotonicMs() - dueMs));
    }
    writeToAllColdLogs();

    assertAllCommit();
    assertThat(delaysMs).hasSize(10).allMatch(ms -> ms < 200).anyMatch(ms -> ms > 0);
    assertThat(fullFetches()).isOne();
  }

  @Test
  void overlappingResponsesWaitTheirTurn() throws Exception {
    for (int i = 0; i < 1_000; i++) {
      brokers.produce(LAST, "before");
      brokers.timers.advanceMs(1);
    }
    assertThat(wire.mostInFlight).isGreaterThan(5);
    writeToAllColdLogs();
    for (int i = 0; i < 20; i++) {
      brokers.produce(LAST, "behind");
      brokers.timers.advanceMs(1);
    }

    assertAllCommit();
    assertThat(fullFetches()).isOne();
  }

  @Test
  void aFollowerThatLeavesBetweenStepsGetsNoRecords() throws Exception {
    runFirstStep();
    fetcher.remove(brokers.followers.get(LAST));
    brokers.timers.advanceMs(10_000);

    assertThat(IntStream.range(0, PARTITIONS).filter(i -> brokers.end(i) == 0))
        .containsExactly(LAST);
  }

  @Test
  void aStoppedFetcherAppendsNoMore() throws Exception {
    runFirstStep();
    fetcher.stop();
    brokers.timers.advanceMs(10_000);

    assertThat(brokers.end(LAST)).isZero();
  }

  @Test
  void anExceptionInALaterStepStartsANewSession() throws Exception {
    runFirstStep();
    brokers
        .followerDisk
        .faults()
        .failWhere(path -> {
          brokers.followerDisk.faults().failWhere(later -> false);
          throw new IllegalStateException("injected");
        });
    brokers.timers.advanceMs(10_000);

    assertThat(fullFetches()).isEqualTo(2);
    assertThat(brokers.end(LAST)).isOne();
  }

  @Test
  void recordsBeyondTheShardsBudgetAreAppendedAtOnce() throws Exception {
    spreadOver(4);
    value = "x".repeat(40_000); // each fetcher gets all of its records in one response
    writeToAllColdLogs();
    for (int first = 0; first < PARTITIONS; first += PARTITIONS / 4) {
      runUntilAppended(first);
    }

    long waiting = IntStream.range(0, PARTITIONS).filter(i -> brokers.end(i) == 0).count();
    assertThat(waiting * value.length()).isBetween(20L << 20, 24L << 20);
    assertAllCommit();
  }
}
