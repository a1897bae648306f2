package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.segment.Segment;
import dev.tidemark.protocol.batch.BatchHeader;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Any work on idle logs closes their files afterwards, and keeps few of them open at once. */
class ActiveLogsTest {
  private static final int LOGS = 20;
  private static final int MAX_OPEN = 4;
  private static final int FILES_OF_A_LOG = 9;
  private static final int RECORDS = 3;
  private static final long WEEK_MS = 7 * 86_400_000L;

  private final VirtualDisk disk = new VirtualDisk(1);
  private final VirtualClock clock = new VirtualClock(1_700_000_000_000L);
  private final ActiveLogs active = new ActiveLogs(MAX_OPEN);
  private final List<PartitionLog> logs = new ArrayList<>();
  private final LogConfig settings =
      LogConfig.defaults().withSegmentBytes(100).withIndexIntervalBytes(0);

  private interface Work {
    void run(PartitionLog log) throws Exception;
  }

  /** Opens logs of three segments each after a clean shutdown, without a checkpoint entry. */
  @BeforeEach
  void open() throws Exception {
    for (int i = 0; i < LOGS; i++) {
      LogId id = new LogId("many", i, new Uuid(5, 6));
      try (PartitionLog before = open(id, LogOpenOptions.unknown())) {
        for (int record = 0; record < RECORDS; record++) {
          before.append(Batches.plain(clock.wallMs(), "v"), 1, AppendOrigin.CLIENT);
        }
      }
      logs.add(open(id, new LogOpenOptions(true, RECORDS, 0)));
    }
    logs.forEach(active::add);
    runPeriodicWork();
  }

  private PartitionLog open(LogId id, LogOpenOptions opening) throws Exception {
    return PartitionLog.open(id, disk.root().directory(id.dirName()), settings, opening, clock);
  }

  /** Runs several rounds of periodic work. */
  private void runPeriodicWork() {
    for (int round = 0; round < 3; round++) {
      for (PartitionLog log : logs) {
        boolean _ = log.files().takeChanged();
        List<String> deleted = log.files().takeFilesToDelete();
        assertThat(deleted).allMatch(name -> name.endsWith(FileNames.DELETED));
      }
      active.closeIdle();
      active.deactivateIdle();
    }
    assertThat(disk.openFiles()).as("files open when all rest").isZero();
    assertThat(active.openCount()).isZero();
  }

  private void doWithEach(Work work) throws Exception {
    for (PartitionLog log : logs) {
      work.run(log);
      assertThat(disk.openFiles()).isLessThanOrEqualTo(MAX_OPEN * FILES_OF_A_LOG);
      assertThat(active.openCount()).isLessThanOrEqualTo(MAX_OPEN);
    }
    runPeriodicWork();
  }

  @Test
  void aSmallIdleSegmentDecidesNotToRollWithoutLoadingItsIndexes() throws Exception {
    Directory dir = disk.root().directory("small-0");
    dir.create();
    Segment segment = new Segment(dir, 0, 0, clock.wallMs());
    ByteBuffer batch = Batches.plain(clock.wallMs(), "v");
    segment.create();
    segment.write(batch.duplicate());
    segment.onAppended(new BatchHeader().wrap(batch, batch.position()), 4096);
    segment.close();

    assertThat(segment.mustRoll(100, 1, 0, LogConfig.defaults())).isFalse();
    assertThat(segment.hasOpenFiles()).isFalse();
  }

  @Test
  void filesThatRetentionOpenedAreClosed() throws Exception {
    clock.advanceMs(2 * WEEK_MS);
    doWithEach(log -> assertThat(log.retention().deleteOldSegments(RECORDS)).isEqualTo(RECORDS));
  }

  @Test
  void filesThatASyncOpenedAreClosed() throws Exception {
    clock.advanceMs(2 * WEEK_MS);
    doWithEach(log -> assertThat(log.retention().deleteOldSegments(RECORDS)).isEqualTo(RECORDS));
    doWithEach(each -> each.syncs().flushAndWait());
  }

  @Test
  void filesThatTheCleanerOpenedAreClosed() throws Exception {
    LogConfig compacted =
        settings.withCompact(true).withMinCompactionLagMs(1).withMaxCompactionLagMs(2);
    clock.advanceMs(1000);
    logs.forEach(log -> log.updateConfig(compacted));
    runPeriodicWork();
    doWithEach(log -> assertThat(log.compaction().dirtySection(RECORDS)).isNotNull());
  }

  @Test
  void filesOpenedToComputeTheRetentionDeadlineAreClosed() throws Exception {
    doWithEach(log -> assertThat(log.read(0, 1, true, RECORDS).isEmpty()).isFalse());
    doWithEach(log -> assertThat(log.activity().nextDueMs(true)).isBetween(0L, Long.MAX_VALUE - 1));
  }

  @Test
  void aLogThatIsUsedRepeatedlyCountsOnce() throws Exception {
    for (int round = 0; round < 10; round++) {
      logs.get(0).updateConfig(settings);
      active.closeIdle();
      assertThat(active.openCount()).isLessThanOrEqualTo(1);
    }
  }
}
