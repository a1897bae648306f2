package dev.tidemark.sim;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import dev.tidemark.env.Probe;
import dev.tidemark.log.CompactionMarks;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.manifest.CompactionMark;
import dev.tidemark.log.manifest.LogEdit;
import dev.tidemark.repair.scrub.DamagedRange;
import dev.tidemark.virtual.SeededRandomness;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The scrubber in complete clusters, with logs of several small segments. */
class ScrubberTest {
  private static final String TOPIC = "t";
  private static final String FIRST = "00000000000000000000.log";
  private static final int RECORDS = 30;
  private static final long PASS_MS = 1_500;

  private ClusterDriver cluster;
  private int batchBytes;
  private final long replacedBefore = Probe.SEGMENT_REPLACED.count();

  private void start(long seed, List<Integer> replicas, String... configs) throws IOException {
    cluster =
        new ClusterDriver(
            seed, 3, Map.of("tidemark.scrub.interval.ms", "1000", "log.cleaner.backoff.ms", "500"));
    List<String> all =
        new ArrayList<>(
            List.of(
                "internal.segment.bytes",
                "1024",
                "index.interval.bytes",
                "200",
                "retention.ms",
                "-1"));
    all.addAll(List.of(configs));
    cluster.create(TOPIC, replicas, all.toArray(String[]::new));
    write(RECORDS);
    batchBytes = 12 + ByteBuffer.wrap(partitionDir(1).readAll(FIRST)).getInt(8);
    cluster.runForMs(100);
  }

  private void write(int records) {
    for (int i = 0; i < records; i++) {
      write("k" + i % 3);
    }
  }

  private void write(String key) {
    var request = ClusterDriver.produceRequest(TOPIC, -1, 5_000, "");
    SimpleRecord record = new SimpleRecord(1, key.getBytes(UTF_8), new byte[20]);
    request
        .topicData()
        .iterator()
        .next()
        .partitionData()
        .get(0)
        .setRecords(MemoryRecords.withRecords(Compression.NONE, record));
    int leader = cluster.state(TOPIC).leader;
    long before = cluster.endOffset(leader, TOPIC);
    cluster.awaitResult(
        cluster.send(leader, ApiKeys.PRODUCE, (short) 9, request, any -> Errors.NONE));
    assertThat(cluster.highWatermark(leader, TOPIC)).isGreaterThan(before);
  }

  private Directory partitionDir(int broker) {
    return cluster.broker(broker).metadataLogDir().directory(TOPIC + "-0");
  }

