package dev.tidemark.cli.backup.store;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What one run of {@code backup} has saved. It is complete by itself, and shares files of batches
 * with other generations.
 *
 * @param topics also the last copies of topics that were deleted or could not be read
 * @param cutMs the wall time of the instant that it holds, or 0 if it is not one instant
 * @param noCutReason why it is not one instant, as a clause; null if it is, or if 0.3.0 wrote it
 * @param unreadTopics the topics that existed, and of which it has only an earlier copy or none;
 *     null if 0.3.0 wrote it
 */
public record Generation(
    int version,
    int number,
    String clusterId,
    long startedMs,
    List<SavedTopic> topics,
    SavedCluster cluster,
    long cutMs,
    @Nullable String noCutReason,
    @Nullable List<String> unreadTopics) {
  /** Format 1 is the backup of a stopped node. */
  public static final int FIRST_VERSION = 2;

  /** Release 0.3.0 refuses this format. */
  public static final int VERSION = 3;

  /** Formats a time for messages. */
  public static String time(long wallMs) {
    return Instant.ofEpochMilli(wallMs).truncatedTo(ChronoUnit.SECONDS).toString();
  }

  /** The time of its cut, or else of its start. It has all that was committed before. */
  public long timeMs() {
    return hasCut() ? cutMs : startedMs;
  }

  /** Whether the topics that it has read are all of one instant. */
  public boolean hasCut() {
    return cutMs > 0;
  }

  /** The topics that it could not read. Of those, release 0.3.0 shows only the earlier copies. */
  public List<String> missingTopics() {
    return unreadTopics != null
        ? unreadTopics
        : topics.stream()
            .filter(topic -> topic.generation() != number && !topic.wasDeleted())
            .map(SavedTopic::name)
            .toList();
  }

  public boolean hasAllTopics() {
    return missingTopics().isEmpty();
  }

  /** What a reader must be told, as clauses that follow "generation N". Empty for most. */
  public List<String> flaws() {
    List<String> flaws = new ArrayList<>();
    if (!hasAllTopics()) {
      flaws.add(
          "is incomplete: it has only an earlier copy, or none, of "
              + String.join(", ", missingTopics()));
    }
    if (!hasCut()) {
      flaws.add(
          "is not one instant, because "
              + (noCutReason == null ? "release 0.3.0 wrote it" : noCutReason));
    }
    return flaws;
  }

  /** The names of its files of batches, which are unique across partitions. */
  Stream<String> files() {
    return topics.stream()
        .flatMap(topic -> topic.partitions().stream())
        .flatMap(partition -> partition.chunks().stream())
        .map(Chunk::file);
  }

  public String describe() {
    return "generation %d of %s: %s".formatted(number, time(timeMs()), SavedTopic.summary(topics));
  }
}
