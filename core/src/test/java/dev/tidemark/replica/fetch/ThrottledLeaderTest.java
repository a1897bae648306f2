package dev.tidemark.replica.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.replica.isr.CommittedPartition;
import dev.tidemark.replica.isr.ReplicaRounds;
import dev.tidemark.virtual.VirtualTimers;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.junit.jupiter.api.Test;

/** A leader's responses to a follower outside the ISR when its quota is exceeded (KIP-73). */
class ThrottledLeaderTest {
  private static final List<Integer> LEADER_ONLY = List.of(1);

  /** Long enough that no fetch times out within a test. */
  private static final int LONG_MS = 20_000;

  private final TwoBrokers brokers = new TwoBrokers();
  private final VirtualTimers timers = brokers.timers;
  private ReplicaFetchSession session;
  private Wire wire;

  private void start(int partitions, int maxWaitMs) throws IOException {
    LedPartitions source =
        new LedPartitions() {
          @Override
          public PartitionLeader find(Uuid topicId, int partition) {
            return brokers.leaders.get(partition);
          }

          @Override
          public Errors missing(Uuid topicId, int partition, int leaderEpoch) {
            return Errors.NOT_LEADER_OR_FOLLOWER;
          }
        };
    session =
        new ReplicaFetchSession(
            source,
            ReplicaSessionConfig.defaults(),
            brokers.leaderThrottle,
            brokers.context(1),
            new ReplicaRounds(brokers.context(1).clock(), brokers.context(1).timers()));
    wire = new Wire(brokers, session);
    ReplicaFetcher fetcher =
        brokers.newFetcher(
            new ReplicaFetcherConfig(maxWaitMs, 1, 10 << 20, 1 << 20, 1000, 30_000, 10), wire);
    for (int i = 0; i < partitions; i++) {
      var _ = brokers.addPartition();
      brokers.commitIsr(i, LEADER_ONLY);
    }
    fetcher.add(brokers.followers);
    timers.advanceMs(10);
  }

  /** Sends enough of a partition to exceed the quota for at least the next 2 s. */
  private int exceedQuota(int partition) throws Exception {
    brokers.leaderThrottle.bytesPerSecond(1_000);
    brokers.produce(partition, "x".repeat(3_000));
    timers.advanceMs(Wire.LATENCY_MS);
    assertThat(brokers.end(partition)).isEqualTo(1);
    timers.advanceMs(100); // the high watermark is sent
    return wire.responses.stream().mapToInt(ThrottledLeaderTest::size).sum();
  }

  private static int size(FetchResponseData response) {
    return response.responses().stream()
        .flatMap(topic -> topic.partitions().stream())
        .mapToInt(FetchResponse::recordsSize)
        .sum();
  }

  private void throttle(String list) {
    brokers.leaderThrottle.replicas("events", ThrottledReplicas.parse(list, 1));
  }

  @Test
  void recordsAreSentOnceTheQuotaIsFree() throws Exception {
    start(1, LONG_MS);
    throttle("*");
    int bytes = exceedQuota(0);
    brokers.produce(0, "b");
    long reads = session.reads();
    timers.advanceMs(bytes - 110L);
    assertThat(brokers.end(0)).isEqualTo(1);
    assertThat(session.reads() - reads).isLessThan(3);
    timers.advanceMs(20);
    assertThat(brokers.end(0)).isEqualTo(2);
  }

  @Test
  void aFollowerInTheIsrIsSentEverythingAtOnce() throws Exception {
    start(1, LONG_MS);
    throttle("*");
    brokers.commitIsr(0, TwoBrokers.REPLICAS);
    exceedQuota(0);
    brokers.produce(0, "b");
    timers.advanceMs(Wire.LATENCY_MS);
    assertThat(brokers.end(0)).isEqualTo(2);
  }

