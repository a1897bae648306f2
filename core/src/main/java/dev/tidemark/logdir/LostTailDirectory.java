package dev.tidemark.logdir;

import dev.tidemark.env.Directory;
import dev.tidemark.log.LogId;
import dev.tidemark.log.TailCopy;
import dev.tidemark.replica.LostTail;
import dev.tidemark.replica.LostTails;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * A folder that may hold lost tails of a partition: the partition's own, or one that it has left
 * behind on this broker. All but making one blocks.
 *
 * @param parent the data folder
 * @param name of the folder in it
 */
public record LostTailDirectory(Directory parent, String name, String topic, int partition) {
  /** Ends the name of a folder that a partition has left, with nothing in it but lost tails. */
  static final String SUFFIX = "-losttails";

  /** Also one that was set aside: damaged, or moved to others while the broker was down. */
  private static final Pattern LEFT =
      Pattern.compile("(.+)-(\\d+)\\.[A-Za-z0-9_]{22}(?:\\.\\d+)?-(?:losttails|stray|damaged)");

  /** The folder of a partition that lies in {@code parent}. */
  public static LostTailDirectory of(LogId id, Directory parent) {
    return new LostTailDirectory(parent, id.folderName(), id.topic(), id.partition());
  }

  /** Those that partitions have left in a data folder. */
  public static List<LostTailDirectory> leftIn(Directory parent) throws IOException {
    List<LostTailDirectory> left = new ArrayList<>();
    for (String name : parent.list()) {
      Matcher words = LEFT.matcher(name);
      if (words.matches() && PartitionDirectoryNames.isOurs(name)) {
        int partition = Integer.parseInt(words.group(2));
        String topic = PartitionDirectoryNames.topic(parent, name, words.group(1));
        left.add(new LostTailDirectory(parent, name, topic, partition));
      }
    }
    return left;
  }

  /** Deletes those that partitions of one of these topics have left. */
  static void deleteAllOf(List<Uuid> topicIds, Directory parent) throws IOException {
    List<String> texts = topicIds.stream().map(PartitionDirectoryNames::idText).toList();
    for (String name : parent.list()) {
      if (name.endsWith(SUFFIX) && texts.stream().anyMatch(name::contains)) {
        parent.delete(name);
      }
    }
  }

  /**
   * Deletes a folder that has no partition's name any more; of one that a partition has left with
   * lost tails, all but these and whose it is.
   */
  static void deleteRest(Directory parent, String name) throws IOException {
    if (!name.endsWith(SUFFIX)) {
      parent.delete(name);
    } else if (parent.exists(name)) {
      Directory left = parent.directory(name);
      for (String file : left.list()) {
        if (!TailCopy.isKept(file)
            && !file.equals(FoundTopicId.FILE)
            && !file.equals(PartitionDirectoryNames.TOPIC_FILE)) {
          left.delete(file);
        }
      }
    }
  }

  public Directory directory() {
    return parent.directory(name);
  }

  /** One by its name, or null. */
  public @Nullable LostTail find(String tailName) throws IOException {
    for (LostTail tail : LostTails.listedIn(directory())) {
      if (tail.name().equals(tailName)) {
        return tail;
      }
    }
    return null;
  }

  /** Forgets one; a folder that was kept for it alone goes as well. */
  public void drop(LostTail tail) throws IOException {
    boolean unused = LostTails.drop(directory(), tail.name());
    if (name.endsWith(SUFFIX) && LostTails.listedIn(directory()).isEmpty()) {
      parent.delete(name);
    }
  }
}
