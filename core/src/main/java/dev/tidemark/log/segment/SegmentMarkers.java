package dev.tidemark.log.segment;

import dev.tidemark.env.Directory;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.file.UnsyncedFiles;
import java.io.IOException;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Empty marker files that list the segments a log must have, so that a lost segment is not mistaken
 * for retention or compaction. A marker's name is a prefix and a base offset.
 *
 * <p>A marker is created after its segment and deleted before it. Directory entries become durable
 * in order, so a crash never leaves a marker without its segment, and markers need no sync. Only a
 * sparse marker is deleted after its segment. A log that has never rolled has no others. See
 * docs/internals/storage.md.
 */
public final class SegmentMarkers {
  private static final Logger LOG = LoggerFactory.getLogger(SegmentMarkers.class);

  /** The segment exists, and its predecessor ends at its base offset. */
  public static final String SEGMENT = FileNames.TIDEMARK_PREFIX + "segment-";

  /**
   * The previous segment ends below this segment's base offset, because the gap is too large for
   * one segment, or an earlier release truncated the log to an offset inside it.
   */
  public static final String GAP = FileNames.TIDEMARK_PREFIX + "gap-";

  /**
   * The segment was found to be too short after a process kill. Without this marker, a later
   * startup might attribute the missing records to a power loss.
   */
  public static final String SHORT = FileNames.TIDEMARK_PREFIX + "short-";

  /** The segment may have offset gaps, even before its last batch. */
  public static final String SPARSE = FileNames.TIDEMARK_PREFIX + "sparse-";

  private SegmentMarkers() {}

  public static String name(String kind, long baseOffset) {
    return kind + FileNames.of(baseOffset, "");
  }

  public static void create(Directory dir, String kind, long baseOffset) throws IOException {
    dir.open(name(kind, baseOffset), Directory.OpenMode.READ_WRITE).close();
  }

  /** Call before the segment is deleted. */
  public static void delete(Directory dir, long baseOffset) throws IOException {
    dir.delete(name(SEGMENT, baseOffset));
    dir.delete(name(GAP, baseOffset));
  }

  /** Call after the segment is deleted, since recovery would take its gaps for damage. */
  public static void deleteSparse(Directory dir, long baseOffset) throws IOException {
    dir.delete(name(SPARSE, baseOffset));
  }

  /** Call before the active segment gets a gap, which recovery would otherwise treat as damage. */
  public static void markSparse(Directory dir, UnsyncedFiles unsynced, long baseOffset)
      throws IOException {
    if (!isSparse(dir, baseOffset)) {
      create(dir, SPARSE, baseOffset);
      unsynced.markNamesChanged();
    }
  }

  public static boolean isSparse(Directory dir, long baseOffset) throws IOException {
    return dir.exists(name(SPARSE, baseOffset));
  }

  /** The base offsets of the markers of one kind. */
  public static NavigableSet<Long> offsetsIn(Iterable<String> names, String kind) {
    NavigableSet<Long> offsets = new TreeSet<>();
    for (String name : names) {
      long offset =
          name.startsWith(kind) ? FileNames.offsetIn(name.substring(kind.length()), "") : -1;
      if (offset >= 0) {
        offsets.add(offset);
      }
    }
    return offsets;
  }

  /** Marks the segment that a roll has just created. */
  public static void onRolled(Directory dir, long baseOffset, boolean followsGap)
      throws IOException {
    if (followsGap) {
      create(dir, GAP, baseOffset);
    }
    create(dir, SEGMENT, baseOffset);
  }

  /**
   * Writes any missing markers for an intact log. A log that an earlier release wrote may have
   * none.
   */
  public static void complete(Directory dir, Segments segments) {
    if (segments.count() == 1) {
      return;
    }
    try {
      NavigableSet<Long> marked = offsetsIn(dir.list(), SEGMENT);
      for (int i = 0; i < segments.count(); i++) {
        long baseOffset = segments.get(i).baseOffset();
        if (marked.contains(baseOffset)) {
          continue;
        }
        if (i > 0
            && SegmentEnd.of(dir, segments.get(i - 1).baseOffset(), baseOffset)
                .isBelow(baseOffset)) {
          create(dir, GAP, baseOffset);
        }
        create(dir, SEGMENT, baseOffset);
      }
    } catch (IOException e) {
      warn(dir, e);
    }
  }

  /**
   * Writes markers for all segments of an open log after a read has found a segment missing or too
   * short, so that recovery detects the loss too.
   */
  public static void onLoss(Directory dir, Segments segments) {
    try {
      for (int i = 0; i < segments.count(); i++) {
        if (segments.get(i).size() > 0) {
          create(dir, SEGMENT, segments.get(i).baseOffset());
        }
      }
    } catch (IOException e) {
      warn(dir, e);
    }
  }

  /** Does not fail the log: on a full disk, retention must still be able to free space. */
  private static void warn(Directory dir, IOException e) {
    LOG.warn(
        "Cannot write the segment markers of {}, so a lost segment may go unnoticed until the next start: {}",
        dir.path(),
        e.getMessage());
  }
}
