package dev.tidemark.partition.move;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory;
import dev.tidemark.log.Batches;
import dev.tidemark.log.ProducerLimit;
import dev.tidemark.node.SimBroker;
import dev.tidemark.node.SimClient;
import dev.tidemark.virtual.DiskFaults.PowerLossError;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Moves of a partition from log directory b to c, interrupted after each of their steps. Directory
 * a holds the metadata log.
 */
class InterruptedMovesTest {
  private static final List<String> LOG_DIRS = List.of("a", "b", "c");
  private static final String TOPIC = "moving";
  private static final String PARTITION = TOPIC + "-0";
  private static final int RECORDS = 12;
  private static final long MAX_BACKOFF_MS = 31_000;
  private static final long UNTIL_DELETED_MS = 62_000;

  private VirtualDisk disk = new VirtualDisk(1);
  private VirtualClock clock = new VirtualClock(1_000_000);
  private SimBroker broker;

  private interface Action {
    void run() throws IOException;
  }

  private SimClient client() {
    return new SimClient(broker, clock);
  }

  private Directory logDir(String name) {
    return disk.root().directory(name);
  }

  private void startBroker(long seed, String... configs) throws IOException {
    disk = new VirtualDisk(seed);
    clock = new VirtualClock(1_000_000);
    broker = SimBroker.formatted(disk, clock, LOG_DIRS);
    assertThat(client().create(TOPIC, configs)).isEqualTo(Errors.NONE);
    if (!logDir("b").exists(PARTITION)) {
      assertThat(client().move(TOPIC, "/b")).isEqualTo(Errors.NONE);
    }
    assertThat(client().produce(TOPIC, RECORDS)).isEqualTo(Errors.NONE);
    broker.advanceMs(UNTIL_DELETED_MS);
    assertThat(logDir("b").exists(PARTITION)).isTrue();
  }

  /** Runs {@code what} after zero, one, two and more steps of a move, up to its end. */
  private void atEachStepOfAMove(Action what, Action then) throws IOException {
    atEachStepOfAMove(() -> {}, what, then);
  }

  private void atEachStepOfAMove(Action first, Action what, Action then) throws IOException {
    boolean ended = false;
    int steps = 0;
    for (; !ended; steps++) {
      startBroker(steps);
      first.run();
      client().startMove(TOPIC, "/c");
      for (int i = 0; i < steps && !ended; i++) {
        ended = !broker.runNext();
      }
      try {
        what.run();
        then.run();
      } catch (AssertionError e) {
        throw new AssertionError("after step " + steps + ": " + e.getMessage(), e);
      }
    }
    assertThat(steps).isGreaterThan(12);
  }

  /** A log that is resumed from its checkpoint does not read its topic id. */
  @Test
  void aMoveRemovesTheOldDirectoryAlthoughItsTopicIdWasDamaged() throws IOException {
    startBroker(1);
    broker.stop();
    logDir("b").directory(PARTITION).writeAtomically("partition.metadata", new byte[3]);
    broker = SimBroker.started(disk, clock, LOG_DIRS);

    assertThat(client().move(TOPIC, "/c")).isEqualTo(Errors.NONE);
    broker.advanceMs(UNTIL_DELETED_MS);

    assertThat(logDir("b").list()).noneMatch(name -> name.startsWith(PARTITION));
    assertServes();
  }

  @Test
  void aMoveSucceedsAlthoughTheOldTopicIdCannotBeRewritten() throws IOException {
    startBroker(1);
    broker.stop();
    logDir("b").directory(PARTITION).writeAtomically("partition.metadata", new byte[3]);
    broker = SimBroker.started(disk, clock, LOG_DIRS);
    disk.faults().failWhere(path -> path.contains("b/" + PARTITION) && isWithin("writeAtomically"));

    assertThat(client().move(TOPIC, "/c")).isEqualTo(Errors.NONE);
    broker.advanceMs(UNTIL_DELETED_MS);

    assertThat(currentLogDir()).isEqualTo("c");
    assertThat(client().produceErrorMessage(TOPIC)).isNull();
  }

