package dev.tidemark.sim.check;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Records what clients observed of a partition, and checks it against the final log:
 *
 * <ul>
 *   <li>every record acknowledged with acks=all is stored exactly once, at the acknowledged offset,
 *       in its producer's order;
 *   <li>every record that a consumer read is stored at that offset;
 *   <li>no end offset decreased, and no two nodes responded as leader in one epoch or at one time.
 * </ul>
 */
public final class PartitionHistory {
  /** How many anomalies of each kind are reported; further ones are only counted. */
  private static final int MAX_REPORTED = 5;

  private final int partition;
  private final Map<Long, String> acknowledged = new LinkedHashMap<>();
  private final Set<String> acknowledgedDuplicate = new LinkedHashSet<>();
  private final Map<String, Appended> leaderOnlyAcks = new LinkedHashMap<>();
  private final LeaderTerms terms = new LeaderTerms();
  private final Map<Long, String> seen = new LinkedHashMap<>();
  private final Set<String> unorderedWriters = new HashSet<>();
  private final List<LeaderObservation> leaderResponses = new ArrayList<>();
  private final List<String> violations = new ArrayList<>();
  private final Map<Anomaly, Integer> anomalies = new EnumMap<>(Anomaly.class);
  private final Consumer<String> listener;
  private long acknowledgedEnd;
  private long deletableBelow;
  private long deletedBelow;
  private long startOffset;

  private record Appended(int broker, int leaderEpoch, long offset) {}

  public PartitionHistory(int partition) {
    this(partition, violation -> {});
  }

  /** {@code listener} is called for each violation immediately. */
  public PartitionHistory(int partition, Consumer<String> listener) {
    this.listener = listener;
    this.partition = partition;
  }

  /** Exempts a producer without idempotence from the order check: its records may arrive late. */
  public void allowReordering(String writer) {
    unorderedWriters.add(writer);
  }

  /** Records an acks=all acknowledgment. */
  public void acknowledged(long offset, String key) {
    acknowledgedEnd = Math.max(acknowledgedEnd, offset + 1);
    String before = acknowledged.put(offset, key);
    if (before != null) {
      anomaly(
          Anomaly.INCONSISTENT_OFFSETS,
          "offset %d was acknowledged for %s and for %s".formatted(offset, before, key));
    }
  }

  /** The end offset of the records that are known to be committed; exclusive. */
  public long acknowledgedEnd() {
    return acknowledgedEnd;
  }

  /** Records that a client requests the deletion of the records below an offset. */
  public void mayDeleteBelow(long offset) {
    deletableBelow = Math.max(deletableBelow, offset);
  }

  /** Records that DeleteRecords has succeeded below an offset. */
  public void deletedBelow(long offset) {
    deletedBelow = Math.max(deletedBelow, offset);
  }

  /** Checks the current log start offset of the leader or an in-sync replica. */
  public void sawLogStart(long offset) {
    if (offset < deletedBelow) {
      violation(
          "starts at %d although the records below %d were deleted"
              .formatted(offset, deletedBelow));
    }
  }

  /** Whether a consumer may get OFFSET_OUT_OF_RANGE for an offset. */
  public boolean mayBeDeleted(long offset) {
    return offset < deletableBelow;
  }

  /** Sets and checks the final log start offset. */
  public void setFinalStartOffset(long offset) {
    startOffset = offset;
    if (offset > deletableBelow) {
      violation(
          "starts at %d, but deletion was requested only below %d"
              .formatted(offset, deletableBelow));
    }
  }

  /**
   * Records an acknowledgment without an offset, for a duplicate of a record appended long before.
   */
  public void acknowledgedDuplicate(String key) {
    acknowledgedDuplicate.add(key);
  }

  /** Records an acknowledgment that guarantees only that the leader has the record (acks=1). */
  public void acknowledgedByLeader(int broker, long offset, String key) {
    acknowledgedByLeader(broker, offset, key, Long.MAX_VALUE);
  }

  /** For a response that may have been in flight while its broker restarted and led again. */
  public void acknowledgedByLeader(int broker, long offset, String key, long sentAtMs) {
    int epoch = terms.epochOf(broker, offset, sentAtMs);
    leaderOnlyAcks.put(key, new Appended(broker, epoch, offset));
  }

  /**
   * Records where and when a broker's leader epoch starts. A Produce response has no leader epoch,
   * so the epoch of an acknowledgment is derived from these.
   */
  void epochStarts(int broker, int leaderEpoch, long startOffset, long atMs) {
    terms.add(broker, leaderEpoch, startOffset, atMs);
  }

  public LeaderTerms terms() {
    return terms;
  }

  /** Records that a consumer received a record. */
  public void seen(long offset, String key) {
    String before = seen.putIfAbsent(offset, key);
    if (before != null && !before.equals(key)) {
      anomaly(
          Anomaly.INCONSISTENT_OFFSETS,
          "a reader saw at offset %d first %s, then %s".formatted(offset, before, key));
    }
  }

