package dev.tidemark.log;

import dev.tidemark.env.Directory;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.common.LogConfig;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.segment.SegmentEnd;
import dev.tidemark.log.segment.SegmentMarkers;
import java.io.IOException;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * Detects missing and shortened segments before recovery changes anything. Each segment that has a
 * {@linkplain SegmentMarkers marker} must exist, and each must end where the next starts. That
 * holds after compaction too, which keeps the header of a segment's last batch.
 */
final class SegmentCheck {
  private final Directory dir;
  private final LogOpenOptions options;
  private final boolean isCompacted;
  private final NavigableSet<Long> segments = new TreeSet<>();
  private final NavigableSet<Long> marked;
  private final NavigableSet<Long> gaps;
  private final NavigableSet<Long> foundShort;
  private final NavigableSet<Long> sparse;

  SegmentCheck(Directory dir, List<String> names, LogOpenOptions options, LogConfig config) {
    this.dir = dir;
    this.options = options;
    this.isCompacted = config.compact();
    this.marked = SegmentMarkers.offsetsIn(names, SegmentMarkers.SEGMENT);
    this.gaps = SegmentMarkers.offsetsIn(names, SegmentMarkers.GAP);
    this.foundShort = SegmentMarkers.offsetsIn(names, SegmentMarkers.SHORT);
    this.sparse = SegmentMarkers.offsetsIn(names, SegmentMarkers.SPARSE);
    names.stream()
        .map(name -> FileNames.offsetIn(name, FileNames.LOG))
        .filter(baseOffset -> baseOffset >= 0)
        .forEach(segments::add);
  }

  /** Throws {@link CorruptLogException} if records are lost; otherwise deletes obsolete markers. */
  void run() throws IOException {
    List<Long> absent = marked.stream().filter(offset -> !segments.contains(offset)).toList();
    for (long baseOffset : absent) {
      requireObsolete(baseOffset);
    }
    for (long baseOffset : segments) {
      Long next = segments.higher(baseOffset);
      if (next != null && next > options.logStartOffset()) {
        requireReaches(baseOffset, next);
      }
    }
    for (long baseOffset : absent) {
      SegmentMarkers.delete(dir, baseOffset);
    }
    for (long baseOffset : sparse) {
      if (!segments.contains(baseOffset)) {
        SegmentMarkers.deleteSparse(dir, baseOffset);
      }
    }
    for (long baseOffset : foundShort) {
      dir.delete(SegmentMarkers.name(SegmentMarkers.SHORT, baseOffset));
    }
  }

  /**
   * Throws unless a missing segment is no longer needed: it was below the log start offset, or
   * compaction merged it into its predecessor.
   */
  private void requireObsolete(long baseOffset) throws IOException {
    Long previous = segments.lower(baseOffset);
    Long next = segments.higher(baseOffset);
    if (next != null && next <= options.logStartOffset()) {
      return;
    }
    if (previous != null
        && SegmentEnd.of(dir, previous, next == null ? -1 : next).offset() > baseOffset) {
      return;
    }
    throw next == null
        ? new CorruptLogException(
            "%s is missing, and with it the records from offset %d on. %s"
                .formatted(path(baseOffset), baseOffset, remedy("delete the topic")))
        : lost(path(baseOffset) + " is missing", baseOffset, next);
  }

  private void requireReaches(long baseOffset, long next) throws IOException {
    SegmentEnd end = SegmentEnd.of(dir, baseOffset, next);
    boolean mayHaveGap = gaps.contains(next) || (isCompacted && !marked.contains(next));
    if (!end.isBelow(next) || (mayHaveGap && !end.isTorn())) {
      return;
    }
    boolean isKnown = end.offset() < options.recoveryPoint() || foundShort.contains(baseOffset);
    if (!isKnown && options.writesSurvived()) {
      SegmentMarkers.create(dir, SegmentMarkers.SHORT, baseOffset);
      dir.sync();
    }
    if (isKnown || options.writesSurvived()) {
      throw lost(
          path(baseOffset) + " is too short, or the segment after it is missing",
          end.offset(),
          next);
    }
  }

  private static CorruptLogException lost(String cause, long startOffset, long endOffset) {
    String giveUp =
        "give up all records below offset %d: stop the broker, and move away the files in that directory that have a lower offset in their names"
            .formatted(endOffset);
    return new CorruptLogException(
        "%s: offsets %d to %d are lost. %s"
            .formatted(cause, startOffset, endOffset - 1, remedy(giveUp)));
  }

  private static String remedy(String lastResort) {
    return "No record was removed. The replica is copied again if another one leads. Otherwise"
        + " restore the file from a backup and restart, or "
        + lastResort;
  }

  private String path(long baseOffset) {
    return dir.path() + "/" + FileNames.of(baseOffset, FileNames.LOG);
  }
}