  @Test
  void aMoveDoesNotBringBackEvictedProducers() throws IOException {
    startBroker(1);
    for (int producerId = 0; producerId < 100; producerId++) {
      client().produce(TOPIC, 0, Batches.of(producerId, 0, 0, clock.wallMs(), "v"));
    }
    new ProducerLimit().update(List.of(broker.leader(TOPIC).log()), 40, clock);
    int kept = broker.leader(TOPIC).log().producers().count();
    assertThat(kept).isLessThan(100);

    assertThat(client().move(TOPIC, "/c")).isEqualTo(Errors.NONE);

    assertThat(broker.leader(TOPIC).log().producers().count()).isEqualTo(kept);
  }

  private static boolean isWithin(String method) {
    return StackWalker.getInstance()
        .walk(frames -> frames.anyMatch(frame -> frame.getMethodName().equals(method)));
  }

  private String currentLogDir() throws IOException {
    return logDir("c").exists(PARTITION) ? "c" : "b";
  }

  private void startWithout(String lost) {
    List<String> left = new ArrayList<>(LOG_DIRS);
    left.remove(lost);
    disk.processKill();
    broker = SimBroker.started(disk, clock, left);
  }

  /** A start without the partition's log directory must not recreate the partition in another. */
  private void assertNeverRecreated() throws IOException {
    String home = currentLogDir();
    startWithout(home);
    assertThat(client().produceErrorMessage(TOPIC)).contains("mount that disk");
    for (String other : LOG_DIRS) {
      assertThat(logDir(other).exists(PARTITION)).as(other).isEqualTo(other.equals(home));
    }
    disk.processKill();
    broker = SimBroker.started(disk, clock, LOG_DIRS);
    assertServes();
  }

  /**
   * Without one log directory, the partition is either complete or offline. With all of them, it is
   * complete.
   */
  private void assertAllOrNothingWithout(String lost) {
    startWithout(lost);
    if (client().produceErrorMessage(TOPIC) == null) {
      assertThat(client().latest(TOPIC)).isEqualTo(RECORDS + 1);
      return;
    }
    disk.processKill();
    broker = SimBroker.started(disk, clock, LOG_DIRS);
    assertServes();
  }

  private void assertServes() {
    assertThat(client().latest(TOPIC)).isEqualTo(RECORDS);
    assertThat(client().earliest(TOPIC)).isZero();
    assertThat(client().fetchError(TOPIC)).isEqualTo(Errors.NONE);
  }

  @Test
  void aCancelledMoveLeavesNothingInTheMetadata() throws Exception {
    atEachStepOfAMove(
        () -> client().move(TOPIC, "/b"),
        () -> {
          broker.advanceMs(UNTIL_DELETED_MS);
          assertServes();
          assertThat(logDir("b").list()).noneMatch(name -> name.endsWith("-future"));
          assertThat(logDir("c").list()).noneMatch(name -> name.endsWith("-future"));
          assertNeverRecreated();
        });
  }

  @Test
  void aReplacedMoveLeavesOnlyTheNewOneInTheMetadata() throws Exception {
    atEachStepOfAMove(
        () -> client().move(TOPIC, "/a"),
        () -> {
          broker.advanceMs(UNTIL_DELETED_MS);
          assertServes();
          boolean inA = logDir("a").exists(PARTITION);
          if (inA) {
            assertThat(logDir("c").list()).noneMatch(name -> name.startsWith(TOPIC));
            startWithout("c");
            assertServes();
          } else {
            assertNeverRecreated();
          }
        });
  }

  @Test
  void aMoveThatIsCancelledAndRestartedEndsInItsTarget() throws Exception {
    atEachStepOfAMove(
        () -> {
          client().startMove(TOPIC, "/b");
          client().startMove(TOPIC, "/c");
          client().latest(TOPIC);
        },
        () -> {
          assertServes();
          assertThat(currentLogDir()).isEqualTo("c");
          assertNeverRecreated();
        });
  }

  @Test
  void aShutdownDuringAMoveDoesNotRecreateThePartition() throws Exception {
    for (String lost : List.of("b", "c")) {
      atEachStepOfAMove(() -> broker.stop(), () -> assertAllOrNothingWithout(lost));
    }
  }

