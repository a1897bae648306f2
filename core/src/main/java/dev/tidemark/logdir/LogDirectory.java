package dev.tidemark.logdir;

import static dev.tidemark.logdir.PartitionDirectoryNames.suffixed;

import dev.tidemark.env.Directory;
import dev.tidemark.log.CorruptLog;
import dev.tidemark.log.LogId;
import dev.tidemark.log.LogOpening;
import dev.tidemark.log.OffsetCheckpoint;
import dev.tidemark.log.TailCopy;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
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
 * One of the folders under {@code log.dirs}: which partitions it holds, and what was known of them
 * when the broker last ran. All data shards share it, and each changes only the entries of its own
 * partitions. Methods that throw {@link IOException} block.
 */
public final class LogDirectory {
  private static final Logger LOG = LoggerFactory.getLogger(LogDirectory.class);

  private static final String DELETED_SUFFIX = "-delete";
  private static final String STRAY_SUFFIX = "-stray";
  private static final String DAMAGED_SUFFIX = "-damaged";
  private static final String FUTURE_SUFFIX = "-future";
  private static final int MAX_NAMES_TOLD = 10;

  private final Directory directory;
  private final CheckpointFiles checkpoint;
  private final Uuid directoryId;
  private final Set<String> partitionFolders;
  private final Set<String> copies;
  private final boolean cleanStop;
  private final LogDirCheckpoint known;
  private final boolean sameBoot;

  /** What was set aside before, and what of it was taken back. */
  private final Set<String> strays = new TreeSet<>();

  private final Set<String> takenBack = ConcurrentHashMap.newKeySet();
  private List<String> lostTailFolders = List.of();
  private BrokerEpochFiles.Stored storedEpoch = BrokerEpochFiles.UNTRUSTED;
  private boolean isNew;

  private LogDirectory(
      Directory directory,
      Uuid directoryId,
      Set<String> partitionFolders,
      Set<String> copies,
      boolean cleanStop,
      LogDirCheckpoint known,
      String bootId) {
    this.directory = directory;
    this.checkpoint = new CheckpointFiles(directory, bootId);
    this.directoryId = directoryId;
    this.partitionFolders = partitionFolders;
    this.copies = copies;
    this.cleanStop = cleanStop;
    this.known = known.concurrentCopy();
    this.sameBoot = !bootId.isEmpty() && bootId.equals(known.bootId());
  }

  /**
   * Reads what stands in the folder and takes the clean marker away before anything is written.
   *
   * @param bootId the run of the kernel, empty when it cannot be told
   */
  public static LogDirectory load(Directory directory, Uuid directoryId, String bootId)
      throws IOException {
    LogDirCheckpoint known = readOrNothing(directory);
    Set<String> partitionFolders = ConcurrentHashMap.newKeySet();
    Set<String> copies = ConcurrentHashMap.newKeySet();
    Set<String> strays = new TreeSet<>();
    List<String> deleted = new ArrayList<>();
    List<String> lostTails = new ArrayList<>();
    for (String name : directory.list()) {
      if (!PartitionDirectoryNames.isOurs(name)) {
        if (name.indexOf('-') > 0 && directory.isDirectory(name)) {
          LOG.warn("{}/{} is not a partition directory; it is left alone", directory.path(), name);
        }
      } else if (name.endsWith(DELETED_SUFFIX)) {
        deleted.add(name);
      } else if (name.endsWith(FUTURE_SUFFIX)) {
        copies.add(name);
      } else if (name.endsWith(STRAY_SUFFIX) || name.endsWith(DAMAGED_SUFFIX)) {
        strays.add(name);
      } else if (name.endsWith(LostTailDirectory.SUFFIX)) {
        lostTails.add(name);
      } else if (known.hasFolder(name) || directory.isDirectory(name)) {
        partitionFolders.add(name);
      }
    }
    finishDeletions(directory, deleted);
    for (String name : lostTails) {
      LostTailDirectory.deleteRest(directory, name);
    }
    boolean clean = directory.exists(BrokerEpochFiles.CLEAN_MARKER);
    LogDirectory folder =
        new LogDirectory(directory, directoryId, partitionFolders, copies, clean, known, bootId);
    folder.strays.addAll(strays);
    folder.lostTailFolders = lostTails;
    folder.isNew = !clean && !directory.exists(LogDirCheckpoint.FILE);
    // Without a checkpoint nothing would show that a log is missing or shortened.
    if (clean || !known.bootId().isEmpty()) {
      folder.storedEpoch = BrokerEpochFiles.read(directory);
    }
    if (clean) {
      directory.delete(BrokerEpochFiles.CLEAN_MARKER);
      directory.sync();
    }
    return folder;
  }

