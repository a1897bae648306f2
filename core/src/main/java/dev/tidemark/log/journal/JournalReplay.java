package dev.tidemark.log.journal;

import static java.util.Objects.requireNonNull;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import dev.tidemark.env.Probe;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.file.FileNames;
import dev.tidemark.log.file.PartitionFiles;
import dev.tidemark.log.manifest.ManifestFile;
import dev.tidemark.log.manifest.ReplicaManifest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restores closed logs from a log directory's journal files. For each log it writes the entries
 * into their segment, syncs that, and durably ends the log's marks. The files are then as if every
 * acknowledged append had been flushed, and recovery follows as usual. A replay that is interrupted
 * can be repeated. Blocks.
 */
public final class JournalReplay {
  private static final Logger LOG = LoggerFactory.getLogger(JournalReplay.class);
  private static final int MAX_BUFFERED_BYTES = 16 << 20;

  private final Directory logDir;
  private final List<Directory> allLogDirs;
  private final ToLongFunction<LogId> recoveryPoints;
  private final Map<LogId, Restored> logs = new LinkedHashMap<>();
  private int bufferedBytes;
  private long bytes;

  /**
   * The result of {@link #atStartup}.
   *
   * @param failed the logs that could not be restored, and must not be opened until they are
   * @param syncedEndOffsets the offsets below which the restored logs are known to be on disk
   */
  public record Outcome(
      long bytes, int logs, Map<LogId, IOException> failed, Map<LogId, Long> syncedEndOffsets) {}

  /** Is told that the journal may lack acknowledged records. */
  @FunctionalInterface
  public interface DamageListener {
    void accept(String damage) throws IOException;
  }

  private static final class Restored {
    final Map<Long, Optional<JournalTarget>> targets = new LinkedHashMap<>();
    final List<JournalTarget> open = new ArrayList<>(1);
    @Nullable Directory partition;
    @Nullable IOException failure;
    long endOffset;
    boolean isShortened;
  }

  private interface Step {
    void run() throws IOException;
  }

  private interface TargetStep {
    void run(JournalTarget target) throws IOException;
  }

  private interface PartitionStep {
    void run(LogId id, Restored log, Directory partition) throws IOException;
  }

  private JournalReplay(
      Directory logDir, List<Directory> allLogDirs, ToLongFunction<LogId> recoveryPoints) {
    this.logDir = logDir;
    this.recoveryPoints = recoveryPoints;
    this.allLogDirs = allLogDirs;
  }

  /** The names of a log directory's journal files. */
  public static List<String> filesIn(Directory logDir) throws IOException {
    return logDir.list().stream()
        .filter(name -> isJournalFile(name) && !name.endsWith(FileNames.TEMPORARY))
        .toList();
  }

  public static boolean isJournalFile(String name) {
    return name.startsWith(JournalFormat.FILE_PREFIX) && name.lastIndexOf('-') < name.indexOf('.');
  }

  /** Whether a journal file has ever been written to since it was created or emptied. */
  public static boolean hasFrames(Directory logDir, String name) throws IOException {
    return logDir.size(name) > JournalFormat.BLOCK_BYTES;
  }

  /** Durably removes all frames, which needs no free space. */
  public static void empty(Directory logDir, String name) throws IOException {
    try (LogFile file = logDir.open(name, Directory.OpenMode.READ_WRITE)) {
      JournalFormat.MinSize.EMPTY.shorten(file);
    }
  }

  /**
   * Restores all logs, before any is opened.
   *
   * @param allLogDirs where to look for a partition directory that an operator has moved
   * @param recoveryPoints the checkpointed ones, or 0
   * @param mayBeNeeded false if all logs are known to be synced, so that damage does not matter
   * @param onDamage gets what is wrong with the journal, while all marks are still in place
   */
  public static Outcome atStartup(
      Directory logDir,
      List<Directory> allLogDirs,
      ToLongFunction<LogId> recoveryPoints,
      boolean mayBeNeeded,
      DamageListener onDamage)
      throws IOException {
    JournalReplay replay = new JournalReplay(logDir, allLogDirs, recoveryPoints);
    try {
      String damage = replay.readAll(id -> true);
      if (damage != null && mayBeNeeded) {
        onDamage.accept(damage);
      }
      Map<LogId, IOException> failed = replay.finish(mayBeNeeded);
      Map<LogId, Long> synced = damage == null ? replay.syncedEndOffsets() : Map.of();
      return new Outcome(replay.bytes, replay.logs.size(), failed, synced);
    } finally {
      replay.closeAll();
    }
  }

