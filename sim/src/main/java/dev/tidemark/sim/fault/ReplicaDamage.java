package dev.tidemark.sim.fault;

import dev.tidemark.env.Directory;
import dev.tidemark.env.LogFile;
import dev.tidemark.protocol.BatchHeader;
import dev.tidemark.sim.ClusterNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** Harms the files of one replica; {@code over} is called when the others have repaired it. */
final class ReplicaDamage {
  private static final int REPAIR_LIMIT_MS = 120_000;

  private final FaultStage stage;
  private final ProcessFaults processes;

  ReplicaDamage(FaultStage stage, Committed committed, Runnable over) {
    this.stage = stage;
    this.processes =
        new ProcessFaults(stage, () -> stage.when(committed::isWhole, REPAIR_LIMIT_MS, over));
  }

  /** What is done to the folder of a replica. */
  private interface Harm {
    void to(String folderName) throws IOException;
  }

  /** In the newest segment, which the next start reads: nobody looks for rot in older ones. */
  void rot(ClusterNode node, int durationMs) {
    processes.powerLoss(List.of(node), durationMs);
    harm(node, name -> rotIn(node, node.folder().directory(name)));
  }

  /** As docs/operations.md has it for a replica whose older segments are damaged. */
  void remove(ClusterNode node, int durationMs) {
    processes.stop(
        node,
        durationMs,
        () ->
            harm(
                node,
                name -> {
                  node.folder().delete(name);
                  node.folder().sync();
                }));
  }

  void shorten(ClusterNode node, int durationMs) {
    processes.stop(
        node, durationMs, () -> harm(node, name -> shortenIn(node.folder().directory(name))));
  }

  private void shortenIn(Directory folder) throws IOException {
    List<String> segments = folder.list().stream().filter(name -> name.endsWith(".log")).toList();
    if (!segments.isEmpty()) {
      try (LogFile file = folder.open(Collections.max(segments), Directory.OpenMode.READ_WRITE)) {
        file.truncate(stage.randomness.nextInt(1 + (int) file.size()));
        file.sync();
      }
    }
  }

  private void harm(ClusterNode node, Harm harm) {
    String name = stage.topic + "-" + stage.randomness.nextInt(stage.partitions);
    try {
      if (node.folder().exists(name)) {
        node.noteDamage(name);
        harm.to(name);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void rotIn(ClusterNode node, Directory folder) throws IOException {
    List<String> segments = folder.list().stream().filter(name -> name.endsWith(".log")).toList();
    if (segments.isEmpty()) {
      return;
    }
    String newest = Collections.max(segments);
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
