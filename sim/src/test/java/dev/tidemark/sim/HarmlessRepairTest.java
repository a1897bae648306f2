package dev.tidemark.sim;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory;
import dev.tidemark.sim.fault.Forgery;
import dev.tidemark.sim.stage.PendingCall;
import dev.tidemark.sim.stage.ReplicaStage;
import dev.tidemark.sim.stage.StagePlan;
import dev.tidemark.sim.stage.TransactionClient;
import dev.tidemark.sim.stage.Write;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A repair replaces only what is damaged, expels no healthy replica and fills no disk. */
class HarmlessRepairTest {
  private static final String FIRST = "00000000000000000000.log";
  private static final String INDEX = "00000000000000000000.txnindex";
  private static final String CHECKSUM = "tidemark-txnindex-00000000000000000000";
  private static final List<Integer> TWO = List.of(1, 2);
  private static final List<Integer> THREE = List.of(1, 2, 3);
  private static final Map<String, String> COMPARING =
      Map.of("tidemark.replica.compare.interval.ms", "10000");

  private ReplicaStage stage;

  private void start(List<Integer> replicas, Map<String, String> broker) throws IOException {
    stage =
        new ReplicaStage(
            new StagePlan(
                1,
                Collections.nCopies(3, broker),
                Map.of(),
                "events",
                replicas,
                Map.of(
                    "segment.bytes", "1048576", "retention.ms", "-1", "min.insync.replicas", "2")));
  }

  private void runForMs(long ms) {
    stage.cluster.scheduler.runForMs(ms);
  }

  private SimpleRecord record(String key, String value) {
    return new SimpleRecord(
        stage.node(1).machine().clock().wallMs(), key.getBytes(UTF_8), value.getBytes(UTF_8));
  }

  private void await(Write write) {
    stage.await("the write", () -> !write.isPending());
    assertThat(write.error()).isEqualTo(Errors.NONE);
  }

  private void await(PendingCall call) {
    stage.await("the call", () -> !call.outcome().equals("pending"));
    assertThat(call.outcome()).isEqualTo("NONE");
  }

  private void write(String key, String value) {
    await(
        stage
            .client()
            .produce(
                stage.partition().leader,
                (short) -1,
                MemoryRecords.withRecords(Compression.NONE, record(key, value))));
  }

  private void writeSegments(int count) {
    for (int i = 0; i < count; i++) {
      write("filler", "x".repeat(600_000));
    }
  }

  private void commitThenAbort() {
    stage.createTransactionLog(List.of(3), Map.of());
    runForMs(1_000);
    write("key", "committed");
    TransactionClient client = new TransactionClient(stage, "id", true);
    await(client.init());
    await(client.write(1, (short) -1, record("key", "aborted")));
    await(client.end(false));
    runForMs(500);
    writeSegments(2);
  }

