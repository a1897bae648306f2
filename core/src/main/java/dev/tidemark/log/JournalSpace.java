package dev.tidemark.log;

import static dev.tidemark.log.journal.JournalFormat.BLOCK_BYTES;
import static dev.tidemark.log.journal.JournalFormat.alignedUp;

import dev.tidemark.log.journal.JournalEntry;
import dev.tidemark.log.journal.JournalFormat;
import dev.tidemark.log.journal.JournalFormat.Frame;
import java.util.ArrayList;
import java.util.List;

/**
 * Decides where in a journal file the next frames go. The file is divided into chunks. Frames fill
 * one chunk, and then the first that is free, so the file is only as long as it has to be. Does no
 * I/O.
 *
 * <p>Released frames are overwritten only after a synced frame has recorded their release.
 * Otherwise a power loss could leave a journal that lacks frames which it claims to need. Entries
 * leave one block free for an empty frame with that record.
 */
final class JournalSpace {
  static final int MIN_BLOCKS = 8;
  private static final int MIN_CHUNKS = 4;

  /** The place and the content of one frame. */
  static final class Slot {
    final long position;
    final List<JournalCopy> copies = new ArrayList<>();
    int bytes = Frame.BYTES;

    private Slot(long position) {
      this.position = position;
    }

    long endPosition() {
      return position + alignedUp(bytes);
    }
  }

  /**
   * The frames that one sync covers.
   *
   * @param firstNeeded the frames below this number are released
   */
  record Group(List<Slot> slots, long firstNumber, long firstNeeded) {}

  private final int chunkBytes;

  /** The number of the last frame in each chunk that has been used. */
  private final List<Long> lastFrames = new ArrayList<>();

  private long limitBytes;

  /** The end of the last synced frame. */
  private long head = BLOCK_BYTES;

  private long endNumber;
  private long released;
  private long reusable;
  private long consumedBytes;

  JournalSpace(long capacityBytes) {
    long quarter = (capacityBytes - BLOCK_BYTES) / MIN_CHUNKS / BLOCK_BYTES * BLOCK_BYTES;
    this.chunkBytes = (int) Math.min(JournalFormat.MAX_FRAME_BYTES, quarter);
    this.limitBytes = capacityBytes;
  }

  long limitBytes() {
    return limitBytes;
  }

  /** No later frame ends beyond this position. */
  void limitTo(long bytes) {
    limitBytes = bytes;
  }

  /** The number after that of the last synced frame. */
  long endNumber() {
    return endNumber;
  }

  /** The space that all entries so far have taken, with what they left unused in their chunks. */
  long consumedBytes() {
    return consumedBytes;
  }

  /** False for an entry so large that it gains nothing from being written twice. */
  boolean fitsInFrame(JournalEntry entry) {
    return entry.length() <= chunkBytes && Frame.BYTES + entry.sizeInBytes() <= chunkBytes;
  }

  /** The frames below {@code number} are no longer needed. */
  void release(long number) {
    released = Math.max(released, number);
  }

  /** Whether a release has yet to be recorded, if need be by an empty frame. */
  boolean hasUnrecordedRelease() {
    return released != reusable;
  }

  Group newGroup() {
    return new Group(new ArrayList<>(1), endNumber, released);
  }

  /** Reserves space for an entry in the group's last slot or a new one. False if there is none. */
  boolean reserve(Group group, JournalEntry entry) {
    if (!group.slots().isEmpty()) {
      Slot last = group.slots().getLast();
      if (fits(group, last.position, last.bytes + entry.sizeInBytes(), true)) {
        last.bytes += entry.sizeInBytes();
        return true;
      }
    }
    return addSlot(group, Frame.BYTES + entry.sizeInBytes(), true);
  }

  /** Gives a group without entries its one empty frame. False if there is no space. */
  boolean reserveEmpty(Group group) {
    return addSlot(group, Frame.BYTES, false);
  }

  private boolean addSlot(Group group, int bytes, boolean leavesBlock) {
    long position = group.slots().isEmpty() ? head : group.slots().getLast().endPosition();
    if (startsChunk(position) || !fits(group, position, bytes, leavesBlock)) {
      position = startOf(firstFreeChunk(group, -1));
      if (!fits(group, position, bytes, leavesBlock)) {
        return false;
      }
    }
    Slot slot = new Slot(position);
    slot.bytes = bytes;
    group.slots().add(slot);
    return true;
  }

  private boolean fits(Group group, long position, int bytes, boolean leavesBlock) {
    int chunk = chunkOf(position);
    long spareBytes = Math.min(startOf(chunk + 1), limitBytes) - position - alignedUp(bytes);
    return spareBytes >= 0
        && (!leavesBlock
            || spareBytes >= BLOCK_BYTES
            || startOf(firstFreeChunk(group, chunk)) + BLOCK_BYTES <= limitBytes);
  }

  /** The first chunk, other than {@code taken}, that neither a needed frame nor the group is in. */
  private int firstFreeChunk(Group group, int taken) {
    // A group takes chunks in ascending order, after any that it continues.
    int chunk = 0;
    for (Slot slot : group.slots()) {
      chunk = startsChunk(slot.position) ? chunkOf(slot.position) + 1 : chunk;
    }
    while (chunk == taken || (chunk < lastFrames.size() && lastFrames.get(chunk) >= reusable)) {
      chunk++;
    }
    return chunk;
  }

  private boolean startsChunk(long position) {
    return position == startOf(chunkOf(position));
  }

  private int chunkOf(long position) {
    return (int) ((position - BLOCK_BYTES) / chunkBytes);
  }

  private long startOf(int chunk) {
    return BLOCK_BYTES + (long) chunk * chunkBytes;
  }

  void onSynced(Group group) {
    for (Slot slot : group.slots()) {
      if (slot.bytes > Frame.BYTES) {
        boolean leavesRest = slot.position != head && !startsChunk(head);
        consumedBytes +=
            alignedUp(slot.bytes) + (leavesRest ? startOf(chunkOf(head) + 1) - head : 0);
      }
      int chunk = chunkOf(slot.position);
      if (chunk == lastFrames.size()) {
        lastFrames.add(endNumber);
      }
      lastFrames.set(chunk, endNumber++);
      head = slot.endPosition();
    }
    reusable = group.firstNeeded();
  }

  /** The size of a file that has every needed frame, and every frame from {@code number} on. */
  long bytesToKeep(long number) {
    for (int chunk = lastFrames.size() - 1; chunk >= 0; chunk--) {
      if (lastFrames.get(chunk) >= Math.min(number, reusable)) {
        return lastFrames.get(chunk) == endNumber - 1 ? head : startOf(chunk + 1);
      }
    }
    return BLOCK_BYTES;
  }

  /** Starts over. No frame may be needed, and the file must be emptied before the next write. */
  void clear() {
    lastFrames.clear();
    head = BLOCK_BYTES;
    released = endNumber;
    reusable = endNumber;
  }
}
