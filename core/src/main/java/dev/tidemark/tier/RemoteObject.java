package dev.tidemark.tier;

import dev.tidemark.log.common.LogId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * An object in the bucket: whole batches of one partition, followed by a {@link Footer}. It is
 * written once. Its name holds all these fields, so a listing tells which object to read.
 *
 * @param endOffset exclusive
 * @param maxTimestampMs the largest timestamp; the time of the upload if no record has one
 * @param bytes the size of the batches, and so the position of the footer
 * @param id random and positive, since a restored cluster repeats offsets and epochs
 * @param parent the id of the object before this one; 0 for none
 * @param arrivalMs when the last record arrived; negative in a name that release 0.4.0 can read
 */
public record RemoteObject(
    int generation,
    long startOffset,
    long endOffset,
    long maxTimestampMs,
    int firstEpoch,
    int lastEpoch,
    int bytes,
    long id,
    long parent,
    long arrivalMs) {
  private static final int FIELDS = 9;
  private static final int OFFSET_DIGITS = 20;

  /** The time from which retention by arrival counts. */
  public long agesFromMs() {
    return Math.max(maxTimestampMs, arrivalMs);
  }

  /** The prefix of a topic's objects, below that of the cluster. */
  public static String prefixOf(Uuid topicId) {
    return topicId + "/";
  }

  public static String prefixOf(LogId log) {
    return prefixOf(log.topicId()) + log.partition() + "/";
  }

  public String keyIn(LogId log) {
    String start = Long.toString(startOffset);
    return prefixOf(log)
        + String.join(
            "_",
            Integer.toString(generation),
            "0".repeat(OFFSET_DIGITS - start.length()) + start,
            Long.toString(endOffset),
            Long.toString(maxTimestampMs),
            Integer.toString(firstEpoch),
            Integer.toString(lastEpoch),
            Integer.toString(bytes),
            Long.toHexString(id),
            Long.toHexString(parent))
        + (arrivalMs < 0 ? "" : "_" + arrivalMs);
  }

  /** Lists a partition's objects, and leaves out files of other origin. Blocks. */
  public static List<RemoteObject> list(ClusterStore store, LogId log) throws IOException {
    String prefix = prefixOf(log);
    List<RemoteObject> objects = new ArrayList<>();
    store.list(
        prefix,
        key -> {
          RemoteObject object = parse(key.substring(prefix.length()));
          if (object != null) {
            objects.add(object);
          }
          return true;
        });
    return objects;
  }

  /** Null if the name is not an object's. */
  public static @Nullable RemoteObject parse(String name) {
    String[] words = name.split("_", -1);
    try {
      return words.length != FIELDS && words.length != FIELDS + 1
          ? null
          : new RemoteObject(
              Integer.parseInt(words[0]),
              Long.parseLong(words[1]),
              Long.parseLong(words[2]),
              Long.parseLong(words[3]),
              Integer.parseInt(words[4]),
              Integer.parseInt(words[5]),
              Integer.parseInt(words[6]),
              Long.parseLong(words[7], 16),
              Long.parseLong(words[8], 16),
              words.length == FIELDS ? -1 : Long.parseLong(words[FIELDS]));
    } catch (NumberFormatException e) {
      return null;
    }
  }
}
