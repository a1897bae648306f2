package dev.tidemark.replication;

import dev.tidemark.env.Background;
import dev.tidemark.env.Directory;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.log.common.LogId;
import dev.tidemark.metadata.MetadataListener;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.replica.losttail.ElectionLoss;
import dev.tidemark.replica.losttail.LostTailEntry;
import dev.tidemark.replica.losttail.LostTailEntry.State;
import dev.tidemark.shard.ShardPlacement.Share;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The possible losses of records in the elections that this broker won, for as long as they are
 * unconfirmed. An entry is settled when the old leader fetches from this broker without diverging;
 * the old leader's own list of lost tails then has the records that it truncated. If another broker
 * leads by then, the entry is settled once the old leader rejoins the ISR, unless it returned
 * without its log.
 *
 * <p>The entries are kept in one file, which is written in the background soon after each change.
 * An election therefore never waits for the disk, but the entry for an election just before a crash
 * is lost. Owned by the data shard.
 */
public final class OpenLosses implements MetadataListener {
  /**
   * The file's name. Each line has the topic id, the directory id of the old leader's log, and an
   * entry.
   */
  static final String FILE = "tidemark-open-losses";

  /** The limit on entries per partition. The oldest are evicted. */
  static final int MAX_PER_PARTITION = 10;

  private static final Logger LOG = LoggerFactory.getLogger(OpenLosses.class);
  private static final String QUEUE = "open-losses";
  private static final Comparator<LogId> ORDER =
      Comparator.comparing(LogId::topic)
          .thenComparingInt(LogId::partition)
          .thenComparing(LogId::topicId);

  private final int nodeId;
  private final Shard shard;
  private final MetadataView view;
  private final long intervalMs;
  private final TreeMap<LogId, List<Open>> byPartition = new TreeMap<>(ORDER);
  private @Nullable Directory dir;
  private Share share = Share.ALL;
  private Background queues;
  private final List<Runnable> awaitingFile = new ArrayList<>(0);
  private boolean changed;
  private boolean writing;
  private boolean failing;
  private boolean stopped;

  /**
   * An open loss. {@code dir} is the directory id of the old leader's log, or {@code LOST} once
   * that replica has been removed.
   */
  private static final class Open {
    private final ElectionLoss loss;
    private final boolean restored;
    private Uuid dir;
    private State recordedState;

    Open(ElectionLoss loss, Uuid dir, boolean restored) {
      this.restored = restored;
      this.loss = loss;
      this.dir = dir;
      this.recordedState = loss.certainty();
    }

    boolean hasItsLog(PartitionRegistration state) {
      return dir.equals(directoryIdOf(loss, state)) && !dir.equals(DirectoryId.LOST);
    }

    LostTailEntry entry(LogId id) {
      return loss.entry(id);
    }
  }

  OpenLosses(int nodeId, Shard shard, MetadataView view, long intervalMs) {
    this.nodeId = nodeId;
    this.shard = shard;
    this.view = view;
    this.queues = shard.background();
    this.intervalMs = intervalMs;
  }

  /**
   * Loads the entries from the file in {@code directory}, and persists later changes there.
   *
   * @param own the partitions whose lines this shard reads and replaces
   * @param sharedQueues the queues on which all shards access the file
   */
  public void persistIn(Directory directory, Share own, Background sharedQueues) {
    share = own;
    queues = sharedQueues;
    writing = true;
    queues.run(
        QUEUE,
        () -> directory.exists(FILE) ? directory.readAll(FILE) : new byte[0],
        Reply.<byte[]>of(
                file -> load(file, directory),
                failure ->
                    LOG.warn(
                        "Failed to read {}/{}: {}", directory.path(), FILE, failure.getMessage()))
            .via(callback -> {
              writing = false;
              dir = directory;
              callback.run();
              writeChanges();
              awaitingFile.forEach(Runnable::run);
              awaitingFile.clear();
            }));
    shard.timers().schedule(intervalMs, this::tick);
  }