  /** Restores one log after a failure, in which its unsynced pages may have been lost. */
  public static void beforeReopening(Directory logDir, LogId id, long recoveryPoint)
      throws IOException {
    Directory partition = logDir.directory(id.dirName());
    if (!isNeededBy(partition)) {
      return;
    }
    new JournalReplay(logDir, List.of(), any -> recoveryPoint).restoreOne(id);
    // Also the marks of a write that is still in progress.
    endMarks(partition, MarkFiles.allIn(partition));
    partition.sync();
  }

  /**
   * Restores one log, which is in {@code to} now, from the journal of the log directory {@code
   * from}.
   */
  public static void afterMove(Directory from, Directory to, LogId id) throws IOException {
    new JournalReplay(from, List.of(to), any -> 0).restoreOne(id);
  }

  private void restoreOne(LogId id) throws IOException {
    try {
      // The journal may be written meanwhile, so what looks like damage may not be.
      String _ = readAll(id::equals);
      IOException failure = finish(false).get(id);
      if (failure != null) {
        throw failure;
      }
    } finally {
      closeAll();
    }
  }

  /** Whether a partition directory has a mark that has not ended. */
  public static boolean isNeededBy(Directory partition) throws IOException {
    return !MarkFiles.allIn(partition).isEmpty();
  }

  /**
   * Marks a log as possibly short if it relies on the journal, so that its replica is not elected
   * until it has caught up. Returns whether it does.
   */
  public static boolean suspect(Directory partition) throws IOException {
    boolean isMarked = isNeededBy(partition);
    if (isMarked) {
      ManifestFile.expectEnd(partition, ReplicaManifest.UNKNOWN_END);
    }
    return isMarked;
  }

  /**
   * Gives the complete copy of a log that has used a journal an ended mark. A replay would
   * otherwise take the copy for a log that has lost its mark.
   */
  public static void onCopied(Directory source, Directory copy) throws IOException {
    if (!MarkFiles.isLostIn(source)) {
      MarkFiles.createEnded(copy);
    }
  }

  /** Returns the damage that was found, or null. */
  private @Nullable String readAll(Predicate<LogId> isWanted) throws IOException {
    List<String> names = filesIn(logDir);
    int expectedFiles = 1;
    String damage = null;
    for (String name : names) {
      JournalReader.Result result =
          JournalReader.read(
              logDir,
              name,
              (entry, batches) -> {
                if (isWanted.test(entry.id())) {
                  add(entry, batches);
                }
              });
      expectedFiles = Math.max(expectedFiles, result.files());
      damage = damage == null ? result.damage() : damage;
    }
    return names.size() < expectedFiles ? "a journal file is missing" : damage;
  }

  private void add(JournalEntry entry, ByteBuffer batches) {
    Restored log = logs.computeIfAbsent(entry.id(), id -> new Restored());
    log.endOffset = entry.endOffset();
    attempt(log, () -> addTo(log, entry, batches));
    if (bufferedBytes > MAX_BUFFERED_BYTES) {
      bufferedBytes = 0;
      forEachTarget(JournalTarget::writePending);
    }
  }

  private void addTo(Restored log, JournalEntry entry, ByteBuffer batches) throws IOException {
    Optional<JournalTarget> target = log.targets.get(entry.token());
    if (target == null) {
      Directory partition = log.partition == null ? locate(entry) : log.partition;
      log.partition = partition;
      long recoveryPoint = recoveryPoints.applyAsLong(entry.id());
      target =
          Optional.ofNullable(
              partition == null ? null : JournalTarget.open(partition, entry, recoveryPoint));
      log.targets.put(entry.token(), target);
      target.ifPresent(log.open::add);
    }
    if (target.isPresent()) {
      Probe.JOURNAL_REPLAYED.reached();
      if (!log.isShortened && target.get().isShortened(entry, batches)) {
        log.isShortened = true;
        reportShortened(requireNonNull(log.partition), entry);
      }
      target.get().add(entry, batches);
      bufferedBytes += entry.length();
      bytes += entry.length();
    }
  }

