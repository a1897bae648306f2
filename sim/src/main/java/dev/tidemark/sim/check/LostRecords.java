package dev.tidemark.sim.check;

import dev.tidemark.env.Directory;
import dev.tidemark.log.common.CorruptLogException;
import dev.tidemark.log.common.LogId;
import dev.tidemark.replica.losttail.LostTail;
import dev.tidemark.replica.losttail.LostTailEntry;
import dev.tidemark.replica.losttail.LostTails;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;

/**
 * The recorded losses of a partition. They explain why a record that only the leader had may be
 * missing from the final log.
 */
public final class LostRecords {

  private final String topic;
  private final int partition;
  private final List<LostTailEntry> exact = new ArrayList<>();
  private final List<Range> other = new ArrayList<>();

  /**
   * Records of one epoch that a fault or a reassignment removed from a broker; the end is
   * exclusive.
   */
  record Range(int broker, int leaderEpoch, long startOffset, long endOffset) {}

  public LostRecords(String topic, int partition) {
    this.topic = topic;
    this.partition = partition;
  }

  /** Adds the lost tails that are listed in a node's log directory. */
  public void read(int nodeId, Directory logDir) throws IOException {
    exact.addAll(listed(new LogId(topic, partition, Uuid.ZERO_UUID), nodeId, logDir));
  }

  /**
   * Returns the exact lost tails of a node's replica, including those in directories left by its
   * earlier replicas of the partition.
   */
  static List<LostTailEntry> listed(LogId id, int nodeId, Directory logDir) throws IOException {
    List<LostTailEntry> listed = new ArrayList<>();
    for (String name : logDir.list()) {
      boolean isLeftover = name.startsWith(id.dirName() + ".") && !name.endsWith("-delete");
      if (isLeftover || name.equals(id.dirName())) {
        for (LostTail tail : readable(logDir.directory(name))) {
          listed.add(tail.entry(id.topic(), id.partition(), nodeId));
        }
      }
    }
    return listed;
  }

  /**
   * Returns a partition directory's lost tails, or none if the list is corrupt. The checker saves
   * the entries before a fault damages the list.
   */
  private static List<LostTail> readable(Directory partition) throws IOException {
    try {
      return LostTails.listedIn(partition);
    } catch (CorruptLogException e) {
      return List.of();
    }
  }

  /** Adds an entry that a node listed before its partition directory was lost. */
  void add(LostTailEntry entry) {
    if (entry.topic().equals(topic) && entry.partition() == partition) {
      exact.add(entry);
    }
  }

  void add(Range range) {
    other.add(range);
  }

  /**
   * Whether a missing record is explained: the leader that acknowledged it lists it in an exact
   * lost tail, or a fault or reassignment removed it from that leader. Unconfirmed entries and the
   * losses of other brokers are ignored.
   */
  boolean accountsFor(int broker, int leaderEpoch, long offset) {
    return exact.stream()
            .filter(tail -> tail.ofBroker() == broker)
            .filter(tail -> tail.firstEpoch() <= leaderEpoch && leaderEpoch <= tail.lastEpoch())
            .anyMatch(tail -> tail.startOffset() <= offset && offset < tail.endOffset())
        || other.stream()
            .filter(range -> range.broker == broker && range.leaderEpoch == leaderEpoch)
            .anyMatch(range -> range.startOffset <= offset && offset < range.endOffset);
  }

  /** The exact lost tails that contain committed records. */
  List<LostTailEntry> withCommitted() {
    return exact.stream().filter(one -> one.committedRecords() > 0).toList();
  }
}
