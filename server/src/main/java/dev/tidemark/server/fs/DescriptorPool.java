package dev.tidemark.server.fs;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Limits the number of descriptors that all {@link OpenFile}s hold, by closing those that were not
 * used recently (second-chance eviction). Thread-safe; no system call runs under its lock, so a
 * hung disk does not block the other disks.
 */
public final class DescriptorPool {
  /** The pool shared by all nodes in this process, since the descriptor limit is per process. */
  static final DescriptorPool OF_PROCESS = new DescriptorPool(FileDescriptors.logFiles());

  private final int maxOpen;
  private final Set<OpenFile> open = new LinkedHashSet<>();
  private final Semaphore transfers;

  DescriptorPool(int maxOpen) {
    this.maxOpen = maxOpen;
    this.transfers = new Semaphore(maxOpen / 2);
  }

  synchronized void add(OpenFile file) {
    open.add(file);
  }

  synchronized void remove(OpenFile file) {
    open.remove(file);
  }

  synchronized int size() {
    return open.size();
  }

  /**
   * If the pool is full, closes a descriptor to make room for one more file, unless all of them are
   * in use.
   */
  void evictIfFull() {
    boolean _ = shrinkTo(maxOpen - 1);
  }

  /**
   * Closes up to half of the open descriptors, after the process has run out of them. Returns false
   * if none could be closed.
   */
  boolean shed() {
    return shrinkTo(size() / 2);
  }

  /**
   * Takes a permit to keep one more file pinned until a peer has read from it. Returns false if no
   * permit is left.
   */
  public boolean tryStartTransfer() {
    return transfers.tryAcquire();
  }

  public void endTransfer() {
    transfers.release();
  }

  private boolean shrinkTo(int target) {
    boolean closedAny = false;
    for (int visits = 2 * size(); visits > 0; visits--) {
      OpenFile candidate = nextAbove(target);
      if (candidate == null) {
        break;
      }
      closedAny |= candidate.evictIfIdle();
    }
    return closedAny;
  }

  private synchronized @Nullable OpenFile nextAbove(int target) {
    if (open.size() <= target) {
      return null;
    }
    OpenFile oldest = open.iterator().next();
    open.remove(oldest);
    open.add(oldest);
    return oldest;
  }
}
