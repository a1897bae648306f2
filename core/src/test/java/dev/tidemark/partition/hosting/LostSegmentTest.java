package dev.tidemark.partition.hosting;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.Batches;
import dev.tidemark.node.SimBroker;
import dev.tidemark.node.SimClient;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A standalone node that has lost a segment does not serve a log with a hole, and loses no further
 * records.
 */
class LostSegmentTest {
  private static final String TOPIC = "events";
  private static final int RECORDS = 6;
  private static final List<String> LOG_DIRS = List.of("a");

  enum Stop {
    CLEAN,
    KILL,
    POWER_LOSS
  }

  enum Harm {
    REMOVE_ALL_FILES,
    REMOVE_LAST_BATCH
  }

  private final VirtualDisk disk = new VirtualDisk(1);
  private final VirtualClock clock = new VirtualClock(1_000_000);
  private SimBroker broker;

  private SimClient client() {
    return new SimClient(broker, clock);
  }

  private Directory partition() {
    return disk.root().directory("a").directory(TOPIC + "-0");
  }

  /** Three segments of two batches, at offsets 0, 2 and 4. */
  private void write(String policy) throws IOException {
    broker = SimBroker.formatted(disk, clock, LOG_DIRS);
    broker.advanceMs(60_000); // the first checkpoint records the boot id
    client()
        .create(
            TOPIC,
            "cleanup.policy",
            policy,
            "flush.messages",
            "1",
            "internal.segment.bytes",
            "150");
    for (int i = 0; i < RECORDS; i++) {
      assertThat(client().produce(TOPIC, 0, Batches.plain(clock.wallMs(), "" + i)))
          .isEqualTo(Errors.NONE);
    }
    assertThat(segments()).hasSize(3);
  }

  private Map<String, byte[]> segments() throws IOException {
    Map<String, byte[]> all = new TreeMap<>();
    for (String name : partition().list()) {
      if (name.endsWith(".log")) {
        all.put(name, partition().readAll(name));
      }
    }
    return all;
  }

  private void harm(Harm harm, int baseOffset) throws IOException {
    String prefix = "%020d.".formatted(baseOffset);
    if (harm == Harm.REMOVE_LAST_BATCH) {
      try (LogFile file = partition().open(prefix + "log", Directory.OpenMode.READ_WRITE)) {
        file.truncate(file.size() / 2);
        file.sync();
      }
    } else {
      delete(prefix);
    }
  }

  private void delete(String namePart) throws IOException {
    for (String name : partition().list()) {
      if (name.contains(namePart)) {
        partition().delete(name);
      }
    }
    partition().sync();
  }

  private void restart(Stop stop) {
    broker =
        switch (stop) {
          case CLEAN -> broker.stoppedAndStarted();
          case KILL -> broker.killedAndStarted();
          case POWER_LOSS -> broker.afterPowerLoss(1);
        };
  }

  private boolean isServedFrom(long offset) {
    try {
      var _ = broker.leader(TOPIC).log().read(offset, 1, true, RECORDS).copyAndRelease(1);
      return true;
    } catch (Exception e) {
      return false;
    }
  }

  private void assertOffline() {
    broker.advanceMs(5_000);
    assertThat(client().fetchError(TOPIC)).isEqualTo(Errors.KAFKA_STORAGE_ERROR);
  }

  static List<Arguments> losses() {
    List<Arguments> all = new ArrayList<>();
    for (String policy : List.of("delete", "compact")) {
      for (Stop stop : Stop.values()) {
        for (int baseOffset = 0; baseOffset < RECORDS; baseOffset += 2) {
          all.add(Arguments.of(policy, stop, Harm.REMOVE_ALL_FILES, baseOffset));
          if (baseOffset < 4) {
            all.add(Arguments.of(policy, stop, Harm.REMOVE_LAST_BATCH, baseOffset));
          }
        }
      }
    }
    return all;
  }

  @ParameterizedTest
  @MethodSource("losses")
  void thePartitionStaysOfflineUntilTheFileIsRestored(
      String policy, Stop stop, Harm harm, int baseOffset) throws Exception {
    write(policy);
    if (stop == Stop.POWER_LOSS && harm == Harm.REMOVE_LAST_BATCH) {
      restart(Stop.CLEAN); // above the checkpoint's recovery point, a power loss can do the same
    }
    Map<String, byte[]> whole = segments();
    harm(harm, baseOffset);
    Map<String, byte[]> left = segments();

    restart(stop);
    assertThat(isServedFrom(baseOffset + 1)).isFalse();
    assertOffline();
    for (Stop again : Stop.values()) {
      restart(again);
      assertOffline();
    }
    assertThat(segments()).containsExactlyEntriesOf(left);

    String name = "%020d.log".formatted(baseOffset);
    partition().writeAtomically(name, whole.get(name));
    restart(Stop.CLEAN);
    assertThat(client().earliest(TOPIC)).isZero();
    assertThat(client().latest(TOPIC)).isEqualTo(RECORDS);
    assertThat(isServedFrom(baseOffset + 1)).isTrue();
  }

  @ParameterizedTest
  @EnumSource
  void aLossWhileTheBrokerRunsIsFoundByTheNextRead(Harm harm) throws Exception {
    write("delete");
    if (harm == Harm.REMOVE_ALL_FILES) {
      broker.advanceMs(600_000); // an open file would still be readable
    }
    harm(harm, 2);
    Map<String, byte[]> left = segments();

    assertThat(isServedFrom(3)).isFalse();

    assertOffline();
    assertThat(segments()).containsExactlyEntriesOf(left);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 2})
  void aLogOfAnEarlierReleaseIsCheckedByItsCheckpoint(int baseOffset) throws Exception {
    write("compact");
    restart(Stop.CLEAN);
    delete("tidemark-segment-");
    harm(Harm.REMOVE_ALL_FILES, baseOffset);

    restart(Stop.CLEAN);

    assertThat(isServedFrom(baseOffset)).isFalse();
    assertOffline();
  }

  @Test
  void removingTheSegmentsBelowTheLossGivesUpOnlyThoseRecords() throws Exception {
    write("delete");
    harm(Harm.REMOVE_ALL_FILES, 2);
    restart(Stop.KILL);
    assertOffline();

    delete("%020d".formatted(0));
    delete("%020d".formatted(2));
    restart(Stop.CLEAN);

    assertThat(client().earliest(TOPIC)).isEqualTo(4);
    assertThat(client().latest(TOPIC)).isEqualTo(RECORDS);
  }
}
