package dev.tidemark.replica.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.common.LogConfig;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.replica.FetchHold;
import dev.tidemark.replica.PartitionFollower;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.isr.ReplicaRounds;
import dev.tidemark.virtual.SeededRandomness;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.requests.FetchResponse;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A follower whose leader is 20 ms away. */
class OverlappingFetchesTest {
  private static final int ROUND_TRIP_MS = 20;
  private static final int PARTITION_BYTES = 10_000;

  private static final class Zones {
    final TwoBrokers brokers = new TwoBrokers();
    final ReplicaRounds rounds = new ReplicaRounds(brokers.clock, brokers.timers);
    final Wire wire =
        new Wire(brokers, brokers.newSession(ReplicaSessionConfig.defaults(), rounds));
    final List<Long> commitsMs = new ArrayList<>();
    final ReplicaFetcher fetcher;
    int pending;

    Zones(int maxInFlight) {
      wire.oneWayMs = ROUND_TRIP_MS / 2;
      var config =
          new ReplicaFetcherConfig(
              500, 1, 10 * PARTITION_BYTES, PARTITION_BYTES, 100, 30_000, maxInFlight);
      fetcher = brokers.newFetcher(config, wire);
    }

    Zones start() throws IOException {
      fetcher.add(List.of(brokers.addPartition(), brokers.addPartition()));
      brokers.timers.advanceMs(5_000);
      wire.requests.clear();
      return this;
    }

    PartitionLeader leader() {
      return brokers.leaders.get(0);
    }

    /** Writes a record in each millisecond in which {@code isDue} holds. */
    Zones write(int ms, BooleanSupplier isDue) throws Exception {
      for (int i = 0; i < ms; i++) {
        if (isDue.getAsBoolean()) {
          long startMs = brokers.clock.monotonicMs();
          brokers.produce(0, "v");
          pending++;
          leader()
              .whenCommitted(
                  leader().log().logEndOffset(),
                  error -> {
                    pending--;
                    commitsMs.add(brokers.clock.monotonicMs() - startMs);
                  });
        }
        brokers.timers.advanceMs(1);
        while (brokers.background.size() > 0) {
          brokers.background.runNext();
        }
      }
      return this;
    }

    Zones writeSteadily(int ms) throws Exception {
      return write(ms, () -> true);
    }

    void addBacklog() throws Exception {
      for (int i = 0; i < 1_000; i++) {
        brokers.produce(1, "x".repeat(PARTITION_BYTES / 3));
      }
    }

    double meanMs() {
      return commitsMs.stream().mapToLong(ms -> ms).average().orElseThrow();
    }

    Stream<FetchResponseData.PartitionData> sentPartitions() {
      return wire.responses.stream()
          .flatMap(one -> one.responses().stream())
          .flatMap(one -> one.partitions().stream());
    }

    long sentBytes() {
      return sentPartitions().mapToLong(FetchResponse::recordsSize).sum();
    }
  }

  private final Zones zones = new Zones(10);

