package dev.tidemark.api.controller;

import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.protocol.request.ReceivedRequest;
import dev.tidemark.quorum.RaftMetadataLog;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.FetchSnapshotResponseData;
import org.apache.kafka.common.protocol.ApiMessage;

/** Passes the Raft APIs to the Raft client. Runs on the control shard. */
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
            request.respond(writable(response));
          }
        });
  }

  /** The Raft client leaves the records null in an error response, which Kafka's writer rejects. */
  private static ApiMessage writable(ApiMessage response) {
    if (response instanceof FetchSnapshotResponseData snapshot) {
      snapshot.topics().stream()
          .flatMap(topic -> topic.partitions().stream())
          .filter(partition -> partition.unalignedRecords() == null)
          .forEach(partition -> partition.setUnalignedRecords(ReceivedRequest.NO_RECORDS));
    }
    return response;
  }

  /** Rejects AddRaftVoter and RemoveRaftVoter on a standalone node, which runs no Raft client. */
  public static void rejectVoterChange(Request request) {
    request.fail(
        new InvalidRequestException(
            "This node has no controller listener, so it is the only voter; add one to listeners and controller.listener.names first."));
  }
}
