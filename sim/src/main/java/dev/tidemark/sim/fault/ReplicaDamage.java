package dev.tidemark.sim.fault;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.logdir.LogDirCheckpoint;
import dev.tidemark.node.NodeInsight;
import dev.tidemark.protocol.BatchHeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.check.ClusterChecks;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.jspecify.annotations.Nullable;

/** Harms the files of one replica; {@code over} is called when the others have repaired it. */
final class ReplicaDamage {
  private static final int REPAIR_LIMIT_MS = 120_000;
  private static final int FAILURE_LIMIT_MS = 3_000;

  private final FaultStage stage;
  private final Committed committed;
  private final Runnable over;
  private final Runnable awaitRepair;
  private final ProcessFaults processes;

  ReplicaDamage(FaultStage stage, Committed committed, Runnable over) {
    this.stage = stage;
    this.committed = committed;
    this.over = over;
    this.awaitRepair = () -> stage.when(committed::isWhole, REPAIR_LIMIT_MS, over);
    this.processes = new ProcessFaults(stage, awaitRepair);
  }

  /** What is done to the folder of a replica. */
  private interface Harm {
    void to(String folderName) throws IOException;
  }

  /** In an old segment for the scrubber, or in the newest one for the next start. */
  void rot(ClusterNode node, int durationMs) {
    if (stage.randomness.chance(50) && OldSegmentRot.begin(stage, node, awaitRepair)) {
      return;
    }
    processes.powerLoss(List.of(node), durationMs);
    harm(node, name -> rotIn(node, node.directoryOf(name)));
  }

  /** As docs/operations.md has it for a replica that differs from the others. */
  void remove(ClusterNode node, int durationMs) {
    processes.stop(
        node,
        durationMs,
        () ->
            harm(
                node,
                name -> {
                  Directory logDir = node.logDirOf(name);
                  logDir.delete(name);
                  logDir.sync();
                }));
  }

  void shorten(ClusterNode node, int durationMs) {
    if (stage.randomness.chance(50)) {
      processes.stop(node, durationMs, () -> harm(node, name -> shorten(node, name)));
    } else {
      // All nodes, so that the replica is likely to be eligible when it returns.
      processes.kill(stage.cluster.all(), durationMs);
      harm(node, name -> shorten(node, name));
    }
  }

  /** Below the checkpointed high watermark: without a reboot, a smaller loss may leave no trace. */
  private void shorten(ClusterNode node, String name) throws IOException {
    Directory folder = node.directoryOf(name);
    String newest = newestSegment(folder);
    if (newest == null) {
      return;
    }
    long highWatermark = 0;
    for (LogDirCheckpoint.Entry entry : LogDirCheckpoint.read(node.logDirOf(name)).all()) {
      if (entry.id().folderName().equals(name)) {
        highWatermark = entry.highWatermark();
      }
    }
    int committedBytes = 0;
    for (RecordBatch batch :
        MemoryRecords.readableRecords(ByteBuffer.wrap(folder.readAll(newest))).batches()) {
      committedBytes += batch.lastOffset() < highWatermark ? batch.sizeInBytes() : 0;
    }
    if (committedBytes > 0) {
      truncate(folder, newest, stage.randomness.nextInt(committedBytes));
    }
  }

  void loseOldSegment(ClusterNode node, int durationMs) {
    whileDown(node, durationMs, () -> harm(node, name -> loseOldSegment(node.directoryOf(name))));
  }

