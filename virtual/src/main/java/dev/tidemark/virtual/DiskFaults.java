package dev.tidemark.virtual;

import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** What a virtual disk is to do wrong. All counts are of changes: reads never count. */
public final class DiskFaults {
  /** The kinds of changes to a disk. */
  public enum Change {
    WRITE,
    TRUNCATE,
    SYNC,
    CREATE,
    RENAME,
    DELETE,
    SYNC_FOLDER
  }

  /** The machine lost power in the middle of a change. Nothing may catch it but the test. */
  public static final class PowerWentOff extends Error {
    private static final long serialVersionUID = 1L;

    PowerWentOff(String message) {
      super(message, null, false, false);
    }
  }

  /**
   * The disk does not answer: on a real one the call would not come back. Only whoever runs works
   * in the background for a test may catch it, and run them again when the disk answers.
   */
  public static final class Hangs extends Error {
    private static final long serialVersionUID = 1L;

    Hangs(String message) {
      super(message, null, false, false);
    }
  }

  private final Set<String> failedPaths = new HashSet<>();
  private long changes;
  private long syncs;
  private long powerOffAt = -1;
  private long failAt = -1;
  private Change failing = Change.WRITE;
  private long failAfter = -1;
  private long capacityBytes = Long.MAX_VALUE;
  private boolean failedSyncsDrop;
  private int cacheMissPercent;
  private LongConsumer syncCost = bytes -> {};
  private Consumer<String> syncListener = path -> {};
  private Runnable useListener = () -> {};
  private Runnable accessCost = () -> {};
  private Predicate<String> failingPaths = path -> false;
  private @Nullable String hangingPrefix;

  /**
   * Whether a change of a file whose path begins so was made to fail since the last loss of power.
   */
  public boolean hasFailedUnder(String prefix) {
    return failedPaths.stream().anyMatch(path -> path.startsWith(prefix));
  }

  void forgetFailed() {
    failedPaths.clear();
  }

  /** How many changes there were. */
  public long changes() {
    return changes;
  }

  /**
   * Called before each sync with the bytes it has to write, 0 for a folder, so that time may pass
   * for it.
   */
  public void syncCost(LongConsumer cost) {
    syncCost = cost;
  }

  /** Called with the path before each sync of a file or folder. */
  void onSync(Consumer<String> listener) {
    syncListener = listener;
  }

  /** Called before each use of a file, a slice or a folder. */
  void onUse(Runnable listener) {
    useListener = listener;
  }

  void beforeUse() {
    useListener.run();
  }

  /** Called before each read and write of a file, so that time may pass for it. */
  void accessCost(Runnable cost) {
    accessCost = cost;
  }

  void spendOnAccess() {
    accessCost.run();
  }

  void spendOnSync(long bytes) {
    syncCost.accept(bytes);
  }

  /** How many of them were syncs, of files and folders. */
  public long syncs() {
    return syncs;
  }

  /** Power goes off before the change with this number, counted from 0; -1 for never. */
  public void powerOffAt(long change) {
    powerOffAt = change;
  }

  /** The change with this number fails, counted from 0; -1 for none. */
  public void failAt(long change) {
    failAt = change;
  }

  /** The change of this kind fails that comes after {@code after} others of it; once. */
  public void failNext(Change kind, long after) {
    failing = kind;
    failAfter = after;
  }

  /**
   * All that lies in folders whose path begins so fails from now on, reads included; null for none.
   */
  public void failUnder(@Nullable String prefix) {
    failWhere(path -> prefix != null && path.startsWith(prefix));
  }

  public void failWhere(Predicate<String> paths) {
    failingPaths = paths;
  }

  /**
   * Syncs of what lies in folders whose path begins so, and questions for room there, do not come
   * back from now on; null for none.
   */
  public void hangUnder(@Nullable String prefix) {
    hangingPrefix = prefix;
  }

  /** Called before whatever waits for the disk. */
  void await(String path) {
    if (hangingPrefix != null && path.startsWith(hangingPrefix)) {
      throw new Hangs(path + " hangs");
    }
  }

  /** Called before each use of a file or folder. */
  void use(String path) throws IOException {
    beforeUse();
    if (failingPaths.test(path)) {
      throw new IOException(path + ": input/output error (the disk is gone)");
    }
  }

  /** So many of the questions whether data is in the page cache get a no. */
  public void cacheMissPercent(int percent) {
    cacheMissPercent = percent;
  }

  int cacheMissPercent() {
    return cacheMissPercent;
  }

  /** The disk is full when its files hold that many bytes. */
  public void capacityBytes(long bytes) {
    capacityBytes = bytes;
  }

  long capacityBytes() {
    return capacityBytes;
  }

  /**
   * Whether a failed sync drops what it was to write: the process sees it still, later syncs
   * succeed without it, and a power loss takes it. Off at first.
   */
  public void failedSyncsDrop(boolean drop) {
    failedSyncsDrop = drop;
  }

  boolean failedSyncsDrop() {
    return failedSyncsDrop;
  }

  /** Called before each change; true when it is to fail after having been done in part. */
  boolean before(Change kind, String path) throws IOException {
    if (kind == Change.SYNC || kind == Change.SYNC_FOLDER) {
      syncListener.accept(path);
      await(path);
      if (kind == Change.SYNC_FOLDER) {
        spendOnSync(0);
      }
      syncs++;
    }
    if (changes++ == powerOffAt) {
      powerOffAt = -1;
      throw new PowerWentOff("Power went off before " + kind + " of " + path);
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
}
