package dev.tidemark.schemas;

import dev.tidemark.schemas.store.Deadline;
import dev.tidemark.schemas.store.SchemaLog;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/** A partition in memory, with the faults that a leader can have. */
public final class MemoryLog implements SchemaLog {
  private record Stored(Entry entry, int epoch) {}

  private final TreeMap<Long, Stored> records = new TreeMap<>();
  private long end;
  private int epoch;
  private int topics;
  private String topicId = "";
  public volatile boolean isDown;

  /** Decides whether an append is refused, as while an earlier one is not committed. */
  public volatile BooleanSupplier refusesAppend = () -> false;

  /** Decides whether a committed append loses its response. */
  public volatile BooleanSupplier losesResponse = () -> false;

  @Override
  public synchronized String knownTopicId() {
    return topicId;
  }

  @Override
  public synchronized ReadPoint readPoint(Deadline deadline) throws IOException {
    if (isDown) {
      throw new IOException("it has no leader");
    }
    return topicId.isEmpty() ? ReadPoint.NO_TOPIC : new ReadPoint(topicId, epoch, end);
  }

  @Override
  public synchronized Page read(ReadPoint point, long offset, int lastEpoch, Deadline deadline) {
    if (offset > end
        || (lastEpoch >= 0
            && records.containsKey(offset - 1)
            && records.get(offset - 1).epoch != lastEpoch)) {
      return null;
    }
    List<Stored> rest = List.copyOf(records.tailMap(offset).values());
    int last = rest.isEmpty() ? lastEpoch : rest.get(rest.size() - 1).epoch;
    return new Page(
        rest.stream().map(Stored::entry).toList(), end, last, rest.size() < end - offset);
  }

  @Override
  public synchronized void prepareWrite(Deadline deadline) {
    if (topicId.isEmpty()) {
      restore();
    }
  }

  @Override
  public synchronized boolean append(ReadPoint point, List<Entry> entries, Deadline deadline)
      throws IOException {
    if (!point.equals(readPoint(deadline)) || refusesAppend.getAsBoolean()) {
      return false;
    }
    entries.forEach(entry -> records.put(end++, new Stored(entry, epoch)));
    if (losesResponse.getAsBoolean()) {
      epoch++;
      throw new IOException("its leader has failed");
    }
    return true;
  }

  /** Writes as another registry would; single quotes stand for double ones. */
  public synchronized void write(String key, String value) {
    prepareWrite(null);
    records.put(
        end++,
        new Stored(
            new Entry(key.replace('\'', '"'), value == null ? null : value.replace('\'', '"')),
            epoch));
  }

  /** Keeps the last record of each key, and no tombstone. */
  public synchronized void compact() {
    Map<String, Long> last = new HashMap<>();
    records.forEach((offset, one) -> last.put(one.entry.key(), offset));
    records
        .entrySet()
        .removeIf(one -> !last.containsValue(one.getKey()) || one.getValue().entry.value() == null);
  }

  public synchronized long end() {
    return end;
  }

  /** An unclean election, or a restore of the disks. */
  public synchronized void truncate(long offset) {
    records.tailMap(offset).clear();
    end = offset;
    epoch++;
  }

  /** The same records in a new topic. */
  public synchronized void restore() {
    topicId = "topic-" + ++topics;
  }

  public synchronized List<Entry> entries() {
    return records.values().stream().map(Stored::entry).toList();
  }
}
