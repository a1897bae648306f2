package dev.tidemark.api.cluster;

import dev.tidemark.env.Probe;
import dev.tidemark.env.Shard;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.image.TopicsImage;

/**
 * Metadata on a shard other than shard 0. Only a request that names an unknown topic goes to shard
 * 0, which may create it.
 *
 * @param local responds from {@code view}; it applies the access rule, as does {@code onFirst}
 * @param onFirst hands the request off to shard 0
 */
public record ShardMetadataHandler(
    Shard shard, MetadataView view, RequestHandler local, RequestHandler onFirst)
    implements RequestHandler {

  @Override
  public void handle(Request request) {
    // A socket may be read ahead of the shard's queue. Going through the queue lets the response
    // include every change that this broker had confirmed to any client before the request came.
    shard.execute(() -> request.runContinuation(() -> route(request)));
  }

  private void route(Request request) {
    TopicsImage topics = view.image().topics();
    if (((MetadataRequest) request.body()).isAllTopics()
        || request.data(MetadataRequestData.class).topics().stream()
            .allMatch(topic -> exists(topic, topics))) {
      Probe.METADATA_SERVED_ON_OWN_SHARD.reached();
      local.handle(request);
    } else {
      onFirst.handle(request);
    }
  }

  private static boolean exists(MetadataRequestTopic topic, TopicsImage topics) {
    return (topic.name() != null && topic.topicId().equals(Uuid.ZERO_UUID))
        ? topics.getTopic(topic.name()) != null
        : topics.getTopic(topic.topicId()) != null;
  }
}
