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
  private static final int BYTES = NAME_BYTES + Integer.BYTES + Long.BYTES;

  /** The sender of a request for a {@link ControllerStatus}, if it names itself. */
  static @Nullable VoterProcess in(ApiMessage request) {
    ByteBuffer in = PrivateField.VOTER_PROCESS.bufferIn(request, BYTES);
    return in == null
        ? null
        : new VoterProcess(in.getInt(), new Uuid(in.getLong(), in.getLong()), in.getLong());
  }

  /** Whether the sender's log is more up to date than this one, by Raft's rule for votes. */
  static boolean isAhead(ApiMessage request, OffsetAndEpoch logEnd) {
    ByteBuffer in = PrivateField.VOTER_PROCESS.bufferIn(request, BYTES);
    return in != null
        && new OffsetAndEpoch(in.getLong(NAME_BYTES + Integer.BYTES), in.getInt(NAME_BYTES))
                .compareTo(logEnd)
            > 0;
  }

  void putIn(ApiMessage request, OffsetAndEpoch logEnd) {
    ByteBuffer out = ByteBuffer.allocate(BYTES).putInt(nodeId);
    new ByteBufferAccessor(out).writeUuid(directoryId);
    out.putLong(id).putInt(logEnd.epoch()).putLong(logEnd.offset());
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
