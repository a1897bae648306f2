package dev.tidemark.log;

import static dev.tidemark.log.journal.JournalFormat.BLOCK_BYTES;
import static dev.tidemark.log.journal.JournalFormat.alignedUp;

import dev.tidemark.log.journal.JournalEntry;
import dev.tidemark.log.journal.JournalFormat;
import dev.tidemark.log.journal.JournalFormat.Frame;
import java.util.ArrayList;
import java.util.List;

/**
 * Decides where in a journal file the next frames go. Does no I/O.
 *
 * <p>Released frames are overwritten only after a synced frame has recorded their release.
 * Otherwise a power loss could leave a journal that lacks frames which it claims to need. One block
 * always stays free for an empty frame with that record.
 */
final class JournalRing {
  static final int MIN_BLOCKS = 8;

  /**
   * A place between two frames.
   *
   * @param address counts bytes from the first frame ever written, and does not wrap
   * @param number that of the frame after it
   */
  record Point(long address, long number) {}

  /** The place and the content of one frame. */
  static final class Slot {
    final long position;
    final List<JournalCopy> copies = new ArrayList<>();
    private final long address;
    int bytes = Frame.BYTES;

    private Slot(long address, long position) {
      this.address = address;
      this.position = position;
    }

    long endPosition() {
      return position + alignedUp(bytes);
    }
  }

  /** The frames that one sync covers. */
  record Group(List<Slot> slots, long firstNumber, Point released) {
    long firstNeeded() {
      return released.number();
    }
  }

  private final long ringBytes;
  private final int maxFrameBytes;
  private Point end = new Point(0, 0);
  private Point released = end;
  private Point reusable = end;

  JournalRing(long capacityBytes) {
    this.ringBytes = capacityBytes - BLOCK_BYTES;
    this.maxFrameBytes =
        (int) Math.min(JournalFormat.MAX_FRAME_BYTES, ringBytes / 4 / BLOCK_BYTES * BLOCK_BYTES);
  }

  /** The end of the synced frames. */
  Point end() {
    return end;
  }

  boolean isHalfRingAfter(Point point) {
    return end.address() - point.address() >= ringBytes / 2;
  }

  /** False for an entry so large that it gains nothing from being written twice. */
  boolean fitsInFrame(JournalEntry entry) {
    return entry.length() <= maxFrameBytes && Frame.BYTES + entry.sizeInBytes() <= maxFrameBytes;
  }

  /** The frames before {@code point} are no longer needed. */
  void release(Point point) {
    released = point;
  }

  /** Whether a release has yet to be recorded, if need be by an empty frame. */
  boolean hasUnrecordedRelease() {
    return !released.equals(reusable);
  }

  Group newGroup() {
    return new Group(new ArrayList<>(1), end.number(), released);
  }

  /** Reserves space for an entry in the group's last slot or a new one. False if there is none. */
  boolean reserve(Group group, JournalEntry entry) {
    List<Slot> slots = group.slots();
    if (!slots.isEmpty()) {
      Slot last = slots.get(slots.size() - 1);
      int bytes = last.bytes + entry.sizeInBytes();
      if (bytes <= maxFrameBytes && !wraps(last.address, bytes) && isFree(last.address, bytes)) {
        last.bytes = bytes;
        return true;
      }
    }
    int bytes = Frame.BYTES + entry.sizeInBytes();
    long address = endAddress(group);
    if (wraps(address, bytes)) {
      address += ringBytes - address % ringBytes;
    }
    if (!isFree(address, bytes)) {
      return false;
    }
    addSlot(group, address).bytes = bytes;
    return true;
  }

  /** Gives a group without entries its one empty frame. */
  void reserveEmpty(Group group) {
    Slot _ = addSlot(group, end.address());
  }

  private Slot addSlot(Group group, long address) {
    Slot slot = new Slot(address, BLOCK_BYTES + address % ringBytes);
    group.slots().add(slot);
    return slot;
  }

  private boolean wraps(long address, int bytes) {
    return address % ringBytes + bytes > ringBytes;
  }

  private boolean isFree(long address, int bytes) {
    return address + alignedUp(bytes) + BLOCK_BYTES - reusable.address() <= ringBytes;
  }

  private long endAddress(Group group) {
    if (group.slots().isEmpty()) {
      return end.address();
    }
    Slot last = group.slots().get(group.slots().size() - 1);
    return last.address + alignedUp(last.bytes);
  }

  void onSynced(Group group) {
    end = new Point(endAddress(group), group.firstNumber() + group.slots().size());
    reusable = group.released();
  }
}