  @Test
  void aPowerLossThatTearsTheSourcesTopicIdLeavesThePartitionOnline() throws Exception {
    boolean ended = false;
    for (int steps = 0; !ended; steps++) {
      disk = new VirtualDisk(steps);
      broker = SimBroker.formatted(disk, clock, LOG_DIRS);
      assertThat(client().create(TOPIC)).isEqualTo(Errors.NONE);
      assertThat(client().produce(TOPIC, RECORDS)).isEqualTo(Errors.NONE);
      String source = logDir("a").exists(PARTITION) ? "a" : currentLogDir();
      logDir(source).directory(PARTITION).syncFile("00000000000000000000.log");
      logDir(source).directory(PARTITION).sync();
      client().startMove(TOPIC, source.equals("c") ? "/b" : "/c");
      for (int i = 0; i < steps && !ended; i++) {
        ended = !broker.runNext();
      }
      disk.powerLoss(steps);
      if (logDir(source).exists(PARTITION)) {
        logDir(source).directory(PARTITION).writeAtomically("partition.metadata", new byte[0]);
      }

      broker = SimBroker.started(disk, clock, LOG_DIRS);

      assertThat(client().produceErrorMessage(TOPIC)).as("after step %d", steps).isNull();
    }
  }

  @Test
  void aKillDuringAMoveDoesNotRecreateThePartition() throws Exception {
    for (String lost : List.of("b", "c")) {
      atEachStepOfAMove(() -> disk.processKill(), () -> assertAllOrNothingWithout(lost));
    }
  }

  @Test
  void aPartitionFoundInItsSourceAfterARestartStaysAssignedThere() throws Exception {
    atEachStepOfAMove(
        () -> disk.processKill(),
        () -> {
          broker = SimBroker.started(disk, clock, LOG_DIRS);
          assertServes();
          broker.advanceMs(UNTIL_DELETED_MS);
          assertThat(logDir("c").list()).noneMatch(name -> name.endsWith("-future"));
          assertNeverRecreated();
        });
  }

  @Test
  void aFailureAtAnyChangeOfAMoveDoesNotRecreateThePartition() throws Exception {
    for (int change = 0; change < 70; change++) {
      startBroker(change);
      disk.faults().failAt(disk.faults().changes() + change);
      client().move(TOPIC, "/c");
      broker.advanceMs(MAX_BACKOFF_MS);
      disk.faults().failAt(-1);
      try {
        assertServes();
        assertNeverRecreated();
      } catch (AssertionError e) {
        throw new AssertionError("failure of change " + change + ": " + e.getMessage(), e);
      }
    }
  }

