package dev.tidemark.sim.fault;

import dev.tidemark.env.Directory;
import dev.tidemark.log.PartitionLog;
import dev.tidemark.node.NodeInsight;
import dev.tidemark.protocol.BatchHeader;
import dev.tidemark.replica.PartitionReplica;
import dev.tidemark.scrub.CheckField;
import dev.tidemark.scrub.CheckQuery;
import dev.tidemark.sim.ClusterNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Damages a committed batch in an old segment of a running node, and points the scrubber at it as
 * {@code tidemark verify} does. The damage is in a timestamp: followers reject the batch, while the
 * simulated consumers, which check no CRC, still get the right records. If it is never repaired,
 * the replicas differ at the end of the run.
 */
final class OldSegmentRot {
  /** The lowest byte of a batch's base timestamp. */
  private static final int TIMESTAMP_BYTE = 34;

  private static final int LOOK_MS = 1_000;
  private static final int LIMIT_MS = 120_000;

  private record Place(String file, int position, byte intact, long lastOffset) {}

  private final FaultStage stage;
  private final ClusterNode node;
  private final PartitionLog log;
  private final Place place;
  private final Runnable over;

  private OldSegmentRot(
      FaultStage stage, ClusterNode node, PartitionLog log, Place place, Runnable over) {
    this.stage = stage;
    this.node = node;
    this.log = log;
    this.place = place;
    this.over = over;
  }

  /** Returns false, and does nothing, if the drawn replica has no such batch. */
  static boolean begin(FaultStage stage, ClusterNode node, Runnable over) {
    NodeInsight insight = node.insight();
    PartitionReplica replica =
        insight == null
            ? null
            : insight.replica(stage.topic, stage.randomness.nextInt(stage.partitions));
    List<Place> places = replica == null ? List.of() : places(replica);
    if (replica == null || places.isEmpty()) {
      return false;
    }
    Place place = places.get(stage.randomness.nextInt(places.size()));
    OldSegmentRot rot = new OldSegmentRot(stage, node, replica.log(), place, over);
    rot.flip();
    rot.look(0);
    return true;
  }

  private static List<Place> places(PartitionReplica replica) {
    PartitionLog log = replica.log();
    List<Place> places = new ArrayList<>();
    BatchHeader batch = new BatchHeader();
    try {
      List<String> names = log.folder().list().stream().filter(n -> n.endsWith(".log")).toList();
      for (String name : names.subList(0, Math.max(0, names.size() - 1))) {
        ByteBuffer bytes = ByteBuffer.wrap(log.folder().readAll(name));
        for (int at = 0; at < bytes.limit(); at += (int) batch.sizeInBytes()) {
          long lastOffset = batch.wrap(bytes, at).lastOffset();
          if (lastOffset >= log.logStartOffset() && lastOffset < replica.highWatermark()) {
            int position = at + TIMESTAMP_BYTE;
            places.add(new Place(name, position, bytes.get(position), lastOffset));
          }
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return places;
  }

  private void flip() {
    node.machine().disk().rot(log.folder().path() + "/" + place.file(), place.position());
  }

  private void look(int waitedMs) {
    if (!isDamaged() || waitedMs >= LIMIT_MS) {
      over.run();
    } else if (place.lastOffset() < log.logStartOffset()) {
      flip(); // nothing repairs deleted records, and a later recovery would stop at them
      over.run();
    } else {
      CheckQuery query =
          new CheckQuery(
              stage.topic, log.id().partition(), place.lastOffset(), place.lastOffset() + 1, false);
      var unused =
          stage.cluster.send(
              node.id(),
              ClusterNode.PORT,
              ApiKeys.DESCRIBE_LOG_DIRS,
              CheckField.VERSION,
              CheckField.request(query));
      stage.after(LOOK_MS, "look", () -> look(waitedMs + LOOK_MS));
    }
  }

  /** False once the replica was deleted, or moved to another log directory. */
  private boolean isInPlace() throws IOException {
    String name = log.id().folderName();
    return node.logDirOf(name).exists(name)
        && node.directoryOf(name).path().equals(log.folder().path());
  }

  private boolean isDamaged() {
    Directory folder = log.folder();
    try {
      if (!isInPlace() || !folder.exists(place.file())) {
        return false;
      }
      byte[] bytes = folder.readAll(place.file());
      int start = place.position() - TIMESTAMP_BYTE;
      BatchHeader batch = new BatchHeader().wrap(ByteBuffer.wrap(bytes), start);
      return bytes.length > place.position()
          && batch.lastOffset() == place.lastOffset()
          && bytes[place.position()] != place.intact();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
