package dev.tidemark.sim.check;

import dev.tidemark.env.Directory;
import dev.tidemark.log.LogId;
import dev.tidemark.replica.LostTail;
import dev.tidemark.replica.LostTailEntry;
import dev.tidemark.replica.LostTails;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/** Where the records of a partition are told to have gone that only its leader had. */
public final class LostRecords {
  private static final String OPEN_LOSSES = "tidemark-open-losses";

  private final String topic;
  private final int partition;
  private final List<LostTailEntry> exact = new ArrayList<>();
  private final List<Range> other = new ArrayList<>();

  /** Offsets that went otherwise; the end is exclusive. */
  record Range(long startOffset, long endOffset, String how) {}

  public LostRecords(String topic, int partition) {
    this.topic = topic;
    this.partition = partition;
  }

  /** Takes in what a node's data folder tells. */
  public void read(int nodeId, Directory dataFolder) throws IOException {
    exact.addAll(listed(new LogId(topic, partition, Uuid.ZERO_UUID), nodeId, dataFolder));
    openIn(dataFolder).forEach(this::add);
  }

  /** What a node lists of elections that it won, and of which nobody knows what they cost. */
  static List<LostTailEntry> openIn(Directory dataFolder) throws IOException {
    if (!dataFolder.exists(OPEN_LOSSES)) {
      return List.of();
    }
    return new String(dataFolder.readAll(OPEN_LOSSES), StandardCharsets.UTF_8)
        .lines()
        .map(line -> LostTailEntry.parse(line.substring(line.indexOf(' ') + 1)))
        .toList();
  }

  /** The exact ones that a node's replica has, and those that earlier ones have left there. */
  static List<LostTailEntry> listed(LogId id, int nodeId, Directory dataFolder) throws IOException {
    List<LostTailEntry> listed = new ArrayList<>();
    for (String name : dataFolder.list()) {
      boolean isLeft = name.startsWith(id.folderName() + ".") && !name.endsWith("-delete");
      if (isLeft || name.equals(id.folderName())) {
        for (LostTail tail : LostTails.listedIn(dataFolder.directory(name))) {
          listed.add(tail.entry(id.topic(), id.partition(), nodeId));
        }
      }
    }
    return listed;
  }

  /** What a node tells, or told before its folder was lost. */
  void add(LostTailEntry entry) {
    if (!entry.topic().equals(topic) || entry.partition() != partition) {
      return;
    }
    if (entry.state() == LostTailEntry.State.EXACT) {
      exact.add(entry);
    } else {
      // It tells "at least so many".
      other.add(new Range(entry.startOffset(), Long.MAX_VALUE, "lost with a leader that was not"));
    }
  }

  void add(Range range) {
    other.add(range);
  }

  /** What tells that a record at this offset was lost; null if nothing does. */
  @Nullable String whoTells(long offset) {
    for (LostTailEntry one : exact) {
      if (one.startOffset() <= offset && offset < one.endOffset()) {
        return one.name();
      }
    }
    for (Range one : other) {
      if (one.startOffset <= offset && offset < one.endOffset) {
        return one.how;
      }
    }
    return null;
  }

  /** The exact ones that hold what had once been committed. */
  List<LostTailEntry> withCommitted() {
    return exact.stream().filter(one -> one.committedRecords() > 0).toList();
  }
}
