package dev.tidemark.log.epoch;

import dev.tidemark.protocol.TopicLink;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A log's leader epoch cache: the start offset of each epoch (KIP-101, KIP-279). Epochs and start
 * offsets both increase strictly, and a new entry removes the entries that conflict with it. The
 * file has Kafka's format: a version, a count, then "epoch offset" lines.
 *
 * <p>The last few epochs below the log start offset are kept, so that a follower that was offline
 * while those records were deleted can still find where it diverges. For clients, the epoch that
 * contains the log start offset starts at that offset.
 */
public final class LeaderEpochs {
  private static final int VERSION = 0;
  public static final int NONE = -1;

  /** How many of the epochs that end at or below the log start offset are kept. */
  public static final int MAX_ENDED = 16;

  private final List<EpochStart> starts = new ArrayList<>(1);
  private boolean changed;
  private boolean awaitsRecord;

  public static LeaderEpochs of(List<EpochStart> known) {
    LeaderEpochs epochs = new LeaderEpochs();
    epochs.starts.addAll(known);
    return epochs;
  }

  /** Parses a checkpoint file. Returns null if it is torn or malformed. */
  public static @Nullable LeaderEpochs parse(byte[] file) {
    String[] lines = new String(file, StandardCharsets.UTF_8).split("\n", -1);
    LeaderEpochs epochs = new LeaderEpochs();
    try {
      if (lines.length < 3 || Integer.parseInt(lines[0].trim()) != VERSION) {
        return null;
      }
      int count = Integer.parseInt(lines[1].trim());
      if (lines.length != count + 3 || !lines[count + 2].isEmpty()) {
        return null;
      }
      for (int i = 0; i < count; i++) {
        String[] fields = lines[i + 2].trim().split("\\s+", -1);
        if (fields.length != 2
            || !epochs.isLater(Integer.parseInt(fields[0]), Long.parseLong(fields[1]))) {
          return null;
        }
        epochs.starts.add(new EpochStart(Integer.parseInt(fields[0]), Long.parseLong(fields[1])));
      }
    } catch (NumberFormatException e) {
      return null;
    }
    return epochs;
  }

  private boolean isLater(int epoch, long startOffset) {
    return epoch >= 0
        && startOffset >= 0
        && (starts.isEmpty()
            || (epoch > latest() && startOffset > starts.get(starts.size() - 1).startOffset()));
  }

  public byte[] toFile() {
    StringBuilder text = new StringBuilder();
    text.append(VERSION).append('\n').append(starts.size()).append('\n');
    for (EpochStart start : starts) {
      text.append(start.epoch()).append(' ').append(start.startOffset()).append('\n');
    }
    return text.toString().getBytes(StandardCharsets.UTF_8);
  }

  /** Returns whether the file must be rewritten, and clears that flag. */
  public boolean takeChanged() {
    boolean wasChanged = changed;
    changed = false;
    return wasChanged;
  }

  public void markChanged() {
    changed = true;
  }

  /** The latest epoch, or -1. */
  public int latest() {
    return starts.isEmpty() ? NONE : starts.get(starts.size() - 1).epoch();
  }

  /** The epochs that start below {@code logEndOffset}, and so have records. */
  public List<EpochStart> startsBelow(long logEndOffset) {
    int count = starts.size();
    while (count > 0 && starts.get(count - 1).startOffset() >= logEndOffset) {
      count--;
    }
    return List.copyOf(starts.subList(0, count));
  }

  public List<EpochStart> starts() {
    return List.copyOf(starts);
  }

  /** The epochs as clients see them: none starts below {@code logStartOffset}. */
  public List<EpochStart> startsFrom(long logStartOffset) {
    int first = Math.max(0, floorByOffset(logStartOffset));
    List<EpochStart> from = new ArrayList<>(starts.subList(first, starts.size()));
    if (!from.isEmpty() && from.get(0).startOffset() < logStartOffset) {
      from.set(0, new EpochStart(from.get(0).epoch(), logStartOffset));
    }
    return from;
  }