  @Test
  void aPowerLossAtAnyChangeOfAMoveDoesNotRecreateThePartition() throws Exception {
    for (String lost : List.of("b", "c")) {
      int crashes = 0;
      for (int change = 0; crashes == change; change++) {
        startBroker(change, "flush.messages", "1");
        disk.faults().powerOffAt(disk.faults().changes() + change);
        try {
          client().move(TOPIC, "/c");
        } catch (PowerLossError e) {
          crashes++;
        }
        disk.faults().powerOffAt(-1);
        disk.powerLoss(change);
        try {
          assertAllOrNothingWithout(lost);
        } catch (AssertionError e) {
          throw new AssertionError("power off at change " + change + ": " + e.getMessage(), e);
        }
      }
      assertThat(crashes).isGreaterThan(20);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void deletedRecordsStayDeletedAfterAKillOrShutdownAtAnyStep(boolean isClean) throws Exception {
    atEachStepOfAMove(
        () -> {
          // The copy starts with a whole batch, so its files do not show the log start offset.
          client().produce(TOPIC, 0, Batches.plain(clock.wallMs(), "deleted", "kept"));
          client().deleteRecordsBelow(TOPIC, RECORDS + 1);
        },
        () -> {
          if (isClean) {
            broker.stop();
          }
          disk.processKill();
        },
        () -> {
          broker = SimBroker.started(disk, clock, LOG_DIRS);
          assertThat(client().earliest(TOPIC)).isEqualTo(RECORDS + 1);
          broker = broker.killedAndStarted();
          assertThat(client().earliest(TOPIC)).isEqualTo(RECORDS + 1);
        });
  }

  @Test
  void aSourceThatIsEmptiedDuringItsMoveStillMoves() throws Exception {
    atEachStepOfAMove(
        () -> {
          client().alter(TOPIC, "flush.messages", SimClient.UNSYNCED); // or the record outlasts it
          client().startProduce(TOPIC);
          client().startDeletingRecords(TOPIC);
          client().latest(TOPIC);
        },
        () -> {
          assertThat(currentLogDir()).isEqualTo("c");
          long end = client().latest(TOPIC);
          assertThat(end).isGreaterThanOrEqualTo(RECORDS);
          assertThat(client().earliest(TOPIC)).isIn(0L, end);
          assertThat(client().produce(TOPIC, 1)).isEqualTo(Errors.NONE);
          assertThat(client().latest(TOPIC)).isEqualTo(end + 1);
          broker = broker.killedAndStarted();
          assertThat(client().latest(TOPIC)).isEqualTo(end + 1);
        });
  }

  @Test
  void aTopicThatIsDeletedDuringAMoveLeavesNoDirectory() throws Exception {
    atEachStepOfAMove(
        () -> client().delete(TOPIC),
        () -> {
          broker.advanceMs(UNTIL_DELETED_MS);
          for (String name : LOG_DIRS) {
            assertThat(logDir(name).list()).as(name).noneMatch(one -> one.startsWith(TOPIC));
          }
          assertThat(disk.openFiles()).isLessThan(12);
          assertThat(client().create(TOPIC, 6)).isEqualTo(Errors.NONE);
          assertThat(client().produce(TOPIC, 1)).isEqualTo(Errors.NONE);
          assertThat(client().latest(TOPIC)).isEqualTo(1);
        });
  }

  @Test
  void aTopicRecreatedDuringAMoveIsNotConfusedWithTheOldOne() throws Exception {
    atEachStepOfAMove(
        () -> {
          client().startDeletion(TOPIC);
          client().create(TOPIC, 6);
        },
        () -> {
          broker.advanceMs(MAX_BACKOFF_MS);
          for (int i = 0; i < 6; i++) {
            assertThat(client().produce(TOPIC, i, Batches.plain(clock.wallMs(), "new")))
                .isEqualTo(Errors.NONE);
          }
          broker.advanceMs(UNTIL_DELETED_MS);
          broker = broker.killedAndStarted();
          for (int i = 0; i < 6; i++) {
            assertThat(client().offset(TOPIC, i, ListOffsetsRequest.LATEST_TIMESTAMP).offset())
                .isEqualTo(1);
          }
          for (String name : LOG_DIRS) {
            assertThat(logDir(name).list())
                .as(name)
                .noneMatch(one -> one.startsWith(TOPIC) && !one.matches(TOPIC + "-\\d"));
          }
        });
  }

  @Test
  void aPartitionMovesBackAndForthRepeatedly() throws Exception {
    startBroker(1);
    for (int i = 0; i < 3; i++) {
      for (String to : List.of("c", "b")) {
        assertThat(client().move(TOPIC, "/" + to)).isEqualTo(Errors.NONE);
        assertServes();
        for (String name : LOG_DIRS) {
          assertThat(logDir(name).exists(PARTITION)).as(name).isEqualTo(name.equals(to));
        }
      }
    }
    client().delete(TOPIC);
    broker.advanceMs(UNTIL_DELETED_MS);
    for (String name : LOG_DIRS) {
      assertThat(logDir(name).list()).as(name).noneMatch(one -> one.startsWith(TOPIC));
    }
  }

  @Test
  void afterAKillDuringAMoveAnUnreadableTopicIdDoesNotHideThePartition() throws Exception {
    atEachStepOfAMove(
        () -> disk.processKill(),
        () -> {
          logDir(currentLogDir()).directory(PARTITION).delete("partition.metadata");
          broker = SimBroker.started(disk, clock, LOG_DIRS);
          assertServes();
        });
  }
}
