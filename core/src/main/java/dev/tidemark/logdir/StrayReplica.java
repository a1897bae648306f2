package dev.tidemark.logdir;

import dev.tidemark.env.Directory;
import dev.tidemark.env.Directory.OpenMode;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.TailCopy;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.epoch.EpochEnd;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.segment.BatchScanner;
import dev.tidemark.log.segment.OffsetIndex;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.apache.kafka.common.Uuid;

/** A stray directory whose topic id is known. Its log is never opened. All methods block. */
public record StrayReplica(LogDirectory logDir, String name, LogId id) {
  public static List<StrayReplica> listIn(LogDirectory logDir) throws IOException {
    List<StrayReplica> strays = new ArrayList<>();
    for (LostTailDirectory left : LostTailDirectory.leftBehindIn(logDir.directory())) {
      Uuid topicId =
          left.name().endsWith(LogDirectory.STRAY_SUFFIX) ? logDir.topicIdIn(left.name()) : null;
      if (topicId != null) {
        LogId id = new LogId(left.topic(), left.partition(), topicId);
        strays.add(new StrayReplica(logDir, left.name(), id));
      }
    }
    return strays;
  }

  public String path() {
    return logDir.directory().path() + "/" + name;
  }

  /**
   * The leader epoch and end offset of the last whole batch; undefined if there is none. Throws if
   * damage may hide later batches.
   */
  public EpochEnd readEnd() throws IOException {
    Directory dir = logDir.directory().directory(name);
    List<Long> newestFirst =
        dir.list().stream()
            .map(file -> FileNames.offsetIn(file, FileNames.LOG))
            .filter(baseOffset -> baseOffset >= 0)
            .sorted(Comparator.reverseOrder())
            .toList();
    for (long baseOffset : newestFirst) {
      EpochEnd end = readEnd(dir, baseOffset);
      if (end.endOffsetExclusive() >= 0) {
        return end;
      }
    }
    return EpochEnd.UNDEFINED;
  }

  private static EpochEnd readEnd(Directory dir, long baseOffset) throws IOException {
    String segment = FileNames.of(baseOffset, FileNames.LOG);
    long size = dir.size(segment);
    try (LogFile file = dir.open(segment, OpenMode.READ)) {
      // The index spares reading the whole segment, but may be stale after a crash.
      long indexed = lastIndexedPosition(dir, baseOffset, size);
      BatchScanner first = new BatchScanner(file, indexed, size, BatchScanner.SHORT_SCAN_BYTES);
      long start = first.next() && first.crcMatches() ? indexed : 0;
      BatchScanner batches = new BatchScanner(file, start, size, BatchScanner.LONG_SCAN_BYTES);
      EpochEnd end = EpochEnd.UNDEFINED;
      while (batches.next()) {
        end = new EpochEnd(batches.header().leaderEpoch(), batches.header().lastOffset() + 1);
      }
      if (batches.fault() != null && !batches.isTorn()) {
        throw new IOException(segment + " " + batches.fault());
      }
      return end;
    }
  }

  private static long lastIndexedPosition(Directory dir, long baseOffset, long size)
      throws IOException {
    String index = FileNames.of(baseOffset, FileNames.OFFSET_INDEX);
    ByteBuffer entries = ByteBuffer.wrap(dir.exists(index) ? dir.readAll(index) : new byte[0]);
    long last = 0;
    while (entries.remaining() >= OffsetIndex.ENTRY_BYTES) {
      int position = (int) entries.getLong(); // follows the relative offset
      last = position < size ? Math.max(last, position) : last;
    }
    return last;
  }

  /** Deletes the directory, except for its lost tails. The next start finishes after a crash. */
  public void delete() throws IOException {
    boolean hasLostTails = logDir.directory().directory(name).exists(TailCopy.LIST);
    String renamed = logDir.renameStray(name, id, hasLostTails);
    logDir.directory().sync(); // or a part of it could return as a stray, and be restored
    LostTailDirectory.deleteRest(logDir.directory(), renamed);
  }
}
