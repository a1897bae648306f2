package dev.tidemark.cli.backup.store;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.env.ObjectStore.Entry;
import dev.tidemark.server.fs.FileDirectory;
import dev.tidemark.server.fs.WindowsFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.UserPrincipal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Backups in a directory. One byte of its lock file keeps a second backup out. Readers share
 * another, which only stops the deletion of files, so a restore can run beside a backup.
 */
final class DirectoryStorage implements Storage {
  private static final String LOCK_FILE = "lock";
  private static final int WRITER_BYTE = 0;
  private static final int READERS_BYTE = 1;

  private final Path root;
  private final @Nullable FileChannel lock;

  DirectoryStorage(Path root, @Nullable FileChannel lock) {
    this.root = root;
    this.lock = lock;
  }

  static boolean isAt(Path root) {
    return Files.isDirectory(root.resolve(Layout.GENERATIONS));
  }

  static DirectoryStorage forWriting(Path root) throws IOException, CommandException {
    PrivateFiles.createDirectories(root);
    for (String name : new FileDirectory(root).list()) {
      if (!Layout.isHidden(name) && !isAt(root)) {
        throw Layout.occupied(root, name);
      }
    }
    PrivateFiles.createDirectories(root.resolve(Layout.GENERATIONS));
    PrivateFiles.createDirectories(root.resolve(Layout.DATA));
    var storage =
        new DirectoryStorage(
            root, PrivateFiles.open(root.resolve(LOCK_FILE), StandardOpenOption.READ));
    if (storage.tryLock(WRITER_BYTE) == null) {
      storage.close();
      throw Layout.inUse(root);
    }
    try {
      storage.requireSameUser();
    } catch (IOException | CommandException e) {
      storage.close();
      throw e;
    }
    return storage;
  }

  /** The files are private, so one run as root would lock the usual user out for good. */
  private void requireSameUser() throws IOException, CommandException {
    Optional<Entry> newest =
        generations().stream().max(Comparator.comparingInt(one -> Layout.numberOf(one.key())));
    if (newest.isEmpty() || !root.getFileSystem().supportedFileAttributeViews().contains("posix")) {
      return;
    }
    // A share may give files another owner than the user who writes them.
    Path probe = root.resolve(".owner");
    PrivateFiles.open(probe).close();
    UserPrincipal user = Files.getOwner(probe);
    WindowsFiles.delete(probe);
    UserPrincipal usual = Files.getOwner(root.resolve(newest.get().key()));
    if (!user.equals(usual)) {
      throw CommandException.failed(
          "the backups in %s belong to the user %s, who could not read what %s adds; run this with 'sudo -u %s', or give them to %s with 'chown -R'"
              .formatted(root, usual.getName(), user.getName(), usual.getName(), user.getName()));
    }
  }

  /** Also works on a read-only copy. */
  static DirectoryStorage forReading(Path root) throws IOException, CommandException {
    if (!isAt(root)) {
      throw Layout.noBackup(root);
    }
    Path file = root.resolve(LOCK_FILE);
    FileChannel lock = Files.exists(file) ? FileChannel.open(file) : null;
    if (lock != null) {
      FileLock _ = lock.lock(READERS_BYTE, 1, true);
    }
    return new DirectoryStorage(root, lock);
  }

  private @Nullable FileLock tryLock(int position) throws IOException {
    try {
      return requireNonNull(lock).tryLock(position, 1, false);
    } catch (OverlappingFileLockException e) {
      return null; // this process holds it
    }
  }

  @Override
  public String nameOf(String key) {
    return root.resolve(key).toString();
  }

  @Override
  public @Nullable InputStream read(String key, long bytes) throws IOException {
    try {
      return Files.newInputStream(root.resolve(key));
    } catch (NoSuchFileException e) {
      return null;
    }
  }

  @Override
  public long sizeOf(String key) throws IOException {
    Path file = root.resolve(key);
    return Files.notExists(file) ? -1 : Files.size(file);
  }

  @Override
  public List<Entry> generations() throws IOException {
    List<Entry> entries = new ArrayList<>();
    for (String name : new FileDirectory(root.resolve(Layout.GENERATIONS)).list()) {
      String key = Layout.GENERATIONS + "/" + name;
      if (Layout.numberOf(key) > 0) {
        Path file = root.resolve(key);
        entries.add(new Entry(key, Files.size(file), Files.getLastModifiedTime(file).toMillis()));
      }
    }
    return entries;
  }

  @Override
  public List<Chunk> progress(String partition) throws IOException {
    try {
      return List.of(JsonFiles.read(this, partition + "/" + Layout.PROGRESS, Chunk[].class));
    } catch (DamagedFileException e) {
      return List.of(); // the file is not synced, since losing it only repeats work
    }
  }

  @Override
  public ChunkWriter writer(String partition, List<Chunk> earlier, long logStartOffset) {
    return new FileChunkWriter(root.resolve(partition), earlier, logStartOffset);
  }

  @Override
  public void commit(Generation generation, byte[] document) throws IOException {
    new FileDirectory(root.resolve(Layout.DATA)).sync();
    new FileDirectory(root).sync();
    PrivateFiles.replace(root.resolve(Layout.generation(generation.number())), document, true);
  }

  @Override
  public void cache(String key, byte[] document) throws IOException {
    PrivateFiles.replace(root.resolve(key), document, false);
  }

  /** The lock cannot be lost, and what failed runs have left may be what fills the disk. */
  @Override
  public boolean canSweepEarly() {
    return true;
  }

  @Override
  public @Nullable Pruner tryPruning() throws IOException {
    FileLock readers = tryLock(READERS_BYTE);
    return readers == null ? null : new LockedPruner(readers);
  }

  private final class LockedPruner implements Pruner {
    private final FileLock readers;

    LockedPruner(FileLock readers) {
      this.readers = readers;
    }

    @Override
    public void delete(int number) throws IOException {
      WindowsFiles.delete(root.resolve(Layout.generation(number)));
      new FileDirectory(root.resolve(Layout.GENERATIONS)).sync();
    }

    @Override
    public void sweep(Predicate<String> isUsed, boolean keepsProgress) throws IOException {
      for (String name : new FileDirectory(root.resolve(Layout.DATA)).list()) {
        String partition = Layout.DATA + "/" + name;
        if (Layout.isPartition(partition) && Files.isDirectory(root.resolve(partition))) {
          sweep(partition, isUsed, keepsProgress);
        }
      }
    }

    private void sweep(String partition, Predicate<String> isUsed, boolean keepsProgress)
        throws IOException {
      Path directory = root.resolve(partition);
      Set<String> unfinished = new HashSet<>();
      if (keepsProgress) {
        progress(partition).forEach(chunk -> unfinished.add(chunk.file()));
      }
      boolean isEmpty = true;
      for (String name : new FileDirectory(directory).list()) {
        boolean isUnused =
            Chunk.isFileName(name)
                ? !isUsed.test(name) && !unfinished.contains(name)
                : name.startsWith(Layout.PROGRESS) && !keepsProgress;
        if (isUnused) {
          WindowsFiles.delete(directory.resolve(name));
        }
        isEmpty &= isUnused;
      }
      if (isEmpty) {
        WindowsFiles.delete(directory);
      }
    }

    @Override
    public void close() throws IOException {
      readers.close();
    }
  }

  @Override
  public void close() throws IOException {
    if (lock != null) {
      lock.close();
    }
  }
}
