package dev.tidemark.api.controller;

import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.quorum.RaftMetadataLog;
import org.apache.kafka.common.errors.InvalidRequestException;

/** What raft answers itself; on the control shard. */
public final class QuorumHandler implements RequestHandler {
  private final RaftMetadataLog log;

  public QuorumHandler(RaftMetadataLog log) {
    this.log = log;
  }

  @Override
  public void handle(Request request) {
    log.handle(
        request.client().listenerName(),
        request.version(),
        request.body().data(),
        response -> {
          if (!request.isAbandoned()) {
            request.answer(response);
          }
        });
  }

  /** AddRaftVoter and RemoveRaftVoter on a standalone node, which runs no raft. */
  public static void rejectVoterChange(Request request) {
    request.fail(
        new InvalidRequestException(
            "This node has no controller listener, so it is the only voter; add one to listeners and controller.listener.names first."));
  }
}
