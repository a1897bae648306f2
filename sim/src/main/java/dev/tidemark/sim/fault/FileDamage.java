package dev.tidemark.sim.fault;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.LogId;
import dev.tidemark.logdir.CleanerCheckpoint;
import dev.tidemark.logdir.LogDirCheckpoint;
import dev.tidemark.node.NodeInsight;
import dev.tidemark.replica.HostedReplica;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.check.ClusterChecks;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.jspecify.annotations.Nullable;

/** Deletes, shortens or changes one file of one replica, while another replica has all committed records. {@code onDone} is called when the damage is repaired. */
final class FileDamage {
  private static final int REPAIR_LIMIT_MS = 120_000;
  private static final int SHRINK_LIMIT_MS = 12_000;
  private static final int PERCENT_ANOTHER_DOWN = 20;

  enum Target {
    NEWEST_SEGMENT,
    OLD_SEGMENT,
    /** An index, a snapshot, a marker, or a checkpoint of the replica or of its log directory. */
    OTHER_FILE
  }

  enum Way {
    DELETE,
    SHORTEN,
    CHANGE
  }

  private enum Moment {
    CLEAN_SHUTDOWN,
    KILL,
    /** All nodes, so that the replica is likely to be eligible when it returns. */
    KILL_ALL,
    POWER_LOSS,
    /** Only for changes to segments. */
    RUNNING
  }

  /** The targets and operations that a kind of fault may draw. */
  record Scope(Set<Target> targets, Set<Way> ways) {
    static final Scope ANY = new Scope(EnumSet.allOf(Target.class), EnumSet.allOf(Way.class));
    static final Scope BIT_ROT =
        new Scope(EnumSet.of(Target.NEWEST_SEGMENT, Target.OLD_SEGMENT), EnumSet.of(Way.CHANGE));
    static final Scope SHORTENED_REPLICA =
        new Scope(EnumSet.of(Target.NEWEST_SEGMENT), EnumSet.of(Way.SHORTEN));
    static final Scope LOST_SEGMENT =
        new Scope(EnumSet.of(Target.OLD_SEGMENT), EnumSet.of(Way.DELETE, Way.SHORTEN));
  }

  private final FaultStage stage;
  private final Committed committed;
  private final ClusterNode node;
  private final Consumer<String> story;
  private final Runnable over;
  private final Target target;
  private final Way way;
  private final Moment moment;
  private @Nullable ClusterNode alsoDown;
  private @Nullable SegmentRot rot;

  FileDamage(
      FaultStage stage,
      Committed committed,
      ClusterNode node,
      Scope scope,
      Consumer<String> story,
      Runnable over) {
    this.stage = stage;
    this.committed = committed;
    this.node = node;
    this.story = story;
    this.over = over;
    this.target = stage.pick(List.copyOf(scope.targets));
    this.way = stage.pick(List.copyOf(scope.ways));
    this.moment =
        stage.pick(
            EnumSet.range(Moment.CLEAN_SHUTDOWN, isRot() ? Moment.RUNNING : Moment.POWER_LOSS)
                .stream()
                .toList());
  }

  private boolean isRot() {
    return way == Way.CHANGE && target != Target.OTHER_FILE;
  }

  void begin(ClusterNode other, int durationMs) {
    if (moment == Moment.KILL_ALL || !stage.randomness.chance(PERCENT_ANOTHER_DOWN)) {
      chooseReplica(durationMs);
      return;
    }
    alsoDown = other;
    other.kill();
    stage.when(
        () -> replicas().stream().noneMatch(one -> isInIsr(other, one.log().id())),
        SHRINK_LIMIT_MS,
        () -> chooseReplica(durationMs));
  }

  private List<HostedReplica> replicas() {
    List<HostedReplica> hosted = new ArrayList<>();
    NodeInsight insight = node.insight();
    if (insight != null) {
      insight.forEachReplica(hosted::add);
    }
    return hosted;
  }

  private boolean isInIsr(ClusterNode one, LogId id) {
    List<PartitionRegistration> states = committed.states(id);
    return !states.isEmpty() && Replicas.contains(states.get(states.size() - 1).isr, one.id());
  }

  private boolean mayBeDamaged(HostedReplica replica) {
    LogId id = replica.log().id();
    return !id.topic().equals(ClusterChecks.LOOSE_TOPIC)
        && replica.log().segmentCount() > (target == Target.OLD_SEGMENT ? 1 : 0)
        && replica.log().sizeInBytes() > 0
        && stage.cluster.brokers().stream()
            .anyMatch(peer -> peer != node && peer.isReady() && isInIsr(peer, id));
  }

