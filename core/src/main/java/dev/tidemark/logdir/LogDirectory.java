package dev.tidemark.logdir;

import static dev.tidemark.logdir.PartitionDirectoryNames.suffixed;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Directory;
import dev.tidemark.log.LogOpenOptions;
import dev.tidemark.log.TailCopy;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.common.LogId;
import dev.tidemark.log.file.OffsetCheckpoint;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One entry of {@code log.dirs}: its partitions, and the checkpoint that was read at startup. All
 * data shards share it, and each changes only the entries of its own partitions. Methods that throw
 * {@link IOException} block.
 */
public final class LogDirectory {
  private static final Logger LOG = LoggerFactory.getLogger(LogDirectory.class);

  private static final String DELETED_SUFFIX = "-delete";
  static final String STRAY_SUFFIX = "-stray";
  private static final String DAMAGED_SUFFIX = "-damaged";
  private static final String FUTURE_SUFFIX = "-future";
  private static final int MAX_NAMES_LOGGED = 10;

  private final Directory directory;
  private final CheckpointFiles checkpoint;
  private final JournalFiles journal;
  private final CopySpace copySpace;
  private final Uuid directoryId;
  private final Set<String> partitionDirs;
  private final Set<String> futureLogs;
  private final boolean cleanShutdown;
  private final LogDirCheckpoint checkpointed;
  private final boolean sameBoot;

  /**
   * The stray and damaged directories found at startup. {@code restored} lists the strays that were
   * renamed back to their partitions' names.
   */
  private final Set<String> strays = new TreeSet<>();

  private final Set<String> restored = ConcurrentHashMap.newKeySet();

  /** The partitions that were set aside at startup, and got no marked replacement. */
  private final Set<LogId> notReplaced = new HashSet<>();

  private List<String> lostTailDirs = List.of();
  private BrokerEpochFiles.Stored storedEpoch = BrokerEpochFiles.UNTRUSTED;
  private List<String> pendingIncarnations = List.of();
  private boolean isNew;
  private volatile boolean hasSetAside;
  private final String bootId;

  private LogDirectory(
      Directory directory,
      Uuid directoryId,
      Set<String> partitionDirs,
      Set<String> futureLogs,
      boolean cleanShutdown,
      LogDirCheckpoint checkpointed,
      String bootId) {
    this.directory = directory;
    this.bootId = bootId;
    this.checkpoint = new CheckpointFiles(directory, bootId);
    this.journal = new JournalFiles(directory, this::checkpointedRecoveryPoint);
    this.copySpace = new CopySpace(directory);
    this.directoryId = directoryId;
    this.partitionDirs = partitionDirs;
    this.futureLogs = futureLogs;
    this.cleanShutdown = cleanShutdown;
    this.checkpointed = checkpointed.concurrentCopy();
    this.sameBoot = !bootId.isEmpty() && bootId.equals(checkpointed.bootId());
  }

