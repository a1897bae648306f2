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
 * A disk in memory that lies as a real one may. What was not synced is seen at once, stays when the
 * process is killed, and may vanish, tear at page bounds or be reordered when power is lost. Names
 * in a folder change in order: a power loss forgets the last ones that were not synced. Files and
 * folders opened before a kill or a power loss are dead afterwards.
 */
public final class VirtualDisk {
  private final DiskFaults faults = new DiskFaults();
  private final VirtualFolder root = new VirtualFolder();
  private final SeededRandomness random;
  private @Nullable VirtualFolder backup;
  private final Map<String, Inode> dropped = new HashMap<>();
  private final Set<String> evictedIn = new HashSet<>();
  private @Nullable String evictingPrefix;
  private LongSupplier wallMs = () -> 0;
  private BooleanSupplier showsLatentRot = () -> true;
  private BiConsumer<FileSlice, String> onSliceTaken = (slice, path) -> {};
  private Consumer<FileSlice> onSliceReleased = slice -> {};
  private int life;
  private boolean ignoresCase;
  private int openFiles;
  private int mostOpenFiles;
  private int slicesInUse;
  private int powerLosses;
  private final Map<String, Long> looks = new HashMap<>();

  /** A disk whose partial writes are drawn from {@code seed}. */
  public VirtualDisk(long seed) {
    this.random = new SeededRandomness(seed);
  }

  /** The top folder, for the life of the process that begins now. */
  public Directory root() {
    return new VirtualDirectory(this, root, "", life);
  }

  /** From now on a name also finds an entry that differs only in case, as on APFS and NTFS. */
  public void ignoreCase() {
    ignoresCase = true;
  }

  /** The name under which {@code folder} has that entry; {@code name} itself if it has none. */
  String spelling(VirtualFolder folder, String name) {
    return ignoresCase
        ? folder.names().stream().filter(name::equalsIgnoreCase).findFirst().orElse(name)
        : name;
  }

  public DiskFaults faults() {
    return faults;
  }

  /** The process ends; the kernel still writes everything. */
  public void processKill() {
    dropped.clear();
    life++;
    openFiles = 0;
    slicesInUse = 0;
  }

  /** Power is lost; the seed decides what is left of the unsynced. */
  public void powerLoss(long seed) {
    processKill();
    powerLosses++;
    faults.forgetFailed();
    root.losePower(new PowerLoss(seed));
  }

  /** Another disk is in its place, an empty one. */
  public void replace() {
    processKill();
    root.clear();
  }

  /**
   * Below this path, pages that a failed sync dropped are gone when the process reopens the log.
   */
  public void evictDroppedPagesUnder(String prefix) {
    evictingPrefix = prefix;
  }

  void onPagesDropped(String path, Inode file) {
    if (evictingPrefix != null && path.startsWith(evictingPrefix)) {
      dropped.put(path, file);
    }
  }

  /**
   * The unsynced pages of a file are lost. As on Linux, whoever has it open gets one failed sync.
   */
  public void dropUnsyncedPages(String path) {
    file(path).writeBackFailed();
    dropped.put(path, file(path));
  }

  void onFolderOpened(String folder) {
    for (String path : List.copyOf(dropped.keySet())) {
      if (path.startsWith(folder + "/")) {
        requireNonNull(dropped.remove(path)).evict();
        evictedIn.add(folder);
      }
    }
  }

  /** Whether a folder has lost pages of a failed sync since this was last asked. */
  public boolean takeEviction(String folder) {
    return evictedIn.remove(folder);
  }

  /** The kernel writes back its page cache. */
  public void writeBack() {
    root.syncAll();
  }

  /** Copies all files, replacing the previous backup. */
  public void backUp() {
    backup = new VirtualFolder().copyFrom(root);
  }

  public boolean hasBackup() {
    return backup != null;
  }

  /** Replaces all files by those of the backup. */
  public void restore() {
    processKill();
    root.copyFrom(requireNonNull(backup, "there is no backup"));
  }