  /** Runs {@code action} once the file has been read, which may be after the broker has started. */
  public void whenLoaded(Runnable action) {
    if (dir == null && writing) {
      awaitingFile.add(action);
    } else {
      action.run();
    }
  }

  private static String text(@Nullable Throwable failure) {
    return String.valueOf(failure == null ? null : failure.getMessage());
  }

  private void load(byte[] file, Directory directory) {
    TreeMap<LogId, List<Open>> kept = new TreeMap<>(ORDER);
    for (String line : new String(file, StandardCharsets.UTF_8).split("\n", -1)) {
      int space = line.indexOf(' ');
      if (space < 0) {
        continue;
      }
      try {
        LostTailEntry entry = LostTailEntry.parse(line.substring(space + 1));
        String[] ids = line.substring(0, space).split(":", 2);
        if (!share.owns(entry.topic(), entry.partition())) {
          continue;
        }
        LogId id = new LogId(entry.topic(), entry.partition(), Uuid.fromString(ids[0]));
        Uuid directoryId = ids.length < 2 ? DirectoryId.LOST : Uuid.fromString(ids[1]);
        kept.computeIfAbsent(id, any -> new ArrayList<>())
            .add(new Open(new ElectionLoss(entry), directoryId, true));
      } catch (IllegalArgumentException e) {
        LOG.error("Skipping an invalid line of {}/{}: {}", directory.path(), FILE, e.getMessage());
      }
    }
    kept.forEach((id, losses) -> {
      List<Open> known = lossesOf(id);
      known.addAll(0, losses); // entries recorded meanwhile are newer
      evictOldest(known);
    });
  }

  private static void evictOldest(List<Open> known) {
    if (known.size() > MAX_PER_PARTITION) {
      known.subList(0, known.size() - MAX_PER_PARTITION).clear();
    }
  }

  private List<Open> lossesOf(LogId id) {
    return byPartition.computeIfAbsent(id, key -> new ArrayList<>());
  }

  /** Records that this broker was elected. */
  void onElected(LogId id, ElectionLoss loss) {
    if (loss.certainty() == State.EXACT) {
      return; // a complete handover
    }
    PartitionRegistration state = view.partition(id.topicId(), id.partition());
    List<Open> known = lossesOf(id);
    known.add(new Open(loss, state == null ? DirectoryId.LOST : directoryIdOf(loss, state), false));
    evictOldest(known);
    if (!changed) {
      changed = true;
      shard.timers().schedule(0, this::writeChanges); // one write for all changes of this event
    }
  }

  private static Uuid directoryIdOf(ElectionLoss loss, PartitionRegistration state) {
    return Replicas.contains(state.replicas, loss.oldLeaderId())
        ? state.directory(loss.oldLeaderId())
        : DirectoryId.LOST;
  }

  /**
   * Detects old leaders whose replica was removed or recreated in another log directory, since they
   * will return without their logs.
   */
  @Override
  public void onMetadataUpdate(MetadataDelta delta, MetadataImage image) {
    if (delta.topicsDelta() != null) {
      byPartition.forEach(this::detectRemovedLogs);
      writeChanges();
    }
  }

  private void detectRemovedLogs(LogId id, List<Open> losses) {
    PartitionRegistration state = view.partition(id.topicId(), id.partition());
    for (Open one : losses) {
      if (one.loss.certainty() == State.GONE && one.recordedState != State.GONE) {
        one.recordedState =
            // Persist this, or after a restart the old leader's return to the ISR would look like a
            // truncation.
            State.GONE;
        changed = true;
      }
      if (state != null && !one.hasItsLog(state) && !one.dir.equals(DirectoryId.LOST)) {
        boolean known = !DirectoryId.reserved(one.dir);
        one.dir = known ? DirectoryId.LOST : directoryIdOf(one.loss, state);
        changed = true;
      }
    }
  }

  /** All open entries, ordered by topic and partition, oldest first. */
  public List<LostTailEntry> all() {
    forgetSettled();
    List<LostTailEntry> entries = new ArrayList<>();
    byPartition.forEach((id, losses) -> losses.forEach(loss -> entries.add(loss.entry(id))));
    return entries;
  }

