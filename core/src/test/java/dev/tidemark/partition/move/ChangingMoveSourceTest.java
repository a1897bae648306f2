package dev.tidemark.partition.move;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.log.Batches;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.LogRead;
import dev.tidemark.log.epoch.EpochStart;
import dev.tidemark.node.SimBroker;
import dev.tidemark.node.SimClient;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A log directory move ends with the source's final content, even if the source changes during the
 * move.
 */
class ChangingMoveSourceTest {
  private static final String TOPIC = "moving";
  private static final int RECORDS = 12;

  private VirtualDisk disk;
  private VirtualClock clock;
  private SimBroker broker;
  private SimClient client;

  private void startBroker() throws Exception {
    disk = new VirtualDisk(1);
    clock = new VirtualClock(1_000_000);
    broker = SimBroker.formatted(disk, clock, List.of("a", "b"));
    client = new SimClient(broker, clock);
    client.create(TOPIC, "internal.segment.bytes", "300");
    assertThat(client.move(TOPIC, "/a")).isEqualTo(Errors.NONE);
  }

  private PartitionLog log() {
    return broker.leader(TOPIC).log();
  }

  private void append(String value, int batches) throws Exception {
    for (int i = 0; i < batches; i++) {
      log()
          .append(
              Batches.plain(clock.wallMs(), value),
              broker.leader(TOPIC).leaderEpoch(),
              AppendOrigin.CLIENT);
    }
  }

  private List<ByteBuffer> batches() throws Exception {
    List<ByteBuffer> all = new ArrayList<>();
    for (long next = log().logStartOffset(); next < log().logEndOffset(); ) {
      LogRead read = log().read(next, 1, true, Long.MAX_VALUE);
      all.add(read.copyAndRelease(Integer.MAX_VALUE));
      next = read.nextOffset();
    }
    return all;
  }

  /**
   * Runs this many events of a move. Returns false if the partition has already paused to finish
   * the move.
   */
  private boolean moveFor(int events) {
    var source = broker.leader(TOPIC);
    client.startMove(TOPIC, "/b");
    for (int i = 0; i < events; i++) {
      boolean _ = broker.runNext();
    }
    return !source.isStopped();
  }

  private void finishMove() {
    broker.advanceMs(1);
    assertThat(log().dir().path()).startsWith("/b/");
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 5, 9})
  void recordsThatTheSourceTruncatesAtAnyMomentDoNotComeBack(int regrown) throws Exception {
    int events = 0;
    for (; ; events++) {
      startBroker();
      append("old", RECORDS);
      if (!moveFor(events)) {
        break;
      }
      log().truncation().truncateTo(RECORDS - 5);
      append("new", regrown);
      List<ByteBuffer> expected = batches();

      finishMove();

      assertThat(batches()).as("truncated after %d events", events).isEqualTo(expected);
    }
    assertThat(events).isGreaterThan(5);
  }

  @Test
  void aProducerWhoseRecordsWereDeletedIsStillKnown() throws Exception {
    startBroker();
    assertThat(client.produce(TOPIC, 0, Batches.of(7, 0, 0, clock.wallMs(), "once")))
        .isEqualTo(Errors.NONE);
    client.deleteRecordsBelow(TOPIC, 1);

    assertThat(client.move(TOPIC, "/b")).isEqualTo(Errors.NONE);
    finishMove();

    var retry = client.send(TOPIC, Batches.of(7, 0, 0, clock.wallMs(), "once"));
    assertThat(SimClient.acknowledged(retry).baseOffset()).isZero();
    broker = broker.afterPowerLoss(1);
    assertThat(log().producers().contains(7)).isTrue();
  }

  @Test
  void epochsBelowTheLogStartAreStillKnown() throws Exception {
    startBroker();
    append("a", 2);
    EpochStart first = log().epochs().epochStarts().get(0);
    broker = broker.killedAndStarted();
    client = new SimClient(broker, clock);
    assertThat(client.produce(TOPIC, 3)).isEqualTo(Errors.NONE);
    client.deleteRecordsBelow(TOPIC, 4);
    assertThat(log().epochs().trueEndOffsetForEpoch(first.epoch()).endOffsetExclusive())
        .isEqualTo(2);

    assertThat(client.move(TOPIC, "/b")).isEqualTo(Errors.NONE);
    finishMove();

    assertThat(log().epochs().trueEndOffsetForEpoch(first.epoch()).endOffsetExclusive())
        .isEqualTo(2);
  }

  /** The CRC does not cover the leader epoch, and the scrubber would repair only the source. */
  @Test
  void aBatchWithADamagedLeaderEpochIsNotCopied() throws Exception {
    startBroker();
    append("a", 2);
    disk.rot("/a/" + TOPIC + "-0/00000000000000000000.log", 14);

    assertThat(client.move(TOPIC, "/b")).isEqualTo(Errors.NONE);

    assertThat(log().dir().path()).startsWith("/a/");
  }
}
