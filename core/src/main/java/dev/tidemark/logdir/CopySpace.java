package dev.tidemark.logdir;

import dev.tidemark.env.Directory;
import dev.tidemark.log.common.LogId;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The space that copies into one log directory still need, so that two of them do not count on the
 * same free bytes. All data shards share it. Thread-safe.
 */
public final class CopySpace {
  /** The {@linkplain LogDirWork#shared shared} queue that queries the volume. */
  public static final String QUEUE = "room";

  private final Directory directory;
  private final Map<Claim, WaitingCopy> waiting = new LinkedHashMap<>();
  private long claimedBytes;

  CopySpace(Directory directory) {
    this.directory = directory;
  }

  /** A claim of no bytes yet. */
  public Claim newClaim() {
    return new Claim();
  }

  public synchronized List<WaitingCopy> waiting() {
    return waiting.values().stream().distinct().toList();
  }

  /** The size of a partition's segments here, as far as damage lets it be read. Blocks. */
  public long segmentBytes(LogId id) {
    Directory partition = directory.directory(id.dirName());
    try {
      return partition.list().stream()
          .filter(name -> name.endsWith(".log"))
          .mapToLong(name -> sizeOrZero(partition, name))
          .sum();
    } catch (IOException e) {
      return 0;
    }
  }

  private static long sizeOrZero(Directory partition, String name) {
    try {
      return partition.size(name);
    } catch (IOException e) {
      return 0;
    }
  }

  /** One copy's part of the space. */
  public final class Claim {
    private long bytes;

    private Claim() {}

    /**
     * Claims {@code copyBytes} if that leaves {@code spareBytes} before the directory counts as
     * full. Otherwise lists the copy as waiting. Blocks; call it in {@link #QUEUE}.
     */
    public boolean tryAcquire(LogId id, long copyBytes, long spareBytes) throws IOException {
      // Read before the free space, so that bytes written in between count twice and not never.
      long neededBytes = claimedByOthers() + copyBytes + spareBytes + LogDirProbe.MIN_FREE_BYTES;
      if (neededBytes <= directory.usableBytes()) {
        setRemaining(copyBytes);
        return true;
      }
      setWaiting(new WaitingCopy(id.topic(), id.partition(), neededBytes, false));
      return false;
    }

    /** Gives up the claimed bytes, and lists the copy as waiting. */
    public void setWaiting(WaitingCopy copy) {
      synchronized (CopySpace.this) {
        release();
        waiting.put(this, copy);
      }
    }

    private long claimedByOthers() {
      synchronized (CopySpace.this) {
        return claimedBytes - bytes;
      }
    }

    /** Sets how much the copy has yet to write, whether or not that fits. */
    public void setRemaining(long remainingBytes) {
      synchronized (CopySpace.this) {
        waiting.remove(this);
        claimedBytes -= bytes;
        bytes = Math.max(0, remainingBytes);
        claimedBytes += bytes;
      }
    }

    public void release() {
      setRemaining(0);
    }
  }
}
