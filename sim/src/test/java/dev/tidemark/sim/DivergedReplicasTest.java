package dev.tidemark.sim;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Probe;
import dev.tidemark.log.manifest.LogEdit;
import dev.tidemark.log.manifest.PurgeMark;
import dev.tidemark.protocol.batch.StoredRecords;
import dev.tidemark.repair.compare.ReplicaDifference;
import dev.tidemark.repair.compare.ReplicaDifference.State;
import dev.tidemark.replica.losttail.LostTail;
import dev.tidemark.replica.losttail.LostTails;
import dev.tidemark.sim.check.ReplicaLog;
import dev.tidemark.sim.fault.Forgery;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.metadata.Replicas;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Replicas whose files hold valid but different batches, in complete clusters. */
@Tag("slow")
@Tag("sweeps")
class DivergedReplicasTest {
  private static final String TOPIC = "t";
  private static final String FIRST = "00000000000000000000.log";
  private static final List<Integer> THREE = List.of(1, 2, 3);
  private static final long INTERVAL_MS = 10_000;

  private ClusterDriver cluster;
  private int fetchBytes = 1 << 20;
  private int fetchesInFlight = 10;

  private void start(List<Integer> replicas, String... configs) throws IOException {
    cluster =
        new ClusterDriver(
            1,
            replicas.size(),
            Map.of(
                "tidemark.replica.compare.interval.ms",
                String.valueOf(INTERVAL_MS),
                "replica.fetch.max.bytes",
                String.valueOf(fetchBytes),
                "tidemark.replica.fetch.max.in.flight",
                String.valueOf(fetchesInFlight),
                "log.cleaner.backoff.ms",
                "500"));
    List<String> all =
        new ArrayList<>(List.of("internal.segment.bytes", "1024", "retention.ms", "-1"));
    all.addAll(List.of(configs));
    cluster.create(TOPIC, replicas, all.toArray(String[]::new));
  }

  private void startCompacted(String... configs) throws IOException {
    List<String> all =
        new ArrayList<>(
            List.of(
                "cleanup.policy",
                "compact",
                "delete.retention.ms",
                "1000",
                "min.cleanable.dirty.ratio",
                "0.01"));
    all.addAll(List.of(configs));
    start(THREE, all.toArray(String[]::new));
  }

  private void write(String key, String value) {
    var request = ClusterDriver.produceRequest(TOPIC, -1, 5_000, "");
    SimpleRecord record =
        new SimpleRecord(
            1,
            key == null ? null : key.getBytes(UTF_8),
            value == null ? null : value.getBytes(UTF_8));
    request
        .topicData()
        .iterator()
        .next()
        .partitionData()
        .get(0)
        .setRecords(MemoryRecords.withRecords(Compression.NONE, record));
    int leader = cluster.state(TOPIC).leader;
    cluster.await(() -> cluster.leads(leader, TOPIC));
    long before = cluster.endOffset(leader, TOPIC);
    cluster.awaitResult(
        cluster.send(leader, ApiKeys.PRODUCE, (short) 9, request, any -> Errors.NONE));
    assertThat(cluster.highWatermark(leader, TOPIC)).isGreaterThan(before);
  }

  private void write(int records) {
    for (int i = 0; i < records; i++) {
      write("k" + i % 3, "value");
    }
    cluster.runForMs(100);
  }

  /** Long enough for the cleaner to mark tombstones, and then to remove them. */
  private void compactTwice() {
    for (int pass = 0; pass < 3; pass++) {
      write(30);
      cluster.runForMs(2_000);
    }
  }

  private Directory partitionDir(int broker) {
    return cluster.broker(broker).metadataLogDir().directory(TOPIC + "-0");
  }

