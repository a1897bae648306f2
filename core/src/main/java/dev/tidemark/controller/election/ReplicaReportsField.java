package dev.tidemark.controller.election;

import dev.tidemark.log.epoch.EpochStart;
import dev.tidemark.metadata.RejectedException;
import dev.tidemark.metadata.ReplicaReport;
import dev.tidemark.protocol.field.PrivateField;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;

/** Carries {@link ReplicaReport}s in a tagged field of a BrokerHeartbeat request. */
public final class ReplicaReportsField {
  private static final int REPORT_BYTES = 5 * Long.BYTES + 2 * Integer.BYTES + 2;
  private static final int EPOCH_BYTES = Integer.BYTES + Long.BYTES;
  private static final List<ReplicaReport.Status> STATUS_CODES =
      List.of(ReplicaReport.Status.values());

  private ReplicaReportsField() {}

  /** Adds the field, unless there is nothing to report. Returns {@code request}. */
  public static BrokerHeartbeatRequestData put(
      BrokerHeartbeatRequestData request, List<ReplicaReport> reports) {
    if (!reports.isEmpty()) {
      ByteBuffer out =
          ByteBuffer.allocate(
              reports.stream()
                  .mapToInt(one -> REPORT_BYTES + one.epochs().size() * EPOCH_BYTES)
                  .sum());
      reports.forEach(report -> write(report, new ByteBufferAccessor(out)));
      PrivateField.REPLICA_REPORTS.put(request, out.array());
    }
    return request;
  }

  private static void write(ReplicaReport report, ByteBufferAccessor out) {
    out.writeUuid(report.topicId());
    out.writeInt(report.partition());
    out.writeInt(report.leaderEpoch());
    out.writeByte((byte) STATUS_CODES.indexOf(report.status()));
    out.writeLong(report.logStartOffset());
    out.writeLong(report.logEndOffset());
    out.writeLong(report.highWatermark());
    out.writeByte((byte) report.epochs().size());
    for (EpochStart epoch : report.epochs()) {
      out.writeInt(epoch.epoch());
      out.writeLong(epoch.startOffset());
    }
  }

  /** Throws {@link RejectedException} if the field is malformed. */
  static List<ReplicaReport> get(BrokerHeartbeatRequestData request) {
    List<ReplicaReport> reports = new ArrayList<>();
    ByteBufferAccessor in = new ByteBufferAccessor(PrivateField.REPLICA_REPORTS.entriesIn(request));
    try {
      while (in.remaining() > 0) {
        reports.add(read(in));
      }
    } catch (BufferUnderflowException | IndexOutOfBoundsException e) {
      throw new RejectedException(
          Errors.INVALID_REQUEST,
          "Broker %d sent malformed replica reports: %s".formatted(request.brokerId(), e));
    }
    return reports;
  }

  private static ReplicaReport read(ByteBufferAccessor in) {
    return new ReplicaReport(
        in.readUuid(),
        in.readInt(),
        in.readInt(),
        STATUS_CODES.get(in.readByte()),
        in.readLong(),
        in.readLong(),
        in.readLong(),
        readEpochs(in));
  }

  private static List<EpochStart> readEpochs(ByteBufferAccessor in) {
    List<EpochStart> epochs = new ArrayList<>();
    for (int left = in.readByte(); left > 0; left--) {
      epochs.add(new EpochStart(in.readInt(), in.readLong()));
    }
    return epochs;
  }
}
