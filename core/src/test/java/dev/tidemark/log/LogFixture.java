package dev.tidemark.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.log.common.AppendRejectedException;
import dev.tidemark.log.common.AppendResult;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.common.LogId;
import dev.tidemark.virtual.VirtualClock;
import dev.tidemark.virtual.VirtualDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.Uuid;

/** A log on a virtual disk, with the operations that tests share. */
final class LogFixture {
  static final LogId ID = new LogId("orders", 0, new Uuid(5, 6));

  final VirtualDisk disk = new VirtualDisk(1);
  final VirtualClock clock = new VirtualClock(1_700_000_000_000L);
  LogConfig settings = LogConfig.defaults();

  Directory dir() {
    return disk.root().directory(ID.dirName());
  }

  PartitionLog open() throws IOException {
    return open(LogOpenOptions.unknown());
  }

  PartitionLog open(LogOpenOptions opening) throws IOException {
    return PartitionLog.open(ID, dir(), settings, opening, clock);
  }

  PartitionLog openAfterKill(long recoveryPoint) throws IOException {
    disk.processKill();
    return open(new LogOpenOptions(false, recoveryPoint, 0));
  }

  PartitionLog openAfterCleanShutdown(PartitionLog log) throws IOException {
    log.close(true);
    disk.processKill();
    return open(new LogOpenOptions(true, log.logEndOffset(), log.logStartOffset()));
  }

  /**
   * Resumes the log with an end offset inside a gap, as in the checkpoint of an earlier release.
   */
  static PartitionLog resumeWithEndOffset(PartitionLog log, long endOffset) throws IOException {
    log.close();
    LogState closed = log.state();
    LogSummary summary = LogSummary.of(closed);
    ByteBuffer stored = ByteBuffer.allocate(summary.sizeInBytes());
    summary.write(stored);
    stored.flip().putLong(3 * Long.BYTES, endOffset);
    return PartitionLog.resume(
        log.id(), closed.dir.dir, log.config(), LogSummary.read(stored), true, closed.clock);
  }

  AppendResult append(PartitionLog log, int epoch, String... values)
      throws AppendRejectedException, IOException {
    return log.append(Batches.plain(clock.wallMs(), values), epoch, AppendOrigin.CLIENT);
  }

  /** A batch as a leader sends it. */
  ByteBuffer replicated(long baseOffset, int epoch, String... values) {
    ByteBuffer batch = Batches.plain(clock.wallMs(), values);
    return batch.putLong(0, baseOffset).putInt(12, epoch);
  }

  /** Rolls the log and compacts it completely. */
  void compact(PartitionLog log) throws IOException {
    log.rolls().roll();
    log.syncs().flushAndWait();
    assertThat(Passes.decide(log, log.logEndOffset())).isTrue();
    Passes.run(log, Passes.BOUNDS);
  }

  /** The base offsets of all readable batches. */
  static List<Long> bases(PartitionLog log) throws Exception {
    return StoredBatch.read(log, log.logStartOffset(), 1 << 20).stream()
        .map(StoredBatch::baseOffset)
        .toList();
  }

  void overwrite(String name, int position, byte... bytes) throws IOException {
    try (LogFile file = dir().open(name, OpenMode.READ_WRITE)) {
      file.write(ByteBuffer.wrap(bytes), position);
    }
  }

  void truncateFile(String name, long size) throws IOException {
    try (LogFile file = dir().open(name, OpenMode.READ_WRITE)) {
      file.truncate(size);
    }
  }
}