  /**
   * Loads a log directory, and deletes the clean shutdown marker before any log is written.
   *
   * @param bootId the kernel's boot id; empty if unknown
   */
  public static LogDirectory load(Directory directory, Uuid directoryId, String bootId)
      throws IOException {
    LogDirCheckpoint checkpointed = readOrEmpty(directory);
    Set<String> partitionDirs = ConcurrentHashMap.newKeySet();
    Set<String> futureLogs = ConcurrentHashMap.newKeySet();
    Set<String> strays = new TreeSet<>();
    List<String> deleted = new ArrayList<>();
    List<String> lostTails = new ArrayList<>();
    for (String name : directory.list()) {
      if (!PartitionDirectoryNames.isPartitionDir(name)) {
        if (name.indexOf('-') > 0 && directory.isDirectory(name)) {
          LOG.warn("{}/{} is not a partition directory; it is left alone", directory.path(), name);
        }
      } else if (name.endsWith(DELETED_SUFFIX)) {
        deleted.add(name);
      } else if (name.endsWith(FUTURE_SUFFIX)) {
        futureLogs.add(name);
      } else if (name.endsWith(STRAY_SUFFIX) || name.endsWith(DAMAGED_SUFFIX)) {
        strays.add(name);
      } else if (name.endsWith(LostTailDirectory.SUFFIX)) {
        lostTails.add(name);
      } else if (checkpointed.hasPartitionDir(name) || directory.isDirectory(name)) {
        partitionDirs.add(name);
      }
    }
    finishDeletions(directory, deleted);
    for (String name : lostTails) {
      LostTailDirectory.deleteRest(directory, name);
    }
    boolean clean = directory.exists(BrokerEpochFiles.CLEAN_MARKER);
    LogDirectory logDir =
        new LogDirectory(
            directory, directoryId, partitionDirs, futureLogs, clean, checkpointed, bootId);
    logDir.strays.addAll(strays);
    logDir.lostTailDirs = lostTails;
    logDir.isNew = !clean && !directory.exists(LogDirCheckpoint.FILE);
    // The stored broker epoch is not trusted without a checkpoint, since nothing would then show
    // that a log is missing or shortened.
    if (clean || !checkpointed.bootId().isEmpty()) {
      logDir.storedEpoch = BrokerEpochFiles.read(directory);
    }
    if (logDir.isNew || !logDir.storedEpoch.equals(BrokerEpochFiles.UNTRUSTED)) {
      logDir.pendingIncarnations = PendingIncarnations.read(directory);
    }
    if (clean) {
      logDir.carryCheckpointOver(checkpointed);
      directory.delete(BrokerEpochFiles.CLEAN_MARKER);
      directory.sync();
    }
    return logDir;
  }

  /** A reboot after a clean shutdown loses nothing, so a later kill must not look like one. */
  private void carryCheckpointOver(LogDirCheckpoint last) {
    if (sameBoot || last.bootId().isEmpty() || storedEpoch.equals(BrokerEpochFiles.UNTRUSTED)) {
      return;
    }
    try {
      last.withBootId(bootId).write(directory);
    } catch (IOException e) {
      LOG.debug("The boot id is not stored in {}: {}", directory.path(), e.getMessage());
    }
  }

  /** Reports the deletion before it starts, since it may take long and cannot be undone. */
  private static void finishDeletions(Directory directory, List<String> names) throws IOException {
    if (names.isEmpty()) {
      return;
    }
    LOG.info(
        "Removing the remaining files of {} deleted partitions from {}: {}",
        names.size(),
        directory.path(),
        String.join(", ", names.subList(0, Math.min(names.size(), MAX_NAMES_LOGGED)))
            + (names.size() > MAX_NAMES_LOGGED ? ", …" : ""));
    for (String name : names) {
      directory.delete(name);
    }
  }

  /**
   * Returns an empty checkpoint if the file cannot be read. Every log is then recovered from its
   * start, and none of its data is assumed to be synced.
   */
  private static LogDirCheckpoint readOrEmpty(Directory directory) {
    try {
      return LogDirCheckpoint.read(directory);
    } catch (IOException e) {
      LOG.warn(
          "{}; the partitions of this log directory are recovered from their start",
          e.getMessage());
      return new LogDirCheckpoint("");
    }
  }

  public Directory directory() {
    return directory;
  }

  CheckpointFiles checkpoint() {
    return checkpoint;
  }

  public JournalFiles journal() {
    return journal;
  }

  public CopySpace copySpace() {
    return copySpace;
  }

  /** Restores the logs from the journal. Call before any is opened, with all log directories. */
  public void replayJournal(List<LogDirectory> all, Clock clock) throws IOException {
    journal.replay(this, all, clock);
  }

  /** The partition directories that are here, or were at the last checkpoint. */
  Set<String> knownPartitionDirs() {
    Set<String> names = new TreeSet<>(partitionDirs);
    checkpointed.all().forEach(entry -> names.add(entry.id().dirName()));
    return names;
  }