  /** Removes an entry by name. Returns false if there is none. */
  public boolean drop(String topic, int partition, String name) {
    boolean found = false;
    for (Map.Entry<LogId, List<Open>> one : byPartition.entrySet()) {
      LogId id = one.getKey();
      if (id.topic().equals(topic) && id.partition() == partition) {
        found |= one.getValue().removeIf(loss -> loss.entry(id).name().equals(name));
      }
    }
    changed |= found;
    writeChanges();
    return found;
  }

  private void tick() {
    if (!stopped) {
      forgetSettled();
      writeChanges();
      shard.timers().schedule(intervalMs, this::tick);
    }
  }

  private void forgetSettled() {
    for (Map.Entry<LogId, List<Open>> one : byPartition.entrySet()) {
      changed |= one.getValue().removeIf(loss -> isSettled(one.getKey(), loss));
    }
    byPartition.values().removeIf(List::isEmpty);
  }

  private boolean isSettled(LogId id, Open one) {
    ElectionLoss loss = one.loss;
    PartitionRegistration state = view.partition(id.topicId(), id.partition());
    if (state == null || loss.certainty() == State.EXACT) {
      return true;
    }
    // This broker sees the old leader's fetches only while it is the leader, and not for an entry
    // that was restored from the file. Otherwise the old leader's return to the ISR settles the
    // entry.
    boolean unwatched =
        (state.leader != nodeId || one.restored) && state.leaderEpoch > loss.newLeaderEpoch();
    return loss.certainty() == State.UNCONFIRMED
        && unwatched
        && one.hasItsLog(state)
        && Replicas.contains(state.isr, loss.oldLeaderId());
  }

  private void writeChanges() {
    Directory to = dir;
    if (!changed || writing || stopped || to == null) {
      return;
    }
    changed = false;
    writing = true;
    List<Line> lines = lines();
    Share own = share;
    queues.run(
        QUEUE,
        () -> {
          StringBuilder file = new StringBuilder(linesOfOthers(to, own));
          lines.forEach(line -> line.appendTo(file));
          to.writeAtomically(FILE, file.toString().getBytes(StandardCharsets.UTF_8));
          return lines;
        },
        Reply.whenDone(this::onWritten));
  }

  /** Reads the lines of other shards. Runs in the background. */
  private static String linesOfOthers(Directory directory, Share own) throws IOException {
    if (own.equals(Share.ALL) || !directory.exists(FILE)) {
      return "";
    }
    StringBuilder kept = new StringBuilder();
    for (String line :
        new String(directory.readAll(FILE), StandardCharsets.UTF_8).lines().toList()) {
      try {
        LostTailEntry entry = LostTailEntry.parse(line.substring(line.indexOf(' ') + 1));
        if (!own.owns(entry.topic(), entry.partition())) {
          kept.append(line).append('\n');
        }
      } catch (IllegalArgumentException e) {
        LOG.debug("Dropping an invalid line of {}/{}: {}", directory.path(), FILE, e.getMessage());
      }
    }
    return kept.toString();
  }

  /**
   * One line of the file. It is formatted in the background, since a failover can produce thousands
   * of entries.
   */
  private record Line(Uuid topicId, Uuid dir, LostTailEntry entry) {
    void appendTo(StringBuilder file) {
      file.append(topicId).append(':').append(dir).append(' ');
      file.append(entry.toLine()).append('\n');
    }
  }

  private List<Line> lines() {
    List<Line> lines = new ArrayList<>();
    byPartition.forEach((id, losses) ->
        losses.forEach(loss -> lines.add(new Line(id.topicId(), loss.dir, loss.entry(id)))));
    return lines;
  }

  private void onWritten(@Nullable Throwable failure) {
    writing = false;
    if (failure != null && !failing) {
      LOG.warn("Failed to write {}; retrying: {}", FILE, text(failure));
    }
    failing = failure != null;
    changed |= failing;
    if (!failing) {
      writeChanges();
    }
  }

  void stop() {
    stopped = true;
  }
}