  /** Checks that the next record that a consumer received is the one at its {@code position}. */
  public void read(long position, long offset) {
    if (offset != position) {
      anomaly(
          offset > position ? Anomaly.POLL_SKIP : Anomaly.NONMONOTONIC_POLL,
          "a reader at %d received %d next".formatted(position, offset));
    }
  }

  public void onLeaderResponse(LeaderObservation response) {
    leaderResponses.add(response);
  }

  /** Reports a response that a client must not get. */
  public void violation(String problem) {
    String line = "partition %d: %s".formatted(partition, problem);
    violations.add(line);
    listener.accept(line);
  }

  private void anomaly(Anomaly kind, String problem) {
    if (anomalies.merge(kind, 1, Integer::sum) <= MAX_REPORTED) {
      violation(kind.word() + ": " + problem);
    }
  }

  /** The number of records acknowledged with acks=all. */
  public int acknowledged() {
    return acknowledged.size();
  }

  /** The number of leader responses. */
  public int leaderResponseCount() {
    return leaderResponses.size();
  }

  /** The counts of the anomalies found so far. */
  public Map<Anomaly, Integer> anomalies() {
    return anomalies;
  }

  /** Checks the history against the replicas' final records, and returns all violations. */
  public List<String> verify(List<StoredRecord> records) {
    LeaderObservation.violations(leaderResponses).forEach(this::violation);
    Map<Long, String> stored = stored(records);
    requireStored("acknowledged", acknowledged, stored);
    requireStored("read", seen, stored);
    Set<String> keys = new HashSet<>(stored.values());
    for (String key : acknowledgedDuplicate) {
      if (startOffset == 0 && !keys.contains(key)) {
        anomaly(Anomaly.LOST_WRITE, key + " was acknowledged, and no replica has it");
      }
    }
    return List.copyOf(violations);
  }

  /**
   * Like {@link #verify(List)}, but also checks that every record was read, and that {@code lost}
   * accounts for each lost acks=1 record.
   */
  public List<String> verify(List<StoredRecord> records, LostRecords lost) {
    requireSeen(records);
    lost.withCommitted().forEach(tail -> violation("committed records were truncated: " + tail));
    return verifyUnsafe(records, lost);
  }

  /** Checks that a consumer that reached the end of the log received every record. */
  public void requireSeen(List<StoredRecord> records) {
    records.stream()
        .filter(record -> !seen.containsKey(record.offset()))
        .forEach(record -> anomaly(Anomaly.UNSEEN, record.toString()));
  }

  /** Checks a partition that may lose even committed records: every loss must be recorded. */
  public List<String> verifyUnsafe(List<StoredRecord> records, LostRecords lost) {
    long next = startOffset;
    Map<Long, String> stored = new HashMap<>();
    for (StoredRecord record : records) {
      stored.put(record.offset(), record.key());
      if (record.offset() != next) {
        violation("no record is at offset %d, the next is %s".formatted(next, record));
      }
      next = record.offset() + 1;
    }
    leaderOnlyAcks.forEach((key, appended) -> {
      long offset = appended.offset;
      if (offset >= startOffset
          && !key.equals(stored.get(offset))
          && !lost.accountsFor(appended.broker, appended.leaderEpoch, offset)) {
        violation(
            "offset %d was acknowledged as %s and is missing, but no lost tail lists it (broker %d, epoch %d)"
                .formatted(offset, key, appended.broker, appended.leaderEpoch));
      }
    });
    return verify(records);
  }

  private void requireStored(String how, Map<Long, String> observed, Map<Long, String> stored) {
    observed.forEach((offset, key) -> {
      String actual = stored.get(offset);
      if (offset >= startOffset && !key.equals(actual)) {
        anomaly(
            actual == null ? Anomaly.LOST_WRITE : Anomaly.INCONSISTENT_OFFSETS,
            "offset %d was %s as %s, and the replicas have %s"
                .formatted(offset, how, key, actual == null ? "nothing there" : actual));
      }
    });
  }

  private static String writerOf(String key) {
    return key.substring(0, key.indexOf('-'));
  }

  private Map<Long, String> stored(List<StoredRecord> records) {
    Map<String, StoredRecord> byKey = new HashMap<>();
    Map<String, Long> lastOfWriter = new HashMap<>();
    Map<Long, String> keys = new HashMap<>();
    for (StoredRecord record : records) {
      StoredRecord duplicate = byKey.put(record.key(), record);
      if (duplicate != null) {
        anomaly(Anomaly.DUPLICATE, "stored twice: " + duplicate + " and " + record);
      }
      if (keys.put(record.offset(), record.key()) != null) {
        anomaly(Anomaly.INCONSISTENT_OFFSETS, "two records at one offset: " + record);
      }
      String writer = writerOf(record.key());
      long number = Long.parseLong(record.key().substring(writer.length() + 1));
      Long before = unorderedWriters.contains(writer) ? null : lastOfWriter.put(writer, number);
      if (before != null && before >= number) {
        anomaly(
            Anomaly.NONMONOTONIC_SEND,
            "key number " + before + " of its writer is followed by " + record);
      }
    }
    return keys;
  }
}