  /** How often folders whose path begins so were listed, asked or changed. */
  public long looksInto(String pathPrefix) {
    return looks.entrySet().stream()
        .filter(look -> look.getKey().startsWith(pathPrefix))
        .mapToLong(Map.Entry::getValue)
        .sum();
  }

  void noteLook(String path) {
    looks.merge(path, 1L, Long::sum);
  }

  /** How often power was lost so far. */
  public int powerLosses() {
    return powerLosses;
  }

  /** How many files are open in this life of the process. */
  public int openFiles() {
    return openFiles;
  }

  /** How many slices of files were handed out in this life of the process and not released. */
  public int slicesInUse() {
    return slicesInUse;
  }

  /** {@code onTaken} also gets the path of the slice's file. */
  void trackSlices(BiConsumer<FileSlice, String> onTaken, Consumer<FileSlice> onReleased) {
    onSliceTaken = onTaken;
    onSliceReleased = onReleased;
  }

  void sliceTaken(FileSlice slice, String path) {
    slicesInUse++;
    onSliceTaken.accept(slice, path);
  }

  void sliceReleased(FileSlice slice, int inLife) {
    onSliceReleased.accept(slice);
    if (inLife == life) {
      slicesInUse--;
    }
  }

  /** How many were open at once since this was last asked. */
  public int takeMostOpenFiles() {
    int most = mostOpenFiles;
    mostOpenFiles = openFiles;
    return most;
  }

  void fileOpened() {
    openFiles++;
    mostOpenFiles = Math.max(mostOpenFiles, openFiles);
  }

  void fileClosed(int inLife) {
    if (inLife == life) {
      openFiles--;
    }
  }

  /** Damages the byte at {@code position} of a file, given by its path from the root. */
  public void rot(String path, int position) {
    rot(path, position, 0x55);
  }

  /** Flips the bits of {@code mask} in that byte. */
  public void rot(String path, int position, int mask) {
    file(path).rot(position, mask);
  }

  /** The same, but only the process and its peers see it, until it is overwritten. One per file. */
  public void rotLatently(String path, int position, int mask) {
    file(path).rotLatently(position, mask);
  }

  /** False also if there is no such file. */
  public boolean hasLatentRot(String path) {
    Inode file = fileIfAny(path);
    return file != null && file.hasLatentRot();
  }

  public void healLatentRot(String path) {
    Inode file = fileIfAny(path);
    if (file != null) {
      file.healLatentRot();
    }
  }

  /** {@code isProcess} tells whether the code that runs now is to see latent rot. */
  void showLatentRotWhile(BooleanSupplier isProcess) {
    showsLatentRot = isProcess;
  }

  int read(Inode file, ByteBuffer target, long position) {
    return showsLatentRot.getAsBoolean()
        ? file.readAsProcess(target, position)
        : file.read(target, position);
  }

  /** Whether the bytes of a file from one position up to another survive a loss of power. */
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
    VirtualFolder folder = root;
    String[] names = path.split("/", -1);
    for (int i = path.startsWith("/") ? 1 : 0; folder != null && i < names.length - 1; i++) {
      folder = folder.folderIfAny(names[i]);
    }
    return folder == null ? null : folder.fileIfAny(names[names.length - 1]);
  }

  int life() {
    return life;
  }

  SeededRandomness random() {
    return random;
  }

  /** What fits on it still; its files are counted only if it has a limit. */
  long freeBytes() {
    long capacity = faults.capacityBytes();
    return capacity == Long.MAX_VALUE ? Integer.MAX_VALUE : capacity - usedBytes();
  }

  /** What its files hold in all. */
  public long usedBytes() {
    return root.usedBytes();
  }

  /** The clock for modification times, by which retention judges segments without timestamps. */
  void useClock(LongSupplier clock) {
    wallMs = clock;
  }

  long wallMs() {
    return wallMs.getAsLong();
  }

  public StoredFiles peek(String directoryPath) {
    return new StoredFiles(root, directoryPath);
  }
}
