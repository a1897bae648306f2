package dev.tidemark.partition.hosting;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.log.Batches;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.manifest.LogEdit;
import dev.tidemark.log.manifest.ManifestFile;
import dev.tidemark.logdir.LogDirWork;
import dev.tidemark.node.SimBroker;
import dev.tidemark.node.SimClient;
import dev.tidemark.node.SimExchange;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.virtual.DiskFaults.Change;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A broker with three log directories, one of which hangs. */
class HangingDiskTest {
  private static final List<String> LOG_DIRS = List.of("a", "b", "c");
  private static final List<String> TOPICS = List.of("t0", "t1", "t2", "t3", "t4", "t5");
  private static final long MAX_BACKOFF_MS = 31_000;
  private static final long FIRST_SCRUB_MS = 600_000;
  private static final long UNTIL_NOTICED_MS = LogDirWork.IO_TIMEOUT_MS + 3_000;

  private final VirtualDisk disk = new VirtualDisk(1);
  private final VirtualClock clock = new VirtualClock(1_000_000);
  private SimBroker broker;

  @BeforeEach
  void startAndWrite() throws IOException {
    broker = SimBroker.formatted(disk, clock, LOG_DIRS);
    for (String topic : TOPICS) {
      assertThat(client().create(topic, "flush.messages", "1")).isEqualTo(Errors.NONE);
      assertThat(client().produce(topic, 3)).isEqualTo(Errors.NONE);
    }
  }

  private SimClient client() {
    return new SimClient(broker, clock);
  }

  private List<String> topicsIn(String folder) throws IOException {
    List<String> found = new ArrayList<>();
    for (String topic : TOPICS) {
      if (disk.root().directory(folder).exists(topic + "-0")) {
        found.add(topic);
      }
    }
    return found;
  }

  private void hang(String folder) {
    disk.faults().hangUnder("/" + folder);
  }

  private void endHang() {
    disk.faults().hangUnder(null);
    broker.release();
  }

  private SimExchange send(String topic) {
    return client().send(topic, Batches.plain(clock.wallMs(), "v"));
  }

  private void assertOthersServe(List<String> lost) {
    for (String topic : TOPICS) {
      if (!lost.contains(topic)) {
        assertThat(client().produce(topic, 1)).as(topic).isEqualTo(Errors.NONE);
        assertThat(client().metadata(topic).errorCode()).isEqualTo(Errors.NONE.code());
      }
    }
  }

  private void assertOffline(List<String> lost) {
    for (String topic : lost) {
      assertThat(client().metadata(topic).errorCode())
          .isEqualTo(Errors.LEADER_NOT_AVAILABLE.code());
      assertThat(client().produceErrorMessage(topic)).contains("/b failed", "hangs");
    }
    assertThat(broker.fatalErrors()).isEmpty();
  }

  @Test
  void aHangingSyncTakesItsLogDirOfflineAndBlocksNoOther() throws Exception {
    List<String> lost = topicsIn("b");
    hang("b");
    SimExchange waiting = send(lost.get(0));
    assertThat(waiting.hasResponse()).isFalse();
    assertOthersServe(lost);
    broker.advanceMs(UNTIL_NOTICED_MS);
    assertOffline(lost);
    assertOthersServe(lost);

    endHang();
    broker.advanceMs(MAX_BACKOFF_MS);
    for (String topic : lost) {
      assertThat(client().produce(topic, 1)).isEqualTo(Errors.NONE);
      assertThat(client().latest(topic)).isBetween(4L, 5L);
    }
  }

  @Test
  void aHangingRollTakesItsLogDirOfflineAndEndsTheProduceThatWaitsForIt() throws Exception {
    List<String> before = topicsIn("b");
    String rolling = createIn("b", "internal.segment.bytes", "1024");
    broker.hold("segments /b");
    SimExchange waiting = send(rolling);
    long endOffset = 0;
    for (; waiting.hasResponse(); endOffset++) {
      waiting = send(rolling);
    }
    PartitionLog log = broker.leader(rolling).log();
    int segments = log.dir().list().size();

    broker.advanceMs(LogDirWork.IO_TIMEOUT_MS);
    hang("b"); // only now, so that nothing but the roll times out, and no probe succeeds
    broker.advanceMs(3_000);

    assertOffline(before);
    assertOthersServe(before);
    assertThat(SimClient.acknowledged(waiting).errorCode())
        .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER.code());
    assertThat(log.dir().list()).as("the shard must not run the roll").hasSize(segments);

