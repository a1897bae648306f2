package dev.tidemark.partition.hosting;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory;
import dev.tidemark.log.Batches;
import dev.tidemark.logdir.LogDirCheckpoint;
import dev.tidemark.logdir.LogDirWork;
import dev.tidemark.node.SimBroker;
import dev.tidemark.node.SimClient;
import dev.tidemark.node.SimExchange;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The cost of idle partitions. */
class ManyPartitionsTest {
  private static final String TOPIC = "many";
  private static final int PARTITIONS = 300;
  private static final long DAY_MS = 86_400_000;

  private final VirtualDisk disk = new VirtualDisk(1);
  private final VirtualClock clock = new VirtualClock(1_700_000_000_000L);
  private SimBroker broker;

  @BeforeEach
  void start() throws IOException {
    broker = SimBroker.formatted(disk, clock);
  }

  private SimClient client() {
    return new SimClient(broker, clock);
  }

  private void create(int partitions, String... configs) {
    assertThat(client().create(TOPIC, partitions, configs)).isEqualTo(Errors.NONE);
  }

  private Errors produce(int partition, ByteBuffer batch) {
    return client().produce(TOPIC, partition, batch);
  }

  private void produceToEach(int partitions) {
    for (int i = 0; i < partitions; i++) {
      assertThat(produce(i, Batches.plain(clock.wallMs(), "v" + i))).isEqualTo(Errors.NONE);
    }
  }

  private long offset(int partition, long timestamp) {
    return client().offset(TOPIC, partition, timestamp).offset();
  }

  private long latest(int partition) {
    return offset(partition, ListOffsetsRequest.LATEST_TIMESTAMP);
  }

  private long accessCount() {
    return disk.accessCount("/data/" + TOPIC);
  }

  @Test
  void idlePartitionsHoldNoOpenFile() {
    int before = disk.openFiles();
    create(PARTITIONS);
    assertThat(disk.openFiles()).as("after the creation").isEqualTo(before);
    produceToEach(PARTITIONS);
    assertThat(disk.openFiles()).isGreaterThanOrEqualTo(PARTITIONS);
    broker.advanceMs(30_000);
    assertThat(disk.openFiles()).as("half a minute after the last record").isEqualTo(before);
    produceToEach(3);
    assertThat(latest(0)).isEqualTo(2);
  }

  @Test
  void aNewPartitionHasOnlyItsTopicIdAndAnEmptySegment() throws IOException {
    create(PARTITIONS);
    assertThat(disk.root().directory("data").directory(TOPIC + "-7").list())
        .containsExactly("00000000000000000000.log", "partition.metadata");
  }

  @Test
  void theShardTouchesNoFileToCreateOrDeleteIdlePartitions() throws IOException {
    Directory data = disk.root().directory("data");
    broker.hold(LogDirWork.NAMES);
    SimExchange creation = client().sendCreate(TOPIC, PARTITIONS);
    assertThat(latest(PARTITIONS - 1)).isZero();
    assertThat(accessCount()).isZero();
    assertThat(creation.hasResponse()).isFalse();
    broker.release();
    assertThat(creation.hasResponse()).isTrue();

    broker.hold(LogDirWork.NAMES);
    client().delete(TOPIC);
    assertThat(data.exists(TOPIC + "-0")).isTrue();
    broker.release();
    assertThat(data.list()).filteredOn(name -> name.endsWith("-delete")).hasSize(PARTITIONS);
  }

  @Test
  void aWriteThatOvertakesTheCreationIsKept() throws IOException {
    broker.hold(LogDirWork.NAMES);
    SimExchange _ = client().sendCreate(TOPIC, PARTITIONS);
    produceToEach(1);
    broker.advanceMs(120_000); // a checkpoint, which must not list logs without a directory
    broker = broker.killedAndStarted();
    produceToEach(2);
    assertThat(List.of(latest(0), latest(1))).containsExactly(2L, 1L);
  }

