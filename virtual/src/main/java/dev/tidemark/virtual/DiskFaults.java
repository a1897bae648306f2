package dev.tidemark.virtual;

import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The faults to inject into a {@link VirtualDisk}. Operations are counted only if they change the
 * disk, so reads are never counted.
 */
public final class DiskFaults {
  private static final Pattern RECORD_FILES =
      Pattern.compile("\\d\\.log|\\.losttail|journal\\.\\d");

  /** The kinds of changes to a disk. */
  public enum Change {
    WRITE,
    TRUNCATE,
    SYNC,
    CREATE,
    RENAME,
    DELETE,
    SYNC_DIRECTORY
  }

  /** The machine lost power during a change. Only the test may catch this. */
  public static final class PowerLossError extends Error {
    private static final long serialVersionUID = 1L;

    PowerLossError(String message) {
      super(message, null, false, false);
    }
  }

  /**
   * Thrown where a real call would block forever on a hung disk. Only a test's background executor
   * may catch this, and run the task again when the disk responds.
   */
  public static final class DiskHangError extends Error {
    private static final long serialVersionUID = 1L;

    DiskHangError(String message) {
      super(message, null, false, false);
    }
  }

  private final Set<String> failedPaths = new HashSet<>();
  private final Set<String> outOfSpacePaths = new HashSet<>();
  private long changes;
  private long syncs;
  private int injections;
  private long powerOffAt = -1;
  private long failAt = -1;
  private Change failing = Change.WRITE;
  private long failAfter = -1;
  private long capacityBytes = Long.MAX_VALUE;
  private long reserveBytes;
  private boolean failedSyncsDrop;
  private int cacheMissPercent;
  private LongConsumer syncCost = bytes -> {};
  private Consumer<String> syncListener = path -> {};
  private Runnable useListener = () -> {};
  private Consumer<String> changeListener = path -> {};
  private Runnable accessCost = () -> {};
  private Predicate<String> failingPaths = path -> false;
  private @Nullable String hangingPrefix;

  /**
   * Whether a change under this path prefix was made to fail since the last power loss, or a file
   * there has run out of space since its last sync.
   */
  public boolean hasFailedUnder(String prefix) {
    return Stream.concat(failedPaths.stream(), outOfSpacePaths.stream())
        .anyMatch(path -> path.startsWith(prefix));
  }

  void onOutOfSpace(String path) {
    outOfSpacePaths.add(path);
  }

  void forgetFailed() {
    failedPaths.clear();
    outOfSpacePaths.clear();
  }

  /** The number of changes so far. */
  public long changes() {
    return changes;
  }

  /**
   * Sets a callback that charges time for each sync. It gets the bytes to write, or 0 for a
   * directory.
   */
  public void syncCost(LongConsumer cost) {
    syncCost = cost;
  }

  /** Sets a listener that gets the path before each sync of a file or directory. */
  void onSync(Consumer<String> listener) {
    syncListener = listener;
  }

  /** Sets a listener that gets the path before each change. */
  public void onChange(Consumer<String> listener) {
    changeListener = listener;
  }

  /** Sets a listener that runs before each use of a file, slice or directory. */
  void onUse(Runnable listener) {
    useListener = listener;
  }

  void beforeUse() {
    useListener.run();
  }

  /** Sets a callback that charges time for each read and write of a file. */
  void accessCost(Runnable cost) {
    accessCost = cost;
  }

  void spendOnAccess() {
    accessCost.run();
  }

  void spendOnSync(long bytes) {
    syncCost.accept(bytes);
  }

  /** The number of file and directory syncs so far. */
  public long syncs() {
    return syncs;
  }

  /** Cuts the power before the change with this index, counted from 0; -1 for never. */
  public void powerOffAt(long change) {
    powerOffAt = change;
  }

  /** Fails the change with this index, counted from 0; -1 for none. */
  public void failAt(long change) {
    failAt = change;
  }

  /** Fails one change of this kind, after letting {@code after} changes of that kind succeed. */
  public void failNext(Change kind, long after) {
    failing = kind;
    failAfter = after;
    injections++;
  }

  /** Fails all operations, including reads, in directories with this path prefix; null for none. */
  public void failUnder(@Nullable String prefix) {
    failWhere(path -> prefix != null && path.startsWith(prefix));
  }

  public void failWhere(Predicate<String> paths) {
    failingPaths = paths;
  }

  /** Makes syncs and free space queries hang under this path prefix; null for none. */
  public void hangUnder(@Nullable String prefix) {
    hangingPrefix = prefix;
  }

  /** Called before each operation that waits for the disk. */
  void await(String path) {
    if (hangingPrefix != null && path.startsWith(hangingPrefix)) {
      throw new DiskHangError(path + " hangs");
    }
  }

  /** Called before each use of a file or directory. */
  void use(String path) throws IOException {
    beforeUse();
    if (failingPaths.test(path)) {
      throw new IOException(path + ": input/output error (the disk is gone)");
    }
  }

  /** Sets the percentage of page cache checks that report a miss. */
  public void cacheMissPercent(int percent) {
    cacheMissPercent = percent;
  }

  int cacheMissPercent() {
    return cacheMissPercent;
  }

  /** Sets the total file size at which the disk is full. */
  public void capacityBytes(long bytes) {
    injections++;
    capacityBytes = bytes;
  }

  /** Adds space that only files without a partition's records can use, like a server's reserve. */
  public void reserveBytes(long bytes) {
    reserveBytes = bytes;
  }

  long reserveBytesFor(String path) {
    return reserveBytes == 0
            || (RECORD_FILES.matcher(path).find() && !path.contains("__cluster_metadata"))
        ? 0
        : reserveBytes;
  }

  long capacityBytes() {
    return capacityBytes;
  }

  /**
   * Sets whether a failed sync drops its pages: the process still reads them, later syncs succeed
   * without writing them, and a power loss loses them. Off by default.
   */
  public void failedSyncsDrop(boolean drop) {
    failedSyncsDrop = drop;
  }

  boolean failedSyncsDrop() {
    return failedSyncsDrop;
  }

  /** Called before each change. Returns true for a write that must fail after a partial write. */
  boolean before(Change kind, String path) throws IOException {
    changeListener.accept(path);
    if (kind == Change.SYNC || kind == Change.SYNC_DIRECTORY) {
      syncListener.accept(path);
      await(path);
      if (kind == Change.SYNC_DIRECTORY) {
        spendOnSync(0);
      }
      syncs++;
      outOfSpacePaths.remove(path);
    }
    if (changes++ == powerOffAt) {
      powerOffAt = -1;
      throw new PowerLossError("Power was lost before " + kind + " of " + path);
    }
    boolean fails = changes - 1 == failAt;
    if (kind == failing && failAfter >= 0) {
      fails |= failAfter-- == 0;
    }
    if (fails) {
      failedPaths.add(path);
      if (kind == Change.WRITE) {
        return true;
      }
      throw new IOException(path + ": " + kind + " failed (injected)");
    }
    return false;
  }

  int injections() {
    return injections;
  }

  boolean isLimitedOrFailing() {
    return capacityBytes < Long.MAX_VALUE || failAfter >= 0;
  }
}
