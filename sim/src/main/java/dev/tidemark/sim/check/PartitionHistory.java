package dev.tidemark.sim.check;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * What clients were told of a partition, and what must hold of it in the end: every record that was
 * acknowledged with acks=all is there exactly once, at the offset that was told, in the order in
 * which its writer sent it; what a reader saw at an offset is there; no end went back, and no two
 * nodes answered as leader in one epoch or at one time.
 */
public final class PartitionHistory {
  /** Of more of a kind only the number is told. */
  private static final int MAX_TOLD = 5;

  private final int partition;
  private final Map<Long, String> acknowledged = new LinkedHashMap<>();
  private final Set<String> acknowledgedAgain = new LinkedHashSet<>();
  private final Map<String, Appended> byLeaderAlone = new LinkedHashMap<>();
  private final Map<Integer, NavigableMap<Long, Integer>> epochsByLeader = new HashMap<>();
  private final Map<Long, String> seen = new LinkedHashMap<>();
  private final Set<String> onceWriters = new HashSet<>();
  private final List<LeaderAnswer> answers = new ArrayList<>();
  private final List<String> violations = new ArrayList<>();
  private final Map<Anomaly, Integer> anomalies = new EnumMap<>(Anomaly.class);
  private final Consumer<String> listener;
  private long acknowledgedEnd;
  private long deletableBelow;
  private long deletedBelow;
  private long startOffset;

  private record Appended(int broker, int leaderEpoch, long offset) {}

  /** Of a partition of which nobody has been told anything yet. */
  public PartitionHistory(int partition) {
    this(partition, violation -> {});
  }

  /** The same; {@code listener} hears of each violation at once. */
  public PartitionHistory(int partition, Consumer<String> listener) {
    this.listener = listener;
    this.partition = partition;
  }

  /** Records of this writer may come late, and behind later ones: nobody puts them in order. */
  public void sentOnceBy(String writer) {
    onceWriters.add(writer);
  }

  /** The cluster promised to keep a record. */
  public void acknowledged(long offset, String key) {
    acknowledgedEnd = Math.max(acknowledgedEnd, offset + 1);
    String before = acknowledged.put(offset, key);
    if (before != null) {
      anomaly(
          Anomaly.INCONSISTENT_OFFSETS,
          "offset %d was told for %s and for %s".formatted(offset, before, key));
    }
  }

  /** The end of what is known to be committed; exclusive. */
  public long acknowledgedEnd() {
    return acknowledgedEnd;
  }

  /** Somebody asks to delete what lies below an offset. */
  public void mayDeleteBelow(long offset) {
    deletableBelow = Math.max(deletableBelow, offset);
  }

  /** DeleteRecords has succeeded for everything below an offset. */
  public void deletedBelow(long offset) {
    deletedBelow = Math.max(deletedBelow, offset);
  }

  /** The leader or an in-sync replica has this log start offset now. */
  public void sawLogStart(long offset) {
    if (offset < deletedBelow) {
      violation(
          "starts at %d although the records below %d were deleted"
              .formatted(offset, deletedBelow));
    }
  }

  /** Whether a reader may be told that there is nothing at an offset any more. */
  public boolean mayBeDeleted(long offset) {
    return offset < deletableBelow;
  }

  /** In the end the partition begins here. */
  public void beginsAt(long offset) {
    startOffset = offset;
    if (offset > deletableBelow) {
      violation(
          "begins at %d, and nobody asked to delete more than what is below %d"
              .formatted(offset, deletableBelow));
    }
  }

  /** The same without an offset: the record had been appended long before. */
  public void acknowledgedAgain(String key) {
    acknowledgedAgain.add(key);
  }

  /** The leader alone has a record, as far as its writer was told (acks=1). */
  public void acknowledgedByLeader(int broker, long offset, String key) {
    Map.Entry<Long, Integer> epoch = epochsOf(broker).floorEntry(offset);
    byLeaderAlone.put(key, new Appended(broker, epoch == null ? -1 : epoch.getValue(), offset));
  }

  /** A Produce response names no epoch, so it is taken from what the broker was seen to do. */
  void epochStarts(int broker, int leaderEpoch, long startOffset) {
    epochsOf(broker).tailMap(startOffset).clear();
    epochsOf(broker).put(startOffset, leaderEpoch);
  }

  private NavigableMap<Long, Integer> epochsOf(int broker) {
    return epochsByLeader.computeIfAbsent(broker, any -> new TreeMap<>());
  }

  /** A reader was given a record. */
  public void seen(long offset, String key) {
    String before = seen.putIfAbsent(offset, key);
    if (before != null && !before.equals(key)) {
      anomaly(
          Anomaly.INCONSISTENT_OFFSETS,
          "a reader saw at offset %d first %s, then %s".formatted(offset, before, key));
    }
  }