  /** The id from {@code meta.properties}, which does not depend on the mount point. */
  public Uuid directoryId() {
    return directoryId;
  }

  /** Whether this is the first startup since the directory was formatted. */
  public boolean isNew() {
    return isNew;
  }

  /** The incarnation of the broker that last used the directory. */
  public BrokerEpochFiles.Stored storedEpoch() {
    return storedEpoch;
  }

  /** Whether this incarnation started on the directory, but ended before storing its epoch. */
  public boolean wasLeftEarlyBy(Uuid incarnationId) {
    return pendingIncarnations.contains(pendingLine(incarnationId));
  }

  /** A new directory has no checkpoint to show a reboot, so its lines count only in this boot. */
  private String pendingLine(Uuid incarnationId) {
    return isNew ? incarnationId + " " + bootId : incarnationId.toString();
  }

  /** The metadata log's end offset without what interrupted startups have fetched. */
  public long metadataEndBeforeStartups(long current) {
    return PendingIncarnations.metadataEndOffset(pendingIncarnations, current);
  }

  /** Records the incarnation before it registers. A full disk must not stop the startup. Blocks. */
  public void beforeRegistering(Uuid incarnationId, long metadataEndOffset) {
    if (isNew && bootId.isEmpty()) {
      return;
    }
    try {
      PendingIncarnations.add(
          directory, pendingIncarnations, pendingLine(incarnationId), metadataEndOffset);
    } catch (IOException e) {
      LOG.debug("The incarnation is not stored in {}: {}", directory.path(), e.getMessage());
    }
  }

  public boolean cleanShutdown() {
    return cleanShutdown;
  }

  /**
   * Whether the checkpoint was written since the machine last booted. If so, everything written
   * after the checkpoint still exists, at least in the page cache, because killing a process loses
   * no writes.
   */
  public boolean isSameBoot() {
    return sameBoot;
  }

  /** Whether the checkpoint has this partition with this topic id. Does no I/O. */
  public boolean isCheckpointed(LogId id) {
    return checkpointed.of(id) != null;
  }

  /** A partition's checkpoint entry, as read at startup or passed to {@link #remember}; or null. */
  public LogDirCheckpoint.@Nullable Entry checkpointEntry(LogId id) {
    return checkpointed.of(id);
  }

  /** A partition's checkpointed recovery point, or 0. */
  private long checkpointedRecoveryPoint(LogId id) {
    LogDirCheckpoint.Entry entry = checkpointed.of(id);
    return entry == null ? 0 : entry.recoveryPoint();
  }

  /** A partition's checkpointed high watermark, or 0. */
  public long checkpointedHighWatermark(LogId id) {
    LogDirCheckpoint.Entry entry = checkpointed.of(id);
    return entry == null ? 0 : entry.highWatermark();
  }

  /** Drops the checkpoint entries in memory that are no longer needed. */
  public void retainCheckpointEntries(Predicate<LogId> needed) {
    checkpointed.keepOnly(needed);
  }

  public boolean holds(LogId id) {
    return partitionDirs.contains(id.dirName());
  }

  /** Whether an interrupted move of the partition to this directory has left a future log. */
  boolean hasFutureLog(LogId id) {
    return !futureLogs.isEmpty() && futureLogs.contains(futureName(id));
  }

  /** The future logs that interrupted moves have left, by name. */
  public List<String> futureLogs() {
    return futureLogs.stream().sorted().toList();
  }

  /** Forgets a future log that is about to be deleted; false if there is none of that name. */
  public boolean takeFutureLog(String name) {
    return futureLogs.remove(name);
  }

  int size() {
    return partitionDirs.size();
  }

  List<String> partitionDirs() {
    return partitionDirs.stream().sorted().toList();
  }