  /** Call before the replay extends the segment, which hides the loss from recovery. */
  private static void reportShortened(Directory partition, JournalEntry entry) throws IOException {
    ManifestFile.expectEnd(partition, ReplicaManifest.UNKNOWN_END);
    LOG.error(
        "{}/{} has lost bytes that were synced, and the journal may not have them all. The replica is not elected until it has caught up with its leader; a partition without other replicas continues with what it has",
        partition.path(),
        FileNames.of(entry.segmentBaseOffset(), FileNames.LOG));
  }

  /** A directory elsewhere counts only with the entry's mark, which a move by hand keeps. */
  private @Nullable Directory locate(JournalEntry entry) throws IOException {
    String name = entry.id().dirName();
    if (logDir.exists(name)) {
      return logDir.directory(name);
    }
    for (Directory other : allLogDirs) {
      if (other.exists(name) && other.directory(name).exists(MarkFiles.fileName(entry.token()))) {
        return other.directory(name);
      }
    }
    return null;
  }

  /** A log that cannot be written does not keep the others from being restored. */
  private static void attempt(Restored log, Step step) {
    if (log.failure == null) {
      try {
        step.run();
      } catch (IOException e) {
        log.failure = e;
      }
    }
  }

  private void forEachTarget(TargetStep step) {
    logs.values().forEach(log -> log.open.forEach(target -> attempt(log, () -> step.run(target))));
  }

  private void forEachPartition(PartitionStep step) {
    logs.forEach((id, log) -> {
      Directory partition = log.partition;
      if (partition != null) {
        attempt(log, () -> step.run(id, log, partition));
      }
    });
  }

  /** Takes all logs through each step together, so that they can share its sync. */
  private Map<LogId, IOException> finish(boolean checksForLostMarks) {
    forEachTarget(JournalTarget::writePending);
    if (!syncTogether()) {
      forEachTarget(JournalTarget::sync);
    }
    forEachPartition((id, log, partition) -> {
      if (!log.open.isEmpty()) { // the mark shows whose directory it is
        PartitionFiles.restoreTopicId(id, partition);
      }
    });
    if (checksForLostMarks) {
      forEachPartition(JournalReplay::checkForLostMark);
    }
    // Any other mark may belong to a newer topic of this name, whose entries are not synced yet.
    forEachPartition((id, log, partition) ->
        endMarks(partition, log.targets.keySet().stream().map(MarkFiles::fileName).toList()));
    // Even without a change, or a power loss could bring back a mark or segment that is gone now.
    if (!syncTogether()) {
      forEachPartition((id, log, partition) -> partition.sync());
    }
    Map<LogId, IOException> failed = new LinkedHashMap<>();
    logs.forEach((id, log) -> {
      if (log.failure != null) {
        failed.put(id, log.failure);
      }
    });
    return failed;
  }

  /** Returns false if each log must be synced, as when one was moved to another log directory. */
  private boolean syncTogether() {
    List<String> names = new ArrayList<>();
    forEachPartition((id, log, partition) -> names.add(id.dirName()));
    return names.size() > 1 && logDir.syncAll(names, names.size());
  }

  private static void checkForLostMark(LogId id, Restored log, Directory partition)
      throws IOException {
    if (MarkFiles.isLostIn(partition) && id.topicId().equals(PartitionFiles.topicIdIn(partition))) {
      // The entries were skipped, so the log must have their records already.
      ManifestFile.expectEnd(partition, log.endOffset);
    }
  }

  private static void endMarks(Directory partition, List<String> names) throws IOException {
    for (String name : names) {
      MarkFiles.end(partition, name);
    }
  }

  private Map<LogId, Long> syncedEndOffsets() {
    Map<LogId, Long> ends = new LinkedHashMap<>();
    forEachPartition((id, log, partition) ->
        log.open.forEach(target -> ends.merge(id, target.endOffset(), Math::min)));
    return ends;
  }

  private void closeAll() throws IOException {
    for (Restored log : logs.values()) {
      for (JournalTarget target : log.open) {
        target.close();
      }
    }
  }
}
