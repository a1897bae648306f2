package dev.tidemark.quorum;

import dev.tidemark.env.Dialer;
import dev.tidemark.env.Shard;
import dev.tidemark.protocol.PeerConnection;
import dev.tidemark.protocol.field.PrivateField;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Finds out whether a starting voter is a copy of one that runs. Raft cannot tell them apart, and
 * would count the vote of each. So the node calls the address that the voters have for it. If
 * another process responds with the same node id and directory id, this one is the copy.
 */
final class VoterCopyCheck {
  private static final long TIMEOUT_MS = 10_000;

  private final QuorumNodeConfig config;
  private final Shard shard;

  /** Identifies the request, since the address usually leads to this very process. */
  private final long token;

  private boolean hasCalledItself;

  VoterCopyCheck(QuorumNodeConfig config, Shard shard) {
    this.config = config;
    this.shard = shard;
    this.token = shard.randomness().fork("voter-copy").nextLong();
  }

  /** Call for each request for this node's {@link ControllerStatus}. */
  void onStatusRequest(ApiMessage request) {
    hasCalledItself |= PrivateField.CONTROLLER_STATUS.longIn(request, ~token) == token;
  }

  /** Makes one call. If nothing responds, the voter has moved. */
  void start(QuorumAddress stored, Dialer dialer, Runnable whenCopy, Runnable otherwise) {
    var request = new FetchRequestData().setClusterId(config.clusterId());
    PrivateField.CONTROLLER_STATUS.putLong(request, token);
    PeerConnection connection =
        new PeerConnection(
            dialer, shard.timers(), "raft-" + config.nodeId(), stored.host(), stored.port());
    connection.send(
        ApiKeys.FETCH,
        ControllerStatus.VERSION,
        request,
        TIMEOUT_MS,
        new PeerConnection.ResponseHandler() {
          @Override
          public void onResponse(ApiMessage response) {
            connection.close();
            ControllerStatus status = ControllerStatus.of(response);
            if (!hasCalledItself
                && status != null
                && status.nodeId() == config.nodeId()
                && status.directoryId().equals(config.directoryId())) {
              whenCopy.run();
            } else {
              otherwise.run();
            }
          }

          @Override
          public void onFailed(PeerConnection.Failure failure) {
            connection.close();
            otherwise.run();
          }
        });
  }
}
