package dev.tidemark.quorum;

import dev.tidemark.env.FileSlice;
import dev.tidemark.log.common.CorruptLogException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.message.KRaftVersionRecord;
import org.apache.kafka.common.message.LeaderChangeMessage;
import org.apache.kafka.common.message.SnapshotFooterRecord;
import org.apache.kafka.common.message.SnapshotHeaderRecord;
import org.apache.kafka.common.message.VotersRecord;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.ControlRecordUtils;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.metadata.MetadataRecordSerde;
import org.apache.kafka.raft.internals.BatchBuilder;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.jspecify.annotations.Nullable;

/** Encodes and decodes the record batches and snapshots of the metadata log, in KRaft's format. */
final class MetadataBatches {
  /** KRaft's maximum batch size. */
  static final int MAX_BYTES = 8 << 20;

  private static final int CONTROL_BYTES = 1024;

  /** An estimate of a record's size; the buffer grows if it is too small. */
  private static final int BYTES_PER_RECORD = 128;

  private MetadataBatches() {}

  static ByteBuffer encode(
      List<ApiMessageAndVersion> records, long baseOffset, int epoch, long nowMs)
      throws IOException {
    ByteBuffer buffer =
        ByteBuffer.allocate(Math.min(MAX_BYTES, 256 + BYTES_PER_RECORD * records.size()));
    BatchBuilder<ApiMessageAndVersion> builder =
        new BatchBuilder<>(
            buffer,
            MetadataRecordSerde.INSTANCE,
            Compression.NONE,
            baseOffset,
            nowMs,
            epoch,
            MAX_BYTES);
    ObjectSerializationCache sizes = new ObjectSerializationCache();
    if (builder.bytesNeeded(records, sizes).isPresent()) {
      throw new IOException(
          "%d metadata records need more than %d bytes: split the request"
              .formatted(records.size(), MAX_BYTES));
    }
    for (ApiMessageAndVersion record : records) {
      builder.appendRecord(record, sizes);
    }
    return builder.build().buffer();
  }

  /**
   * Passes each data batch to the listener. Returns the ids in the last VotersRecord, or null if
   * there is none.
   */
  static @Nullable List<Integer> decode(
      String path, ByteBuffer batches, MetadataLog.Listener listener) throws IOException {
    List<Integer> voters = null;
    for (MutableRecordBatch batch : MemoryRecords.readableRecords(batches).batches()) {
      batch.ensureValid();
      if (batch.isControlBatch()) {
        List<Integer> named = voterIds(batch);
        voters = named == null ? voters : named;
      } else {
        listener.onCommit(
            new MetadataBatch(
                batch.baseOffset(),
                batch.lastOffset(),
                batch.partitionLeaderEpoch(),
                batch.maxTimestamp(),
                records(path, batch)));
      }
    }
    return voters;
  }

  /** The ids in the batch's last VotersRecord, or null if there is none. */
  private static @Nullable List<Integer> voterIds(MutableRecordBatch batch) {
    List<Integer> ids = null;
    for (Record record : batch) {
      ByteBuffer value = record.value();
      if (ControlRecordType.parse(record.key()) == ControlRecordType.KRAFT_VOTERS
          && value != null) {
        ids =
            ControlRecordUtils.deserializeVotersRecord(value).voters().stream()
                .map(VotersRecord.Voter::voterId)
                .sorted()
                .toList();
      }
    }
    return ids;
  }

  /**
   * The content of a snapshot.
   *
   * @param voters the voter ids; null if the snapshot has no VotersRecord
   */
  record Snapshot(List<ApiMessageAndVersion> records, @Nullable List<Integer> voters) {}

  /**
   * Decodes all records of a snapshot.
   *
   * @throws CorruptLogException if it is damaged or incomplete
   */
  static Snapshot decodeSnapshot(String path, ByteBuffer file) throws IOException {
    List<ApiMessageAndVersion> all = new ArrayList<>();
    List<Integer> voters = readSnapshot(path, file, batch -> all.addAll(records(path, batch)));
    return new Snapshot(all, voters);
  }

