package dev.tidemark.partition.move;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory;
import dev.tidemark.node.SimBroker;
import dev.tidemark.node.SimClient;
import dev.tidemark.virtual.DiskFaults.PowerLossError;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Partition moves between a broker's log directories. */
class LogDirMovesTest {
  private static final List<String> LOG_DIRS = List.of("a", "b");
  private static final String TOPIC = "moving";
  private static final int RECORDS = 30;
  private static final long MAX_BACKOFF_MS = 31_000;

  private VirtualDisk disk = new VirtualDisk(1);
  private VirtualClock clock = new VirtualClock(1_000_000);
  private SimBroker broker;

  private SimClient client() {
    return new SimClient(broker, clock);
  }

  private Directory logDir(String name) {
    return disk.root().directory(name);
  }

  /** Starts a broker with a syncing topic in log directory a. */
  private void startBroker(long seed) throws IOException {
    disk = new VirtualDisk(seed);
    clock = new VirtualClock(1_000_000);
    broker = SimBroker.formatted(disk, clock, LOG_DIRS);
    client().create("other");
    String path = logDir("a").exists("other-0") ? "/b" : "/a";
    client().create(TOPIC, "flush.messages", "1", "internal.segment.bytes", "700");
    if (path.equals("/b")) {
      assertThat(client().move(TOPIC, "/a")).isEqualTo(Errors.NONE);
    }
    assertThat(client().produce(TOPIC, RECORDS)).isEqualTo(Errors.NONE);
  }

  @Test
  void aPartitionMovesWithAllItsRecordsAndIsServedFromItsNewLogDir() throws Exception {
    startBroker(1);
    int epoch = client().leaderEpoch(TOPIC);
    assertThat(client().move(TOPIC, "/b")).isEqualTo(Errors.NONE);
    assertThat(logDir("b").list()).contains(TOPIC + "-0");
    assertThat(logDir("a").list()).doesNotContain(TOPIC + "-0");
    assertThat(client().latest(TOPIC)).isEqualTo(RECORDS);
    assertThat(client().produce(TOPIC, 1)).isEqualTo(Errors.NONE);
    assertThat(client().leaderEpoch(TOPIC)).isGreaterThan(epoch);
    assertThat(client().logDirs((short) 4).get("/b").topics())
        .anyMatch(topic -> topic.name().equals(TOPIC));
    broker.advanceMs(61_000);
    assertThat(logDir("a").list()).noneMatch(name -> name.startsWith(TOPIC));
    assertThat(disk.openFiles()).isLessThan(20);

    broker = broker.killedAndStarted();
    assertThat(client().latest(TOPIC)).isEqualTo(RECORDS + 1);
    assertThat(client().move(TOPIC, "/a")).isEqualTo(Errors.NONE);
    assertThat(client().latest(TOPIC)).isEqualTo(RECORDS + 1);
    broker = broker.stoppedAndStarted();
    assertThat(client().latest(TOPIC)).isEqualTo(RECORDS + 1);
  }

  @Test
  void lostTailsMoveWithThePartition() throws Exception {
    startBroker(2);
    Directory before = logDir("a").directory(TOPIC + "-0");
    byte[] list = "0\n1\n5 99 1 1 0 0 1 0 3 3 x.losttail\n".getBytes(StandardCharsets.UTF_8);
    before.writeAtomically("lost-tails", list);
    before.writeAtomically("x.losttail", new byte[] {1, 2, 3});
    assertThat(client().move(TOPIC, "/b")).isEqualTo(Errors.NONE);
    Directory after = logDir("b").directory(TOPIC + "-0");
    assertThat(after.readAll("lost-tails")).isEqualTo(list);
    assertThat(after.readAll("x.losttail")).containsExactly(1, 2, 3);
  }

  @Test
  void invalidMovesAreRejected() throws Exception {
    startBroker(1);
    assertThat(client().move(TOPIC, "/nowhere")).isEqualTo(Errors.LOG_DIR_NOT_FOUND);
    assertThat(client().move("none", "/b")).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
    long changes = disk.faults().changes();
    assertThat(client().move(TOPIC, "/a")).isEqualTo(Errors.NONE);
    assertThat(disk.faults().changes()).as("it is there already").isEqualTo(changes);
  }

  @Test
  void afterAPowerLossAtAnyChangeOfAMoveOneLogDirHasAllRecords() throws Exception {
    int crashes = 0;
    for (int change = 0; crashes == change; change++) {
      startBroker(change);
      disk.faults().powerOffAt(disk.faults().changes() + change);
      try {
        client().move(TOPIC, "/b");
      } catch (PowerLossError e) {
        crashes++;
      }
      disk.faults().powerOffAt(-1);
      disk.powerLoss(change);
      broker = SimBroker.started(disk, clock, LOG_DIRS);
      assertServes("power off at change " + change);
    }
    assertThat(crashes).isGreaterThan(20);
  }

  @Test
  void afterAFailureOfAnyChangeOfAMoveThePartitionServesAgain() throws Exception {
    for (int change = 0; change < 70; change++) {
      startBroker(change);
      disk.faults().failAt(disk.faults().changes() + change);
      client().move(TOPIC, "/b");
      broker.advanceMs(MAX_BACKOFF_MS);
      disk.faults().failAt(-1);
      String when = "failure of change " + change;
      assertServes(when);
      broker = broker.killedAndStarted();
      assertThat(client().latest(TOPIC)).as(when).isEqualTo(RECORDS + 1);
    }
  }

  private void assertServes(String when) throws IOException {
    assertThat(client().latest(TOPIC)).as(when).isEqualTo(RECORDS);
    assertThat(client().produce(TOPIC, 1)).as(when).isEqualTo(Errors.NONE);
    assertThat(client().latest(TOPIC)).as(when).isEqualTo(RECORDS + 1);
    assertThat(client().earliest(TOPIC)).as(when).isZero();
    assertThat(client().fetchError(TOPIC)).as(when).isEqualTo(Errors.NONE);
  }
}
