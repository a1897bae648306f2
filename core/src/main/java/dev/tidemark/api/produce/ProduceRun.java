package dev.tidemark.api.produce;

import dev.tidemark.network.Request;
import dev.tidemark.partition.AppendListener;
import dev.tidemark.partition.PartitionRouter;
import dev.tidemark.partition.ProduceBatch;
import dev.tidemark.partition.ProduceOptions;
import dev.tidemark.partition.TransactionalWrite;
import dev.tidemark.protocol.InflationBudget;
import dev.tidemark.protocol.ReceivedRequest;
import dev.tidemark.transaction.TransactionVerifier;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The batches of one Produce request on their way into the logs, one after the other. Where one
 * takes long to check, because it inflates far or changes its codec, that is done in the background
 * and the others of this request, and of this connection, wait for it; nobody else does.
 */
final class ProduceRun {
  private static final short FIRST_VERSION_WITH_ZSTD = 7;
  private static final short FIRST_VERSION_WITH_TOPIC_ID = 13;
  private static final String ADMIN_CLIENT_ID = "__admin_client";

  // How far a request's batches may inflate on the shard: some milliseconds at most.
  private static final int SHARD_GROWTH = 16;
  private static final long SHARD_AT_LEAST_BYTES = 256 << 10;
  private static final long SHARD_AT_MOST_BYTES = 4 << 20;

  private final Request request;
  private final DelayedProduce response;
  private final PartitionRouter router;
  private final ProduceOptions options;
  private final Iterator<TopicProduceData> topics;

  private @Nullable ProduceVerification verification;
  private TopicProduceData topic = new TopicProduceData();
  private @Nullable String topicName;
  private int next; // of the topic's partitions
  private Set<Integer> seen = Set.of();

  ProduceRun(Request request, DelayedProduce response, PartitionRouter router) {
    this.request = request;
    this.response = response;
    this.router = router;
    ProduceRequestData data = request.data(ProduceRequestData.class);
    this.topics = data.topicData().iterator();
    long shardBytes = Math.max(SHARD_AT_LEAST_BYTES, (long) request.sizeInBytes() * SHARD_GROWTH);
    // A commit must not outlive its records, so a transaction's writes always wait for the ISR.
    short acks = data.transactionalId() != null && data.acks() == 1 ? -1 : data.acks();
    this.options =
        new ProduceOptions(
            acks,
            ADMIN_CLIENT_ID.equals(request.header().clientId()),
            request.version() >= FIRST_VERSION_WITH_ZSTD,
            InflationBudget.of(Math.min(SHARD_AT_MOST_BYTES, shardBytes)),
            InflationBudget.ofRequest(request.sizeInBytes()));
  }

  /** The connection's later requests wait for a verification too, so batches keep their order. */
  void start(TransactionVerifier verifier) {
    ProduceRequestData data = request.data(ProduceRequestData.class);
    if (data.transactionalId() != null) {
      verification = new ProduceVerification(data.transactionalId(), request.version(), router);
      for (TopicProduceData one : data.topicData()) {
        String name = nameOf(one);
        for (int i = 0; name != null && i < one.partitionData().size(); i++) {
          PartitionProduceData partition = one.partitionData().get(i);
          verification.add(
              new TopicPartition(name, partition.index()), ReceivedRequest.recordsOf(partition));
        }
      }
      if (verification.start(verifier, this::resume)) {
        request.takesLonger();
        return;
      }
    }
    proceed();
  }

  private void resume() {
    request.goOn(request.isAbandoned() ? request::tookIn : this::proceed);
  }

  private @Nullable String nameOf(TopicProduceData data) {
    return request.version() >= FIRST_VERSION_WITH_TOPIC_ID
        ? router.topicName(data.topicId())
        : data.name();
  }

  /** Appends the remaining batches, or suspends at the first whose result is not immediate. */
  private void proceed() {
    while (next < topic.partitionData().size() || nextTopic()) {
      if (next < topic.partitionData().size() && !append(topic.partitionData().get(next++))) {
        request.takesLonger();
        return;
      }
    }
    response.allAppended();
    if (request.isTakingLonger()) {
      request.tookIn();
    }
  }

  private boolean nextTopic() {
    if (!topics.hasNext()) {
      return false;
    }
    topic = topics.next();
    next = 0;
    seen = topic.partitionData().size() > 1 ? new HashSet<>() : Set.of();
    topicName = nameOf(topic);
    response.nextTopic(topic.name(), topic.topicId());
    return true;
  }

  /** Returns false if the result comes later and resumes this run. */
  private boolean append(PartitionProduceData data) {
    boolean repeated = topic.partitionData().size() > 1 && !seen.add(data.index());
    ByteBuffer records = ReceivedRequest.recordsOf(data);
    TransactionalWrite transaction =
        verification == null || topicName == null
            ? null
            : verification.resultFor(new TopicPartition(topicName, data.index()));
    Outcome outcome = new Outcome();
    router.append(
        new ProduceBatch(
            topicName, topic.topicId(), data.index(), records, repeated, options, transaction),
        outcome);
    outcome.suspended = outcome.result == null;
    return !outcome.suspended;
  }

  /** Enters the outcome of one append in the response. */
  private final class Outcome implements AppendListener {
    private @Nullable PartitionProduceResponse result;
    private short codeIfAcknowledged;
    private boolean suspended;

    @Override
    public void onResult(PartitionProduceResponse appended, boolean awaitsAck) {
      result = appended;
      codeIfAcknowledged = appended.errorCode();
      response.add(appended, awaitsAck);
      if (suspended) {
        resume();
      }
    }

    @Override
    public void onAcknowledged(Errors error) {
      response.acknowledged(Objects.requireNonNull(result), codeIfAcknowledged, error);
    }

    @Override
    public void onFailure(RuntimeException cause) {
      request.onHandlerFailure(cause);
    }

    @Override
    public boolean isCancelled() {
      return request.isAbandoned();
    }
  }
}