  @Test
  void aRecreatedTopicWaitsForTheOldDirectoriesToBeRenamed() {
    create(3);
    produceToEach(3);
    broker.hold(LogDirWork.NAMES);
    client().delete(TOPIC);
    SimExchange creation = client().sendCreate(TOPIC, 3);
    assertThat(produce(0, Batches.plain(clock.wallMs(), "v")))
        .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    broker.release();
    assertThat(creation.hasResponse()).isTrue();
    produceToEach(1);
    assertThat(latest(0)).isEqualTo(1);
  }

  @Test
  void periodicWorkVisitsNoIdlePartition() {
    create(PARTITIONS);
    produceToEach(PARTITIONS);
    broker.advanceMs(1_200_000); // past the scrubber's daily pass, which reads every partition
    long visits = broker.visits();
    long looks = accessCount();
    broker.advanceMs(3_600_000);
    assertThat(broker.visits()).isEqualTo(visits);
    assertThat(accessCount()).isEqualTo(looks);
    produceToEach(1);
    broker.advanceMs(3_600_000);
    assertThat(broker.visits()).isBetween(visits + 1, visits + 20);
  }

  @Test
  void retentionReachesIdlePartitions() {
    create(3, "retention.ms", "" + DAY_MS);
    produceToEach(2);
    broker.advanceMs(DAY_MS / 2);
    assertThat(offset(1, ListOffsetsRequest.EARLIEST_TIMESTAMP)).isZero();
    broker = broker.stoppedAndStarted();
    broker.advanceMs(60_000);
    int before = disk.openFiles();
    broker.advanceMs(DAY_MS / 2 + 1_100_000);
    assertThat(disk.openFiles()).as("files open after retention").isEqualTo(before);
    assertThat(offset(1, ListOffsetsRequest.EARLIEST_TIMESTAMP)).isEqualTo(1);
  }

  @Test
  void aStartAfterACleanShutdownAccessesNoPartitionDirectory() {
    create(PARTITIONS);
    produceToEach(PARTITIONS / 2);
    broker = broker.stoppedAndStarted();
    long looks = accessCount();
    broker = broker.stoppedAndStarted();
    assertThat(accessCount()).isEqualTo(looks);
    assertThat(latest(1)).isEqualTo(1);
    assertThat(produce(1, Batches.plain(clock.wallMs(), "more"))).isEqualTo(Errors.NONE);
    assertThat(latest(1)).isEqualTo(2);
  }

  @Test
  void aStartAfterAKillReadsOnlyWhatWasWrittenSinceTheLastCheckpoint() {
    create(PARTITIONS);
    produceToEach(PARTITIONS);
    broker.advanceMs(90_000);
    produceToEach(1);
    long untouched = disk.accessCount("/data/" + TOPIC + "-299");
    broker = broker.killedAndStarted();
    assertThat(disk.accessCount("/data/" + TOPIC + "-299") - untouched)
        .as("its files are compared by name and size")
        .isLessThanOrEqualTo(2);
    assertThat(latest(0)).isEqualTo(2);
    assertThat(latest(299)).isEqualTo(1);
  }

  @Test
  void anIncrementalCheckpointKeepsTheEntriesOfUnchangedPartitions() throws IOException {
    create(PARTITIONS);
    client().create("other");
    assertThat(client().produce("other", 1)).isEqualTo(Errors.NONE);
    produceToEach(PARTITIONS);
    broker.advanceMs(90_000);
    assertThat(isCheckpointed("other-0")).isTrue();
    long visits = broker.visits();
    produceToEach(1);
    client().delete("other");
    broker.advanceMs(90_000);
    assertThat(broker.visits() - visits).isLessThan(40);
    assertThat(isCheckpointed("other-0")).isFalse();
    long written = disk.accessCount("/data/" + TOPIC + "-0");
    long untouched = disk.accessCount("/data/" + TOPIC + "-299");
    broker = broker.killedAndStarted();
    assertThat(disk.accessCount("/data/" + TOPIC + "-0") - written).isLessThanOrEqualTo(2);
    assertThat(disk.accessCount("/data/" + TOPIC + "-299") - untouched).isLessThanOrEqualTo(2);
    assertThat(latest(0)).isEqualTo(2);
    assertThat(latest(299)).isEqualTo(1);
  }

