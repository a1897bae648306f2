package dev.tidemark.virtual;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Directory;
import dev.tidemark.env.FileSlice;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory disk with the failure modes of a real one. Unsynced writes are visible immediately
 * and survive a process kill, but a power loss may drop them, reorder them or tear them at page
 * boundaries. A directory's entries become durable in order, so a power loss drops only the latest
 * unsynced changes. Files and directories opened before a kill or power loss are unusable
 * afterwards.
 */
public final class VirtualDisk {
  private final DiskFaults faults = new DiskFaults();
  private final DirectoryInode root = new DirectoryInode();
  private final SeededRandomness random;
  private @Nullable DirectoryInode backup;
  private final Map<String, Inode> dropped = new HashMap<>();
  private final Set<String> evictedIn = new HashSet<>();
  private @Nullable String evictingPrefix;
  private LongSupplier wallMs = () -> 0;
  private BooleanSupplier showsLatentRot = () -> true;
  private BiConsumer<FileSlice, String> onSliceTaken = (slice, path) -> {};
  private Consumer<FileSlice> onSliceReleased = slice -> {};
  private int incarnation;
  private boolean ignoresCase;
  private int openFiles;
  private int peakOpenFiles;
  private int slicesInUse;
  private int powerLosses;
  private int minSharedSyncs = 6;
  private boolean hasDroppedPages;
  private final Map<String, Long> accesses = new HashMap<>();

  /** A disk whose partial writes are drawn from {@code seed}. */
  public VirtualDisk(long seed) {
    this.random = new SeededRandomness(seed);
  }

  /** The root directory, valid for the current incarnation of the process. */
  public Directory root() {
    return new VirtualDirectory(this, root, "", incarnation);
  }

  /** Makes names case-insensitive, as on APFS and NTFS. */
  public void ignoreCase() {
    ignoresCase = true;
  }

  /** The stored spelling of an entry of {@code dir}, or {@code name} itself if there is none. */
  String spelling(DirectoryInode dir, String name) {
    return ignoresCase
        ? dir.names().stream().filter(name::equalsIgnoreCase).findFirst().orElse(name)
        : name;
  }

  /** Sets from how many separate syncs on {@link Directory#syncAll} replaces them. */
  public void shareSyncsFrom(int separateSyncs) {
    minSharedSyncs = separateSyncs;
  }

  /** As on a server, one failed write-back ends that for the process. */
  boolean sharesSyncs(int separateSyncs) {
    return separateSyncs >= minSharedSyncs && !hasDroppedPages;
  }

  public DiskFaults faults() {
    return faults;
  }

  /** Ends the process. Its unsynced writes stay in the page cache. */
  public void processKill() {
    dropped.clear();
    hasDroppedPages = false;
    incarnation++;
    openFiles = 0;
    slicesInUse = 0;
  }

  /** Cuts the power. The seed determines which unsynced changes survive. */
  public void powerLoss(long seed) {
    processKill();
    powerLosses++;
    faults.forgetFailed();
    root.losePower(new PowerLoss(seed));
  }

  /** Replaces the disk with an empty one. */
  public void replace() {
    processKill();
    root.clear();
  }

  /**
   * Enables eviction for files under this path: pages that a failed sync never wrote leave the page
   * cache when the process reopens the log.
   */
  public void evictDroppedPagesUnder(String prefix) {
    evictingPrefix = prefix;
  }

  void onPagesDropped(String path, Inode file) {
    hasDroppedPages = true;
    if (evictingPrefix != null && path.startsWith(evictingPrefix)) {
      dropped.put(path, file);
    }
  }

  /** Drops a file's unsynced pages. As on Linux, each open handle gets one failed sync. */
  public void dropUnsyncedPages(String path) {
    hasDroppedPages = true;
    file(path).writeBackFailed();
    dropped.put(path, file(path));
  }

  void onDirectoryOpened(String dir) {
    for (String path : List.copyOf(dropped.keySet())) {
      if (path.startsWith(dir + "/")) {
        requireNonNull(dropped.remove(path)).evict();
        evictedIn.add(dir);
      }
    }
  }

  /** Whether dropped pages were evicted in a directory since the previous call. */
  public boolean takeEviction(String dir) {
    return evictedIn.remove(dir);
  }

  /** Makes all unsynced changes durable, as the kernel's background write-back does. */
  public void writeBack() {
    root.syncAll();
  }

  /** Copies all files, replacing the previous backup. */
  public void backUp() {
    backup = new DirectoryInode().copyFrom(root);
  }

  /** Replaces all files by copies of those of another disk. */
  public void copyFrom(VirtualDisk other) {
    processKill();
    root.copyFrom(other.root);
  }

