package dev.tidemark.group;

import dev.tidemark.env.Shard;
import dev.tidemark.group.AddedPartitions.Reader;
import dev.tidemark.metadata.MetadataView;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.OffsetFetchResponse;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.coordinator.group.ShardGroupCoordinator;
import org.apache.kafka.image.TopicImage;

/** Gives groups offset 0 in their {@link AddedPartitions}. Owned by the data shard. */
record StartOffsets(
    ShardGroupCoordinator coordinator, AddedPartitions added, MetadataView view, Shard shard) {

  /** {@code grown} has the topics' earlier partition counts. */
  void onGrown(TopicPartition offsets, Map<String, Integer> grown) {
    coordinator.forEachSubscriber(
        offsets,
        grown.keySet(),
        (group, topic) ->
            added.onSubscribed(new Reader(group, topic), grown.getOrDefault(topic, 0)),
        () -> Detour.onShard(() -> store(offsets)));
  }

  /**
   * Stores what the groups of an offsets partition lack, so that backups, links and the lag have it
   * too. A failed write is followed by a rollback or a load, and both call this again.
   */
  void store(TopicPartition offsets) {
    for (Reader reader :
        added.behind(
            group -> coordinator.coordinator().partitionFor(group) == offsets.partition())) {
      TopicImage topic = view.image().topics().getTopic(reader.topic());
      if (topic != null) {
        long nowMs = shard.clock().wallMs();
        Detour.whenComplete(
            shard,
            coordinator.addOffsets(
                reader.group(),
                reader.topic(),
                (stored, records) -> added.addStartOffsets(reader, topic, stored, nowMs, records)),
            (count, failure) -> {
              if (failure == null) {
                added.onStarted(reader, count);
              }
            });
      }
    }
  }

  /**
   * An OffsetFetch does not wait for {@link #store}, nor for this broker to learn of a partition
   * that the client already knows.
   */
  CompletableFuture<OffsetFetchResponseGroup> fetch(
      RequestContext context, OffsetFetchRequestGroup request, boolean requireStable) {
    Map<String, Integer> before = new HashMap<>();
    if (request.topics() != null) {
      request
          .topics()
          .forEach(topic -> before.put(topic.name(), firstAdded(request, topic.name())));
    }
    return coordinator
        .coordinator()
        .fetchOffsets(context, request, requireStable)
        .thenApply(response -> {
          for (var topic : response.topics()) {
            int first =
                Math.min(
                    before.getOrDefault(topic.name(), Integer.MAX_VALUE),
                    firstAdded(request, topic.name()));
            for (var one : topic.partitions()) {
              if (one.partitionIndex() >= first
                  && first < Integer.MAX_VALUE
                  && one.errorCode() == Errors.NONE.code()
                  && one.committedOffset() == OffsetFetchResponse.INVALID_OFFSET) {
                one.setCommittedOffset(0);
              }
            }
          }
          return response;
        });
  }

  private int firstAdded(OffsetFetchRequestGroup request, String topic) {
    return added.firstAdded(new Reader(request.groupId(), topic));
  }
}
