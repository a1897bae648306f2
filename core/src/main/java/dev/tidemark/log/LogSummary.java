package dev.tidemark.log;

import dev.tidemark.env.Directory;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.epoch.EpochStart;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.file.PartitionFiles;
import dev.tidemark.log.manifest.ManifestFile;
import dev.tidemark.log.manifest.ReplicaManifest;
import dev.tidemark.log.producer.ProducerSnapshot;
import dev.tidemark.log.producer.ProducerSnapshots;
import dev.tidemark.log.segment.SegmentMarkers;
import dev.tidemark.log.segment.SegmentSummary;
import dev.tidemark.log.segment.TxnIndexChecksum;
import dev.tidemark.log.segment.TxnIndexSums;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The state needed to open a log without reading its files. It is valid only if nothing was written
 * since it was taken, which a clean shutdown or {@link #matchesFiles} proves. Immutable.
 */
public final class LogSummary {
  /** A log with more segments or producers has no summary, and is loaded from its files. */
  static final int MAX_SEGMENTS = 1000;

  static final int MAX_PRODUCERS = 200;

  /** Likewise for a larger transaction index, since a resumed log may check one on its shard. */
  private static final int MAX_TXN_INDEX_BYTES = 1 << 20;

  final long recoveryPoint;
  final long syncedEndOffset;
  final long logStartOffset;
  final long logEndOffset;
  final List<SegmentSummary> segments;
  final List<EpochStart> epochs;
  final long[] snapshots;
  final byte[] producers;

  private LogSummary(
      long recoveryPoint,
      long syncedEndOffset,
      long logStartOffset,
      long logEndOffset,
      List<SegmentSummary> segments,
      List<EpochStart> epochs,
      long[] snapshots,
      byte[] producers) {
    this.recoveryPoint = recoveryPoint;
    this.syncedEndOffset = syncedEndOffset;
    this.logStartOffset = logStartOffset;
    this.logEndOffset = logEndOffset;
    this.segments = segments;
    this.epochs = epochs;
    this.snapshots = snapshots;
    this.producers = producers;
  }

  /** Returns null if the summary would be too large, or a rolled segment is not synced yet. */
  static @Nullable LogSummary of(LogState state) {
    int segmentCount = state.segments.count();
    if (segmentCount > MAX_SEGMENTS || state.producers.count() > MAX_PRODUCERS) {
      return null;
    }
    List<SegmentSummary> segments = new ArrayList<>(segmentCount);
    for (int i = 0; i < segmentCount; i++) {
      if (i < segmentCount - 1 && state.segments.get(i).isDirty()) {
        return null; // recovery must schedule the segment's sync again
      }
      TxnIndexSums sums = state.segments.get(i).txnSums();
      if (sums != null && sums.bytes() > MAX_TXN_INDEX_BYTES) {
        return null;
      }
      segments.add(state.segments.get(i).summary());
    }
    return new LogSummary(
        state.flushes.recoveryPoint(),
        state.flushes.syncedEndOffset(),
        state.logStartOffset(),
        state.logEndOffset(),
        segments,
        state.epochs().startsBelow(state.logEndOffset()),
        state.snapshots.offsets(),
        state.producers.isEmpty() ? NO_BYTES : ProducerSnapshot.toFile(state.producers));
  }

  private static final byte[] NO_BYTES = {};

  public long logEndOffset() {
    return logEndOffset;
  }

  /**
   * Whether the partition directory has exactly the summary's segments and sizes, which proves that
   * nothing was appended since. Blocks.
   */
  public boolean matchesFiles(Directory dir) throws IOException {
    return matchesFiles(dir, dir.list());
  }

  /** Likewise, for a directory that has been listed. */
  public boolean matchesFiles(Directory dir, List<String> names) throws IOException {
    SegmentSummary active = segments.get(segments.size() - 1);
    boolean foundActive = false;
    int found = 0;

    for (String name : names) {
      long base = FileNames.offsetIn(name, FileNames.LOG);
      if (base >= 0) {
        if (!hasSegment(base, dir.size(name))) {
          return false;
        }
        found++;
        foundActive |= base == active.baseOffset();
      } else if (FileNames.isLeftover(name)) {
        return false;
      }
    }
    // A new log's segment file is created by the first append. No other file may be missing.
    boolean isActiveUncreated = !foundActive && active.size() == 0;
    return found + (isActiveUncreated ? 1 : 0) == segments.size()
        && hasSealedIndexes(names)
        && !hasLaterProducers(names)
        && TxnIndexChecksum.unverified(dir, names).isEmpty()
        && !(ManifestFile.isAmong(names) && isOutdatedBy(ManifestFile.read(dir)));
  }

  /** An empty log gets its earlier producers without an append. */
  private boolean hasLaterProducers(List<String> names) {
    return producers.length == 0
        && segments.get(0).size() == 0
        && Arrays.binarySearch(snapshots, logEndOffset) < 0
        && names.contains(ProducerSnapshots.name(logEndOffset));
  }

  /** Only recovery rebuilds a lost index, without which each lookup scans the segment. */
  private boolean hasSealedIndexes(List<String> names) {
    Set<String> existing = new HashSet<>(names);
    return segments.subList(0, segments.size() - 1).stream()
        .map(SegmentSummary::baseOffset)
        .allMatch(base ->
            existing.contains(FileNames.of(base, FileNames.OFFSET_INDEX))
                && existing.contains(FileNames.of(base, FileNames.TIME_INDEX)));
  }

  /**
   * Writes the segment markers for a summary from a clean shutdown, so that recovery detects
   * missing segments even if an earlier release wrote the log. Blocks.
   */
  public void markSegmentsIn(LogId id, Directory dir) throws IOException {
    PartitionFiles.requireOwnedBy(id, dir);
    for (SegmentSummary segment : segments) {
      if (segments.size() > 1 && segment.size() > 0) {
        SegmentMarkers.create(dir, SegmentMarkers.SEGMENT, segment.baseOffset());
      }
    }
  }

  private boolean isOutdatedBy(ReplicaManifest manifest) {
    return manifest.expectedEndOffset() > 0 || manifest.logStartOffset() > logStartOffset;
  }

  private boolean hasSegment(long baseOffset, long bytes) {
    for (SegmentSummary segment : segments) {
      if (segment.baseOffset() == baseOffset) {
        return segment.size() == bytes;
      }
    }
    return false;
  }

  /** The serialized size. */
  public int sizeInBytes() {
    return 4 * Long.BYTES
        + 4 * Integer.BYTES
        + segments.size() * (3 * Long.BYTES + Integer.BYTES)
        + epochs.size() * (Long.BYTES + Integer.BYTES)
        + snapshots.length * Long.BYTES
        + producers.length;
  }

  public void write(ByteBuffer to) {
    to.putLong(recoveryPoint).putLong(syncedEndOffset);
    to.putLong(logStartOffset).putLong(logEndOffset);
    to.putInt(segments.size());
    for (SegmentSummary segment : segments) {
      to.putLong(segment.baseOffset()).putInt(segment.size());
      to.putLong(segment.maxTimestampMs()).putLong(segment.offsetOfMaxTimestamp());
    }
    to.putInt(epochs.size());
    for (EpochStart epoch : epochs) {
      to.putInt(epoch.epoch()).putLong(epoch.startOffset());
    }
    to.putInt(snapshots.length);
    for (long snapshot : snapshots) {
      to.putLong(snapshot);
    }
    to.putInt(producers.length).put(producers);
  }

  /**
   * Reads the output of {@link #write}.
   *
   * @throws BufferUnderflowException or IllegalArgumentException if the data is malformed
   */
  public static LogSummary read(ByteBuffer from) {
    long recoveryPoint = from.getLong();
    long syncedEndOffset = from.getLong();
    long logStartOffset = from.getLong();
    long logEndOffset = from.getLong();
    int segmentCount = count(from, 1);
    List<SegmentSummary> segments = new ArrayList<>(segmentCount);
    for (int i = 0; i < segmentCount; i++) {
      segments.add(
          new SegmentSummary(from.getLong(), from.getInt(), from.getLong(), from.getLong(), null));
    }
    int epochCount = count(from, 0);
    List<EpochStart> epochs = new ArrayList<>(epochCount);
    for (int i = 0; i < epochCount; i++) {
      epochs.add(new EpochStart(from.getInt(), from.getLong()));
    }
    long[] snapshots = new long[count(from, 0)];
    for (int i = 0; i < snapshots.length; i++) {
      snapshots[i] = from.getLong();
    }
    byte[] producers = new byte[count(from, 0)];
    from.get(producers);
    return new LogSummary(
        recoveryPoint,
        syncedEndOffset,
        logStartOffset,
        logEndOffset,
        segments,
        epochs,
        snapshots,
        producers);
  }

  private static int count(ByteBuffer from, int atLeast) {
    int count = from.getInt();
    if (count < atLeast || count > from.remaining()) {
      throw new IllegalArgumentException("invalid count " + count);
    }
    return count;
  }
}
