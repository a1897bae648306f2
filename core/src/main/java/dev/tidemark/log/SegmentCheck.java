package dev.tidemark.log;

import dev.tidemark.env.Directory;
import java.io.IOException;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/** Detects missing and shortened segments before recovery changes anything. Each segment that has a {@linkplain SegmentMarkers marker} must exist, and each must end where the next starts. That holds after compaction too, which keeps the header of a segment's last batch. */
final class SegmentCheck {
  private final Directory folder;
  private final LogOpening opening;
  private final boolean isCompacted;
  private final NavigableSet<Long> segments = new TreeSet<>();
  private final NavigableSet<Long> marked;
  private final NavigableSet<Long> gaps;
  private final NavigableSet<Long> foundShort;

  SegmentCheck(Directory folder, List<String> names, LogOpening opening, LogSettings settings) {
    this.folder = folder;
    this.opening = opening;
    this.isCompacted = settings.compact();
    this.marked = SegmentMarkers.among(names, SegmentMarkers.SEGMENT);
    this.gaps = SegmentMarkers.among(names, SegmentMarkers.GAP);
    this.foundShort = SegmentMarkers.among(names, SegmentMarkers.SHORT);
    names.stream()
        .map(name -> FileNames.offsetIn(name, FileNames.LOG))
        .filter(baseOffset -> baseOffset >= 0)
        .forEach(segments::add);
  }

  /** Throws {@link CorruptLog} if records are lost; otherwise deletes obsolete markers. */
  void run() throws IOException {
    List<Long> absent = marked.stream().filter(offset -> !segments.contains(offset)).toList();
    for (long baseOffset : absent) {
      requireObsolete(baseOffset);
    }
    for (long baseOffset : segments) {
      Long next = segments.higher(baseOffset);
      if (next != null && next > opening.logStartOffset()) {
        requireReaches(baseOffset, next);
      }
    }
    for (long baseOffset : absent) {
      SegmentMarkers.delete(folder, baseOffset);
    }
    for (long baseOffset : foundShort) {
      folder.delete(SegmentMarkers.name(SegmentMarkers.SHORT, baseOffset));
    }
  }

  /** A segment may be missing if it was below the log start offset, or was merged into its predecessor. */
  private void requireObsolete(long baseOffset) throws IOException {
    Long previous = segments.lower(baseOffset);
    Long next = segments.higher(baseOffset);
    if (next != null && next <= opening.logStartOffset()) {
      return;
    }
    if (previous != null
        && SegmentEnd.of(folder, previous, next == null ? -1 : next).offset() > baseOffset) {
      return;
    }
    throw next == null
        ? new CorruptLog(
            "%s is missing, and with it the records from offset %d on. %s"
                .formatted(path(baseOffset), baseOffset, remedy("delete the topic")))
        : lost(path(baseOffset) + " is missing", baseOffset, next);
  }

  private void requireReaches(long baseOffset, long next) throws IOException {
    SegmentEnd end = SegmentEnd.of(folder, baseOffset, next);
    boolean mayHaveGap = gaps.contains(next) || (isCompacted && !marked.contains(next));
    if (!end.isBelow(next) || (mayHaveGap && !end.isTorn())) {
      return;
    }
    boolean isKnown = end.offset() < opening.recoveryPoint() || foundShort.contains(baseOffset);
    if (!isKnown && opening.writesSurvived()) {
      SegmentMarkers.create(folder, SegmentMarkers.SHORT, baseOffset);
      folder.sync();
    }
    if (isKnown || opening.writesSurvived()) {
      throw lost(
          path(baseOffset) + " is too short, or the segment after it is missing",
          end.offset(),
          next);
    }
  }

  private static CorruptLog lost(String what, long startOffset, long endOffset) {
    String giveUp =
        "give up all records below offset %d: stop the broker, and move away the files in that directory that have a lower offset in their names"
            .formatted(endOffset);
    return new CorruptLog(
        "%s: offsets %d to %d are lost. %s"
            .formatted(what, startOffset, endOffset - 1, remedy(giveUp)));
  }

  private static String remedy(String lastResort) {
    return "No record was removed. The replica is copied again if another one leads. Otherwise"
        + " restore the file from a backup and restart, or "
        + lastResort;
  }

  private String path(long baseOffset) {
    return folder.path() + "/" + FileNames.of(baseOffset, FileNames.LOG);
  }
}
