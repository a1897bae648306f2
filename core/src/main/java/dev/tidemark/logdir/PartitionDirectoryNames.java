package dev.tidemark.logdir;

import dev.tidemark.env.Directory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.apache.kafka.common.Uuid;

/**
 * Names of partition directories: {@code TOPIC-PARTITION} in use, {@code
 * TOPIC-PARTITION.TOPICID[.N]-SUFFIX} otherwise. The broker must not touch a directory with any
 * other name.
 */
final class PartitionDirectoryNames {
  /** Stores the full topic name in a directory whose name had to be shortened. */
  static final String TOPIC_FILE = "tidemark-topic";

  /** NAME_MAX of common file systems; topic names are ASCII. */
  private static final int MAX_LENGTH = 255;

  private static final String PLAIN_FORM = "([\\w.-]+)-(0|[1-9]\\d{0,8})";
  private static final Pattern PLAIN = Pattern.compile(PLAIN_FORM);
  private static final Pattern SUFFIXED =
      Pattern.compile(
          PLAIN_FORM + "\\.\\w{22}(?:\\.\\d+)?-(?:delete|future|stray|damaged|losttails)");

  private PartitionDirectoryNames() {}

  static boolean isPartitionDir(String name) {
    return PLAIN.matcher(name).matches() || SUFFIXED.matcher(name).matches();
  }

  /**
   * The directory name with the topic id and a suffix. The topic name is shortened if the result
   * would be too long; the topic id and partition keep it unique.
   */
  static String suffixed(String plainName, Uuid topicId, String suffix) {
    int dash = plainName.lastIndexOf('-');
    String tail = plainName.substring(dash) + "." + idText(topicId) + suffix;
    return plainName.substring(0, Math.min(dash, MAX_LENGTH - tail.length())) + tail;
  }

  /** A topic id as it appears in a directory name. */
  static String idText(Uuid topicId) {
    return topicId.toString().replace('-', '_');
  }

  /**
   * Writes the full topic name to a file in a directory that is about to get a shortened name.
   * Blocks.
   */
  static void saveTopic(Directory dir, String plainName, String newName) throws IOException {
    if (!newName.startsWith(plainName)) {
      String topic = plainName.substring(0, plainName.lastIndexOf('-'));
      dir.writeAtomically(TOPIC_FILE, topic.getBytes(StandardCharsets.US_ASCII));
    }
  }

  /**
   * The full topic name of a suffixed directory. {@code topicInName} is the possibly shortened
   * topic name in the directory's name. Blocks.
   */
  static String topic(Directory parent, String name, String topicInName) throws IOException {
    Directory directory = parent.directory(name);
    return name.length() == MAX_LENGTH && directory.exists(TOPIC_FILE)
        ? new String(directory.readAll(TOPIC_FILE), StandardCharsets.US_ASCII)
        : topicInName;
  }
}