  /** A reader at {@code position} was given the record at {@code offset} next. */
  public void read(long position, long offset) {
    if (offset != position) {
      anomaly(
          offset > position ? Anomaly.POLL_SKIP : Anomaly.NONMONOTONIC_POLL,
          "a reader at %d was given %d next".formatted(position, offset));
    }
  }

  /** A leader has answered. */
  public void answered(LeaderAnswer answer) {
    answers.add(answer);
  }

  /** A client was told what it must not be told. */
  public void violation(String what) {
    String line = "partition %d: %s".formatted(partition, what);
    violations.add(line);
    listener.accept(line);
  }

  private void anomaly(Anomaly kind, String what) {
    if (anomalies.merge(kind, 1, Integer::sum) <= MAX_TOLD) {
      violation(kind.word() + ": " + what);
    }
  }

  /** How many records the cluster promised to keep. */
  public int acknowledged() {
    return acknowledged.size();
  }

  /** How many answers of leaders there were. */
  public int answers() {
    return answers.size();
  }

  /** How often clients saw what they must not see, as far as is known by now. */
  public Map<Anomaly, Integer> anomalies() {
    return anomalies;
  }

  /** All that must not be, given what the replicas have in the end; empty if all holds. */
  public List<String> verify(List<StoredRecord> records) {
    LeaderAnswer.violations(answers).forEach(this::violation);
    Map<Long, String> stored = stored(records);
    notThere("acknowledged", acknowledged, stored);
    notThere("read", seen, stored);
    Set<String> keys = new HashSet<>(stored.values());
    for (String key : acknowledgedAgain) {
      if (startOffset == 0 && !keys.contains(key)) {
        anomaly(Anomaly.LOST_WRITE, key + " was acknowledged, and no replica has it");
      }
    }
    return List.copyOf(violations);
  }

  /** The same when a reader has read all, and it is known what was lost that a leader alone had. */
  public List<String> verify(List<StoredRecord> records, LostRecords lost) {
    requireSeen(records);
    lost.withCommitted()
        .forEach(tail -> violation("records that had been committed were cut: " + tail));
    return verifyBeyondPromise(records, lost);
  }

  /** A reader has come to the end of these, so it must have been given each. */
  public void requireSeen(List<StoredRecord> records) {
    records.stream()
        .filter(record -> !seen.containsKey(record.offset()))
        .forEach(record -> anomaly(Anomaly.UNSEEN, record.toString()));
  }

  /** Of a partition that may lose even what was committed: nothing goes without a word. */
  public List<String> verifyBeyondPromise(List<StoredRecord> records, LostRecords lost) {
    long next = startOffset;
    Map<Long, String> stored = new HashMap<>();
    for (StoredRecord record : records) {
      stored.put(record.offset(), record.key());
      if (record.offset() != next) {
        violation("no record is at offset %d, the next is %s".formatted(next, record));
      }
      next = record.offset() + 1;
    }
    byLeaderAlone.forEach(
        (key, appended) -> {
          long offset = appended.offset;
          if (offset >= startOffset
              && !key.equals(stored.get(offset))
              && !lost.accountsFor(appended.broker, appended.leaderEpoch, offset)) {
            violation(
                "offset %d was acknowledged as %s and is gone, and no lost tail says so (broker %d, epoch %d)"
                    .formatted(offset, key, appended.broker, appended.leaderEpoch));
          }
        });
    return verify(records);
  }

  private void notThere(String how, Map<Long, String> told, Map<Long, String> stored) {
    told.forEach(
        (offset, key) -> {
          String there = stored.get(offset);
          if (offset >= startOffset && !key.equals(there)) {
            anomaly(
                there == null ? Anomaly.LOST_WRITE : Anomaly.INCONSISTENT_OFFSETS,
                "offset %d was %s as %s, and the replicas have %s"
                    .formatted(offset, how, key, there == null ? "nothing there" : there));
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
      StoredRecord twice = byKey.put(record.key(), record);
      if (twice != null) {
        anomaly(Anomaly.DUPLICATE, "stored twice: " + twice + " and " + record);
      }
      if (keys.put(record.offset(), record.key()) != null) {
        anomaly(Anomaly.INCONSISTENT_OFFSETS, "two records at one offset: " + record);
      }
      String writer = writerOf(record.key());
      long number = Long.parseLong(record.key().substring(writer.length() + 1));
      Long before = onceWriters.contains(writer) ? null : lastOfWriter.put(writer, number);
      if (before != null && before >= number) {
        anomaly(
            Anomaly.NONMONOTONIC_SEND, "after number " + before + " of its writer comes " + record);
      }
    }
    return keys;
  }
}
