package dev.tidemark.fault;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.process.NodeUnderTest;
import dev.tidemark.sim.check.StoredRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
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
    return new ReplicaFiles(node.id(), withoutFinalMarkers(concatenate(segments)));
  }

  /**
   * Uses a mapped file, since a slow machine runs longer and then writes more than fits the heap.
   */
  private static ByteBuffer concatenate(List<Path> segments) throws IOException {
    Path file = Files.createTempFile("tidemark-replica-", ".log");
    try (FileChannel all = FileChannel.open(file, READ, WRITE, DELETE_ON_CLOSE)) {
      for (Path segment : segments) {
        Files.copy(segment, Channels.newOutputStream(all));
      }
      return all.map(FileChannel.MapMode.READ_ONLY, 0, all.size());
    }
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