  /** Receives the data batches of a snapshot. */
  private interface BatchConsumer {
    void accept(MutableRecordBatch batch) throws IOException;
  }

  private static @Nullable List<Integer> readSnapshot(
      String path, ByteBuffer file, BatchConsumer consumer) throws IOException {
    List<Integer> voters = null;
    int bytes = 0;
    boolean hasHeader = false;
    boolean hasFooter = false;
    try {
      for (MutableRecordBatch batch : MemoryRecords.readableRecords(file).batches()) {
        batch.ensureValid();
        bytes += batch.sizeInBytes();
        if (batch.isControlBatch()) {
          hasHeader |= contains(batch, ControlRecordType.SNAPSHOT_HEADER);
          hasFooter |= contains(batch, ControlRecordType.SNAPSHOT_FOOTER);
          List<Integer> named = voterIds(batch);
          voters = named == null ? voters : named;
        } else {
          consumer.accept(batch);
        }
      }
    } catch (CorruptRecordException e) {
      throw new CorruptLogException(path + " is damaged: " + e.getMessage());
    }
    if (!hasHeader || !hasFooter || bytes != file.limit()) {
      throw new CorruptLogException(path + " is an incomplete snapshot");
    }
    return voters;
  }

  /**
   * Validates a snapshot without decoding its records.
   *
   * @throws CorruptLogException if it is damaged or incomplete
   */
  static void validateSnapshot(String path, ByteBuffer file) throws IOException {
    var _ = readSnapshot(path, file, batch -> {});
  }

  private static boolean contains(MutableRecordBatch batch, ControlRecordType type) {
    for (Record record : batch) {
      if (ControlRecordType.parse(record.key()) == type) {
        return true;
      }
    }
    return false;
  }

  static List<ApiMessageAndVersion> records(String path, MutableRecordBatch batch)
      throws IOException {
    List<ApiMessageAndVersion> records = new ArrayList<>();
    for (Record record : batch) {
      ByteBuffer value = record.value();
      if (value == null) {
        throw new IOException(
            "%s: the record at offset %d has no value".formatted(path, record.offset()));
      }
      records.add(
          MetadataRecordSerde.INSTANCE.read(new ByteBufferAccessor(value), value.remaining()));
    }
    return records;
  }

  /** Builds one batch of control records, so that they are written atomically. */
  private static ByteBuffer control(
      long baseOffset, int epoch, long nowMs, Consumer<MemoryRecordsBuilder> records) {
    ByteBuffer buffer = ByteBuffer.allocate(CONTROL_BYTES);
    MemoryRecordsBuilder builder =
        new MemoryRecordsBuilder(
            buffer,
            RecordBatch.MAGIC_VALUE_V2,
            Compression.NONE,
            TimestampType.CREATE_TIME,
            baseOffset,
            nowMs,
            RecordBatch.NO_PRODUCER_ID,
            RecordBatch.NO_PRODUCER_EPOCH,
            RecordBatch.NO_SEQUENCE,
            false,
            true,
            epoch,
            CONTROL_BYTES);
    records.accept(builder);
    return builder.build().buffer();
  }

  /**
   * The control batch that starts a leader's epoch.
   *
   * @param voterDirectoryId non-null to add a VotersRecord, for a log that has none yet
   */
  static ByteBuffer leaderChange(
      int nodeId, @Nullable Uuid voterDirectoryId, long baseOffset, int epoch, long nowMs) {
    // Version 0, as kafka-raft writes it, has no directory ids.
    LeaderChangeMessage.Voter self = new LeaderChangeMessage.Voter().setVoterId(nodeId);
    LeaderChangeMessage message =
        new LeaderChangeMessage()
            .setVersion((short) 0)
            .setLeaderId(nodeId)
            .setVoters(List.of(self))
            .setGrantingVoters(List.of(self.duplicate()));
    return control(
        baseOffset,
        epoch,
        nowMs,
        records -> {
          records.appendLeaderChangeMessage(nowMs, message);
          if (voterDirectoryId != null) {
            appendVoter(records, nodeId, voterDirectoryId, nowMs);
          }
        });
  }

