package dev.tidemark.logdir;

import dev.tidemark.env.Directory;
import dev.tidemark.log.TailCopy;
import dev.tidemark.log.common.LogId;
import dev.tidemark.replica.losttail.LostTail;
import dev.tidemark.replica.losttail.LostTails;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * A directory that may contain a partition's lost tails: the partition directory, or one that the
 * partition has left behind on this broker. Methods that throw {@link IOException} block.
 *
 * @param parent the log directory
 * @param name the directory's name in it
 */
public record LostTailDirectory(Directory parent, String name, String topic, int partition) {
  /** The suffix of a reassigned partition's directory that contains only lost tails. */
  static final String SUFFIX = "-losttails";

  /** Also matches stray and damaged directories. */
  private static final Pattern LEFT_BEHIND =
      Pattern.compile("(.+)-(\\d+)\\.[A-Za-z0-9_]{22}(?:\\.\\d+)?-(?:losttails|stray|damaged)");

  /** The directory of a partition that is hosted in {@code parent}. */
  public static LostTailDirectory of(LogId id, Directory parent) {
    return new LostTailDirectory(parent, id.dirName(), id.topic(), id.partition());
  }

  /** The directories that partitions have left behind in a log directory. */
  public static List<LostTailDirectory> leftBehindIn(Directory parent) throws IOException {
    List<LostTailDirectory> left = new ArrayList<>();
    for (String name : parent.list()) {
      Matcher matcher = LEFT_BEHIND.matcher(name);
      if (matcher.matches() && PartitionDirectoryNames.isPartitionDir(name)) {
        int partition = Integer.parseInt(matcher.group(2));
        String topic = PartitionDirectoryNames.topic(parent, name, matcher.group(1));
        left.add(new LostTailDirectory(parent, name, topic, partition));
      }
    }
    return left;
  }

  /** Deletes the lost tail directories of these topics. */
  static void deleteAllOf(List<Uuid> topicIds, Directory parent) throws IOException {
    List<String> texts = topicIds.stream().map(PartitionDirectoryNames::idText).toList();
    for (String name : parent.list()) {
      if (name.endsWith(SUFFIX) && texts.stream().anyMatch(name::contains)) {
        parent.delete(name);
      }
    }
  }

  /**
   * Deletes a renamed directory. If it is a lost tail directory, the lost tails and the files that
   * identify the topic are kept.
   */
  static void deleteRest(Directory parent, String name) throws IOException {
    if (!name.endsWith(SUFFIX)) {
      parent.delete(name);
    } else if (parent.exists(name)) {
      Directory left = parent.directory(name);
      for (String file : left.list()) {
        if (!TailCopy.isLostTailFile(file)
            && !file.equals(PartitionMetadataFile.FILE)
            && !file.equals(PartitionDirectoryNames.TOPIC_FILE)) {
          left.delete(file);
        }
      }
    }
  }

  public Directory directory() {
    return parent.directory(name);
  }

  /** The lost tail with this name, or null. */
  public @Nullable LostTail find(String tailName) throws IOException {
    for (LostTail tail : LostTails.listedIn(directory())) {
      if (tail.name().equals(tailName)) {
        return tail;
      }
    }
    return null;
  }

  /** Deletes a lost tail, and the directory too if it was kept only for that. */
  public void drop(LostTail tail) throws IOException {
    boolean _ = LostTails.drop(directory(), tail.name());
    if (name.endsWith(SUFFIX) && LostTails.listedIn(directory()).isEmpty()) {
      parent.delete(name);
    }
  }
}