  private Map<String, ByteBuffer> segments(int broker) {
    Map<String, ByteBuffer> files = new TreeMap<>();
    try {
      for (String name : partitionDir(broker).list()) {
        if (name.endsWith(".log")) {
          files.put(name, ByteBuffer.wrap(partitionDir(broker).readAll(name)));
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return files;
  }

  private void flip(int broker, String name, int position, int bits) throws IOException {
    byte[] flipped = {(byte) (partitionDir(broker).readAll(name)[position] ^ bits)};
    try (LogFile file = partitionDir(broker).open(name, Directory.OpenMode.READ_WRITE)) {
      file.write(ByteBuffer.wrap(flipped), position);
      file.sync();
    }
  }

  private void damageBatch(int broker, int batch) throws IOException {
    flip(broker, FIRST, batch * batchBytes + 70, 1);
  }

  private List<DamagedRange> damage(int broker) {
    return cluster.snapshot(broker).damage();
  }

  private boolean gotOnlyASegment(int broker) throws IOException {
    assertThat(wasCopied(broker)).isFalse();
    return Probe.SEGMENT_REPLACED.count() == replacedBefore + 1;
  }

  private boolean wasCopied(int broker) throws IOException {
    return cluster.broker(broker).metadataLogDir().list().stream()
        .anyMatch(name -> name.endsWith("-damaged"));
  }

  @Test
  void replicasThatAreAllDamagedInDifferentPlacesRepairEachOtherWithoutLeavingTheIsr()
      throws IOException {
    start(1, List.of(1, 2, 3), "min.insync.replicas", "3");
    var intact = List.of(segments(1), segments(2), segments(3));
    int partitionEpoch = cluster.state(TOPIC).partitionEpoch;
    for (int broker = 1; broker <= 3; broker++) {
      damageBatch(broker, broker);
      damageBatch(broker, broker == 3 ? 8 : 6); // only broker 3 has batch 6 now
    }

    cluster.runForMs(3 * PASS_MS);

    assertThat(List.of(segments(1), segments(2), segments(3))).isEqualTo(intact);
    assertThat(cluster.state(TOPIC).partitionEpoch).isEqualTo(partitionEpoch);
    assertThat(damage(1)).isEmpty();
  }

  /** The CRC does not cover the base offset, the length, the leader epoch or the magic byte. */
  @Test
  void aFlippedBitInAnyHeaderByteIsRepaired() throws IOException {
    start(2, List.of(1, 2));
    var intact = segments(1);
    Random random = new Random(2);
    for (int at = 0; at < 23; at++) {
      for (int bit : at == 7 ? List.of(0, 1, 2, 3, 4) : List.of(random.nextInt(8))) {
        flip(1, FIRST, 4 * batchBytes + at, 1 << bit);
        cluster.runForMs(PASS_MS);
        assertThat(segments(1)).as("byte %d, bit %d", at, bit).isEqualTo(intact);
      }
    }
    assertThat(wasCopied(1)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void randomDamageUnderWritesIsRepairedDurably(long seed) throws IOException {
    start(seed, List.of(1, 2, 3), "flush.messages", "1");
    Random random = new Random(seed);
    for (int round = 0; round < 8; round++) {
      int broker = 1 + random.nextInt(3);
      var intact = segments(broker);
      List<String> names = List.copyOf(intact.keySet());
      String name = names.get(random.nextInt(names.size() - 1));
      int size = intact.get(name).limit();
      int position = random.nextInt(size);
      try (LogFile file = partitionDir(broker).open(name, Directory.OpenMode.READ_WRITE)) {
        if (random.nextBoolean()) {
          file.truncate(position);
        } else {
          file.write(ByteBuffer.allocate(Math.min(300, size - position)), position);
        }
        file.sync();
      }
      write(3);
      cluster.runForMs(2 * PASS_MS);
      assertThat(segments(broker).get(name)).as("round %d", round).isEqualTo(intact.get(name));
      assertThat(
              cluster
                  .broker(broker)
                  .machine()
                  .disk()
                  .isDurable(partitionDir(broker).path() + "/" + name, 0, size))
          .isTrue();
    }
  }

  @Test
  void damageThatNoReplicaCanRepairIsReportedAndNothingIsChanged() throws IOException {
    start(3, List.of(1, 2, 3), "min.insync.replicas", "1");
    for (int broker = 1; broker <= 3; broker++) {
      damageBatch(broker, 2);
    }
    var damaged = segments(1);

    cluster.runForMs(10 * PASS_MS);

    assertThat(segments(1)).isEqualTo(damaged);
    assertThat(cluster.isr(TOPIC)).hasSize(3);
    for (int broker = 1; broker <= 3; broker++) {
      assertThat(wasCopied(broker)).isFalse();
      assertThat(damage(broker))
          .singleElement()
          .satisfies(one -> {
            assertThat(List.of(one.damage().startOffset(), one.damage().endOffset()))
                .containsExactly(2L, 3L);
            assertThat(one.attempts()).isGreaterThan(4);
          });
    }
  }

  @Test
  void aSingleReplicaKeepsServingAndItsReportEndsWhenTheFileIsRestored() throws IOException {
    start(4, List.of(1));
    damageBatch(1, 2);
    cluster.runForMs(5 * PASS_MS);
    assertThat(damage(1)).hasSize(1);
    write(1);

    damageBatch(1, 2);
    cluster.runForMs(PASS_MS);
    assertThat(damage(1)).isEmpty();
  }

  @Test
  void aRepairWaitsForAReplicaThatCannotBeReached() throws IOException {
    start(5, List.of(1, 2), "min.insync.replicas", "1");
    var intact = segments(2);
    cluster.cut(1, 2);
    damageBatch(2, 0);
    cluster.runForMs(40_000);
    assertThat(damage(2)).hasSize(1);

    cluster.heal();
    cluster.await(() -> damage(2).isEmpty());
    assertThat(segments(2)).isEqualTo(intact);
    assertThat(wasCopied(2)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aReplicaWithoutOneOfItsFilesGetsASegment(int broker) throws IOException {
    start(6, List.of(1, 2, 3), "min.insync.replicas", "2");
    partitionDir(broker).delete(FIRST);

    cluster.runForMs(10 * PASS_MS);

    assertThat(gotOnlyASegment(broker)).isTrue();
    assertThat(cluster.isr(TOPIC)).hasSize(3);
    assertThat(damage(broker)).isEmpty();
    assertThat(partitionDir(broker).readAll(FIRST)).startsWith(partitionDir(3).readAll(FIRST));
    write(1);
  }

  @Test
  void noReplicaIsCopiedIfThatWouldBreakMinIsr() throws IOException {
    start(7, List.of(1, 2, 3), "min.insync.replicas", "3");
    partitionDir(2).delete(FIRST);

    cluster.runForMs(10 * PASS_MS);

    assertThat(wasCopied(2)).isFalse();
    assertThat(damage(2)).hasSize(1);
    write(1);
  }

  @Test
  void noReplicaIsCopiedWhileItHasTheLastCopyOfOtherRecords() throws IOException {
    start(8, List.of(1, 2), "min.insync.replicas", "1");
    partitionDir(1).delete(FIRST);
    partitionDir(2).delete(List.copyOf(segments(2).keySet()).get(1));

    cluster.runForMs(10 * PASS_MS);

    assertThat(wasCopied(1) || wasCopied(2)).isFalse();
    assertThat(damage(1)).hasSize(1);
    assertThat(damage(2)).hasSize(1);
  }

  @Test
  void compactionIsNotDamageAndACompactedReplicaIsRepaired() throws IOException {
    start(9, List.of(1, 2, 3), "cleanup.policy", "compact", "min.cleanable.dirty.ratio", "0.01");
    for (int round = 0; round < 10; round++) {
      write(7);
      cluster.runForMs(700);
      assertThat(List.of(damage(1), damage(2), damage(3))).allMatch(List::isEmpty);
    }
    assertThat(segments(2).values().stream().mapToInt(ByteBuffer::limit).sum())
        .isLessThan(50 * batchBytes);
    cluster.runForMs(2 * PASS_MS);
    var intact = segments(2);
    flip(2, FIRST, 30, 1);
    cluster.runForMs(PASS_MS);
    assertThat(segments(2)).isEqualTo(intact);
  }

  @Test
  void aPeerThatHasDeletedPartOfTheRangeSuppliesNoOtherBatchOfEqualSize() throws IOException {
    start(21, List.of(1, 2), "min.insync.replicas", "1", "min.cleanable.dirty.ratio", "0.01");
    write(4); // into the next segment
    for (String key : List.of("aa", "bb", "k0", "cc")) {
      write(key);
    }
    write(RECORDS);
    cluster.configure(ConfigResource.Type.BROKER, "1", "log.cleaner.io.max.bytes.per.second", "1");
    cluster.runForMs(PASS_MS);
    cluster.configure(ConfigResource.Type.TOPIC, TOPIC, "cleanup.policy", "compact,delete");
    cluster.runForMs(5_000);
    assertThat(offsets(1)).containsSequence(35L, 36L, 37L);
    assertThat(offsets(2)).containsSequence(35L, 37L);
    LinkedClusters.deleteRecords(cluster, TOPIC, 36);

    for (var segment : segments(2).entrySet()) {
      int position = 0;
      for (var batch : MemoryRecords.readableRecords(segment.getValue()).batches()) {
        if (batch.baseOffset() == 35) {
          flip(2, segment.getKey(), position + 70, 1);
        }
        position += batch.sizeInBytes();
      }
    }
    cluster.runForMs(30_000);

    assertThat(damage(2)).isEmpty();
    assertThat(gotOnlyASegment(2)).isTrue();
  }

  private List<Long> offsets(int broker) {
    List<Long> offsets = new ArrayList<>();
    for (ByteBuffer segment : segments(broker).values()) {
      MemoryRecords.readableRecords(segment)
          .batches()
          .forEach(one -> offsets.add(one.baseOffset()));
    }
    return offsets;
  }

  /** Damage stops a replica's cleaner, so its peers soon lack the batches that could repair it. */
  @Test
  void aReplicaWhosePeersHaveCompactedTheDamagedBatchGetsASegment() throws IOException {
    start(11, List.of(1, 2, 3), "min.insync.replicas", "2");
    cluster.cut(2, 1);
    cluster.cut(2, 3);
    damageBatch(2, 2);
    cluster.configure(ConfigResource.Type.TOPIC, TOPIC, "cleanup.policy", "compact");
    cluster.runForMs(20_000);
    cluster.heal();

    cluster.runForMs(60_000);

    assertThat(gotOnlyASegment(2)).isTrue();
    assertThat(damage(2)).isEmpty();
    assertThat(cluster.isr(TOPIC)).hasSize(3);
  }

  @Test
  void aDamagedReplicaOutsideIsrAndElrGetsASegmentEvenUnderMinIsr() throws IOException {
    start(12, List.of(1, 2), "min.insync.replicas", "2");
    cluster.runForMs(15_000); // so that recovery does not scan the first segment
    cluster.broker(2).powerLoss();
    damageBatch(2, 2);
    cluster.configure(ConfigResource.Type.TOPIC, TOPIC, "cleanup.policy", "compact");
    cluster.runForMs(20_000);
    cluster.broker(2).start();

    cluster.runForMs(60_000);

    assertThat(gotOnlyASegment(2)).isTrue();
    assertThat(cluster.isr(TOPIC)).hasSize(2);
  }

  /** Leaves broker 2 down and in the ELR, with damage that its leader cannot patch. */
  private void damageElrMember(boolean withUncommittedRecord) throws IOException {
    start(13, List.of(1, 2), "min.insync.replicas", "2");
    cluster.runForMs(15_000); // so that recovery does not scan the first segment
    cluster.broker(2).kill();
    flip(2, FIRST, 2 * batchBytes + 16, 1); // the magic byte, which the comparison reads
    cluster.await(() -> cluster.isr(TOPIC).size() == 1);
    if (withUncommittedRecord) {
      writeUncommitted();
    }
    cluster.configure(ConfigResource.Type.TOPIC, TOPIC, "cleanup.policy", "compact");
    cluster.runForMs(20_000);
    assertThat(cluster.state(TOPIC).elr).containsExactly(2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDamagedElrMemberGetsASegmentUnderMinIsr(boolean withUncommittedRecord) throws IOException {
    damageElrMember(withUncommittedRecord);
    cluster.broker(2).start();

    cluster.runForMs(60_000);

    assertThat(cluster.isr(TOPIC)).hasSize(2);
    assertThat(gotOnlyASegment(2)).isTrue();
  }

  /** Flips the magic byte of the batch at the end of a log, which the comparison reads. */
  private void damageLastBatch(int broker) throws IOException {
    String name = lastSegment(broker);
    ByteBuffer bytes = segments(broker).get(name);
    int position = 0;
    while (position + 12 + bytes.getInt(position + 8) < bytes.limit()) {
      position += 12 + bytes.getInt(position + 8);
    }
    flip(broker, name, position + 16, 1);
  }

  private String lastSegment(int broker) {
    return new TreeMap<>(segments(broker)).lastKey();
  }

  private void writeUncommitted() {
    assertThat(cluster.awaitResult(cluster.produce(1, TOPIC, 1, 5_000, "v")))
        .isEqualTo(Errors.NONE);
  }

  /**
   * Leaves broker 1 alone in the ISR and cut off from broker 2. Both have a record above the high
   * watermark, which broker 3 kept from being committed before it went down.
   */
  private void leaveUncommittedRecordUnderMinIsr() throws IOException {
    start(14, List.of(1, 2, 3), "min.insync.replicas", "2");
    cluster.broker(3).kill();
    writeUncommitted();
    cluster.await(() -> cluster.endOffset(2, TOPIC) == RECORDS + 1);
    cluster.broker(2).stop();
    cluster.await(cluster.broker(2)::isStopped);
    cluster.await(() -> cluster.isr(TOPIC).size() == 1);
    cluster.cut(1, 2);
    cluster.broker(2).start();
    cluster.await(() -> cluster.follows(2, TOPIC, 1));
    assertThat(cluster.highWatermark(1, TOPIC)).isEqualTo(RECORDS);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void damageAboveTheHighWatermarkIsPatched(int broker) throws IOException {
    leaveUncommittedRecordUnderMinIsr();
    var intact = segments(broker);
    damageLastBatch(broker);
    cluster.heal();

    cluster.runForMs(60_000);

    assertThat(cluster.isr(TOPIC)).containsExactlyInAnyOrder(1, 2);
    assertThat(segments(broker)).isEqualTo(intact);
    write(1);
  }

  @Test
  void damageThatEndsAboveTheHighWatermarkIsPatched() throws IOException {
    leaveUncommittedRecordUnderMinIsr();
    var intact = segments(2);
    try (LogFile file = partitionDir(2).open(lastSegment(2), Directory.OpenMode.READ_WRITE)) {
      file.write(ByteBuffer.allocate((int) file.size()), 0);
      file.sync();
    }
    cluster.heal();

    cluster.runForMs(60_000);

    assertThat(cluster.isr(TOPIC)).containsExactlyInAnyOrder(1, 2);
    assertThat(segments(2)).isEqualTo(intact);
  }

  @Test
  void aLeaderIsCopiedAgainIfOnlyItHasTheDamagedBatchAndTheOthersMeetMinIsr() throws IOException {
    start(15, List.of(1, 2, 3), "min.insync.replicas", "2");
    cluster.cut(1, 2);
    cluster.cut(1, 3);
    cluster.runForMs(600);
    writeUncommitted();
    damageLastBatch(1);
    cluster.heal();

    cluster.runForMs(60_000);

    assertThat(wasCopied(1)).isTrue();
    assertThat(cluster.isr(TOPIC)).hasSize(3);
    write(1);
  }

  @Test
  void aFollowerGetsASegmentFromALeaderWithALowerHighWatermark() throws IOException {
    start(16, List.of(1, 2), "min.insync.replicas", "2");
    cluster.runForMs(15_000); // so that recovery does not scan the first segment
    write(1);
    cluster.broker(2).kill(); // before it has checkpointed the high watermark
    cluster.await(() -> cluster.isr(TOPIC).size() == 1);
    cluster.broker(1).stop();
    cluster.await(cluster.broker(1)::isStopped);
    flip(1, FIRST, 2 * batchBytes + 16, 1);
    cluster.broker(2).start();
    cluster.await(() -> cluster.leads(2, TOPIC));
    cluster.configure(ConfigResource.Type.TOPIC, TOPIC, "cleanup.policy", "compact");
    cluster.runForMs(20_000);
    cluster.broker(1).start();
    cluster.await(() -> cluster.follows(1, TOPIC, 2));
    assertThat(cluster.highWatermark(1, TOPIC)).isGreaterThan(cluster.highWatermark(2, TOPIC));

    cluster.runForMs(60_000);

    assertThat(gotOnlyASegment(1)).isTrue();
    assertThat(cluster.isr(TOPIC)).hasSize(2);
    assertThat(cluster.highWatermark(2, TOPIC)).isEqualTo(RECORDS + 1);
  }

  /** An earlier leader may have committed the records above the high watermark. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anElrMemberGetsASegmentOnlyIfTheLeaderHasItsLastRecordsIntact(boolean isIntact)
      throws IOException {
    damageElrMember(true);
    cluster.broker(1).kill();
    cluster.broker(1).start();
    cluster.broker(2).start();
    cluster.await(() -> cluster.follows(2, TOPIC, 1) && cluster.endOffset(2, TOPIC) > RECORDS);
    assertThat(cluster.highWatermark(1, TOPIC)).isEqualTo(RECORDS);
    if (!isIntact) {
      damageLastBatch(1);
      damageLastBatch(2); // or the leader would be patched
    }

    cluster.runForMs(30_000);

    assertThat(gotOnlyASegment(2)).isEqualTo(isIntact);
    assertThat(cluster.isr(TOPIC)).hasSize(isIntact ? 2 : 1);
  }

  /** Follows the steps in docs/troubleshoot/partitions.md. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLeaderThatNoPatchFitsIsKeptUnderMinIsrUntilAnotherReplicaIsElected(boolean isCommitted)
      throws IOException {
    start(17, List.of(1, 2), "min.insync.replicas", "2");
    cluster.broker(2).stop();
    cluster.await(cluster.broker(2)::isStopped);
    cluster.cut(1, 2);
    if (isCommitted) {
      flip(1, FIRST, 2 * batchBytes + 16, 1);
      cluster.configure(ConfigResource.Type.TOPIC, TOPIC, "cleanup.policy", "compact");
    } else {
      writeUncommitted();
      damageLastBatch(1);
    }
    cluster.broker(2).start();
    cluster.runForMs(10_000);
    if (isCommitted) { // as if the mark had been decided just before the damage and the cut
      CompactionMarks marks = cluster.role(1, TOPIC).log().compaction();
      CompactionMark mark = marks.propose(marks.dirtySection(RECORDS), RECORDS);
      PartitionLog intact = cluster.role(2, TOPIC).log();
      intact.manifest().apply(new LogEdit.RaiseMark(mark));
      cluster.broker(2).onDataShard(() -> intact.compaction().wakeCleaner());
    }
    cluster.runForMs(10_000);
    cluster.heal();
    cluster.runForMs(40_000);
    assertThat(cluster.awaitResult(cluster.produce(1, TOPIC, -1, 1_000, "v")))
        .isNotEqualTo(Errors.NONE);
    assertThat(damage(1)).hasSize(1);
    assertThat(wasCopied(1)).isFalse();

    cluster.broker(1).stop();
    cluster.await(cluster.broker(1)::isStopped);
    if (!cluster.state(TOPIC).hasLeader()) {
      cluster.electUncleanly(TOPIC);
    }
    cluster.await(() -> cluster.leads(2, TOPIC));
    cluster.broker(1).start();

    cluster.await(() -> cluster.isr(TOPIC).size() == 2);
    write(1);
    cluster.runForMs(2 * PASS_MS);
    assertThat(damage(1)).isEmpty();
    assertThat(cluster.endOffset(1, TOPIC)).isEqualTo(RECORDS + 1);
  }

  @Test
  void aPassKeepsToItsRateAndNoFileIsTouchedBeforeOrAfterIt() throws IOException {
    cluster = new ClusterDriver(10, 1, Map.of("tidemark.scrub.bytes.per.second", "65536"));
    cluster.create(TOPIC, List.of(1), "internal.segment.bytes", "1024", "retention.ms", "-1");
    write(100);
    int segments = segments(1).size();
    cluster.runForMs(120_000);
    AtomicInteger accesses = new AtomicInteger();
    cluster
        .broker(1)
        .machine()
        .denyAccess(path -> {
          accesses.addAndGet(path.contains("/" + TOPIC + "-0") ? 1 : 0);
          return false;
        });
    cluster.runForMs(470_000);
    assertThat(accesses).hasValue(0);

    cluster.await(() -> accesses.get() > 0);
    cluster.runForMs((segments - 2) * 1_000L); // each small segment counts as one second's bytes
    int beforeTheLast = accesses.get();
    cluster.runForMs(3_000);
    assertThat(accesses.getAndSet(0)).isGreaterThan(beforeTheLast);
    cluster.runForMs(60_000);
    assertThat(accesses).hasValue(0);
  }

  @Test
  void aClosedLogWaitsForItsLeaderInsteadOfBeingCopied() throws IOException {
    start(22, List.of(1, 2, 3));
    cluster.broker(2).stop();
    cluster.await(cluster.broker(2)::isStopped);
    partitionDir(2).delete(FIRST);
    cluster.cut(1, 2);
    cluster.broker(2).start();
    cluster.runForMs(150_000);

    cluster.heal();
    cluster.await(() -> cluster.isr(TOPIC).size() == 3);

    assertThat(gotOnlyASegment(2)).isTrue();
  }

  @Test
  void aHungDiskDelaysNoRepairOnAnother() throws IOException {
    start(23, List.of(1, 2, 3));
    cluster.addLogDirectory(2, new SeededRandomness(1));
    cluster.await(() -> cluster.isr(TOPIC).size() == 3);
    cluster.create(
        "hung", List.of(1, 2, 3), "internal.segment.bytes", "1024", "retention.ms", "-1");
    for (int i = 0; i < 3; i++) {
      cluster.awaitResult(cluster.produce(1, "hung", -1, 5_000, "x".repeat(600)));
    }
    cluster.move(2, "hung", "/other");
    cluster.runForMs(5_000);
    Directory hung = cluster.broker(2).directoryOf("hung-0");
    assertThat(cluster.broker(2).metadataLogDir().exists("hung-0")).isFalse();
    cluster.broker(2).stop();
    cluster.await(cluster.broker(2)::isStopped);
    partitionDir(2).delete(FIRST);
    hung.delete(FIRST);
    cluster.cut(1, 2);
    cluster.broker(2).start();
    cluster.runForMs(5_000);

    cluster.delayEachAccess(2, "hung", 600_000);
    cluster.runForMs(65_000); // until the other repair has had its turn
    cluster.heal();
    cluster.runForMs(40_000);

    assertThat(gotOnlyASegment(2)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {15, 25})
  void aLostSegmentThatTheLeaderHasDeletedNeedsNoCopy(int startOffset) throws IOException {
    start(24, List.of(1, 2, 3));
    cluster.broker(2).stop();
    cluster.await(cluster.broker(2)::isStopped);
    partitionDir(2).delete("00000000000000000011.log");
    assertThat(segments(2)).hasSize(2);
    LinkedClusters.deleteRecords(cluster, TOPIC, startOffset);
    cluster.broker(2).start();

    cluster.runForMs(20_000);

    assertThat(wasCopied(2)).isFalse();
    assertThat(cluster.isr(TOPIC)).hasSize(3);
    assertThat(cluster.role(2, TOPIC).log().logStartOffset()).isEqualTo(startOffset);
    assertThat(offsets(2)).filteredOn(one -> one >= startOffset).hasSize(RECORDS - startOffset);
    assertThat(cluster.snapshot(1).differences()).isEmpty();
  }

  @Test
  void aClosedLogIsCopiedFromALeaderThatKnowsNoChecks() throws IOException {
    start(25, List.of(1, 2, 3));
    cluster.broker(2).stop();
    cluster.await(cluster.broker(2)::isStopped);
    partitionDir(2).delete(FIRST);
    int tagFromEnd = 23 + TOPIC.length();
    cluster
        .cluster()
        .network
        .tap(frame -> {
          if (frame.isRequest(ApiKeys.DESCRIBE_LOG_DIRS)
              && frame.from().equals(cluster.broker(2).host())) {
            // The leader skips an unknown tag, as the first release skips the real one.
            frame.bytes().put(frame.bytes().limit() - tagFromEnd, Byte.MAX_VALUE);
          }
        });
    cluster.broker(2).start();

    cluster.runForMs(20_000);

    assertThat(cluster.isr(TOPIC)).hasSize(3);
    assertThat(wasCopied(2)).isTrue();
  }

  @Test
  void comparisonsLeaveTheScrubberItsShareOfTheRate() throws IOException {
    cluster =
        new ClusterDriver(
            26,
            3,
            Map.of(
                "tidemark.scrub.bytes.per.second",
                "65536",
                "tidemark.scrub.interval.ms",
                "1000",
                "tidemark.replica.compare.interval.ms",
                "1000"));
    cluster.create(TOPIC, List.of(1, 2, 3), "retention.ms", "-1");
    write(1);
    for (int i = 0; i < 20; i++) {
      cluster.create("other" + i, List.of(1, 2, 3), "retention.ms", "-1");
      cluster.awaitResult(cluster.produce(1, "other" + i, -1, 5_000, "v"));
    }
    cluster.runForMs(20_000);
    var intact = segments(1);

    for (int pass = 0; pass < 2; pass++) {
      damageBatch(1, 0);
      cluster.runForMs(60_000); // at half of the rate, each log takes two seconds
      assertThat(segments(1)).isEqualTo(intact);
    }
  }
}