  /**
   * Throws if the directory of a checkpointed partition is missing, and no power loss can explain
   * that. Also throws after {@link #onNotReplaced}.
   */
  public void requireNotMissing(LogId id) throws CorruptLogException {
    if (notReplaced.contains(id)) {
      throw new CorruptLogException(
          "%s/%s had no topic id and could not be replaced. Repair the disk or free some space; it is then copied again from its leader"
              .formatted(directory.path(), id.dirName()));
    }
    LogDirCheckpoint.Entry entry = checkpointed.of(id);
    if (!holds(id) && entry != null && (cleanShutdown || sameBoot || entry.recoveryPoint() > 0)) {
      throw new CorruptLogException(
          "%s/%s is missing, though it was there before. Unless it is copied again from a leader on another broker, restore it from a backup and restart"
              .formatted(directory.path(), id.dirName()));
    }
  }

  /** Throws if the disk is unmounted, so that nothing is created in its mount point. */
  public void requireFormatted() throws IOException {
    if (!directory.exists(LogDirIdentity.FILE)) {
      throw new IOException(
          "%s/%s is missing: the disk was unmounted or replaced"
              .formatted(directory.path(), LogDirIdentity.FILE));
    }
  }

  /** Throws if a new partition's directory must not be created here. */
  public void requireCreatable(LogId id) throws IOException {
    requireFormatted();
    String other = caseVariantOf(id.dirName());
    if (other != null) {
      throw new IOException(
          "%s collides with %s/%s, because that disk ignores case. Delete the topic %s and choose a name that differs in more than case"
              .formatted(id.dirName(), directory.path(), other, id.topic()));
    }
  }

  /**
   * The existing entry that differs from {@code name} only in case, on a disk that ignores case; or
   * null.
   */
  private @Nullable String caseVariantOf(String name) throws IOException {
    List<String> names = directory.exists(name) ? directory.list() : List.of();
    return names.contains(name)
        ? null
        : names.stream().filter(name::equalsIgnoreCase).findFirst().orElse(null);
  }

  /**
   * Whether the directory with the partition's name belongs to that partition. If its topic id
   * cannot be read, it is accepted as long as its name matches exactly, including case.
   */
  boolean confirmOwner(LogId id) throws IOException {
    String name = id.dirName();
    Uuid found = topicIdIn(name);
    if (id.topicId().equals(found)) {
      return true;
    }
    if (caseVariantOf(name) != null) {
      partitionDirs.remove(name);
    } else if (found == null) {
      return true;
    }
    LOG.warn(
        "{}/{} does not belong to the topic of {}; it is not deleted or renamed",
        directory.path(),
        name,
        id);
    return false;
  }

  /**
   * Whether the partition's log was closed cleanly. The clean shutdown marker does not apply to a
   * directory that was a stray at the last shutdown.
   */
  boolean wasClosedCleanly(LogId id) {
    return cleanShutdown && !restored.contains(id.dirName());
  }

  /**
   * Whether no power loss occurred between the last use of a partition's directory and this
   * startup.
   */
  boolean hasAllWritesOf(LogId id) {
    return (cleanShutdown || sameBoot) && !restored.contains(id.dirName());
  }

  /** The options for reopening a partition after a disk failure; see {@link #remember}. */
  public LogOpenOptions reopenOptions(LogId id) {
    LogDirCheckpoint.Entry entry = checkpointed.of(id);
    return entry == null
        ? LogOpenOptions.afterFailure(0, 0)
        : LogOpenOptions.afterFailure(entry.recoveryPoint(), entry.logStartOffset());
  }

  /**
   * Stores the checkpoint entry of a partition that is taken offline, for use when it is reopened.
   */
  public void remember(LogDirCheckpoint.Entry entry) {
    checkpointed.put(entry);
  }

  /** The topic id in a partition directory's partition.metadata, or null if it cannot be read. */
  @Nullable Uuid topicIdIn(String partitionDir) {
    return PartitionMetadataFile.read(directory.directory(partitionDir));
  }

