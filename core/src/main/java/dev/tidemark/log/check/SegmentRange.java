package dev.tidemark.log.check;

import dev.tidemark.env.Directory;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.segment.SegmentEnd;
import dev.tidemark.log.segment.SegmentMarkers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * The offsets of a sealed segment that must be replaced.
 *
 * @param endOffset the base offset of the next segment
 * @param bytes an estimate of its size when it was intact
 */
public record SegmentRange(long baseOffset, long endOffset, long bytes) {
  /** The sealed segments of a closed log that are missing or too short, ascending. Blocks. */
  public static List<SegmentRange> lostIn(Directory dir) throws IOException {
    List<String> names = dir.list();
    NavigableSet<Long> files = baseOffsetsIn(names);
    NavigableSet<Long> gaps = SegmentMarkers.offsetsIn(names, SegmentMarkers.GAP);
    NavigableSet<Long> expected = SegmentMarkers.offsetsIn(names, SegmentMarkers.SEGMENT);
    expected.addAll(files);
    if (files.isEmpty() || expected.last() > files.last()) {
      return List.of(); // without the active segment, the log cannot open anyway
    }
    long largestBytes = 0;
    for (long baseOffset : files) {
      largestBytes = Math.max(largestBytes, dir.size(FileNames.of(baseOffset, FileNames.LOG)));
    }
    List<SegmentRange> lost = new ArrayList<>();
    long baseOffset = expected.first();
    while (baseOffset < files.last()) {
      long next = expected.tailSet(baseOffset, false).first();
      boolean isLost = !files.contains(baseOffset);
      if (!isLost) {
        long nextFile = files.tailSet(baseOffset, false).first();
        SegmentEnd end = SegmentEnd.of(dir, baseOffset, nextFile);
        // Skips the markers of segments that compaction has merged into this one.
        next = expected.tailSet(Math.max(next, Math.min(end.offset(), nextFile))).first();
        isLost = end.isBelow(next) && (end.isTorn() || !gaps.contains(next));
      }
      if (isLost) {
        lost.add(new SegmentRange(baseOffset, next, largestBytes));
      }
      baseOffset = next;
    }
    return Collections.unmodifiableList(lost);
  }

  /** The base offsets of the segments among a directory's files. */
  public static NavigableSet<Long> baseOffsetsIn(List<String> names) {
    NavigableSet<Long> offsets = new TreeSet<>();
    names.forEach(name -> offsets.add(FileNames.offsetIn(name, FileNames.LOG)));
    return offsets.tailSet(0L, true);
  }

  public String fileName() {
    return FileNames.of(baseOffset, FileNames.LOG);
  }
}