  private void chooseReplica(int durationMs) {
    List<HostedReplica> candidates = replicas().stream().filter(this::mayBeDamaged).toList();
    if (candidates.isEmpty()) {
      awaitRepair();
      return;
    }
    HostedReplica replica = stage.pick(candidates);
    Runnable harm = () -> harm(replica);
    ProcessFaults processes = new ProcessFaults(stage, this::awaitRepair);
    switch (moment) {
      case CLEAN_SHUTDOWN -> processes.stop(node, durationMs, harm);
      case KILL -> processes.kill(List.of(node), durationMs);
      case KILL_ALL -> processes.kill(stage.cluster.all(), durationMs);
      case POWER_LOSS -> processes.powerLoss(List.of(node), durationMs);
      case RUNNING -> stage.after(durationMs, "damage is suspected", this::awaitRepair);
    }
    if (moment != Moment.CLEAN_SHUTDOWN) {
      harm.run();
    }
  }

  private void awaitRepair() {
    if (alsoDown != null) {
      alsoDown.start();
    }
    Runnable awaitIsr = () -> stage.when(committed::isWhole, REPAIR_LIMIT_MS, over);
    if (rot == null) {
      awaitIsr.run();
    } else {
      rot.awaitRepair(awaitIsr);
    }
  }

  private void harm(HostedReplica replica) {
    String name = replica.log().id().folderName();
    try {
      if (!node.logDirOf(name).exists(name)) {
        return;
      }
      Directory folder = node.directoryOf(name);
      List<String> segments = folder.list().stream().filter(one -> one.endsWith(".log")).toList();
      if (target == Target.OTHER_FILE) {
        harmOtherFile(name, folder);
      } else if (target == Target.NEWEST_SEGMENT && !segments.isEmpty()) {
        harmSegment(replica, folder, segments.get(segments.size() - 1));
      } else if (segments.size() > 1) {
        harmSegment(replica, folder, stage.pick(segments.subList(0, segments.size() - 1)));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void harmSegment(HostedReplica replica, Directory folder, String file)
      throws IOException {
    String name = replica.log().id().folderName();
    List<StoredBatch> batches = StoredBatch.allIn(folder.readAll(file));
    if (way == Way.CHANGE) {
      rot = SegmentRot.begin(stage, node, replica, file, batches, story);
      return;
    }
    int bytes = (int) folder.size(file);
    boolean staysEligible =
        moment == Moment.POWER_LOSS
            ? replica.log().settings().syncBeforeAck()
            : moment != Moment.CLEAN_SHUTDOWN;
    if (target == Target.NEWEST_SEGMENT && staysEligible) {
      // After a crash that cannot lose records, a loss above the checkpoint may leave no trace.
      long checkpointed = checkpointedHighWatermark(name);
      bytes =
          batches.stream()
              .filter(batch -> batch.lastOffset() < checkpointed)
              .mapToInt(StoredBatch::bytes)
              .sum();
      if (bytes == 0) {
        return;
      }
    }
    apply(name, folder, file, way, bytes);
  }

  private long checkpointedHighWatermark(String name) throws IOException {
    for (LogDirCheckpoint.Entry entry : LogDirCheckpoint.read(node.logDirOf(name)).all()) {
      if (entry.id().folderName().equals(name)) {
        return entry.highWatermark();
      }
    }
    return 0;
  }

  /** Draws the kind of file first, or the many indexes would crowd out the others. */
  private void harmOtherFile(String name, Directory folder) throws IOException {
    Directory logDir = node.logDirOf(name);
    List<String> shared = List.of(LogDirCheckpoint.FILE, CleanerCheckpoint.FILE);
    Map<String, List<String>> filesByKind = new TreeMap<>();
    for (String file : folder.list()) {
      filesByKind.computeIfAbsent(file.replaceAll("\\d", ""), kind -> new ArrayList<>()).add(file);
    }
    logDir.list().stream()
        .filter(shared::contains)
        .forEach(one -> filesByKind.put(one, List.of(one)));
    filesByKind.remove(".log");
    if (filesByKind.isEmpty()) {
      return;
    }
    String file = stage.pick(stage.pick(List.copyOf(filesByKind.values())));
    Directory parent = shared.contains(file) ? logDir : folder;
    // A changed topic id would make this another topic's directory, which only an operator may move
    // away.
    boolean mayChange = !file.equals("partition.metadata");
    apply(
        name,
        parent,
        file,
        way == Way.CHANGE && !mayChange ? Way.SHORTEN : way,
        (int) parent.size(file));
  }

  /** Damages a file somewhere in its first {@code bytes}. */
  private void apply(String replica, Directory folder, String name, Way how, int bytes)
      throws IOException {
    node.noteDamage(replica);
    String path = folder.path() + "/" + name;
    if (how == Way.DELETE || bytes == 0) {
      story.accept("%s is deleted after %s".formatted(path, moment));
      folder.delete(name);
      folder.sync();
      return;
    }
    int position = stage.randomness.nextInt(bytes);
    story.accept("%s: %s at byte %d after %s".formatted(path, how, position, moment));
    if (how == Way.CHANGE) {
      node.machine().disk().rot(path, position, stage.drawBitMask());
    } else {
      try (LogFile file = folder.open(name, Directory.OpenMode.READ_WRITE)) {
        file.truncate(position);
        file.sync();
      }
    }
  }
}