  public void added(LogId id) {
    partitionDirs.add(id.dirName());
  }

  /** The directory name of a partition's future log. */
  public static String futureName(LogId id) {
    return suffixed(id.dirName(), id.topicId(), FUTURE_SUFFIX);
  }

  public void removed(LogId id) {
    partitionDirs.remove(id.dirName());
    checkpointed.remove(id);
  }

  /**
   * Renames the directory of a partition that has moved to another log directory, and returns the
   * new name. The rename is synced, or a power loss could bring back the stale log. Blocks; may be
   * retried after a failure.
   */
  public static String renameAfterMove(Directory directory, LogId id) throws IOException {
    String name = suffixed(id.dirName(), id.topicId(), DELETED_SUFFIX);
    if (id.topicId().equals(PartitionMetadataFile.read(directory.directory(id.dirName())))) {
      directory.delete(name); // left by an earlier move, and not yet removed
      directory.rename(id.dirName(), name);
    }
    directory.sync();
    return name;
  }

  /** Renames a deleted partition's directory to free its name, and returns the new name. */
  String renameForDeletion(LogId id) throws IOException {
    return renameForDeletion(id.dirName(), id.topicId());
  }

  /**
   * Renames the directory of a partition that was reassigned to other brokers. Its lost tails are
   * kept.
   */
  String renameAfterReassignment(LogId id) throws IOException {
    boolean hasLostTails = directory.directory(id.dirName()).exists(TailCopy.LIST);
    return rename(
        id.dirName(), id.topicId(), hasLostTails ? LostTailDirectory.SUFFIX : DELETED_SUFFIX);
  }

  /** The directories found at startup that contain only the lost tails of reassigned partitions. */
  List<String> lostTailDirs() {
    return lostTailDirs;
  }

  /**
   * Drops from memory the checkpoint entry of a partition that is reassigned to other brokers,
   * since it may be assigned here again later.
   */
  public void forget(LogId id) {
    checkpointed.remove(id);
  }

  /**
   * Like {@link #forget}, but also updates the checkpoint file. Blocks; call only before any log is
   * opened.
   */
  void forgetAtStartup(LogId id) {
    forget(id);
    try {
      checkpoint.lower(Collections.singletonMap(id, CheckpointLimit.GONE));
    } catch (IOException e) {
      warnNotForgotten(id, e);
    }
  }

  void warnNotForgotten(LogId id, Throwable e) {
    LOG.warn(
        "Cannot remove {} from the checkpoint of {}; if it is assigned here again before the next checkpoint, it will be reported as missing",
        id,
        directory.path(),
        e);
  }

  /** Renames a directory that belongs to a deleted topic, and returns the new name. */
  String renameForDeletion(String name, Uuid topicId) throws IOException {
    return rename(name, topicId, DELETED_SUFFIX);
  }

  /** Whether the startup has found or made a stray directory. */
  public boolean mayHaveStrays() {
    return hasSetAside || hasStrays();
  }

  /** Renames a directory to {@code -stray}. */
  String setAside(String name) throws IOException {
    hasSetAside = true;
    Uuid found = topicIdIn(name);
    return rename(name, found == null ? Uuid.ZERO_UUID : found, STRAY_SUFFIX);
  }

  /**
   * Renames a damaged replica's directory, so that the replica can be recreated. The files remain
   * until an operator deletes them. The caller must remove the checkpoint entry only after this
   * call, since without the entry recovery could mistake the damage for an interrupted write.
   */
  public void setAsideDamaged(LogId id) throws IOException {
    if (holds(id) && !directory.exists(id.dirName()) && !directory.list().contains(id.dirName())) {
      // An operator has deleted it. Only the listing tells that from an I/O error.
      requireFormatted();
      partitionDirs.remove(id.dirName());
    }
    if (holds(id) && confirmOwner(id)) {
      String renamed = rename(id.dirName(), id.topicId(), DAMAGED_SUFFIX);
      LOG.warn(
          "The damaged files of {} were moved to {}/{}, and stay until you delete them",
          id,
          directory.path(),
          renamed);
    }
    directory.sync();
  }

