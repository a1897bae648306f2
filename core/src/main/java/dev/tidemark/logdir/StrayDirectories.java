package dev.tidemark.logdir;

import dev.tidemark.log.LogId;
import dev.tidemark.quorum.SingleVoterLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Renames, at startup, the partition directories that belong to no topic or to a partition that was reassigned to other brokers. A directory is deleted only if the metadata records its topic's deletion. All others are kept as strays, so that metadata that has lost a topic does not cost its data. */
public final class StrayDirectories {
  private static final Logger LOG = LoggerFactory.getLogger(StrayDirectories.class);

  private final LogDirectorySet folders;
  private final Set<Uuid> deletedTopics;
  private final List<Renamed> toDelete = new ArrayList<>();

  /** A directory of a deleted topic, under its new name. */
  public record Renamed(LogDirectory folder, String name) {}

  public StrayDirectories(LogDirectorySet folders, Set<Uuid> deletedTopics) {
    this.folders = folders;
    this.deletedTopics = deletedTopics;
  }

  /**
 * Blocks. Runs once per node, before any log is opened.
 *
 * @param assigned the logs of all shards according to {@code image}
 * @return the directories to delete after the usual delay
 */
  public List<Renamed> run(MetadataImage image, List<AssignedLog> assigned) {
    setAside(image, assigned);
    folders.all().forEach(folder -> deleteFutureLogs(folder, assigned));
    return toDelete;
  }

  /** Skips the future logs of assigned partitions: they may show where the partition is, so its shard decides. */
  private static void deleteFutureLogs(LogDirectory folder, List<AssignedLog> assigned) {
    Set<String> names = new TreeSet<>(folder.copies());
    if (!names.isEmpty()) {
      assigned.forEach(one -> names.remove(LogDirectory.futureName(one.id())));
    }
    for (String name : names) {
      try {
        if (folder.takeCopy(name)) {
          folder.directory().delete(name);
        }
      } catch (IOException e) {
        LOG.warn("Cannot delete a future log; it remains until the next start: {}", e.getMessage());
      }
    }
  }

  /** Renames the directories that neither {@code assigned} nor the topics of {@code image} account for. */
  private void setAside(MetadataImage image, List<AssignedLog> assigned) {
    Map<String, AssignedLog> wanted = new HashMap<>();
    assigned.forEach(one -> wanted.put(one.id().folderName(), one));
    for (LogDirectory folder : folders.all()) {
      for (String name : folder.partitionFolders()) {
        if (!name.equals(SingleVoterLog.LOG_ID.folderName())) {
          setAsideIfStray(image, folder, name, wanted.get(name));
        }
      }
      deleteLostTails(folder);
    }
    if (folders.all().stream().noneMatch(LogDirectory::hasStrays)) {
      return; // the common case, which needs no loop over the partitions
    }
    for (AssignedLog one : assigned) {
      if (folders.holding(one.id()) == null) {
        takeBack(one);
      }
    }
  }

  /** Deletes the lost tails of topics that were deleted while the broker was down. */
  private void deleteLostTails(LogDirectory folder) {
    List<Uuid> deleted = new ArrayList<>();
    for (String name : folder.lostTailFolders()) {
      Uuid found = folder.topicIdIn(name);
      if (found != null && deletedTopics.contains(found)) {
        deleted.add(found);
      }
    }
    try {
      if (!deleted.isEmpty()) {
        LostTailDirectory.deleteAllOf(deleted, folder.directory());
      }
    } catch (IOException e) {
      LOG.error("Lost tails in {} cannot be deleted", folder.directory().path(), e);
    }
  }

  /** Restores a stray directory whose topic is back, as after a restore of the metadata. */
  private void takeBack(AssignedLog one) {
    LogId id = one.id();
    for (LogDirectory folder : folders.all()) {
      // A stray in another log directory was left by a move. A checkpointed partition without a
      // directory is missing, not stray.
      boolean isIts = folder.directoryId().equals(one.directoryId()) && !folder.isKnownAs(id);
      try {
        if (isIts && folder.takeBack(id)) {
          LOG.warn(
              "Restored {}/{} from its stray directory, since its topic is known again",
              folder.directory().path(),
              id.folderName());
          return;
        }
      } catch (IOException e) {
        LOG.error("Cannot restore the stray directory of {}", id, e);
      }
    }
  }

  private void setAsideIfStray(
      MetadataImage image, LogDirectory folder, String name, @Nullable AssignedLog wanted) {
    boolean copy = wanted != null && folders.isCopy(folder, wanted.id(), wanted.directoryId());
    if (wanted != null && folder.isKnownAs(wanted.id()) && !copy) {
      return;
    }
    Uuid found = folder.topicIdIn(name);
    boolean stray =
        wanted == null
            ? found != null && !isCopyByHand(image, idOf(name, found))
            : copy || (found != null && !found.equals(wanted.id().topicId()));
    String path = folder.directory().path() + "/" + name;
    if (!stray) {
      if (wanted == null) {
        LOG.warn("{} belongs to no partition of this broker; it is left alone", path);
      }
      return;
    }
    try {
      if (found != null && deletedTopics.contains(found)) {
        LOG.info("{} belongs to a topic that was deleted; its files are scheduled for removal", path);
        toDelete.add(new Renamed(folder, folder.renameForDeletion(name, found)));
        return;
      }
      if (found != null) {
        folder.forgetAtStartup(idOf(name, found));
      }
      String renamed = folder.setAside(name);
      LOG.warn(
          "{} belongs to {}; it was renamed to {}, and stays until you delete it",
          path,
          owner(image, found, wanted),
          renamed);
    } catch (IOException e) {
      LOG.error("{} belongs to no partition of this log directory and cannot be renamed", path, e);
    }
  }

  /** Whether a directory has a known topic's id under another name, such as {@code orders-0-20240101}. */
  private static boolean isCopyByHand(MetadataImage image, LogId found) {
    TopicImage topic = image.topics().getTopic(found.topicId());
    return topic != null && !topic.name().equals(found.topic());
  }

  private static LogId idOf(String folderName, Uuid topicId) {
    int dash = folderName.lastIndexOf('-');
    return new LogId(
        folderName.substring(0, dash), Integer.parseInt(folderName.substring(dash + 1)), topicId);
  }

  private static String owner(
      MetadataImage image, @Nullable Uuid found, @Nullable AssignedLog wanted) {
    if (found == null || image.topics().getTopic(found) == null) {
      return "an unknown topic";
    }
    return wanted == null
        ? "a partition that was moved to other brokers while this one was down"
        : "a partition of another log directory";
  }
}