  private Directory dir(int broker) {
    return stage.node(broker).directoryOf(stage.dirName());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void anIndexThatAComparisonMissesIsRebuiltWithoutAnIsrChange(int broker) throws IOException {
    start(TWO, COMPARING);
    commitThenAbort();
    byte[] intact = dir(broker).readAll(INDEX);
    int partitionEpoch = stage.partition().partitionEpoch;
    dir(broker).delete(INDEX);
    runForMs(25_000);
    assertThat(stage.partition().partitionEpoch).isEqualTo(partitionEpoch);
    assertThat(dir(broker).readAll(INDEX)).isEqualTo(intact);
  }

  @Test
  void theCleanerKeepsACommittedValueAlthoughTheIndexWasEmptied() throws IOException {
    start(TWO, Map.of("tidemark.replica.compare.interval.ms", "3600000"));
    commitThenAbort();
    try (var index = dir(1).open(INDEX, Directory.OpenMode.READ_WRITE)) {
      index.truncate(0);
    }
    runForMs(90_000); // until the idle files are closed
    await(stage.operator().configureTopic(1, Map.of("cleanup.policy", "compact")));
    runForMs(100_000);
    assertThat(stage.log(1).stream().map(one -> one.value()))
        .contains("committed")
        .doesNotContain("aborted");
  }

  private void restartTheLeaderWithoutIndexAndChecksum() throws IOException {
    commitThenAbort();
    stage.stop(List.of(2));
    stage.stop(List.of(1));
    dir(1).delete(INDEX);
    dir(1).delete(CHECKSUM);
    stage.start(List.of(1));
    stage.await("broker 1 leads", () -> stage.partition().leader == 1);
    stage.start(List.of(2));
  }

  @Test
  void aLeaderThatContradictsItselfRebuildsItsIndexAndKeepsTheIsr() throws IOException {
    start(TWO, Map.of());
    restartTheLeaderWithoutIndexAndChecksum();
    runForMs(20_000);

    assertThat(stage.isr()).containsExactlyInAnyOrderElementsOf(TWO);
    assertThat(dir(1).readAll(INDEX)).isEqualTo(dir(2).readAll(INDEX));
    assertThat(stage.lostTails(1)).isEmpty();
  }

  @Test
  void aLostTailThatDoesNotFitWaitsWithoutTakingSpace() throws IOException {
    start(THREE, COMPARING);
    write("key", "value");
    writeSegments(10);
    VirtualDisk disk = stage.node(3).machine().disk();
    long usedBytes = disk.usedBytes();
    disk.faults().capacityBytes(usedBytes + 4_000_000);
    long[] peakBytes = {0};
    stage.node(3).afterEvents(() -> peakBytes[0] = Math.max(peakBytes[0], disk.usedBytes()));
    assertThat(Forgery.forge(stage.node(3), stage.dirName(), 0)).isTrue();
    runForMs(40_000);
    assertThat(stage.isr()).containsExactlyInAnyOrderElementsOf(TWO);
    assertThat(peakBytes[0]).isBetween(usedBytes, usedBytes + 500_000);

    disk.faults().capacityBytes(usedBytes + 8_000_000);
    runForMs(40_000);
    assertThat(stage.isr()).hasSize(3);
    assertThat(stage.lostTails(3)).hasSize(1);
  }

  /** The positions are in the base offset, the length, the leader epoch and a record. */
  @ParameterizedTest
  @ValueSource(ints = {7, 10, 15, 500})
  void aBitThatRecoveryFindsIsPatchedWithoutSpaceForACopy(int position) throws IOException {
    start(THREE, Map.of());
    writeSegments(10);
    write("key", "synced");
    stage.stop(List.of(3));
    stage.start(List.of(3));
    stage.awaitIsr(THREE);
    write("key", "unsynced");
    stage.kill(List.of(3));
    VirtualDisk disk = stage.node(3).machine().disk();
    disk.faults().capacityBytes(disk.usedBytes() + 4_000_000);
    disk.rot(dir(3).path() + "/00000000000000000009.log", position, 64);
    stage.start(List.of(3));
    runForMs(15_000);
    write("key", "later");
    assertThat(stage.isr()).hasSize(3);
    assertThat(stage.logBytes(3).equals(stage.logBytes(1))).isTrue();
    assertThat(stage.node(3).metadataLogDir().list()).noneMatch(name -> name.endsWith("-damaged"));
  }

  @Test
  void aLogThatTheScrubberCannotPatchDoesNotRejoinWithAPartialPatch() throws IOException {
    start(THREE, Map.of("tidemark.scrub.interval.ms", "20000"));
    await(stage.operator().configureTopic(1, Map.of("segment.bytes", "8000000")));
    runForMs(500);
    writeSegments(16);
    stage.stop(List.of(3));
    stage.start(List.of(3));
    stage.awaitIsr(THREE);
    try (var segment = dir(3).open("00000000000000000000.log", Directory.OpenMode.READ_WRITE)) {
      segment.write(ByteBuffer.allocate(5 << 20), 1 << 20);
    }

    runForMs(30_000);
    stage.awaitIsr(TWO);
    stage.awaitIsr(THREE);

    assertRepairedInPlace();
  }

  private VirtualDisk stopAndShorten(int keptBytes) throws IOException {
    start(THREE, Map.of());
    commitThenAbort();
    writeSegments(10);
    stage.stop(List.of(3));
    try (var file = dir(3).open(FIRST, Directory.OpenMode.READ_WRITE)) {
      file.truncate(keptBytes);
    }
    if (keptBytes == 0) {
      dir(3).delete(FIRST);
    }
    return stage.node(3).machine().disk();
  }

  private void assertRepairedInPlace() throws IOException {
    assertThat(stage.isr()).hasSize(3);
    assertThat(stage.logBytes(3).equals(stage.logBytes(1))).isTrue();
    assertThat(stage.node(3).metadataLogDir().list()).noneMatch(name -> name.endsWith("-damaged"));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 100})
  void aLostSegmentNeedsOnlyItsOwnSpace(int keptBytes) throws IOException {
    VirtualDisk disk = stopAndShorten(keptBytes);
    disk.faults().capacityBytes(disk.usedBytes() + 2_500_000);
    stage.start(List.of(3));
    runForMs(15_000);
    assertThat(stage.isr()).hasSize(2);

    disk.faults().capacityBytes(disk.usedBytes() + 4_000_000);
    runForMs(15_000);

    assertRepairedInPlace();
    assertThat(dir(3).readAll(INDEX)).isEqualTo(dir(1).readAll(INDEX));
  }

  @Test
  void theCleanerNoticesAnIndexThatWasLostWithItsChecksum() throws IOException {
    start(
        TWO,
        Map.of(
            "tidemark.replica.compare.interval.ms", "0", "tidemark.scrub.bytes.per.second", "0"));
    restartTheLeaderWithoutIndexAndChecksum();
    stage.awaitIsr(TWO);

    await(stage.operator().configureTopic(1, Map.of("cleanup.policy", "compact")));
    runForMs(200_000);

    assertThat(stage.log(1).stream().map(one -> one.value()))
        .contains("committed")
        .doesNotContain("aborted");
  }

  @ParameterizedTest
  @ValueSource(strings = {"00000000000000000000.index", "00000000000000000000.timeindex"})
  void aLostIndexIsRebuiltAfterACleanShutdown(String name) throws IOException {
    start(THREE, Map.of());
    write("key", "x".repeat(5_000));
    writeSegments(3);
    stage.stop(List.of(3));
    byte[] intact = dir(3).readAll(name);
    dir(3).delete(name);

    stage.start(List.of(3));
    stage.awaitIsr(THREE);

    assertThat(dir(3).readAll(name)).isNotEmpty().isEqualTo(intact);
    assertRepairedInPlace();
  }
}
