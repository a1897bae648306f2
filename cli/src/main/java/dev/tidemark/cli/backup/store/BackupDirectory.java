package dev.tidemark.cli.backup.store;

import static java.util.Objects.requireNonNull;

import dev.tidemark.cli.common.CommandException;
import dev.tidemark.server.fs.FileDirectory;
import dev.tidemark.server.fs.WindowsFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * An open directory of online backups. One byte of its lock file keeps a second backup out. Readers
 * share another, which only stops the deletion of files, so a restore can run beside a backup.
 */
public final class BackupDirectory implements AutoCloseable {
  private static final String GENERATIONS = "generations";
  private static final String DATA = "data";
  private static final String LOCK_FILE = "lock";
  private static final Pattern GENERATION_FILE = Pattern.compile("([1-9]\\d{0,8})[.]json[.]gz");
  private static final int WRITER_BYTE = 0;
  private static final int READERS_BYTE = 1;

  private final Path root;
  private final @Nullable FileChannel lock;

  private int keep;
  private Duration keepDeleted = Duration.ZERO;

  private record Format(int version) {}

  private BackupDirectory(Path root, @Nullable FileChannel lock) {
    this.root = root;
    this.lock = lock;
  }

  public static boolean isAt(Path root) {
    return Files.isDirectory(root.resolve(GENERATIONS));
  }

  /** Creates the directory if it is missing or empty. */
  public static BackupDirectory forWriting(Path root, int keep, Duration keepDeleted)
      throws IOException, CommandException {
    PrivateFiles.createDirectories(root);
    if (!Set.of("lost+found").containsAll(new FileDirectory(root).list()) && !isAt(root)) {
      throw CommandException.failed(
          root + " is neither empty nor an online backup; choose another --to");
    }
    PrivateFiles.createDirectories(root.resolve(GENERATIONS));
    PrivateFiles.createDirectories(root.resolve(DATA));
    var directory =
        new BackupDirectory(
            root, PrivateFiles.open(root.resolve(LOCK_FILE), StandardOpenOption.READ));
    if (directory.tryLock(WRITER_BYTE) == null) {
      directory.close();
      throw CommandException.failed(
          "another backup is writing to " + root + "; wait until it has finished");
    }
    directory.keep = keep;
    directory.keepDeleted = keepDeleted;
    return directory;
  }

  /** Also works on a read-only copy. */
  public static BackupDirectory forReading(Path root) throws IOException, CommandException {
    if (!isAt(root) || new BackupDirectory(root, null).numbers().isEmpty()) {
      throw CommandException.failed(
          root
              + " has no finished online backup that this user can read; name a directory that 'tidemark backup --to' has completed");
    }
    Path file = root.resolve(LOCK_FILE);
    FileChannel lock = Files.exists(file) ? FileChannel.open(file) : null;
    if (lock != null) {
      FileLock unused = lock.lock(READERS_BYTE, 1, true);
    }
    return new BackupDirectory(root, lock);
  }

  private @Nullable FileLock tryLock(int position) throws IOException {
    try {
      return requireNonNull(lock).tryLock(position, 1, false);
    } catch (OverlappingFileLockException e) {
      return null; // this process holds it
    }
  }

  /** The target, as a command would name it. */
  public String location() {
    return root.toString();
  }

  /** How long the last copy of a deleted topic stays. */
  public Duration keepDeleted() {
    return keepDeleted;
  }

  /** Whether reading all reused files in each run would cost too much. */
  public boolean isQuickByDefault() {
    return false;
  }

  /** The format of the next generation: the oldest whose readers would not misread it. */
  public int formatFor(boolean hasCut) {
    return hasCut ? Generation.VERSION : Generation.FIRST_VERSION;
  }

  public ChunkFiles partition(String topicId, int index) {
    return new ChunkFiles(root.resolve(DATA).resolve(Uuid.fromString(topicId) + "-" + index));
  }

  /** The numbers of the generations, newest first. */
  public List<Integer> numbers() throws IOException {
    return new FileDirectory(root.resolve(GENERATIONS))
        .list().stream()
            .map(GENERATION_FILE::matcher)
            .filter(Matcher::matches)
            .map(name -> Integer.valueOf(name.group(1)))
            .sorted(Comparator.reverseOrder())
            .toList();
  }

  private Path fileOf(int number) {
    return root.resolve(GENERATIONS).resolve(number + ".json.gz");
  }

  public Generation read(int number) throws IOException, CommandException {
    int version = JsonFiles.read(fileOf(number), Format.class).version();
    if (version < Generation.FIRST_VERSION || version > Generation.VERSION) {
      throw CommandException.failed(
          "%s has backup format %d, but this release reads format %d; use the release that wrote it"
              .formatted(fileOf(number), version, Generation.VERSION));
    }
    return JsonFiles.read(fileOf(number), Generation.class);
  }

  /** Makes a generation visible. Its chunks must be synced. */
  public void commit(Generation generation) throws IOException {
    new FileDirectory(root.resolve(DATA)).sync();
    new FileDirectory(root).sync();
    JsonFiles.write(fileOf(generation.number()), generation, true);
    if (!JsonFiles.read(fileOf(generation.number()), Generation.class).equals(generation)) {
      throw new DamagedFileException(fileOf(generation.number()), "differs from what was written");
    }
  }

  /**
   * Keeps the newest intact generations, and deletes the older ones and all files that nothing
   * refers to. Does nothing while the directory is being read.
   *
   * @param keepsProgress whether what an unfinished backup has copied stays
   */
  public void prune(boolean keepsProgress) throws IOException, CommandException {
    try (FileLock readers = tryLock(READERS_BYTE)) {
      if (readers != null) {
        Set<String> used = pruneGenerations();
        for (String name : new FileDirectory(root.resolve(DATA)).list()) {
          prunePartition(root.resolve(DATA).resolve(name), used, keepsProgress);
        }
      }
    }
  }

  /** Returns the names of the files that are still used, which are unique across partitions. */
  private Set<String> pruneGenerations() throws IOException, CommandException {
    Set<String> used = new HashSet<>();
    int kept = 0;
    for (int number : numbers()) {
      if (kept == keep) {
        WindowsFiles.delete(fileOf(number));
        continue;
      }
      try {
        read(number).topics().stream()
            .flatMap(topic -> topic.partitions().stream())
            .flatMap(partition -> partition.chunks().stream())
            .forEach(chunk -> used.add(chunk.file()));
        kept++;
      } catch (DamagedFileException e) {
        // It cannot be restored, and stays for --verify to report until its turn comes.
      }
    }
    new FileDirectory(root.resolve(GENERATIONS)).sync();
    return used;
  }

  private static void prunePartition(Path directory, Set<String> used, boolean keepsProgress)
      throws IOException {
    if (!Files.isDirectory(directory)) {
      return;
    }
    if (keepsProgress) {
      ChunkWriter.progress(directory).forEach(chunk -> used.add(chunk.file()));
    }
    boolean isEmpty = true;
    for (String name : new FileDirectory(directory).list()) {
      boolean isUnused =
          Chunk.isFileName(name)
              ? !used.contains(name)
              : name.startsWith(ChunkWriter.PROGRESS_FILE) && !keepsProgress;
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
    if (lock != null) {
      lock.close();
    }
  }
}
