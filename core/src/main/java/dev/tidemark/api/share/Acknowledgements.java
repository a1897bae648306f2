package dev.tidemark.api.share;

import static java.util.Objects.requireNonNull;

import dev.tidemark.acl.Permissions;
import dev.tidemark.api.share.ShareSession.Member;
import dev.tidemark.env.Timers;
import dev.tidemark.network.Request;
import dev.tidemark.shard.Join;
import dev.tidemark.shard.ShardCalls;
import dev.tidemark.share.SharePartitions;
import dev.tidemark.share.ShareSettings;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.share.acknowledge.ShareAcknowledgementBatch;
import org.jspecify.annotations.Nullable;

/** The acknowledgements of one ShareFetch or ShareAcknowledge request. */
final class Acknowledgements {
  /** Below a client's request timeout. The acknowledgements may still be stored afterwards. */
  private static final long TIMEOUT_MS = 15_000;

  private static final short FIRST_VERSION_WITH_RENEWAL = 2;

  private final Map<PartitionId, List<ShareAcknowledgementBatch>> batches = new LinkedHashMap<>();
  private final Map<PartitionId, ApiError> results = new LinkedHashMap<>();
  private final Request request;
  private final boolean renews;
  private Timers.@Nullable Timer timeout;
  private boolean finished;

  Acknowledgements(Request request, boolean renews) {
    this.request = request;
    this.renews = renews;
  }

  void add(PartitionId partition, List<ShareAcknowledgementBatch> ofPartition) {
    batches.put(partition, ofPartition);
  }

  boolean isEmpty() {
    return batches.values().stream().allMatch(List::isEmpty);
  }

  /** The result of each partition, once {@link #apply} has completed. */
  Map<PartitionId, ApiError> results() {
    return results;
  }

  /**
   * Passes the valid acknowledgements to their shards, and runs {@code done} once all have a
   * result.
   */
  void apply(
      Member member,
      ShareSettings settings,
      ShardCalls<SharePartitions> shards,
      MetadataImage image,
      @Nullable Permissions caller,
      Runnable done) {
    if (batches.size() > ShareSessions.MAX_PARTITIONS) {
      throw new InvalidRequestException(
          "A request may acknowledge records of %d partitions. Send several requests."
              .formatted(ShareSessions.MAX_PARTITIONS));
    }
    Runnable finish =
        () -> {
          if (!finished) {
            finished = true;
            if (timeout != null) {
              timeout.cancel();
            }
            request.runContinuation(done);
          }
        };
    Join all = Join.of(1, finish);
    batches.forEach((partition, ofPartition) -> {
      Errors error = partition.check(image, caller);
      results.put(
          partition,
          new ApiError(
              error != Errors.UNKNOWN_TOPIC_ID && !isValid(ofPartition)
                  ? Errors.INVALID_REQUEST
                  : error));
      if (requireNonNull(results.get(partition)).isSuccess() && !ofPartition.isEmpty()) {
        TopicIdPartition id = requireNonNull(partition.in(image));
        results.put(
            partition,
            new ApiError(
                Errors.REQUEST_TIMED_OUT,
                "The share coordinator has not stored the acknowledgements yet."));
        all.expectAnother();
        shards.<ApiError>call(
            shards.placement().ownerOf(id.topic(), id.partition()),
            (owner, result) ->
                owner.acknowledge(member.group(), member.id(), settings, id, ofPartition, result),
            result -> {
              results.put(partition, result);
              all.arrive();
            },
            request::onHandlerFailure);
      }
    });
    all.arrive();
    if (!finished) {
      timeout = shards.shard(shards.here()).timers().schedule(TIMEOUT_MS, finish);
    }
  }

  private boolean isValid(List<ShareAcknowledgementBatch> ofPartition) {
    byte maxType =
        renews && request.version() >= FIRST_VERSION_WITH_RENEWAL
            ? AcknowledgeType.RENEW.id
            : AcknowledgeType.REJECT.id;
    long previousOffset = -1;
    for (ShareAcknowledgementBatch batch : ofPartition) {
      List<Byte> types = batch.acknowledgeTypes();
      if (batch.firstOffset() < previousOffset
          || batch.firstOffset() > batch.lastOffset()
          || types.isEmpty()
          || (types.size() > 1 && batch.lastOffset() - batch.firstOffset() != types.size() - 1)
          || types.stream().anyMatch(type -> type < 0 || type > maxType)) {
        return false;
      }
      previousOffset = batch.lastOffset();
    }
    return true;
  }
}