  /** Told before it is done, since it may take long and cannot be taken back. */
  private static void finishDeletions(Directory directory, List<String> names) throws IOException {
    if (names.isEmpty()) {
      return;
    }
    LOG.info(
        "Deleting in {} what is left of {} deleted partitions: {}",
        directory.path(),
        names.size(),
        String.join(", ", names.subList(0, Math.min(names.size(), MAX_NAMES_TOLD)))
            + (names.size() > MAX_NAMES_TOLD ? ", …" : ""));
    for (String name : names) {
      directory.delete(name);
    }
  }

  /** Without it every log is checked from its start, and nothing is known to have been synced. */
  private static LogDirCheckpoint readOrNothing(Directory directory) {
    try {
      return LogDirCheckpoint.read(directory);
    } catch (IOException e) {
      LOG.warn("{}; the partitions of this folder are checked from their start", e.getMessage());
      return new LogDirCheckpoint("");
    }
  }

  public Directory directory() {
    return directory;
  }

  /** Its files that tell how far its logs can be trusted. */
  CheckpointFiles checkpoint() {
    return checkpoint;
  }

  /** Its identity wherever it is mounted. */
  public Uuid directoryId() {
    return directoryId;
  }

  /** Whether this is the first start since it was formatted. */
  boolean isNew() {
    return isNew;
  }

  /** The incarnation of the broker that last used it. */
  public BrokerEpochFiles.Stored storedEpoch() {
    return storedEpoch;
  }

  public boolean cleanStop() {
    return cleanStop;
  }

  /**
   * True when all that was written since the last checkpoint is still there, if perhaps only in the
   * kernel's memory: a process that is killed takes nothing with it.
   */
  public boolean isSameBoot() {
    return sameBoot;
  }

  /** True when a folder is known to be that of this topic id, without a look into it. */
  public boolean isKnownAs(LogId id) {
    return known.of(id) != null;
  }

  /** What was known of a partition at the start, or null. */
  public LogDirCheckpoint.@Nullable Entry known(LogId id) {
    return known.of(id);
  }

  /** The high watermark that was known of a partition, 0 without one. */
  public long knownHighWatermark(LogId id) {
    LogDirCheckpoint.Entry entry = known.of(id);
    return entry == null ? 0 : entry.highWatermark();
  }

  /** Forgets what was known of partitions at the start, unless it is still needed. */
  public void forgetKnown(Predicate<LogId> needed) {
    known.keepOnly(needed);
  }

  public boolean holds(LogId id) {
    return partitionFolders.contains(id.folderName());
  }

  /** True when a move of the partition to this folder had begun when the broker last ran. */
  boolean hasCopyOf(LogId id) {
    return !copies.isEmpty() && copies.contains(futureName(id));
  }

  /** The future logs that interrupted moves have left, by name. */
  public List<String> copies() {
    return copies.stream().sorted().toList();
  }

  /** Forgets a future log that is about to be deleted; false if there is none of that name. */
  public boolean takeCopy(String name) {
    return copies.remove(name);
  }

  int size() {
    return partitionFolders.size();
  }

  List<String> partitionFolders() {
    return partitionFolders.stream().sorted().toList();
  }

  /** Throws when the partition was in this folder before and no power loss can have taken it. */
  public void requireNotMissing(LogId id) throws CorruptLog {
    LogDirCheckpoint.Entry entry = known.of(id);
    if (!holds(id) && entry != null && (cleanStop || sameBoot || entry.recoveryPoint() > 0)) {
      throw new CorruptLog(
          "%s/%s is missing, though it was there before. Unless another replica leads, from which it is copied anew: restore it from a copy and restart"
              .formatted(directory.path(), id.folderName()));
    }
  }