  @Test
  void bytesSentToAnInSyncFollowerCountToo() throws Exception {
    start(2, LONG_MS);
    throttle("*");
    brokers.commitIsr(0, TwoBrokers.REPLICAS);
    exceedQuota(0);
    brokers.produce(1, "b");
    timers.advanceMs(1_000);
    assertThat(brokers.end(1)).isZero();
  }

  @Test
  void aFollowerThatJoinsTheIsrGetsTheWithheldRecords() throws Exception {
    start(1, LONG_MS);
    throttle("*");
    exceedQuota(0);
    brokers.produce(0, "b");
    timers.advanceMs(100);
    assertThat(brokers.end(0)).isEqualTo(1);
    brokers.commitIsr(0, TwoBrokers.REPLICAS);
    timers.advanceMs(Wire.LATENCY_MS);
    assertThat(brokers.end(0)).isEqualTo(2);
  }

  @Test
  void partitionsThatAreNotListedNeitherWaitNorCount() throws Exception {
    start(2, LONG_MS);
    throttle("0:1,1:2");
    exceedQuota(1);
    brokers.produce(0, "x".repeat(3_000));
    timers.advanceMs(Wire.LATENCY_MS);
    assertThat(brokers.end(0)).isEqualTo(1);
    brokers.produce(0, "b");
    brokers.produce(1, "b");
    timers.advanceMs(100);
    assertThat(brokers.end(0)).isEqualTo(1);
    assertThat(brokers.end(1)).isEqualTo(2);
  }

  @Test
  void errorsAreSentWhileRecordsWait() throws Exception {
    start(1, LONG_MS);
    throttle("*");
    exceedQuota(0);
    brokers.produce(0, "b");
    timers.advanceMs(100);
    brokers
        .leaders
        .get(0)
        .onCommitted(new CommittedPartition(1, 1, 5, TwoBrokers.REPLICAS, LEADER_ONLY));
    timers.advanceMs(Wire.LATENCY_MS);
    FetchResponseData last = wire.responses.get(wire.responses.size() - 1);
    assertThat(last.responses().get(0).partitions().get(0).errorCode())
        .isEqualTo(Errors.FENCED_LEADER_EPOCH.code());
  }

  @Test
  void aRemovedLimitTakesEffectWithTheNextFetch() throws Exception {
    start(1, 500);
    throttle("*");
    exceedQuota(0);
    brokers.produce(0, "b");
    timers.advanceMs(500);
    assertThat(brokers.end(0)).isEqualTo(1);
    brokers.leaderThrottle.bytesPerSecond(Long.MAX_VALUE);
    timers.advanceMs(510);
    assertThat(brokers.end(0)).isEqualTo(2);
  }

  @Test
  void aPartitionRemovedFromTheListResumesWithTheNextFetch() throws Exception {
    start(1, 500);
    throttle("*");
    exceedQuota(0);
    brokers.produce(0, "b");
    timers.advanceMs(500);
    assertThat(brokers.end(0)).isEqualTo(1);
    brokers.leaderThrottle.replicas("events", ThrottledReplicas.NONE);
    timers.advanceMs(510);
    assertThat(brokers.end(0)).isEqualTo(2);
  }

  @Test
  void throttledPartitionsAreNotReadWhileOthersAreServed() throws Exception {
    start(101, LONG_MS);
    brokers.leaderThrottle.replicas("events", ThrottledReplicas.parse(allBut100(), 1));
    exceedQuota(0);
    for (int i = 0; i < 100; i++) {
      brokers.produce(i, "waits");
    }
    timers.advanceMs(100);
    long before = session.reads();
    for (int i = 0; i < 10; i++) {
      brokers.produce(100, "goes");
      timers.advanceMs(50);
    }
    assertThat(brokers.end(100)).isEqualTo(10);
    assertThat(brokers.end(50)).isZero();
    assertThat(session.reads() - before).isLessThan(60);
  }

  private static String allBut100() {
    StringBuilder list = new StringBuilder("0:1");
    for (int i = 1; i < 100; i++) {
      list.append(',').append(i).append(":1");
    }
    return list.toString();
  }
}