  @Test
  void aCommitUnderLoadTakesLittleMoreThanOneRoundTrip() throws Exception {
    assertThat(new Zones(1).start().writeSteadily(2_000).meanMs())
        .isGreaterThan(1.45 * ROUND_TRIP_MS);
    assertThat(zones.start().writeSteadily(2_000).meanMs()).isLessThan(1.15 * ROUND_TRIP_MS);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3, 5, 10, 30})
  void noLoadGetsSlowerOrTakesMoreThanTwoRequestsPerRecord(int percent) throws Exception {
    var one = new SeededRandomness(percent);
    var same = new SeededRandomness(percent);
    double aloneMs = new Zones(1).start().write(10_000, () -> one.chance(percent)).meanMs();
    assertThat(zones.start().write(10_000, () -> same.chance(percent)).meanMs())
        .isLessThan(1.02 * aloneMs);
    assertThat(zones.wire.requests.size()).isLessThan(2 * zones.commitsMs.size() + 50);
  }

  @Test
  void aProducerThatAwaitsEachCommitGetsOneRoundTripAgainAfterABurst() throws Exception {
    zones.start().writeSteadily(500).write(1_000, () -> zones.pending == 0).commitsMs.clear();
    assertThat(zones.write(1_000, () -> zones.pending == 0).meanMs()).isEqualTo(ROUND_TRIP_MS);
  }

  @Test
  void anIdleFollowerReturnsToOneWaitingRequest() throws Exception {
    zones.start().writeSteadily(500).write(1_500, () -> false).wire.requests.clear();
    assertThat(zones.write(5_000, () -> false).wire.requests.size()).isBetween(9, 10);
  }

  @Test
  void aFollowerStaysInSyncUnderSteadyWritesAndItsRateIsKnown() throws Exception {
    zones.start().writeSteadily(35_000).leader().checkIsr();
    assertThat(zones.brokers.proposals).isEmpty();
    assertThat(zones.leader().status().followers().get(0).applyRate().recordsPerSecond())
        .isBetween(900.0, 1_100.0);
  }

  @Test
  void aBacklogIsCopiedOnceWithSeveralResponsesPerRoundTrip() throws Exception {
    zones.start().addBacklog();
    zones.write(110 * ROUND_TRIP_MS, () -> false);

    assertThat(zones.brokers.end(1)).isEqualTo(1_000);
    assertThat(zones.sentBytes()).isEqualTo(zones.brokers.leaders.get(1).log().sizeInBytes());
  }

  @Test
  void aBacklogOnASlowLinkDoesNotQueueAheadOfCommits() throws Exception {
    Zones alone = new Zones(1);
    for (Zones each : List.of(alone, zones)) {
      each.start().addBacklog();
      each.wire.bytesPerMs = 500;
      each.writeSteadily(3_000);
    }
    assertThat(zones.meanMs()).isLessThan(1.25 * alone.meanMs());
  }

  @Test
  void aBatchAboveTheFetchSizeGetsItsTurnBesideABacklog() throws Exception {
    zones.start().addBacklog();
    zones.brokers.commitIsr(0, List.of(1));
    zones.write(200, () -> false).brokers.produce(0, "x".repeat(PARTITION_BYTES));
    assertThat(zones.writeSteadily(100).brokers.end(0)).isPositive();
  }

  @Test
  void theFinalEndIsNotSentBehindRecordsThatMayMakeTheFollowerDropIt() throws Exception {
    var _ = zones.start().writeSteadily(500).leader().drain();
    assertThat(zones.write(3 * ROUND_TRIP_MS, () -> false).sentPartitions())
        .filteredOn(PrivateField.FINAL_END::isIn)
        .isNotEmpty()
        .noneMatch(PrivateField.READ_POSITION::isIn);
  }

  @Test
  void aFollowerThatSyncsGetsEachRecordOnce() throws Exception {
    zones.brokers.followerSettings = LogConfig.defaults().withFlushMessages(1);
    zones.start().writeSteadily(1_000).write(100, () -> false);
    assertThat(zones.pending).isZero();
    assertThat(zones.sentBytes()).isEqualTo(zones.leader().log().sizeInBytes());
  }

  @Test
  void droppedResponsesAreSentAgainWhileWritesGoOn() throws Exception {
    zones.start();
    var random = new SeededRandomness(1);
    for (int i = 0; i < 50; i++) {
      PartitionFollower follower = zones.brokers.followers.get(0);
      follower.hold(FetchHold.HELD);
      zones.writeSteadily(random.nextInt(4));
      follower.hold(FetchHold.NONE);
      assertThat(zones.writeSteadily(200).pending).isLessThan(2 * ROUND_TRIP_MS);
    }
  }

  @Test
  void aRequestThatWasAlreadyOnItsWayConfirmsNoRound() throws Exception {
    long round = zones.start().writeSteadily(1_000).rounds.request();
    assertThat(zones.writeSteadily(ROUND_TRIP_MS - 1).leader().hasConfirmedRound(round)).isFalse();
    assertThat(zones.writeSteadily(5).leader().hasConfirmedRound(round)).isTrue();
  }

  @Test
  void aLeaderOfAnEarlierReleaseGetsOneRequestAtATime() throws Exception {
    zones.wire.beforeDelivery = response -> response.unknownTaggedFields().clear();
    assertThat(zones.start().writeSteadily(1_000).wire.mostInFlight).isOne();
  }

  @Test
  void aNearLeaderThatBecomesSlowGetsOneRequestAtATime() throws Exception {
    zones.wire.oneWayMs = 1;
    zones.start().wire.delayMs = 50;
    assertThat(zones.writeSteadily(1_000).wire.mostInFlight).isOne();
  }
}
