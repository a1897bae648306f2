package dev.tidemark.fault;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.process.NodeUnderTest;
import dev.tidemark.sim.check.StoredRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * The log of one replica, read from the files of a stopped node.
 *
 * @param nodeId the node
 * @param bytes all segments, concatenated
 */
record ReplicaFiles(int nodeId, ByteBuffer bytes) {
  static ReplicaFiles read(NodeUnderTest node, String topic, int partition) throws IOException {
    List<Path> folders =
        node.logDirectories().stream()
            .map(directory -> directory.resolve(topic + "-" + partition))
            .filter(Files::exists)
            .toList();
    assertThat(folders).as("%s-%d on node %d", topic, partition, node.id()).hasSize(1);
    List<Path> segments;
    try (Stream<Path> files = Files.list(folders.get(0))) {
      segments = files.filter(file -> file.toString().endsWith(".log")).sorted().toList();
    }
    long size = 0;
    for (Path segment : segments) {
      size += Files.size(segment);
    }
    ByteBuffer all = ByteBuffer.allocate(Math.toIntExact(size));
    for (Path segment : segments) {
      all.put(Files.readAllBytes(segment));
    }
    return new ReplicaFiles(node.id(), withoutFinalMarkers(all.flip()));
  }

  /** The nodes stop in turn, and each handover adds an epoch marker on those that still run. */
  private static ByteBuffer withoutFinalMarkers(ByteBuffer log) {
    int markerBytes = 0;
    for (RecordBatch batch : MemoryRecords.readableRecords(log.duplicate()).batches()) {
      markerBytes = batch.isControlBatch() ? markerBytes + batch.sizeInBytes() : 0;
    }
    return log.limit(log.limit() - markerBytes);
  }

  Iterable<? extends RecordBatch> batches() {
    return MemoryRecords.readableRecords(bytes.duplicate()).batches();
  }

  /** All records, in order. */
  List<StoredRecord> records() {
    return StoredRecord.of(bytes);
  }
}
