package dev.tidemark.quorum;

import dev.tidemark.protocol.field.PrivateField;
import java.nio.ByteBuffer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.server.common.OffsetAndEpoch;
import org.jspecify.annotations.Nullable;

/** A voter, and the random id of one process that runs it. */
record VoterProcess(int nodeId, Uuid directoryId, long id) {
  private static final int NAME_BYTES = Integer.BYTES + 3 * Long.BYTES;
  private static final int BYTES = NAME_BYTES + 2 * Integer.BYTES + Long.BYTES;

  /** The sender of a request for a {@link ControllerStatus}, if it names itself. */
  static @Nullable VoterProcess in(ApiMessage request) {
    ByteBuffer in = PrivateField.VOTER_PROCESS.bufferIn(request, BYTES);
    return in == null
        ? null
        : new VoterProcess(in.getInt(), new Uuid(in.getLong(), in.getLong()), in.getLong());
  }

  /**
   * Whether the sender has another stored address than {@code stored}, from a log that is more up
   * to date than {@code logEnd} by Raft's rule for votes.
   */
  static boolean knowsLaterAddress(
      ApiMessage request, QuorumAddress stored, OffsetAndEpoch logEnd) {
    ByteBuffer in = PrivateField.VOTER_PROCESS.bufferIn(request, BYTES);
    if (in == null) {
      return false;
    }
    in.position(NAME_BYTES);
    return in.getInt() != stored.text().hashCode()
        && new OffsetAndEpoch(in.getLong(), in.getInt()).compareTo(logEnd) > 0;
  }

  void putIn(ApiMessage request, QuorumAddress stored, OffsetAndEpoch logEnd) {
    ByteBuffer out = ByteBuffer.allocate(BYTES).putInt(nodeId);
    new ByteBufferAccessor(out).writeUuid(directoryId);
    out.putLong(id).putInt(stored.text().hashCode());
    out.putLong(logEnd.offset()).putInt(logEnd.epoch());
    PrivateField.VOTER_PROCESS.put(request, out.array());
  }

  void putIdIn(ApiMessage response) {
    PrivateField.VOTER_PROCESS.putLong(response, id);
  }

  boolean hasSent(ApiMessage response) {
    return PrivateField.VOTER_PROCESS.longIn(response, ~id) == id;
  }

  /** Whether this is the status of another process of the same voter. */
  boolean isCopyOf(ApiMessage response) {
    ControllerStatus status = ControllerStatus.of(response);
    return status != null
        && status.nodeId() == nodeId
        && status.directoryId().equals(directoryId)
        && !hasSent(response);
  }
}