  private boolean isCheckpointed(String folder) throws IOException {
    return LogDirCheckpoint.read(disk.root().directory("data")).hasPartitionDir(folder);
  }

  @Test
  void aCheckpointThatIsDamagedWhileTheBrokerRunsIsRewritten() throws IOException {
    create(PARTITIONS);
    produceToEach(PARTITIONS);
    broker.advanceMs(90_000);
    disk.rot("data/" + LogDirCheckpoint.FILE, 20);
    produceToEach(1);
    broker.advanceMs(180_000);
    assertThat(isCheckpointed(TOPIC + "-0")).isTrue();
    assertThat(isCheckpointed(TOPIC + "-299")).isTrue();
    broker = broker.killedAndStarted();
    assertThat(latest(0)).isEqualTo(2);
    assertThat(latest(299)).isEqualTo(1);
  }

  @Test
  void producersAreKnownAfterAKillWithoutScanningTheLog() {
    create(1);
    ByteBuffer first = Batches.of(7, 0, 0, clock.wallMs(), "a");
    assertThat(produce(0, first.duplicate())).isEqualTo(Errors.NONE);
    broker.advanceMs(90_000);
    broker = broker.killedAndStarted();
    assertThat(produce(0, Batches.of(7, 0, 0, clock.wallMs(), "a"))).isEqualTo(Errors.NONE);
    assertThat(latest(0)).as("the repetition was not appended").isEqualTo(1);
    assertThat(produce(0, Batches.of(7, 0, 5, clock.wallMs(), "c")))
        .isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    assertThat(produce(0, Batches.of(7, 0, 1, clock.wallMs(), "b"))).isEqualTo(Errors.NONE);
  }

  @Test
  void afterAPowerLossLogsAreRecoveredFromTheirFiles() {
    create(3, "flush.messages", "1");
    produceToEach(3);
    broker.advanceMs(90_000);
    broker = broker.afterPowerLoss(5);
    for (int i = 0; i < 3; i++) {
      assertThat(latest(i)).isEqualTo(1);
    }
  }

  @Test
  void aTopicWithUnwrittenPartitionsCanBeDeletedAndRecreated() {
    create(PARTITIONS);
    produceToEach(1);
    client().delete(TOPIC);
    create(2);
    assertThat(latest(0)).isZero();
    assertThat(latest(1)).isZero();
  }

  @Test
  void logsSyncedTogetherAtShutdownSurviveAPowerLoss() {
    create(PARTITIONS);
    produceToEach(PARTITIONS);
    broker.stop();
    broker = broker.afterPowerLoss(11);
    for (int i = 0; i < PARTITIONS; i++) {
      assertThat(latest(i)).isEqualTo(1);
    }
    assertThat(produce(7, Batches.plain(clock.wallMs(), "more"))).isEqualTo(Errors.NONE);
  }

  @Test
  void shutdownSyncsManyLogsWithOneCall() {
    create(PARTITIONS);
    produceToEach(PARTITIONS);
    broker.advanceMs(30_000);
    long syncs = disk.faults().syncs();
    int _ = disk.takePeakOpenFiles();
    broker.stop();
    assertThat(disk.faults().syncs() - syncs).isLessThan(40);
    assertThat(disk.takePeakOpenFiles()).as("files open at once").isLessThan(40);
  }

  @Test
  void aLeaderKeepsItsEpochAfterACleanShutdownAndBumpsItAfterAKill() {
    create(1);
    produceToEach(1);
    int epoch = client().leaderEpoch(TOPIC);
    broker = broker.stoppedAndStarted();
    assertThat(client().leaderEpoch(TOPIC)).isEqualTo(epoch);
    broker = broker.killedAndStarted();
    assertThat(client().leaderEpoch(TOPIC)).isEqualTo(epoch + 1);
  }
}
