package dev.tidemark.api.fetch;

import dev.tidemark.api.PendingResults;
import dev.tidemark.env.Shard;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import dev.tidemark.partition.request.OffsetQuery;
import dev.tidemark.partition.request.PartitionRouter;
import dev.tidemark.protocol.field.ReadPointField;
import java.util.Collections;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/**
 * ListOffsets: the earliest or latest offset, or the first one at or after a timestamp (KIP-79,
 * KIP-207, KIP-734), or where the records in the bucket end (KIP-405, KIP-1005, KIP-1023).
 */
public final class ListOffsetsHandler implements RequestHandler {
  /** Once a request's lookups have run for this long, it yields the shard to other events. */
  private static final long MAX_STEP_NS = 5_000_000;

  /** Bounds the background searches that a client can leave behind by disconnecting. */
  private static final int MAX_PENDING_LOOKUPS = 256;

  private final PartitionRouter router;
  private final Shard shard;

  public ListOffsetsHandler(PartitionRouter router, Shard shard) {
    this.router = router;
    this.shard = shard;
  }

  @Override
  public void handle(Request request) {
    new Lookups(request).proceed();
  }

  /** The lookups of one request, which are spread over several events if there are many. */
  private final class Lookups {
    private final Request request;
    private final PendingResults pending;
    private final ListOffsetsRequestData data;
    private final Set<TopicPartition> duplicates;
    private final boolean readCommitted;
    private final Set<TopicPartition> seenDuplicates = new HashSet<>();
    private final ListOffsetsResponseData response = new ListOffsetsResponseData();
    private final Iterator<ListOffsetsTopic> topics;
    private Iterator<ListOffsetsPartition> partitionsOfTopic = Collections.emptyIterator();
    private ListOffsetsTopicResponse topic = new ListOffsetsTopicResponse();

    private int pendingLookups;
    private boolean awaitsLookups;

    Lookups(Request request) {
      this.request = request;
      this.pending = new PendingResults(() -> request.respond(response));
      this.data = request.data(ListOffsetsRequestData.class);
      this.duplicates = ((ListOffsetsRequest) request.body()).duplicatePartitions();
      this.readCommitted = data.isolationLevel() == IsolationLevel.READ_COMMITTED.id();
      this.topics = data.topics().iterator();
    }

    void proceed() {
      long startNs = shard.clock().monotonicNs();
      while (partitionsOfTopic.hasNext() || nextTopic()) {
        if (partitionsOfTopic.hasNext()) {
          lookUp(partitionsOfTopic.next());
        }
        if (pendingLookups == MAX_PENDING_LOOKUPS) {
          awaitsLookups = true;
          return;
        }
        if (shard.clock().monotonicNs() - startNs > MAX_STEP_NS) {
          shard.execute(this::proceedUnlessAbandoned);
          return;
        }
      }
      pending.allRequested();
    }

    private void proceedUnlessAbandoned() {
      if (!request.isAbandoned()) {
        request.runContinuation(this::proceed);
      }
    }

    private boolean nextTopic() {
      if (!topics.hasNext()) {
        return false;
      }
      ListOffsetsTopic next = topics.next();
      topic = new ListOffsetsTopicResponse().setName(next.name());
      response.topics().add(topic);
      partitionsOfTopic = next.partitions().iterator();
      return true;
    }

    private void lookUp(ListOffsetsPartition requested) {
      TopicPartition key = new TopicPartition(topic.name(), requested.partitionIndex());
      boolean isDuplicate = duplicates.contains(key);
      if (isDuplicate && !seenDuplicates.add(key)) {
        return;
      }
      if (isDuplicate) {
        topic
            .partitions()
            .add(
                new ListOffsetsPartitionResponse()
                    .setPartitionIndex(requested.partitionIndex())
                    .setErrorCode(Errors.INVALID_REQUEST.code()));
      } else {
        Consumer<ListOffsetsPartitionResponse> slot = pending.nextIn(topic.partitions());
        pendingLookups++;
        router.listOffset(
            new OffsetQuery(
                topic.name(),
                requested,
                request.version(),
                readCommitted,
                data.replicaId(),
                ReadPointField.isImpliedBy(request.header().clientId())),
            slot.andThen(_ -> onLookedUp()),
            request::onHandlerFailure);
      }
    }

    private void onLookedUp() {
      if (--pendingLookups == 0 && awaitsLookups) {
        awaitsLookups = false;
        proceedUnlessAbandoned();
      }
    }
  }
}
