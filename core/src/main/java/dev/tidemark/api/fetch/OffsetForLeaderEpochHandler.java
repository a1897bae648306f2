package dev.tidemark.api.fetch;

import dev.tidemark.api.PendingResults;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.partition.request.PartitionRouter;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.OffsetForLeaderTopicResult;

/** OffsetForLeaderEpoch: where a leader epoch ends in the leader's log (KIP-101, KIP-320). */
public final class OffsetForLeaderEpochHandler implements RequestHandler {
  private static final short FIRST_VERSION_WITH_TAGGED_FIELDS = 4;

  private final PartitionRouter router;

  public OffsetForLeaderEpochHandler(PartitionRouter router) {
    this.router = router;
  }

  @Override
  public void handle(Request request) {
    OffsetForLeaderEpochResponseData response = new OffsetForLeaderEpochResponseData();
    PendingResults pending = new PendingResults(() -> respond(request, response));
    var data = request.data(OffsetForLeaderEpochRequestData.class);
    for (OffsetForLeaderTopic topic : data.topics()) {
      OffsetForLeaderTopicResult result = new OffsetForLeaderTopicResult().setTopic(topic.topic());
      for (OffsetForLeaderPartition requested : topic.partitions()) {
        router.endOffsetForEpoch(
            topic.topic(),
            requested,
            data.replicaId() >= 0,
            pending.nextIn(result.partitions()),
            request::onHandlerFailure);
      }
      response.topics().add(result);
    }
    pending.allRequested();
  }

  private static void respond(Request request, OffsetForLeaderEpochResponseData response) {
    if (request.version() < FIRST_VERSION_WITH_TAGGED_FIELDS) {
      // The lookup adds a private field for replicas, which these versions cannot encode.
      for (OffsetForLeaderTopicResult topic : response.topics()) {
        topic.partitions().forEach(partition -> partition.unknownTaggedFields().clear());
      }
    }
    request.respond(response);
  }
}
