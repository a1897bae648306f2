package dev.tidemark.maintenance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.env.Directory;
import dev.tidemark.log.Batches;
import dev.tidemark.node.SimBroker;
import dev.tidemark.node.SimClient;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compaction on a complete broker. */
class LogCleanerTest {
  private static final String[] COMPACT = {
    "cleanup.policy", "compact", "internal.segment.bytes", "2000"
  };
  private static final long SOON_MS = 40_000;

  private final VirtualDisk disk = new VirtualDisk(1);
  private final VirtualClock clock = new VirtualClock(1_000_000);
  private SimBroker broker;

  @BeforeEach
  void start() throws IOException {
    broker = SimBroker.formatted(disk, clock);
  }

  private SimClient client() {
    return new SimClient(broker, clock);
  }

  /** Writes the same ten keys in each round. */
  private void write(String topic, int rounds) {
    for (int i = 0; i < rounds; i++) {
      assertThat(client().produce(topic, 10)).isEqualTo(Errors.NONE);
    }
  }

  private long size(String topic) {
    return client().logDirs((short) 4).get("/data").topics().stream()
        .filter(one -> one.name().equals(topic))
        .findFirst()
        .get()
        .partitions()
        .get(0)
        .partitionSize();
  }

  private Directory logDir() {
    return disk.root().directory("data");
  }

  @Test
  void cleanerConfigsApplyAtOnceAndAfterARestart() throws Exception {
    assertThat(client().alterBrokers("log.cleaner.backoff.ms", "3600000")).isEqualTo(Errors.NONE);
    client().create("compacted", COMPACT);
    write("compacted", 50);
    long full = size("compacted");
    broker.advanceMs(20 * SOON_MS);
    assertThat(size("compacted")).as("it does not look again for an hour").isEqualTo(full);
    broker = broker.killedAndStarted();
    broker.advanceMs(20 * SOON_MS);
    assertThat(size("compacted")).as("nor after a restart").isEqualTo(full);

    assertThat(client().alterBrokers("log.cleaner.backoff.ms", "1000")).isEqualTo(Errors.NONE);
    broker.advanceMs(5_000);
    assertThat(size("compacted")).isLessThan(full / 5);
  }

  @Test
  void aCompactedTopicStaysSmallAndKeepsItsProgressAcrossARestart() throws Exception {
    client().create("compacted", COMPACT);
    client().create("kept", "internal.segment.bytes", "2000");
    write("compacted", 50);
    write("kept", 50);
    broker.advanceMs(SOON_MS);
    long before = size("kept");
    assertThat(size("compacted")).isLessThan(before / 5);
    assertThat(client().latest("compacted")).isEqualTo(500);
    assertThat(client().earliest("compacted")).isZero();
    assertThat(client().fetchError("compacted")).isEqualTo(Errors.NONE);
    String offsets =
        new String(logDir().readAll("cleaner-offset-checkpoint"), StandardCharsets.UTF_8);
    assertThat(offsets).matches("0\n1\ncompacted 0 4\\d\\d\n");

    broker = broker.killedAndStarted();
    long changes = disk.faults().changes();
    broker.advanceMs(SOON_MS);
    assertThat(new String(logDir().readAll("cleaner-offset-checkpoint"), StandardCharsets.UTF_8))
        .isEqualTo(offsets);
    assertThat(disk.faults().changes()).isEqualTo(changes);
    write("compacted", 50);
    broker.advanceMs(SOON_MS);
    assertThat(size("compacted")).isLessThan(before / 5);
  }

