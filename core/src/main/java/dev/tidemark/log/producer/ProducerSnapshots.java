package dev.tidemark.log.producer;

import dev.tidemark.env.Directory;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.file.UnsyncedFiles;
import dev.tidemark.log.segment.Segments;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The producer snapshot files in a partition directory, by offset. */
public final class ProducerSnapshots {
  private static final long[] NONE = {};

  private final Directory dir;
  private final UnsyncedFiles unsynced;

  /** Ascending. */
  private long[] offsets = NONE;

  public ProducerSnapshots(Directory dir, UnsyncedFiles unsynced) {
    this.dir = dir;
    this.unsynced = unsynced;
  }

  /** Registers a snapshot file that exists in the directory. */
  public void register(long offset) {
    int at = Arrays.binarySearch(offsets, offset);
    if (at < 0) {
      int to = -at - 1;
      long[] more = Arrays.copyOf(offsets, offsets.length + 1);
      System.arraycopy(offsets, to, more, to + 1, offsets.length - to);
      more[to] = offset;
      offsets = more;
    }
  }

  private void unregister(long offset) {
    int at = Arrays.binarySearch(offsets, offset);
    if (at >= 0) {
      long[] fewer = offsets.length == 1 ? NONE : Arrays.copyOf(offsets, offsets.length - 1);
      System.arraycopy(offsets, at + 1, fewer, at, fewer.length - at);
      offsets = fewer;
    }
  }

  public boolean has(long offset) {
    return Arrays.binarySearch(offsets, offset) >= 0;
  }

  /** The snapshot offsets, ascending. The array must not be modified. */
  public long[] offsets() {
    return offsets;
  }

  /** Writes a snapshot at {@code offset}, which is durable after the next flush. */
  public void take(long offset, ProducerState state) throws IOException {
    unsynced.replace(name(offset), ProducerSnapshot.toFile(state));
    register(offset);
  }

  /** The offset of the newest snapshot at or below {@code offset}, or -1. */
  public long newestAtOrBelow(long offset) {
    int at = Arrays.binarySearch(offsets, offset);
    int floor = at >= 0 ? at : -at - 2;
    return floor < 0 ? -1 : offsets[floor];
  }

  /** Reads a snapshot. Returns null if it is damaged. */
  public @Nullable List<ProducerWindow> load(long offset) throws IOException {
    return ProducerSnapshot.parse(dir.readAll(name(offset)));
  }

  public void delete(long offset) throws IOException {
    dir.delete(name(offset));
    unregister(offset);
    unsynced.markNamesChanged();
  }

  /** Like {@link #delete}, but the caller deletes the file. Returns its name. */
  public String remove(long offset) {
    unregister(offset);
    unsynced.markNamesChanged();
    return name(offset);
  }

  public void deleteAbove(long offset) throws IOException {
    for (String name : removeAbove(offset)) {
      dir.delete(name);
    }
  }

  /** Like {@link #deleteAbove}, but the caller deletes the files. Returns their names. */
  public List<String> removeAbove(long offset) {
    return Arrays.stream(offsets).filter(one -> one > offset).mapToObj(this::remove).toList();
  }

  /** Deletes all snapshots except the newest and those at a segment's base offset. */
  public void deleteStray(Segments segments) throws IOException {
    long[] all = offsets;
    for (long offset : all) {
      int floor = segments.floor(offset);
      boolean isAtBaseOffset = floor >= 0 && segments.get(floor).baseOffset() == offset;
      if (!isAtBaseOffset && offset != all[all.length - 1]) {
        delete(offset);
      }
    }
  }

  public static String name(long offset) {
    return FileNames.of(offset, FileNames.SNAPSHOT);
  }
}