  private ByteBuffer log(int broker) {
    try {
      return ReplicaLog.read(cluster.broker(broker).metadataLogDir(), TOPIC, 0);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private List<String> keys(int broker) {
    return StoredRecords.of(log(broker)).stream()
        .map(one -> UTF_8.decode(one.key()).toString())
        .toList();
  }

  private void forge(int broker, long offset) throws IOException {
    assertThat(Forgery.forge(cluster.broker(broker), TOPIC + "-0", offset)).isTrue();
  }

  private List<ReplicaDifference> differences() {
    return THREE.stream()
        .filter(id -> id <= cluster.state(TOPIC).replicas.length && cluster.broker(id).isReady())
        .flatMap(id -> cluster.snapshot(id).differences().stream())
        .toList();
  }

  private List<LostTail> lostTails(int broker) throws IOException {
    return LostTails.listedIn(partitionDir(broker));
  }

  private boolean isElectable(int broker) {
    return cluster.isr(TOPIC).contains(broker)
        || Replicas.contains(cluster.state(TOPIC).elr, broker);
  }

  private void stop(int broker) {
    cluster.broker(broker).stop();
    cluster.await(
        () -> !cluster.broker(broker).isRunning() && !cluster.isr(TOPIC).contains(broker));
  }

  private void awaitRepair(int broker, ByteBuffer intact) {
    cluster.await(() -> !isElectable(broker));
    cluster.await(() -> cluster.isr(TOPIC).size() == cluster.state(TOPIC).replicas.length);
    assertThat(log(broker).limit(intact.limit())).isEqualTo(intact);
  }

  @ParameterizedTest
  @CsvSource({"1,0", "2,0", "1,1", "2,1"})
  void aRunningReplicaThatDiffersIsOutvotedAndCopiedFromTheDifference(int broker, String slack)
      throws IOException {
    start(THREE, "tidemark.commit.slack", slack);
    write(40);
    ByteBuffer intact = log(3);
    forge(broker, 17);
    forge(broker, 31);
    awaitRepair(broker, intact);
    assertThat(lostTails(broker))
        .singleElement()
        .satisfies(tail -> assertThat(tail.removed().firstOffset()).isEqualTo(17));
    assertThat(differences())
        .extracting(
            ReplicaDifference::brokerId, ReplicaDifference::offset, ReplicaDifference::state)
        .containsExactly(tuple(broker, 17L, State.REPAIRED));
    assertThat(lostTails(3 - broker)).isEmpty();
    assertThat(lostTails(3)).isEmpty();
    write(1);
  }

  /** Without the leader, the ISR and ELR have too few members for an election. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anOutvotedLeaderIsNotElectedAgainForHavingTheLongestLog(boolean isWritten)
      throws IOException {
    start(THREE, "tidemark.commit.slack", "1", "flush.messages", "2");
    write(41);
    cluster.broker(3).powerLoss(); // so that it leaves the ELR

    ByteBuffer intact = log(2);
    cluster.await(() -> cluster.role(2, TOPIC).marks().verifiedOffset() >= 40);
    forge(1, 9);
    cluster.broker(3).start();

    for (int i = 0; i < 1_000; i++) {
      if (isWritten) {
        var _ = cluster.produce(1, TOPIC, 1, 1_000, "value");
      }
      cluster.runForMs(20);
    }

    assertThat(cluster.isr(TOPIC)).hasSize(3);
    assertThat(log(1).limit(intact.limit())).isEqualTo(intact);
  }

  /** The first brokers are wrong. Each of the others has lost a dispute without a majority. */
  @ParameterizedTest
  @CsvSource({"3,1,0", "3,1,1", "4,1,2", "5,1,3", "5,2,0", "5,2,1", "5,2,2", "5,2,3"})
  void aMajorityWhoseReplicasReturnedOneByOneReplacesTheLeader(int size, int wrong, int slack)
      throws IOException {
    List<Integer> replicas = IntStream.rangeClosed(1, size).boxed().toList();
    List<Integer> majority = replicas.subList(wrong, size);
    start(replicas, "tidemark.commit.slack", String.valueOf(slack), "min.insync.replicas", "2");
    write(40);
    ByteBuffer intact = log(size);
    majority.forEach(this::stop);
    for (int broker : replicas.subList(0, wrong)) {
      forge(broker, 9);
    }
    for (int broker : majority) {
      cluster.broker(broker).start();
      cluster.await(() -> !isElectable(broker) && differs(broker));
      stop(broker);
    }

    long uncleanElections = Probe.ELECTED_BY_LOG_COMPARISON.count();
    majority.forEach(broker -> cluster.broker(broker).start());
    for (int i = 0; i < 1_000; i++) {
      var _ = cluster.produce(Math.max(1, cluster.state(TOPIC).leader), TOPIC, 1, 1_000, "v");
      cluster.runForMs(30);
    }

    assertThat(cluster.isr(TOPIC)).hasSize(size);
    assertThat(replicas)
        .allSatisfy(broker -> assertThat(log(broker).limit(intact.limit())).isEqualTo(intact));
    if (majority.size() > slack) {
      assertThat(Probe.ELECTED_BY_LOG_COMPARISON.count()).isEqualTo(uncleanElections);
    }
  }

  /**
   * Broker 3 has the first 40 records, and takes about 30 s to copy the next 200. They are too few
   * for an early comparison, which would verify them before one is forged.
   */
  private void startWithALaggingVoter(String slack) throws IOException {
    fetchBytes = 1024;
    fetchesInFlight = 1;
    start(
        THREE,
        "tidemark.commit.slack",
        slack,
        "min.insync.replicas",
        "2",
        "internal.segment.bytes",
        "1000000");
    write(40);
    stop(3);
    for (int i = 0; i < 200; i++) {
      write("k", "v".repeat(150));
    }
    cluster.runForMs(100);
    delay(1, 3, 300);
    delay(2, 3, 300);
  }

  private void delay(int one, int other, long ms) {
    cluster
        .cluster()
        .network
        .distance(cluster.broker(one).host(), cluster.broker(other).host(), ms);
  }

  @ParameterizedTest
  @ValueSource(strings = {"0", "1"})
  void aFollowerKeepsCommittedRecordsUntilALaggingVoterHasThem(String slack) throws IOException {
    startWithALaggingVoter(slack);
    long committed = cluster.highWatermark(1, TOPIC);
    forge(2, 9);
    cluster.broker(3).start();

    cluster.await(() -> cluster.endOffset(2, TOPIC) < committed);

    assertThat(cluster.endOffset(3, TOPIC)).isGreaterThanOrEqualTo(committed);
  }

  @ParameterizedTest
  @ValueSource(strings = {"0", "1"})
  void aLaggingVoterOutvotesTheLeader(String slack) throws IOException {
    startWithALaggingVoter(slack);
    long committed = cluster.highWatermark(1, TOPIC);
    forge(1, 9);
    cluster.broker(3).start();

    cluster.await(() -> cluster.state(TOPIC).leader == 2);

    assertThat(cluster.endOffset(3, TOPIC)).isLessThan(committed);
    awaitRepair(1, log(2));
  }

  @ParameterizedTest
  @ValueSource(strings = {"0", "1"})
  void aDistantVoterOutvotesTheLeaderWhileTheCleanerIsBusy(String slack) throws IOException {
    startCompacted("tidemark.commit.slack", slack, "min.insync.replicas", "2");
    write("kept", "value");
    cluster.runForMs(200);
    forge(1, 0);
    delay(1, 3, 50);

    for (int i = 0; i < 1_200; i++) {
      var record =
          new SimpleRecord(1, ("k" + i % 5).getBytes(UTF_8), i % 7 == 0 ? null : new byte[1]);
      var records = MemoryRecords.withRecords(Compression.NONE, record);
      var request = ClusterDriver.produceRequest(TOPIC, -1, 1_000, records);
      int leader = Math.max(1, cluster.state(TOPIC).leader);
      var _ = cluster.send(leader, ApiKeys.PRODUCE, (short) 9, request, any -> Errors.NONE);
      cluster.runForMs(25);
    }

    assertThat(cluster.isr(TOPIC)).hasSize(3);
    assertThat(List.of(lostTails(1).size(), lostTails(2).size(), lostTails(3).size()))
        .containsExactly(1, 0, 0);
  }

  @Test
  void anOutvotedLeaderStaysWhileAnElectionWouldWaitForAStoppedReplica() throws IOException {
    start(List.of(1, 2, 3, 4, 5), "tidemark.commit.slack", "3", "min.insync.replicas", "2");
    write(40);
    ByteBuffer intact = log(2);
    forge(1, 9);
    stop(5);

    cluster.runForMs(3 * INTERVAL_MS);
    assertThat(cluster.state(TOPIC).leader).isEqualTo(1);

    cluster.broker(5).start();
    awaitRepair(1, intact);
  }

  @ParameterizedTest
  @ValueSource(ints = {9, 30})
  void aReplicaThatMatchesNeitherSideDoesNotKeepAnOutvotedLeader(int offset) throws IOException {
    List<Integer> replicas = List.of(1, 2, 3, 4, 5);
    start(replicas, "tidemark.commit.slack", "3", "min.insync.replicas", "2");
    write(40);
    ByteBuffer intact = log(5);
    forge(1, 9);
    forge(2, 9);
    forge(2, offset);

    cluster.runForMs(120_000);

    assertThat(cluster.isr(TOPIC)).hasSize(5);
    assertThat(replicas)
        .allSatisfy(broker -> assertThat(log(broker).limit(intact.limit())).isEqualTo(intact));
  }

  /** The withdrawal starts a leader epoch, in which the mirror cannot compare records at first. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aCompactedMirrorIsRepaired(int broker) throws IOException {
    var both =
        new LinkedClusters(
            Map.of(
                "tidemark.replica.compare.interval.ms",
                String.valueOf(INTERVAL_MS),
                "log.cleaner.backoff.ms",
                "500"));
    String[] configs = {
      "cleanup.policy",
      "compact",
      "internal.segment.bytes",
      "1024",
      "min.cleanable.dirty.ratio",
      "0.01"
    };
    cluster = both.source;
    cluster.create(TOPIC, THREE, configs);
    write("kept", "value");
    write(40);
    both.createMirror(TOPIC, configs);
    cluster = both.mirror;
    cluster.await(() -> THREE.stream().allMatch(id -> cluster.highWatermark(id, TOPIC) == 41));
    cluster.runForMs(2_000);
    cluster = both.source;
    write(40); // so that a mark passes the point where the mirror caught up
    cluster = both.mirror;
    forge(broker, 0);

    cluster.runForMs(6 * INTERVAL_MS);

    assertThat(cluster.isr(TOPIC)).hasSize(3);
    assertThat(lostTails(broker)).hasSize(1);
    assertThat(THREE)
        .extracting(id -> UTF_8.decode(StoredRecords.of(log(id)).get(0).value()).toString())
        .containsOnly("value");
  }

  private boolean differs(int broker) {
    return cluster.broker(broker).isReady() && cluster.role(broker, TOPIC).marks().differs();
  }

  @Test
  void aReturningReplicaThatDiffersDoesNotJoinBeforeItIsRepaired() throws IOException {
    start(THREE);
    write(40);
    stop(3);
    forge(3, 5);
    write(5);
    cluster.broker(3).start();
    cluster.await(() -> cluster.isr(TOPIC).contains(3));
    assertThat(log(3)).isEqualTo(log(1));
    assertThat(lostTails(3)).hasSize(1);
  }

  @Test
  void aDifferenceInAVerifiedRangeIsFoundByTheFullPass() throws IOException {
    start(THREE);
    write(40);
    cluster.await(() -> cluster.role(2, TOPIC).marks().verifiedOffset() == 40);
    ByteBuffer intact = log(1);
    forge(2, 3);
    cluster.runForMs(590_000);
    assertThat(differences()).isEmpty();
    awaitRepair(2, intact);
  }

  @Test
  void withoutAMajorityTheFollowerLeavesIsrAndElrAndNothingIsDeleted() throws IOException {
    start(List.of(1, 2), "min.insync.replicas", "2");
    write(40);
    forge(2, 9);
    var before = List.of(log(1), log(2));
    cluster.await(() -> !isElectable(2));
    cluster.runForMs(120_000);
    assertThat(isElectable(2)).isFalse();
    assertThat(List.of(log(1), log(2))).isEqualTo(before);
    assertThat(differences())
        .extracting(ReplicaDifference::brokerId, ReplicaDifference::state)
        .containsExactly(tuple(2, State.NO_MAJORITY));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aThirdReplicaDecidesWhenItReturns(int forged) throws IOException {
    start(THREE, "min.insync.replicas", "1");
    write(40);
    ByteBuffer intact = log(3);
    stop(3);
    forge(forged, 9);
    cluster.await(() -> cluster.isr(TOPIC).equals(List.of(1)));
    write(5);
    cluster.broker(3).start();
    cluster.await(() -> cluster.isr(TOPIC).size() == 3);
    for (int broker : THREE) {
      assertThat(log(broker).limit(intact.limit())).isEqualTo(intact);
      assertThat(cluster.endOffset(broker, TOPIC)).isEqualTo(45);
      assertThat(lostTails(broker)).hasSize(broker == forged ? 1 : 0);
    }
  }

  @Test
  void threeDifferentLogsAreAllKept() throws IOException {
    start(THREE, "min.insync.replicas", "1");
    write(40);
    forge(2, 9);
    forge(3, 9);
    forge(3, 9);
    var before = List.of(log(1), log(2), log(3));
    cluster.runForMs(120_000);
    assertThat(cluster.isr(TOPIC)).containsExactly(1);
    assertThat(List.of(log(1), log(2), log(3))).isEqualTo(before);
  }

  @Test
  void twoFollowersThatDifferAtDifferentOffsetsAreBothRepaired() throws IOException {
    start(THREE, "min.insync.replicas", "1");
    write(40);
    ByteBuffer intact = log(1);
    forge(2, 9);
    forge(3, 30);
    cluster.runForMs(120_000);
    assertThat(cluster.isr(TOPIC)).hasSize(3);
    assertThat(List.of(log(1), log(2), log(3))).containsOnly(intact);
  }

  @Test
  void twoMatchingReplicasOfFiveAreOutvotedAlthoughOneLeads() throws IOException {
    start(List.of(1, 2, 3, 4, 5));
    write(40);
    ByteBuffer intact = log(3);
    forge(1, 9);
    forge(2, 9);
    cluster.runForMs(120_000);
    assertThat(cluster.isr(TOPIC)).hasSize(5);
    assertThat(List.of(log(1), log(2), log(3), log(4), log(5))).containsOnly(intact);
  }

  @Test
  void aDamagedHeaderIsPatchedAndIsNotADifference() throws IOException {
    start(THREE);
    write(40);
    ByteBuffer intact = log(1);
    cluster.broker(2).machine().disk().rot(partitionDir(2).path() + "/" + FIRST, 18); // in the CRC
    int partitionEpoch = cluster.state(TOPIC).partitionEpoch;
    cluster.runForMs(3 * INTERVAL_MS);
    assertThat(log(2)).isEqualTo(intact);
    assertThat(cluster.state(TOPIC).partitionEpoch).isEqualTo(partitionEpoch);
    assertThat(differences()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRestartedReplicaComparesOnlyWhatItMissed(boolean isKilled) throws IOException {
    start(THREE);
    write(300);
    cluster.runForMs(INTERVAL_MS + 2 * ClusterDriver.CHECKPOINT_INTERVAL_MS);
    long retained = log(3).limit();
    if (isKilled) {
      cluster.broker(3).kill();
      cluster.await(() -> !cluster.isr(TOPIC).contains(3));
    } else {
      stop(3);
    }
    write(10);
    cluster.broker(3).start();
    cluster.await(() -> cluster.isr(TOPIC).contains(3));
    assertThat(cluster.broker(3).insight().comparedBytes()).isEqualTo(log(3).limit() - retained);
  }

  @Test
  void replicasThatAreCompactedDifferentlyMatch() throws IOException {
    startCompacted();
    write(40);
    stop(3);
    write(60);
    cluster.runForMs(2_000);
    long comparedRecords = Probe.LIVE_RECORDS_COMPARED.count();
    cluster.broker(3).start();
    cluster.await(() -> cluster.isr(TOPIC).contains(3));
    cluster.runForMs(700_000);
    assertThat(Probe.LIVE_RECORDS_COMPARED.count()).isGreaterThan(comparedRecords);
    assertThat(differences()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"0", "1"})
  void aReplicaThatMissedATombstoneIsCopiedAgainAndDoesNotHoldUpCompaction(String slack)
      throws IOException {
    startCompacted("tidemark.commit.slack", slack);
    write("secret", "value");
    stop(3);
    write("secret", null);
    compactTwice();
    assertThat(keys(1)).doesNotContain("secret");
    cluster.broker(3).start();
    cluster.await(() -> cluster.isr(TOPIC).contains(3));
    assertThat(keys(3)).doesNotContain("secret");
    assertThat(differences()).isEmpty();
    assertThat(lostTails(3)).isEmpty();
  }

  @Test
  void aCopyOfAPurgedLogKnowsThePurgeWhenItLeads() throws IOException {
    startCompacted("min.insync.replicas", "1");
    write("secret", "value");
    stop(2);
    stop(3);
    write("secret", null);
    compactTwice();
    cluster.broker(2).start();
    cluster.await(() -> cluster.isr(TOPIC).contains(2));
    stop(1);
    cluster.broker(2).kill();
    cluster.broker(2).start();
    cluster.broker(3).start();
    cluster.await(() -> cluster.isr(TOPIC).contains(3) && cluster.isr(TOPIC).contains(2));
    assertThat(keys(3)).doesNotContain("secret");
    assertThat(differences()).isEmpty();
  }

  /** As after an earlier release, which kept no record of what its cleaner had removed. */
  @Test
  void aTombstoneThatWasMissedUnnoticedIsFoundByTheComparison() throws IOException {
    startCompacted();
    write("secret", "value");
    stop(3);
    write("secret", null);
    compactTwice();
    for (int broker : List.of(1, 2)) {
      cluster.role(broker, TOPIC).log().manifest().apply(new LogEdit.AdoptPurge(PurgeMark.NONE));
      stop(broker);
      cluster.broker(broker).start();
      cluster.await(() -> cluster.isr(TOPIC).contains(broker));
    }
    cluster.broker(3).start();
    cluster.await(() -> cluster.isr(TOPIC).contains(3));
    assertThat(keys(3)).doesNotContain("secret");
    assertThat(differences())
        .extracting(
            ReplicaDifference::brokerId, ReplicaDifference::offset, ReplicaDifference::state)
        .containsExactly(tuple(3, 0L, State.REPAIRED));
  }

  private void configure(String key, String value) {
    assertThat(cluster.configure(ConfigResource.Type.TOPIC, TOPIC, key, value))
        .isEqualTo(Errors.NONE);
  }

  private void writeKeys(int count) {
    for (int i = 0; i < count; i++) {
      write("u" + i, "value");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void replicasThatCompactedWithTruncatedRecordsCopyTheUncleanLeader(boolean restart)
      throws IOException {
    startCompacted("min.insync.replicas", "1", "unclean.leader.election.enable", "true");
    writeKeys(10);
    cluster.runForMs(2 * INTERVAL_MS);
    stop(3);
    writeKeys(10);
    write(60);
    cluster.runForMs(INTERVAL_MS);
    for (int broker : List.of(2, 1)) {
      cluster.broker(broker).machine().freeze();
      cluster.await(() -> !cluster.isr(TOPIC).contains(broker));
    }
    cluster.broker(3).start();
    cluster.runForMs(320_000);
    assertThat(cluster.state(TOPIC).leader).isEqualTo(3);
    for (int broker : List.of(1, 2)) {
      cluster.broker(broker).machine().wake();
      if (restart) {
        cluster.broker(broker).kill();
        cluster.broker(broker).start();
      }
    }
    cluster.await(() -> cluster.isr(TOPIC).size() == 3);
    assertThat(List.of(keys(1), keys(2), keys(3))).allSatisfy(keys -> assertThat(keys).hasSize(10));
    assertThat(differences()).isEmpty();
  }

  @Test
  void keylessRecordsThatOnlyOneCleanerRemovedAreNotADifference() throws IOException {
    start(List.of(1, 2), "min.insync.replicas", "1", "min.cleanable.dirty.ratio", "0.01");
    for (int i = 0; i < 20; i++) {
      write(null, "value");
    }
    write(20);
    stop(2);
    configure("cleanup.policy", "compact");
    cluster.runForMs(5_000);
    configure("cleanup.policy", "delete");
    cluster.broker(2).start();
    cluster.runForMs(700_000);
    assertThat(differences()).isEmpty();
    assertThat(cluster.isr(TOPIC)).hasSize(2);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aReplicaThatIsKilledAfterItsWithdrawalIsStillRepaired(int broker) throws IOException {
    start(THREE);
    write(40);
    cluster.runForMs(3 * INTERVAL_MS);
    ByteBuffer intact = log(3);
    forge(broker, 3);
    cluster.runForMs(570_000);
    cluster.await(() -> !isElectable(broker));
    cluster.broker(broker).kill();
    cluster.runForMs(15_000);
    cluster.broker(broker).start();
    cluster.await(() -> isElectable(broker));
    assertThat(log(broker)).isEqualTo(intact);
  }

  @Test
  void aDisputedLogIsKeptWhenItsReplicaHasMissedATombstone() throws IOException {
    start(
        List.of(1, 2),
        "cleanup.policy",
        "compact",
        "delete.retention.ms",
        "1000",
        "min.cleanable.dirty.ratio",
        "0.01",
        "min.insync.replicas",
        "1");
    writeKeys(5);
    forge(1, 3);
    cluster.await(() -> !isElectable(2));
    stop(2);
    write("u0", null);
    compactTwice();
    cluster.broker(2).start();
    cluster.await(() -> isElectable(2));
    assertThat(lostTails(2))
        .singleElement()
        .satisfies(tail -> assertThat(tail.removed().records()).isEqualTo(5));
  }

  @Test
  void aRepairedLeaderThatLeadsAgainIsNotListedAsOpen() throws IOException {
    start(THREE);
    write(40);
    ByteBuffer intact = log(2);
    forge(1, 3);
    awaitRepair(1, intact);
    cluster.elect(TOPIC);
    cluster.await(() -> cluster.leads(1, TOPIC));
    assertThat(differences()).extracting(ReplicaDifference::state).containsOnly(State.REPAIRED);
  }

  @Test
  void twoRunningFollowersThatLoseASegmentAreCopiedFromTheirIntactLeader() throws IOException {
    start(THREE, "min.insync.replicas", "1");
    write(40);
    partitionDir(2).delete(FIRST);
    partitionDir(3).delete(FIRST);
    cluster.runForMs(600_000);
    assertThat(List.of(log(2), log(3))).containsOnly(log(1));
  }
}