  /**
   * Renames a leftover directory that has the name that a new replica needs. Throws if the
   * directory belongs to that same replica.
   */
  public void setAsideLeftover(LogId id) throws IOException {
    if (id.topicId().equals(topicIdIn(id.dirName()))) {
      throw new IOException("its directory already exists, and is about to be opened");
    }
    LOG.warn(
        "{}/{} does not have the id of the new topic; it was renamed to {}, and stays until you delete it",
        directory.path(),
        id.dirName(),
        setAside(id.dirName()));
  }

  /** Whether an earlier run has set aside a directory of this name that had no topic id. */
  boolean hasUnidentifiedStray(LogId id) {
    return strays.contains(suffixed(id.dirName(), Uuid.ZERO_UUID, STRAY_SUFFIX));
  }

  /** Keeps a replica offline, as if it were damaged. Call before any log is opened. */
  void onNotReplaced(LogId id) {
    notReplaced.add(id);
  }

  boolean hasStrays() {
    return !strays.isEmpty();
  }

  /** Renames a partition's stray directory back. Returns false if there is none. */
  boolean restoreStray(LogId id) throws IOException {
    String stray = suffixed(id.dirName(), id.topicId(), STRAY_SUFFIX);
    if (!strays.remove(stray)) {
      return false;
    }
    directory.rename(stray, id.dirName());
    partitionDirs.add(id.dirName());
    restored.add(id.dirName());
    return true;
  }

  /** Renames a stray directory for deletion, and returns the new name. */
  String renameStray(String name, LogId id, boolean keepsLostTails) throws IOException {
    String suffix = keepsLostTails ? LostTailDirectory.SUFFIX : DELETED_SUFFIX;
    return rename(name, id.dirName(), id.topicId(), suffix);
  }

  private String rename(String name, Uuid topicId, String suffix) throws IOException {
    return rename(name, name, topicId, suffix);
  }

  private String rename(String name, String plainName, Uuid topicId, String suffix)
      throws IOException {
    String renamed = suffixed(plainName, topicId, suffix);
    for (int i = 2; directory.exists(renamed); i++) {
      // An earlier directory already has that name.
      renamed = suffixed(plainName, topicId, "." + i + suffix);
    }
    if (!suffix.equals(DELETED_SUFFIX)) {
      PartitionDirectoryNames.saveTopic(directory.directory(name), plainName, renamed);
    }
    directory.rename(name, renamed);
    journal.onRenamed(name);
    partitionDirs.remove(name);
    return renamed;
  }

  /** Writes Tidemark's checkpoint file, and Kafka's three for its tools. Blocks. */
  static void writeCheckpoint(Directory directory, LogDirCheckpoint current) throws IOException {
    Map<TopicPartition, Long> recoveryPoints = new LinkedHashMap<>();
    Map<TopicPartition, Long> logStartOffsets = new LinkedHashMap<>();
    Map<TopicPartition, Long> highWatermarks = new LinkedHashMap<>();
    for (LogDirCheckpoint.Entry entry : current.all()) {
      TopicPartition key = new TopicPartition(entry.id().topic(), entry.id().partition());
      recoveryPoints.put(key, entry.recoveryPoint());
      logStartOffsets.put(key, entry.logStartOffset());
      highWatermarks.put(key, entry.highWatermark());
    }
    current.write(directory);
    OffsetCheckpoint.write(directory, OffsetCheckpoint.RECOVERY_POINTS, recoveryPoints);
    OffsetCheckpoint.write(directory, OffsetCheckpoint.LOG_START_OFFSETS, logStartOffsets);
    OffsetCheckpoint.write(directory, OffsetCheckpoint.HIGH_WATERMARKS, highWatermarks);
  }
}