  /**
   * Records that {@code epoch} starts at {@code startOffset}. Ignores a negative epoch and one that
   * is already recorded.
   */
  public void assign(int epoch, long startOffset) {
    if (epoch < 0) {
      return;
    }
    int last = starts.size() - 1;
    if (last >= 0
        && starts.get(last).epoch() == epoch
        && startOffset >= starts.get(last).startOffset()) {
      return;
    }
    while (last >= 0
        && (starts.get(last).epoch() >= epoch || starts.get(last).startOffset() >= startOffset)) {
      starts.remove(last--);
    }
    starts.add(new EpochStart(epoch, startOffset));
    changed = true;
  }

  /**
   * Records an epoch that has no record yet. The file need not be rewritten before the first
   * record, because recovery drops epochs that start at the log end offset.
   */
  public void assignAtEnd(int epoch, long logEndOffset) {
    boolean wasChanged = changed;
    assign(epoch, logEndOffset);
    awaitsRecord |= changed;
    changed = wasChanged;
  }

  /**
   * Marks the file for rewriting if this is the first append since {@link #assignAtEnd} added an
   * epoch.
   */
  public void onAppend() {
    if (awaitsRecord) {
      awaitsRecord = false;
      changed = true;
    }
  }

  public boolean isChanged() {
    return changed;
  }

  /**
   * Removes the epochs that start at or above {@code endOffset}, even if no record was truncated.
   */
  public void truncateFromEnd(long endOffset) {
    int last = starts.size() - 1;
    while (last >= 0 && starts.get(last).startOffset() >= endOffset) {
      starts.remove(last--);
      changed = true;
    }
  }

  /**
   * Removes all but the last {@link #MAX_ENDED} epochs that end at or below {@code startOffset}.
   */
  public void truncateFromStart(long startOffset) {
    int ended = floorByOffset(startOffset);
    if (ended > MAX_ENDED) {
      starts.subList(0, ended - MAX_ENDED).clear();
      changed = true;
    }
  }

  public void clear() {
    changed |= !starts.isEmpty();
    starts.clear();
  }

  /** The epoch of the record at {@code offset}, or -1. */
  public int epochForOffset(long offset) {
    int floor = floorByOffset(offset);
    return floor < 0 ? NONE : starts.get(floor).epoch();
  }

  /**
   * Whether an epoch that is a promotion's distance above its predecessor starts in this range,
   * both ends inclusive. The first entry follows epoch 0, as far as is known.
   */
  public boolean hasPromotionIn(long firstOffset, long lastOffset) {
    for (int i = starts.size() - 1; i >= 0 && starts.get(i).startOffset() >= firstOffset; i--) {
      int previous = i == 0 ? 0 : starts.get(i - 1).epoch();
      if (starts.get(i).startOffset() <= lastOffset
          && starts.get(i).epoch() - previous >= TopicLink.PROMOTION_EPOCHS) {
        return true;
      }
    }
    return false;
  }

  private int floorByOffset(long offset) {
    int i = starts.size() - 1;
    while (i >= 0 && starts.get(i).startOffset() > offset) {
      i--;
    }
    return i;
  }

  /** The end offset of {@code epoch}, raised to the log start offset if it is lower. */
  public EpochEnd endOffsetFor(int epoch, long logStartOffset, long logEndOffset) {
    EpochEnd end = trueEndOffsetFor(epoch, logEndOffset);
    boolean isBelow = !end.isUndefined() && end.endOffsetExclusive() <= logStartOffset;
    return isBelow ? new EpochEnd(epoch, logStartOffset) : end;
  }

  /** The end offset of {@code epoch}, even if it is below the log start offset. */
  public EpochEnd trueEndOffsetFor(int epoch, long logEndOffset) {
    if (epoch < 0 || epoch > latest()) {
      return EpochEnd.UNDEFINED;
    }
    if (epoch == latest()) {
      return new EpochEnd(epoch, logEndOffset);
    }
    int higher = 0;
    while (starts.get(higher).epoch() <= epoch) {
      higher++;
    }
    int known = higher == 0 ? epoch : starts.get(higher - 1).epoch();
    return new EpochEnd(known, starts.get(higher).startOffset());
  }
}
