package dev.tidemark.cli.backup.store;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import dev.tidemark.cli.common.CommandException;
import dev.tidemark.cli.common.FailureText;
import dev.tidemark.env.ObjectStore.Entry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The online backups in a directory or a bucket, opened by one command. A second backup is kept
 * out. A reader only stops the deletion of files, so a restore can run beside a backup.
 */
public final class BackupDirectory implements AutoCloseable {
  private final Storage storage;
  private final NavigableMap<Integer, Entry> files = new TreeMap<>();
  private HistoryPolicy policy = HistoryPolicy.UNKNOWN;
  private @Nullable String encryption;
  private @Nullable Generation committed;

  /** The generation that was read last, since the newest is needed several times. */
  private volatile @Nullable Loaded loaded;

  private record Header(int version, @Nullable HistoryPolicy policy, @Nullable String encryption) {}

  private record Written(
      @JsonUnwrapped Generation generation, HistoryPolicy policy, @Nullable String encryption) {}

  private record Loaded(int number, Header header, Generation generation) {}

  private interface Opening {
    void run(BackupDirectory directory) throws IOException, CommandException;
  }

  private BackupDirectory(Storage storage) {
    this.storage = storage;
  }

  public static boolean isAt(Path root) {
    return DirectoryStorage.isAt(root);
  }

  /** Creates the directory if it is missing or empty. */
  public static BackupDirectory forWriting(Path root, HistoryPolicy given)
      throws IOException, CommandException {
    return open(DirectoryStorage.forWriting(root), directory -> directory.choosePolicy(given));
  }

  public static BackupDirectory forWriting(Path root, int keep, Duration keepDeleted)
      throws IOException, CommandException {
    return forWriting(root, new HistoryPolicy(keep, null, null, keepDeleted.toMillis()));
  }

  public static BackupDirectory forWriting(Bucket bucket, HistoryPolicy given)
      throws IOException, CommandException {
    BucketStorage storage = new BucketStorage(bucket);
    return open(
        storage,
        directory -> {
          storage.openForWriting();
          directory.choosePolicy(given);
          directory.chooseEncryption(bucket.encryption());
        });
  }

  /** Also works on a read-only copy. */
  public static BackupDirectory forReading(Path root) throws IOException, CommandException {
    return open(DirectoryStorage.forReading(root), BackupDirectory::requireGeneration);
  }

  /** Also works with credentials that can only read, but then does not stop deletions. */
  public static BackupDirectory forReading(Bucket bucket) throws IOException, CommandException {
    BucketStorage storage = new BucketStorage(bucket);
    return open(
        storage,
        directory -> {
          storage.openForReading();
          directory.requireGeneration();
        });
  }

  private static BackupDirectory open(Storage storage, Opening opening)
      throws IOException, CommandException {
    BackupDirectory directory = new BackupDirectory(storage);
    try {
      opening.run(directory);
      return directory;
    } catch (IOException | CommandException | RuntimeException e) {
      storage.close();
      throw e;
    }
  }

  private void list() throws IOException {
    files.clear();
    storage.generations().forEach(file -> files.put(Layout.numberOf(file.key()), file));
  }

  private void requireGeneration() throws IOException, CommandException {
    list();
    if (files.isEmpty()) {
      throw Layout.noBackup(location());
    }
  }

  private void choosePolicy(HistoryPolicy given) throws IOException, CommandException {
    list();
    policy = given.or(files.isEmpty() ? HistoryPolicy.DEFAULT : rememberedPolicy());
  }

  /** The policy that the newest generation has recorded. */
  public HistoryPolicy rememberedPolicy() throws IOException, CommandException {
    Loaded newest = newestIntact();
    if (newest == null) {
      return HistoryPolicy.UNKNOWN;
    }
    return newest.header.policy != null
        ? newest.header.policy
        : HistoryPolicy.evidentIn(newest.generation, files.keySet());
  }

  /** A run without the option would also upload earlier records again, unencrypted. */
  private void chooseEncryption(@Nullable String given) throws IOException, CommandException {
    Loaded newest = newestIntact();
    String last = newest == null ? null : newest.header.encryption;
    if (given == null && last != null && !last.isEmpty()) {
      throw CommandException.failed(
          "%s is written with %s; pass that again, or --s3-encryption none"
              .formatted(location(), last));
    }
    encryption = given;
  }

