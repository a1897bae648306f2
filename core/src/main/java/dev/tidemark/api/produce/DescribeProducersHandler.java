package dev.tidemark.api.produce;

import dev.tidemark.api.PendingResults;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.partition.request.PartitionRouter;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Set;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData.TopicRequest;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeProducersResponseData.TopicResponse;

/** DescribeProducers: the active idempotent producers of each partition (KIP-664). */
public final class DescribeProducersHandler implements RequestHandler {
  private final PartitionRouter router;

  public DescribeProducersHandler(PartitionRouter router) {
    this.router = router;
  }

  @Override
  public void handle(Request request) {
    DescribeProducersResponseData response = new DescribeProducersResponseData();
    PendingResults pending = new PendingResults(() -> request.respond(response));
    Set<String> seen = new HashSet<>();
    for (TopicRequest topic : request.data(DescribeProducersRequestData.class).topics()) {
      if (!seen.add(topic.name())) {
        continue; // skip duplicates, or a few bytes could request a huge response
      }
      TopicResponse result = new TopicResponse().setName(topic.name());
      for (int partition : new LinkedHashSet<>(topic.partitionIndexes())) {
        router.describeProducers(
            topic.name(),
            partition,
            pending.nextIn(result.partitions()),
            request::onHandlerFailure);
      }
      response.topics().add(result);
    }
    pending.allRequested();
  }
}