    endHang();
    broker.advanceMs(MAX_BACKOFF_MS);
    assertThat(client().latest(rolling)).isEqualTo(endOffset);
    assertThat(client().produce(rolling, 3)).isEqualTo(Errors.NONE);
  }

  /** Creates topics until one is placed in the log directory, and returns its name. */
  private String createIn(String folder, String key, String value) throws IOException {
    for (int i = 0; i < LOG_DIRS.size(); i++) {
      assertThat(client().create("new" + i, key, value)).isEqualTo(Errors.NONE);
      if (disk.root().directory(folder).exists("new" + i + "-0")) {
        return "new" + i;
      }
    }
    throw new AssertionError("No topic was placed in " + folder);
  }

  @Test
  void aHangingScanTakesItsLogDirOfflineAndTheScrubberChecksTheOthers() throws Exception {
    List<String> lost = topicsIn("b");
    broker.hold("scrub /b");
    broker.advanceMs(FIRST_SCRUB_MS - 1_000);
    Set<String> scanned = new HashSet<>();
    disk.faults()
        .failWhere(path -> {
          TOPICS.stream().filter(topic -> path.contains(topic + "-0")).forEach(scanned::add);
          return false;
        });

    broker.advanceMs(UNTIL_NOTICED_MS + MAX_BACKOFF_MS);

    assertThat(scanned).containsAll(topicsIn("a")).containsAll(topicsIn("c"));
    assertThat(broker.leader(lost.get(0)).leaderEpoch()).as("failed and reopened").isPositive();
  }

  @Test
  void aHangingProbeTakesTheLogDirOffline() throws Exception {
    List<String> lost = topicsIn("b");
    hang("b");
    disk.faults().failNext(Change.WRITE, 0);
    assertThat(client().produce(lost.get(0), 1)).isEqualTo(Errors.KAFKA_STORAGE_ERROR);
    assertThat(client().latest(lost.get(1))).as("it serves meanwhile").isEqualTo(3);
    broker.advanceMs(UNTIL_NOTICED_MS);
    assertOffline(lost);
    assertOthersServe(lost);

    endHang();
    broker.advanceMs(MAX_BACKOFF_MS);
    for (String topic : lost) {
      assertThat(client().produce(topic, 1)).isEqualTo(Errors.NONE);
    }
  }

  @Test
  void aLogDirThatHangsWhileReopeningAPartitionServesAllPartitionsAgain() throws Exception {
    List<String> lost = topicsIn("b");
    disk.faults().failNext(Change.WRITE, 0);
    assertThat(client().produce(lost.get(0), 1)).isEqualTo(Errors.KAFKA_STORAGE_ERROR);
    broker.hold("repair");
    broker.advanceMs(1_000); // the probe finds nothing
    hang("b");
    broker.release();
    SimExchange _ = send(lost.get(1));
    broker.advanceMs(UNTIL_NOTICED_MS);
    assertOffline(lost);
    assertOthersServe(lost);

    endHang();
    broker.advanceMs(MAX_BACKOFF_MS);
    for (String topic : lost) {
      assertThat(client().produce(topic, 1)).as(topic).isEqualTo(Errors.NONE);
      assertThat(client().latest(topic)).isBetween(4L, 5L);
    }
  }

  @Test
  void healthyLogDirsReportTheirFreeSpaceAndGetNewTopics() throws Exception {
    hang("b");
    assertThat(client().create("new")).isEqualTo(Errors.NONE);
    SimExchange described = client().describeLogDirs();
    assertThat(described.hasResponse()).isFalse();
    broker.advanceMs(11_000);
    for (DescribeLogDirsResult result : SimClient.logDirs(described).values()) {
      boolean hangs = result.logDir().equals("/b");
      assertThat(result.errorCode())
          .isEqualTo(hangs ? Errors.KAFKA_STORAGE_ERROR.code() : Errors.NONE.code());
      assertThat(result.topics().isEmpty()).isEqualTo(hangs);
    }
  }

  @Test
  void healthyLogDirsAreShutDownCleanly() throws Exception {
    List<String> lost = topicsIn("b");
    hang("b");
    SimExchange _ = send(lost.get(0));
    broker.advanceMs(UNTIL_NOTICED_MS);
    broker.stop();
    for (String folder : LOG_DIRS) {
      assertThat(disk.root().directory(folder).exists(".kafka_cleanshutdown"))
          .as(folder)
          .isEqualTo(!folder.equals("b"));
    }
    disk.processKill();
    disk.faults().hangUnder(null);
    broker = SimBroker.started(disk, clock, LOG_DIRS);
    for (String topic : TOPICS) {
      assertThat(client().latest(topic)).isBetween(3L, 4L);
      assertThat(client().produce(topic, 1)).isEqualTo(Errors.NONE);
    }
  }

  @Test
  void aDeletionWaitsForAReopeningAlsoAfterTheLateEndOfAnAbortedOne() throws Exception {
    List<String> lost = topicsIn("b");
    String deleted = lost.get(0);
    disk.faults().failNext(Change.WRITE, 0);
    assertThat(client().produce(deleted, 1)).isEqualTo(Errors.KAFKA_STORAGE_ERROR);
    broker.setControllerPaused(true);
    broker.advanceMs(1_000); // the reopened log waits for its new leader epoch
    hang("b");
    SimExchange _ = send(lost.get(1));
    broker.advanceMs(UNTIL_NOTICED_MS);
    endHang();
    broker.hold("repair");
    broker.advanceMs(MAX_BACKOFF_MS); // a second attempt has begun

    broker.setControllerPaused(false);
    client().delete(deleted);
    broker.advanceMs(1_000);
    broker.release();
    broker.advanceMs(MAX_BACKOFF_MS);

    assertThat(topicsIn("b")).doesNotContain(deleted);
    assertThat(client().produce(lost.get(1), 1)).isEqualTo(Errors.NONE);
  }

  @Test
  void aLogThatIsDeletedJustBeforeItsReopeningIsClosed() throws Exception {
    String deleted = topicsIn("b").get(0);
    PartitionLog log = broker.leader(deleted).log();
    disk.faults().failNext(Change.WRITE, 0);
    assertThat(client().produce(deleted, 1)).isEqualTo(Errors.KAFKA_STORAGE_ERROR);
    broker.hold(PartitionLeader.SYNCS + " /b");
    broker.advanceMs(1_000);

    client().delete(deleted);
    broker.release();
    broker.advanceMs(1_000);

    assertThat(topicsIn("b")).doesNotContain(deleted);
    log.manifest().apply(new LogEdit.ExpectEnd(9));
    assertThatThrownBy(log.manifest()::commit).hasMessageContaining("is closed");
  }

  @Test
  void aFailedLogLeavesNoExpectedEndInTheDirectoryOfItsSuccessor() throws Exception {
    String topic = topicsIn("b").get(0);
    broker.hold("repair");
    disk.faults().failNext(Change.WRITE, 0);
    assertThat(client().produce(topic, 1)).isEqualTo(Errors.KAFKA_STORAGE_ERROR);
    client().delete(topic);
    assertThat(client().create(topic)).isEqualTo(Errors.NONE);
    assertThat(topicsIn("b")).contains(topic);

    broker.release();

    assertThat(ManifestFile.read(broker.leader(topic).log().dir()).expectedEndOffset()).isZero();
  }

  @Test
  void aHangingMetadataLogDirStopsTheBrokerWithAOneLineReason() throws Exception {
    hang("a");
    SimExchange _ = send(topicsIn("a").get(0));
    broker.advanceMs(UNTIL_NOTICED_MS);
    assertThat(broker.fatalErrors())
        .singleElement()
        .asString()
        .contains("/a", "metadata log", "hangs", "Repair")
        .doesNotContain("\n");
  }
}