  public boolean hasBackup() {
    return backup != null;
  }

  /** Replaces all files by those of the backup. */
  public void restore() {
    processKill();
    root.copyFrom(requireNonNull(backup, "there is no backup"));
  }

  /** The number of accesses to directories with this path prefix. */
  public long accessCount(String pathPrefix) {
    return accesses.entrySet().stream()
        .filter(entry -> entry.getKey().startsWith(pathPrefix))
        .mapToLong(Map.Entry::getValue)
        .sum();
  }

  void recordAccess(String path) {
    accesses.merge(path, 1L, Long::sum);
  }

  /** The number of power losses so far. */
  public int powerLosses() {
    return powerLosses;
  }

  /** The number of files that the current process has open. */
  public int openFiles() {
    return openFiles;
  }

  /** The number of file slices that the current process has not released. */
  public int slicesInUse() {
    return slicesInUse;
  }

  /**
   * Sets listeners for the creation and release of slices. {@code onTaken} also gets the path of
   * the slice's file.
   */
  void trackSlices(BiConsumer<FileSlice, String> onTaken, Consumer<FileSlice> onReleased) {
    onSliceTaken = onTaken;
    onSliceReleased = onReleased;
  }

  void sliceTaken(FileSlice slice, String path) {
    slicesInUse++;
    onSliceTaken.accept(slice, path);
  }

  void sliceReleased(FileSlice slice, int ofIncarnation) {
    onSliceReleased.accept(slice);
    if (ofIncarnation == incarnation) {
      slicesInUse--;
    }
  }

  /** The peak number of open files since the previous call. */
  public int takePeakOpenFiles() {
    int peak = peakOpenFiles;
    peakOpenFiles = openFiles;
    return peak;
  }

  void fileOpened() {
    openFiles++;
    peakOpenFiles = Math.max(peakOpenFiles, openFiles);
  }

  void fileClosed(int ofIncarnation) {
    if (ofIncarnation == incarnation) {
      openFiles--;
    }
  }

  /** Damages the byte at {@code position} of a file, given by its path from the root. */
  public void rot(String path, int position) {
    rot(path, position, 0x55);
  }

  /** Flips the bits of {@code mask} in the byte at {@code position} of a file. */
  public void rot(String path, int position, int mask) {
    file(path).rot(position, mask);
  }

  /**
   * Damages a byte so that the process and its peers see the damage but checkers do not. It lasts
   * until the byte is overwritten. A file can have one such byte.
   */
  public void rotLatently(String path, int position, int mask) {
    file(path).rotLatently(position, mask);
  }

  /** Whether the file exists and has latent rot. */
  public boolean hasLatentRot(String path) {
    Inode file = fileIfAny(path);
    return file != null && file.hasLatentRot();
  }

  /** {@code isProcess} reports whether the running code should see latent rot. */
  void showLatentRotWhile(BooleanSupplier isProcess) {
    showsLatentRot = isProcess;
  }

  int read(Inode file, ByteBuffer target, long position) {
    return showsLatentRot.getAsBoolean()
        ? file.readAsProcess(target, position)
        : file.read(target, position);
  }

  /** Whether a byte range of a file survives a power loss. */
  public boolean isDurable(String path, int from, int to) {
    return file(path).isDurable(from, to);
  }

  private Inode file(String path) {
    Inode file = fileIfAny(path);
    if (file == null) {
      throw new IllegalArgumentException("There is no file " + path);
    }
    return file;
  }

  private @Nullable Inode fileIfAny(String path) {
    DirectoryInode dir = root;
    String[] names = path.split("/", -1);
    for (int i = path.startsWith("/") ? 1 : 0; dir != null && i < names.length - 1; i++) {
      dir = dir.directoryIfAny(names[i]);
    }
    return dir == null ? null : dir.fileIfAny(names[names.length - 1]);
  }

  int incarnation() {
    return incarnation;
  }

  SeededRandomness random() {
    return random;
  }

  /** The free space in bytes, or {@link Integer#MAX_VALUE} if the disk has no capacity limit. */
  long freeBytes() {
    long capacity = faults.capacityBytes();
    return capacity == Long.MAX_VALUE ? Integer.MAX_VALUE : capacity - usedBytes();
  }

  /** The total size of all files. */
  public long usedBytes() {
    return root.usedBytes();
  }

  /**
   * Sets the clock for modification times, which retention uses for segments without timestamps.
   */
  public void useClock(LongSupplier clock) {
    wallMs = clock;
  }

  long wallMs() {
    return wallMs.getAsLong();
  }

  public StoredFiles peek(String directoryPath) {
    return new StoredFiles(root, directoryPath);
  }
}
