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

/**
 * Frees the names of folders that belong to no topic, or to a partition that has its replicas on
 * other brokers by now. One whose topic's deletion is on record goes as if the stop had not come
 * between; all others are only set aside, since metadata that lost a topic must not cost its data.
 */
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
   * Blocks; runs once for the node, before any log is opened.
   *
   * @param assigned the logs of all shards according to {@code image}
   * @return what is to be deleted after the usual delay
   */
  public List<Renamed> run(MetadataImage image, List<AssignedLog> assigned) {
    setAside(image, assigned);
    folders.all().forEach(folder -> deleteFutureLogs(folder, assigned));
    return toDelete;
  }

  /** That of an assigned partition may show where it lies, so its shard decides on it. */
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
        LOG.warn("A copy stays until the next start: {}", e.getMessage());
      }
    }
  }

  /** Sets aside what neither {@code assigned} nor the topics of {@code image} account for. */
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
      return; // as nearly always: no look at each partition
    }
    for (AssignedLog one : assigned) {
      if (folders.holding(one.id()) == null) {
        takeBack(one);
      }
    }
  }

  /** Of topics that were deleted meanwhile. */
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

  /** Metadata that was restored knows again what was set aside meanwhile. */
  private void takeBack(AssignedLog one) {
    LogId id = one.id();
    for (LogDirectory folder : folders.all()) {
      // Elsewhere it is a copy that a move left; and what was here lately is missing, not aside.
      boolean isIts = folder.directoryId().equals(one.directoryId()) && !folder.isKnownAs(id);
      try {
        if (isIts && folder.takeBack(id)) {
          LOG.warn(
              "{}/{} was set aside when its topic was unknown; the topic is known again, and so is"
                  + " the folder",
              folder.directory().path(),
              id.folderName());
          return;
        }
      } catch (IOException e) {
        LOG.error("What was set aside of {} cannot be taken back", id, e);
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
        LOG.info("{} belongs to a topic that was deleted; its files go in a moment", path);
        toDelete.add(new Renamed(folder, folder.renameForDeletion(name, found)));
        return;
      }
      if (found != null) {
        folder.forgetAtStartup(idOf(name, found));
      }
      String renamed = folder.setAside(name);
      LOG.warn(
          "{} belongs to {}; it is now {}, and stays until you delete it",
          path,
          owner(image, found, wanted),
          renamed);
    } catch (IOException e) {
      LOG.error("{} belongs to no partition of this folder and cannot be renamed", path, e);
    }
  }

  /** A known topic's id under another name, such as {@code orders-0-20240101}. */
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
      return "a topic that is unknown";
    }
    return wanted == null
        ? "a partition that was moved to other brokers while this one was down"
        : "a partition of another folder";
  }
}