  @Test
  void onlyTheUncleanableLogIsSkippedAndItIsRetried() throws Exception {
    client().create("bad", COMPACT);
    client().create("good", COMPACT);
    write("bad", 20);
    write("good", 20);
    long full = size("good");
    disk.rot("data/bad-0/00000000000000000000.log", 100);
    broker.advanceMs(SOON_MS);
    assertThat(size("good")).isLessThan(full / 2);
    assertThat(size("bad")).isEqualTo(full);
    assertThat(client().produce("bad", 1)).isEqualTo(Errors.NONE);
    assertThat(logDir().directory("bad-0").list()).noneMatch(name -> name.endsWith(".cleaned"));

    disk.rot("data/bad-0/00000000000000000000.log", 100); // flips the bits back
    broker.advanceMs(120_000);
    assertThat(size("bad")).isLessThan(full / 2);
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 5, 8, 11, 14})
  void aLogIsReopenedIfAnExceptionInterruptsTheSwapOfItsSegments(int fileOperation) {
    client().create("compacted", COMPACT);
    write("compacted", 50);
    long full = size("compacted");
    int[] left = {fileOperation};
    disk.faults()
        .failWhere(path -> {
          if (isSwapping() && left[0]-- == 0) {
            throw new IllegalStateException("a bug");
          }
          return false;
        });

    int epoch = client().leaderEpoch("compacted");
    broker.advanceMs(2 * SOON_MS);

    assertThat(left[0]).isNegative();
    assertThat(client().leaderEpoch("compacted")).as("after reopening").isEqualTo(epoch + 1);
    assertThat(client().fetchError("compacted")).isEqualTo(Errors.NONE);
    assertThat(client().latest("compacted")).isEqualTo(500);
    broker.advanceMs(5 * SOON_MS); // the cleaner skips the log for a minute
    assertThat(size("compacted")).isLessThan(full / 5);
    assertThat(client().produce("compacted", 1)).isEqualTo(Errors.NONE);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 5, 11})
  void aLogIsReopenedIfARenameOfCompactionFailsOnce(int fileOperation) {
    client().create("compacted", COMPACT);
    write("compacted", 50);
    int[] left = {fileOperation};
    disk.faults().failWhere(path -> isSwapping() && left[0]-- == 0);

    int epoch = client().leaderEpoch("compacted");
    broker.advanceMs(SOON_MS);

    assertThat(left[0]).isNegative();
    assertThat(client().leaderEpoch("compacted")).as("after reopening").isEqualTo(epoch + 1);
    assertThat(client().fetchError("compacted")).isEqualTo(Errors.NONE);
    assertThat(client().produce("compacted", 1)).isEqualTo(Errors.NONE);
  }

  private static boolean isSwapping() {
    return StackWalker.getInstance()
        .walk(frames -> frames.anyMatch(frame -> frame.getMethodName().equals("swapFiles")));
  }

  @Test
  void idleLogsAreNotChecked() {
    client().create("compacted", 50, COMPACT);
    for (int partition = 0; partition < 50; partition++) {
      for (int i = 0; i < 100; i++) {
        client().produce("compacted", partition, Batches.plain(clock.wallMs(), "v" + i % 10));
      }
    }
    broker.advanceMs(600_000);
    int open = disk.openFiles();
    long visits = broker.visits();
    broker.advanceMs(3_600_000);
    assertThat(broker.visits()).isEqualTo(visits);
    assertThat(disk.openFiles()).isEqualTo(open);
    long before = size("compacted");
    write("compacted", 50);
    broker.advanceMs(SOON_MS);
    assertThat(size("compacted")).isLessThan(2 * before);
  }

  @Test
  void anIdleLogIsCompactedOnceItsMinCompactionLagHasPassed() {
    int open = disk.openFiles();
    client().create("compacted", with("min.compaction.lag.ms", "3600000"));
    write("compacted", 50);
    long full = size("compacted");
    broker.advanceMs(3_000_000);
    assertThat(size("compacted")).isEqualTo(full);
    assertThat(disk.openFiles()).as("while it waits, with the journal").isEqualTo(open + 1);
    broker.advanceMs(700_000);
    assertThat(size("compacted")).isLessThan(full / 2);
  }

  @Test
  void anOverdueLogIsCompactedDespiteALowDirtyRatio() {
    client()
        .create(
            "compacted",
            with("max.compaction.lag.ms", "3600000", "min.cleanable.dirty.ratio", "0.9"));
    for (int i = 0; i < 300; i++) { // distinct keys, so nothing is removed
      client().produce("compacted", 0, Batches.plain(clock.wallMs(), "key" + i));
    }
    broker.advanceMs(SOON_MS);
    write("compacted", 5);
    long some = size("compacted");
    broker.advanceMs(3_000_000);
    assertThat(size("compacted")).isEqualTo(some);
    broker.advanceMs(700_000);
    assertThat(size("compacted")).isLessThan(some);
  }

  private static String[] with(String... configs) {
    String[] all = Arrays.copyOf(COMPACT, COMPACT.length + configs.length);
    System.arraycopy(configs, 0, all, COMPACT.length, configs.length);
    return all;
  }

  @Test
  void aRecreatedTopicStartsWithoutCompactionProgress() throws Exception {
    client().create("compacted", COMPACT);
    write("compacted", 50);
    broker.advanceMs(SOON_MS);
    long compacted = size("compacted");
    client().delete("compacted");
    client().create("compacted", COMPACT);
    write("compacted", 52);
    assertThat(size("compacted")).isGreaterThan(4 * compacted);

    broker = broker.killedAndStarted();
    write("compacted", 3);
    broker.advanceMs(SOON_MS);
    assertThat(size("compacted")).isLessThan(2 * compacted);
  }

  @Test
  void aCompactedTopicIsDeletedWithAllItsFiles() throws Exception {
    client().create("compacted", COMPACT);
    write("compacted", 30);
    client().delete("compacted");
    broker.advanceMs(SOON_MS);
    assertThat(logDir().list()).noneMatch(name -> name.startsWith("compacted"));
  }

  @Test
  void theCleanerRestartsAfterAnUnexpectedException() {
    client().create("compacted", COMPACT);
    write("compacted", 50);
    long full = size("compacted");
    // The cleaner then has to read the first timestamp from a file.
    assertThat(client().alterBrokers("log.cleaner.max.compaction.lag.ms", "3600000"))
        .isEqualTo(Errors.NONE);
    broker = broker.stoppedAndStarted();
    AtomicBoolean hasThrown = new AtomicBoolean();
    disk.faults()
        .failWhere(path -> {
          boolean isChoosing =
              StackWalker.getInstance()
                  .walk(frames -> frames.anyMatch(one -> one.getMethodName().equals("cleanNext")));
          if (isChoosing && !hasThrown.getAndSet(true)) {
            throw new IllegalStateException("injected");
          }
          return false;
        });

    assertThatThrownBy(() -> broker.advanceMs(SOON_MS)).hasStackTraceContaining("injected");
    broker.advanceMs(10 * SOON_MS);
    assertThat(size("compacted")).isLessThan(full / 5);
  }

  @Test
  void aDisabledCleanerCompactsNothing() throws Exception {
    VirtualDisk other = new VirtualDisk(2);
    broker = SimBroker.formatted(other, clock, Map.of("log.cleaner.enable", "false"));
    client().create("compacted", COMPACT);

    write("compacted", 50);
    long full = size("compacted");
    broker.advanceMs(5 * SOON_MS);
    assertThat(size("compacted")).isEqualTo(full);
  }

  @Test
  void anIdleLogIsCompactedAfterItsRecovery() {
    client().create("compacted", COMPACT);
    write("compacted", 50);
    long full = size("compacted");

    broker = broker.killedAndStarted();
    broker.advanceMs(10 * SOON_MS);

    assertThat(size("compacted")).isLessThan(full / 5);
  }
}