  /** Appends the voter set of a single voter, which needs no endpoint. */
  private static void appendVoter(
      MemoryRecordsBuilder records, int nodeId, Uuid directoryId, long nowMs) {
    appendVoters(records, List.of(new QuorumVoter(nodeId, directoryId, null)), "", nowMs);
  }

  private static void appendVoters(
      MemoryRecordsBuilder records, List<QuorumVoter> voters, String listenerName, long nowMs) {
    records.appendKRaftVersionMessage(nowMs, new KRaftVersionRecord().setKRaftVersion((short) 1));
    records.appendVotersMessage(nowMs, voters(voters, listenerName));
  }

  /** The bootstrap snapshot of a new cluster, which holds only the voter set. */
  static ByteBuffer bootstrapSnapshot(List<QuorumVoter> voters, String listenerName, long nowMs) {
    ByteBuffer header =
        control(
            0,
            0,
            nowMs,
            records -> {
              records.appendSnapshotHeaderMessage(nowMs, new SnapshotHeaderRecord());
              appendVoters(records, voters, listenerName, nowMs);
            });
    ByteBuffer footer = snapshotFooter(3, 0, nowMs);
    return ByteBuffer.allocate(header.remaining() + footer.remaining())
        .put(header)
        .put(footer)
        .flip();
  }

  static ByteBuffer snapshotHeader(
      QuorumVoter voter, String listenerName, int epoch, long lastContainedMs, long nowMs) {
    return control(
        0,
        epoch,
        nowMs,
        records -> {
          records.appendSnapshotHeaderMessage(
              nowMs,
              new SnapshotHeaderRecord()
                  .setVersion((short) 0)
                  .setLastContainedLogTimestamp(lastContainedMs));
          appendVoters(records, List.of(voter), listenerName, nowMs);
        });
  }

  static ByteBuffer snapshotFooter(long offset, int epoch, long nowMs) {
    return control(
        offset,
        epoch,
        nowMs,
        records ->
            records.appendSnapshotFooterMessage(
                nowMs, new SnapshotFooterRecord().setVersion((short) 0)));
  }

  private static VotersRecord voters(List<QuorumVoter> voters, String listenerName) {
    VotersRecord record = new VotersRecord();
    for (QuorumVoter voter : voters) {
      VotersRecord.EndpointCollection endpoints = new VotersRecord.EndpointCollection();
      QuorumAddress address = voter.address();
      if (address != null) {
        endpoints.add(
            new VotersRecord.Endpoint()
                .setName(listenerName)
                .setHost(address.host())
                .setPort(address.port()));
      }
      record
          .voters()
          .add(
              new VotersRecord.Voter()
                  .setVoterId(voter.nodeId())
                  .setVoterDirectoryId(voter.directoryId())
                  .setEndpoints(endpoints)
                  .setKRaftVersionFeature(
                      new VotersRecord.KRaftVersionFeature()
                          .setMinSupportedVersion((short) 0)
                          .setMaxSupportedVersion((short) 1)));
    }
    return record;
  }

  /** Copies a slice into memory and releases it. */
  static ByteBuffer copy(FileSlice slice) throws IOException {
    try {
      ByteBuffer bytes = ByteBuffer.allocate(slice.length());
      while (bytes.hasRemaining()) {
        if (slice.read(bytes, bytes.position()) <= 0) {
          throw new IOException(
              "Unexpected end of file while reading " + slice.length() + " bytes");
        }
      }
      return bytes.flip();
    } finally {
      slice.release();
    }
  }
}