  private @Nullable Loaded newestIntact() throws IOException, CommandException {
    for (int number : numbers()) {
      try {
        return load(number);
      } catch (DamagedFileException e) {
        // The run reports it when it looks for the previous generation.
      }
    }
    return null;
  }

  /** The target, as a command would name it. */
  public String location() {
    return storage.nameOf("");
  }

  /** How long the last copy of a deleted topic stays. */
  public Duration keepDeleted() {
    return policy.keepDeleted();
  }

  /** Whether reading all reused files in each run would cost too much. */
  public boolean isQuickByDefault() {
    return storage instanceof BucketStorage;
  }

  /**
   * The format of the next generation: the oldest whose readers would not misread it. Release 0.3.0
   * reads the newest generation before it prunes, and would delete daily and weekly ones.
   */
  public int formatFor(boolean hasCut) {
    return hasCut || policy.hasPeriods() ? Generation.VERSION : Generation.FIRST_VERSION;
  }

  public ChunkFiles partition(String topicId, int index) {
    return new ChunkFiles(storage, Layout.partition(topicId, index));
  }

  /** The numbers of the generations, newest first. Those that other commands add do not appear. */
  public List<Integer> numbers() throws IOException {
    return List.copyOf(files.descendingKeySet());
  }

  public Generation read(int number) throws IOException, CommandException {
    return load(number).generation;
  }

  private Loaded load(int number) throws IOException, CommandException {
    Loaded last = loaded;
    if (last == null || last.number != number) {
      String name = storage.nameOf(Layout.generation(number));
      byte[] file = JsonFiles.bytesOf(storage, Layout.generation(number));
      Header header = JsonFiles.decode(name, file, Header.class);
      if (header.version < Generation.FIRST_VERSION || header.version > Generation.VERSION) {
        throw CommandException.failed(
            "%s has backup format %d, but this release reads format %d; use the release that wrote it"
                .formatted(name, header.version, Generation.VERSION));
      }
      last = new Loaded(number, header, JsonFiles.decode(name, file, Generation.class));
      loaded = last;
    }
    return last;
  }

  /** Makes a generation visible, and records the policy with it. Its chunks must be finished. */
  public void commit(Generation generation) throws IOException {
    String key = Layout.generation(generation.number());
    byte[] document = JsonFiles.encode(new Written(generation, policy, encryption));
    loaded = null;
    storage.commit(generation, document);
    if (!Arrays.equals(JsonFiles.bytesOf(storage, key), document)) {
      throw new DamagedFileException(storage.nameOf(key), "differs from what was written");
    }
    committed = generation;
    list();
  }

  /**
   * Deletes the generations that have expired, and the files that nothing refers to. Before {@link
   * #commit} it deletes no generation, and nothing that one may need. It deletes nothing while the
   * target is being read.
   *
   * @param keepsProgress whether what an unfinished backup has copied stays
   */
  public void prune(boolean keepsProgress) throws IOException, CommandException {
    if (committed == null) {
      if (storage.canSweepEarly()) {
        Pruning.sweepEarly(storage, readIndex(), numbers(), keepsProgress);
      }
      return;
    }
    try {
      Pruning.run(storage, readIndex(), policy, committed, numbers(), keepsProgress)
          .forEach(files::remove);
    } catch (IOException e) {
      throw CommandException.failed(
          "generation %d is saved, but deleting what has expired failed: %s; correct this, and the next backup tries again"
              .formatted(committed.number(), FailureText.clause(e)),
          e);
    }
  }

  private GenerationIndex readIndex() throws IOException, CommandException {
    GenerationIndex index = GenerationIndex.read(storage, files.values());
    for (var file : files.entrySet()) {
      int number = file.getKey();
      try {
        if (committed != null && committed.number() == number) {
          index.add(file.getValue(), committed);
        } else if (!index.has(number)) {
          index.add(file.getValue(), read(number));
        }
      } catch (DamagedFileException e) {
        // It cannot be restored, so it needs no files.
      }
    }
    return index;
  }

  @Override
  public void close() throws IOException {
    storage.close();
  }
}