  /** Throws when the disk is gone: nothing new must be made in what its mount point was. */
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
    String other = spelledOtherwise(id.folderName());
    if (other != null) {
      throw new IOException(
          "%s collides with %s/%s, because that disk ignores case. Delete the topic %s and choose a name that differs in more than case"
              .formatted(id.folderName(), directory.path(), other, id.topic()));
    }
  }

  /** The entry that {@code name} leads to on a disk that ignores case; null if there is none. */
  private @Nullable String spelledOtherwise(String name) throws IOException {
    List<String> names = directory.exists(name) ? directory.list() : List.of();
    return names.contains(name)
        ? null
        : names.stream().filter(name::equalsIgnoreCase).findFirst().orElse(null);
  }

  /**
   * Whether the directory of a partition's name is that partition's. One whose topic id cannot be
   * read goes by its exact name.
   */
  boolean confirmOwner(LogId id) throws IOException {
    String name = id.folderName();
    Uuid found = topicIdIn(name);
    if (id.topicId().equals(found)) {
      return true;
    }
    if (spelledOtherwise(name) != null) {
      partitionFolders.remove(name);
    } else if (found == null) {
      return true;
    }
    LOG.warn("{}/{} belongs to another topic than {}; it stays", directory.path(), name, id);
    return false;
  }

  /** The clean shutdown marker says nothing of a directory that was set aside at that time. */
  boolean wasClosedCleanly(LogId id) {
    return cleanStop && !takenBack.contains(id.folderName());
  }

  /** Whether no power loss lies between the last use of a partition's directory and this start. */
  boolean hasAllWritesOf(LogId id) {
    return (cleanStop || sameBoot) && !takenBack.contains(id.folderName());
  }

  /** What is known of a partition whose disk failed in this run; see {@link #remember}. */
  public LogOpening reopening(LogId id) {
    LogDirCheckpoint.Entry entry = known.of(id);
    return entry == null
        ? LogOpening.afterFailure(0, 0)
        : LogOpening.afterFailure(entry.recoveryPoint(), entry.logStartOffset());
  }

  /** Notes where a partition stands that is taken offline. */
  public void remember(LogDirCheckpoint.Entry entry) {
    known.put(entry);
  }

  /** The id in a partition folder's partition.metadata; null when there is none to read. */
  @Nullable Uuid topicIdIn(String partitionFolder) {
    return FoundTopicId.read(directory.directory(partitionFolder));
  }

  public void added(LogId id) {
    partitionFolders.add(id.folderName());
  }

  /** The name of a partition's folder while it is copied into this data folder. */
  public static String futureName(LogId id) {
    return suffixed(id.folderName(), id.topicId(), FUTURE_SUFFIX);
  }

  public void removed(LogId id) {
    partitionFolders.remove(id.folderName());
    known.remove(id);
  }

  /**
   * Takes its name from a folder that its partition has left; returns the new one. Synced, or a
   * power loss could bring back under its name what is no longer written to. Blocks; again after a
   * failure.
   */
  public static String leave(Directory directory, LogId id) throws IOException {
    String name = suffixed(id.folderName(), id.topicId(), DELETED_SUFFIX);
    if (id.topicId().equals(FoundTopicId.read(directory.directory(id.folderName())))) {
      directory.delete(name); // of an earlier move from here, whose time has not come yet
      directory.rename(id.folderName(), name);
    }
    directory.sync();
    return name;
  }

  /** Renames a deleted partition's folder, so that its name is free; returns the new name. */
  String renameForDeletion(LogId id) throws IOException {
    return renameForDeletion(id.folderName(), id.topicId());
  }

  /** The same of a partition that others have now; lost tails that are listed here stay. */
  String renameForLeaving(LogId id) throws IOException {
    boolean keeps = directory.directory(id.folderName()).exists(TailCopy.LIST);
    return rename(id.folderName(), id.topicId(), keeps ? LostTailDirectory.SUFFIX : DELETED_SUFFIX);
  }

  /** Folders that the start found of partitions that had left, with nothing but lost tails. */
  List<String> lostTailFolders() {
    return lostTailFolders;
  }

  /** Forgets what was known of a partition that leaves, and may be assigned here again. */
  public void forget(LogId id) {
    known.remove(id);
  }

  /** The same, also in the checkpoint file. Blocks; only before any log is opened. */
  void forgetAtStartup(LogId id) {
    forget(id);
    try {
      checkpoint.lower(Collections.singletonMap(id, CheckpointFiles.GONE));
    } catch (IOException e) {
      warnNotForgotten(id, e);
    }
  }

  void warnNotForgotten(LogId id, Throwable e) {
    LOG.warn(
        "{} is still noted as being in {}; if it comes back before the next checkpoint it will be"
            + " missed",
        id,
        directory.path(),
        e);
  }

  /** The same of a folder that was found to belong to a deleted topic. */
  String renameForDeletion(String name, Uuid topicId) throws IOException {
    return rename(name, topicId, DELETED_SUFFIX);
  }

  /** Renames a folder that belongs to no topic any more; it stays until somebody deletes it. */
  String setAside(String name) throws IOException {
    Uuid found = topicIdIn(name);
    return rename(name, found == null ? Uuid.ZERO_UUID : found, STRAY_SUFFIX);
  }

  /**
   * Frees the name of a replica that begins anew; what is left of it stays until somebody deletes
   * it. Its checkpoint entry must go afterwards: without it the damage could pass for an
   * interrupted write.
   */
  public void setAsideDamaged(LogId id) throws IOException {
    if (holds(id) && confirmOwner(id)) {
      String renamed = rename(id.folderName(), id.topicId(), DAMAGED_SUFFIX);
      LOG.warn(
          "The damaged files of {} are now {}/{}, and stay until you delete them",
          id,
          directory.path(),
          renamed);
    }
    directory.sync();
  }

  /** Frees the name that a new replica needs. Throws if the directory is that replica's own. */
  public void setAsideLeftover(LogId id) throws IOException {
    if (id.topicId().equals(topicIdIn(id.folderName()))) {
      throw new IOException("its directory exists already, and is opened in a moment");
    }
    LOG.warn(
        "{}/{} does not have the id of the new topic; it is now {}, and stays until you delete it",
        directory.path(),
        id.folderName(),
        setAside(id.folderName()));
  }

  boolean hasStrays() {
    return !strays.isEmpty();
  }

  /**
   * Gives a partition back the folder that was set aside when nobody knew it; false if none was.
   */
  boolean takeBack(LogId id) throws IOException {
    String stray = suffixed(id.folderName(), id.topicId(), STRAY_SUFFIX);
    if (!strays.remove(stray)) {
      return false;
    }
    directory.rename(stray, id.folderName());
    partitionFolders.add(id.folderName());
    takenBack.add(id.folderName());
    return true;
  }

  private String rename(String name, Uuid topicId, String suffix) throws IOException {
    String renamed = suffixed(name, topicId, suffix);
    for (int i = 2; directory.exists(renamed); i++) {
      renamed = suffixed(name, topicId, "." + i + suffix); // it was here before, and was moved away
    }
    if (!suffix.equals(DELETED_SUFFIX)) {
      PartitionDirectoryNames.saveTopic(directory, name, renamed);
    }
    directory.rename(name, renamed);
    partitionFolders.remove(name);
    return renamed;
  }

  /** Writes down what is known now: our own file, and Kafka's three for its tools. Blocks. */
  static void writeDown(Directory directory, LogDirCheckpoint now) throws IOException {
    Map<TopicPartition, Long> recoveryPoints = new LinkedHashMap<>();
    Map<TopicPartition, Long> logStartOffsets = new LinkedHashMap<>();
    Map<TopicPartition, Long> highWatermarks = new LinkedHashMap<>();
    for (LogDirCheckpoint.Entry entry : now.all()) {
      TopicPartition key = new TopicPartition(entry.id().topic(), entry.id().partition());
      recoveryPoints.put(key, entry.recoveryPoint());
      logStartOffsets.put(key, entry.logStartOffset());
      highWatermarks.put(key, entry.highWatermark());
    }
    now.write(directory);
    OffsetCheckpoint.write(directory, OffsetCheckpoint.RECOVERY_POINTS, recoveryPoints);
    OffsetCheckpoint.write(directory, OffsetCheckpoint.LOG_START_OFFSETS, logStartOffsets);
    OffsetCheckpoint.write(directory, OffsetCheckpoint.HIGH_WATERMARKS, highWatermarks);
  }
}
