package dev.tidemark.quorum;

import dev.tidemark.env.Dialer;
import dev.tidemark.env.Shard;
import dev.tidemark.protocol.PeerConnection;
import dev.tidemark.protocol.field.PrivateField;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Finds out whether a voter's process is a copy of one that runs. Raft cannot tell them apart, and
 * would count the vote of each. So this class calls the address that the voters have for it. If
 * another process responds with the same node id and directory id, the first is the copy.
 */
final class VoterCopyCheck {
  private final QuorumNodeConfig config;
  private final Shard shard;
  private final Dialer dialer;

  /** A voter, and the random id of one process that runs it. */
  record VoterProcess(int nodeId, Uuid directoryId, long id) {
    /** The id of a process of an earlier release. */
    static final long NO_ID = 0;

    static long idIn(ApiMessage message) {
      return PrivateField.VOTER_PROCESS.longIn(message, NO_ID);
    }

    void putIn(ApiMessage message) {
      PrivateField.VOTER_PROCESS.putLong(message, id);
    }
  }

  VoterCopyCheck(QuorumNodeConfig config, Shard shard, Dialer dialer) {
    this.config = config;
    this.shard = shard;
    this.dialer = dialer;
  }

  /** Makes one call. If nothing responds, the voter has moved, and is no copy. */
  void start(VoterProcess process, QuorumAddress stored, long timeoutMs, Consumer<Boolean> isCopy) {
    PeerConnection connection =
        new PeerConnection(
            dialer, shard.timers(), "raft-" + config.nodeId(), stored.host(), stored.port());
    connection.send(
        ApiKeys.FETCH,
        ControllerStatus.VERSION,
        ControllerStatus.request(config.clusterId()),
        timeoutMs,
        new PeerConnection.ResponseHandler() {
          @Override
          public void onResponse(ApiMessage response) {
            connection.close();
            ControllerStatus status = ControllerStatus.of(response);
            isCopy.accept(
                status != null
                    && status.nodeId() == process.nodeId()
                    && status.directoryId().equals(process.directoryId())
                    && VoterProcess.idIn(response) != process.id());
          }

          @Override
          public void onFailed(PeerConnection.Failure failure) {
            connection.close();
            isCopy.accept(false);
          }
        });
  }
}