  /** An index, a snapshot, a checkpoint or a marker, of any topic. The others would be segments. */
  void damageOtherFile(ClusterNode node, int durationMs) {
    whileDown(
        node,
        durationMs,
        () -> {
          try {
            Map<String, List<String>> pathsByKind = new TreeMap<>();
            for (Directory logDir : node.logDirectories()) {
              for (String partition : logDir.list()) {
                if (partition.matches("[\\w-]+-\\d+")
                    && !partition.startsWith(Topic.CLUSTER_METADATA_TOPIC_NAME)
                    && !partition.startsWith(ClusterChecks.LOOSE_TOPIC)) {
                  for (String file : logDir.directory(partition).list()) {
                    pathsByKind
                        .computeIfAbsent(file.replaceAll("\\d", ""), kind -> new ArrayList<>())
                        .add(partition + "/" + file);
                  }
                }
              }
            }
            pathsByKind.remove(".log");
            if (!pathsByKind.isEmpty()) {
              String[] path = pick(pick(List.copyOf(pathsByKind.values()))).split("/", -1);
              node.noteDamage(path[0]);
              damage(node, node.directoryOf(path[0]), path[1]);
            }
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
  }

  private void damage(ClusterNode node, Directory folder, String name) throws IOException {
    int bytes = (int) folder.size(name);
    // With another topic id, a directory is another topic's, which only an operator may move away.
    int way = bytes == 0 ? 0 : stage.randomness.nextInt(name.equals("partition.metadata") ? 2 : 3);
    if (way == 0) {
      folder.delete(name);
      folder.sync();
    } else if (way == 1) {
      truncate(folder, name, stage.randomness.nextInt(bytes));
    } else {
      node.machine().disk().rot(folder.path() + "/" + name, stage.randomness.nextInt(bytes));
    }
  }

  private static void truncate(Directory folder, String name, int bytes) throws IOException {
    try (LogFile file = folder.open(name, Directory.OpenMode.READ_WRITE)) {
      file.truncate(bytes);
      file.sync();
    }
  }

  private <T> T pick(List<T> choices) {
    return choices.get(stage.randomness.nextInt(choices.size()));
  }

  private void whileDown(ClusterNode node, int durationMs, Runnable lose) {
    switch (stage.randomness.nextInt(3)) {
      case 0 -> processes.stop(node, durationMs, lose);
      case 1 -> {
        processes.kill(List.of(node), durationMs);
        lose.run();
      }
      default -> {
        processes.powerLoss(List.of(node), durationMs);
        lose.run();
      }
    }
  }

  private void loseOldSegment(Directory folder) throws IOException {
    List<String> segments = folder.list().stream().filter(name -> name.endsWith(".log")).toList();
    if (segments.size() < 2) {
      return;
    }
    String name = segments.get(stage.randomness.nextInt(segments.size() - 1));
    int bytes = (int) folder.size(name);
    if (bytes == 0 || stage.randomness.chance(50)) {
      folder.delete(name);
      folder.sync();
    } else {
      truncate(folder, name, stage.randomness.nextInt(bytes));
    }
  }

  void remount(ClusterNode node) {
    NodeInsight insight = node.insight();
    PartitionReplica replica =
        insight == null
            ? null
            : insight.replica(stage.topic, stage.randomness.nextInt(stage.partitions));
    if (replica == null) {
      awaitRepair.run();
      return;
    }
    PartitionLog log = replica.log();
    String prefix = log.folder().path() + "/";
    node.machine().denyAccess(path -> (path + "/").startsWith(prefix));
    stage.when(
        () -> log.failure() != null,
        FAILURE_LIMIT_MS,
        () -> {
          node.machine().denyAccess(path -> false);
          if (log.failure() != null) {
            dropUnsyncedPages(node, log.id().folderName());
          }
          int changes = committed.states(log.id()).size();
          BooleanSupplier isRepaired =
              () ->
                  committed.isWhole()
                      && (isReopened(node, log) || !isStillInIsr(node, log, changes));
          stage.after(
              FAILURE_LIMIT_MS, "remounted", () -> stage.when(isRepaired, REPAIR_LIMIT_MS, over));
        });
  }

  /** A replica that reopens with all its records before the controller hears stays in the ISR. */
  private static boolean isReopened(ClusterNode node, PartitionLog failed) {
    NodeInsight insight = node.insight();
    PartitionReplica replica =
        insight == null ? null : insight.replica(failed.id().topic(), failed.id().partition());
    return replica != null && replica.log().failure() == null;
  }

  /** The ISR looks full until the controller hears of the failure, which other faults may delay. */
  private boolean isStillInIsr(ClusterNode node, PartitionLog failed, int changesAtFailure) {
    List<PartitionRegistration> states = committed.states(failed.id());
    return failed.failure() != null
        && states.subList(Math.max(0, changesAtFailure - 1), states.size()).stream()
            .allMatch(state -> Replicas.contains(state.isr, node.id()));
  }

  private static void dropUnsyncedPages(ClusterNode node, String name) {
    try {
      Directory folder = node.directoryOf(name);
      String newest = node.logDirOf(name).exists(name) ? newestSegment(folder) : null;
      if (newest != null) {
        node.machine().disk().dropUnsyncedPages(folder.path() + "/" + newest);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static @Nullable String newestSegment(Directory folder) throws IOException {
    return folder.list().stream()
        .filter(name -> name.endsWith(".log"))
        .max(String::compareTo)
        .orElse(null);
  }

  private void harm(ClusterNode node, Harm harm) {
    String name = stage.topic + "-" + stage.randomness.nextInt(stage.partitions);
    try {
      if (node.logDirOf(name).exists(name)) {
        node.noteDamage(name);
        harm.to(name);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void rotIn(ClusterNode node, Directory folder) throws IOException {
    String newest = newestSegment(folder);
    if (newest == null) {
      return;
    }
    ByteBuffer bytes = ByteBuffer.wrap(folder.readAll(newest));
    List<Integer> places = new ArrayList<>();
    BatchHeader header = new BatchHeader();
    for (int at = 0; bytes.limit() - at > BatchHeader.SIZE; at += (int) header.sizeInBytes()) {
      long size = header.wrap(bytes, at).sizeInBytes();
      if (size <= BatchHeader.SIZE || size > bytes.limit() - at) {
        break;
      }
      places.add(at + BatchHeader.SIZE + stage.randomness.nextInt((int) size - BatchHeader.SIZE));
    }
    if (!places.isEmpty()) {
      int place = places.get(stage.randomness.nextInt(places.size()));
      node.machine().disk().rot(folder.path() + "/" + newest, place);
    }
  }
}
