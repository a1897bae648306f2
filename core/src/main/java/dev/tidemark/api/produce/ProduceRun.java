package dev.tidemark.api.produce;

import dev.tidemark.api.CheckedTopic;
import dev.tidemark.network.Request;
import dev.tidemark.partition.request.Append;
import dev.tidemark.partition.request.AppendListener;
import dev.tidemark.partition.request.PartitionRouter;
import dev.tidemark.partition.request.ProduceBatch;
import dev.tidemark.partition.request.ProduceOptions;
import dev.tidemark.partition.request.TransactionalWrite;
import dev.tidemark.protocol.batch.DecompressionBudget;
import dev.tidemark.protocol.field.ExpectedEnd;
import dev.tidemark.protocol.field.RestoreField;
import dev.tidemark.protocol.request.ReceivedRequest;
import dev.tidemark.transaction.WriteVerifier;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Appends the batches of one Produce request. Batches for other shards are handed off first, and
 * then this shard's batches are appended in order. A batch is validated in the background if it
 * decompresses to a large size, must be recompressed, or comes after very many records in the
 * request. Only later batches from the same connection wait for that validation.
 */
final class ProduceRun {
  private static final short FIRST_VERSION_WITH_ZSTD = 7;

  private static final String ADMIN_CLIENT_ID = "__admin_client";

  // How many bytes a request may decompress on the shard: a few milliseconds of work at most.
  private static final int SHARD_GROWTH = 16;
  private static final long MIN_SHARD_BYTES = 256 << 10;
  private static final long MAX_SHARD_BYTES = 4 << 20;

  private final Request request;
  private final DelayedProduce response;
  private final PartitionRouter router;
  private final ProduceOptions options;
  private final ArrayDeque<Outcome> local = new ArrayDeque<>();
  private @Nullable ProduceVerification verification;
  private int pendingRemoteResults;
  private boolean localDone;

  ProduceRun(Request request, DelayedProduce response, PartitionRouter router) {
    this.request = request;
    this.response = response;
    this.router = router;
    ProduceRequestData data = request.data(ProduceRequestData.class);
    long shardBytes = Math.max(MIN_SHARD_BYTES, (long) request.sizeInBytes() * SHARD_GROWTH);
    // A transaction's commit must not survive a failover that loses its records, so transactional
    // writes with acks=1 are treated as acks=all.
    short acks = data.transactionalId() != null && data.acks() == 1 ? -1 : data.acks();
    this.options =
        new ProduceOptions(
            acks,
            ADMIN_CLIENT_ID.equals(request.header().clientId()),
            request.version() >= FIRST_VERSION_WITH_ZSTD,
            DecompressionBudget.onShard(Math.min(MAX_SHARD_BYTES, shardBytes)),
            DecompressionBudget.ofRequest(request.sizeInBytes()),
            new AtomicBoolean(),
            RestoreField.idIn(data),
            ExpectedEnd.of(data));
    if (acks == 1) {
      request.sendOnlyIf(() -> options.mayRespond(router));
    }
  }

  /**
   * Appends the batches, after verifying their transaction if there is one. The connection's later
   * requests also wait for the verification, so that batches stay in order.
   */
  void start(WriteVerifier verifier) {
    ProduceRequestData data = request.data(ProduceRequestData.class);
    if (data.transactionalId() != null) {
      verification =
          new ProduceVerification(data.transactionalId(), request.version(), router, response);
      for (TopicProduceData one : data.topicData()) {
        String name = CheckedTopic.wasUnknown(one, request.version()) ? null : nameOf(one);
        for (int i = 0; name != null && i < one.partitionData().size(); i++) {
          PartitionProduceData partition = one.partitionData().get(i);
          verification.add(
              new TopicPartition(name, partition.index()), ReceivedRequest.recordsOf(partition));
        }
      }
      if (verification.start(verifier, () -> resume(this::appendAll), request::onHandlerFailure)) {
        request.suspend();
        request.whenAbandoned(verification::abort);
        return;
      }
    }
    appendAll();
  }

  private void resume(Runnable step) {
    boolean isOver = request.isAbandoned() || request.isAborted();
    request.runContinuation(isOver ? request::endSuspension : step);
  }

  private @Nullable String nameOf(TopicProduceData data) {
    if (!CheckedTopic.usesIds(request.version())) {
      return data.name();
    }
    return CheckedTopic.wasUnknown(data, request.version())
        ? null
        : router.topicName(data.topicId());
  }

  private void appendAll() {
    List<Append> remote = new ArrayList<>(0);
    for (TopicProduceData topic : request.data(ProduceRequestData.class).topicData()) {
      String name = nameOf(topic);
      List<PartitionProduceResponse> results = response.nextTopic(topic.name(), topic.topicId());
      Set<Integer> seen = topic.partitionData().size() > 1 ? new HashSet<>() : null;
      for (PartitionProduceData data : topic.partitionData()) {
        boolean repeated = seen != null && !seen.add(data.index());
        Outcome outcome = new Outcome(batch(name, topic.topicId(), data, repeated), results);
        if (outcome.isLocal) {
          local.add(outcome);
        } else {
          remote.add(new Append(outcome.batch, outcome));
        }
      }
    }
    pendingRemoteResults = remote.size();
    if (!remote.isEmpty()) {
      request.retainFrame();
      router.appendRemotely(request.client().connectionId(), remote);
    }
    appendLocal();
  }

  private ProduceBatch batch(
      @Nullable String topic, Uuid topicId, PartitionProduceData data, boolean repeated) {
    TransactionalWrite transaction =
        verification == null || topic == null
            ? null
            : verification.resultFor(new TopicPartition(topic, data.index()));
    ByteBuffer records = ReceivedRequest.recordsOf(data);
    boolean usesId = CheckedTopic.usesIds(request.version());
    return new ProduceBatch(
        topic, topicId, usesId, data.index(), records, repeated, options, transaction);
  }

  /**
   * Appends this shard's batches, and suspends the request at the first batch whose result is not
   * available at once.
   */
  private void appendLocal() {
    for (Outcome next = local.poll(); next != null; next = local.poll()) {
      router.append(next.batch, next);
      if (next.result == null) {
        next.suspended = true;
        request.suspend();
        return;
      }
    }
    localDone = true;
    if (pendingRemoteResults == 0) {
      response.allAppended();
    }
    if (request.isSuspended()) {
      request.endSuspension();
    }
  }

  private void onRemoteResult() {
    if (--pendingRemoteResults == 0) {
      request.releaseFrame();
      if (localDone) {
        request.runContinuation(response::allAppended);
      }
    }
  }

  /** Adds the outcome of one append to the response. */
  private final class Outcome implements AppendListener {
    private final ProduceBatch batch;
    private final boolean isLocal;
    private final List<PartitionProduceResponse> results;
    private final int position;
    private @Nullable PartitionProduceResponse result;
    private short codeIfAcknowledged;
    private boolean suspended;

    Outcome(ProduceBatch batch, List<PartitionProduceResponse> results) {
      this.batch = batch;
      this.isLocal = router.isLocal(batch);
      this.results = results;
      this.position = results.size();
      results.add(null);
    }

    @Override
    public void onResult(PartitionProduceResponse appended, boolean awaitsAck) {
      result = appended;
      codeIfAcknowledged = appended.errorCode();
      results.set(position, appended);
      if (codeIfAcknowledged == Errors.UNKNOWN_SERVER_ERROR.code()) {
        request.onInternalError();
      }
      response.onResult(appended, awaitsAck);
      if (!isLocal) {
        onRemoteResult();
      } else if (suspended) {
        resume(ProduceRun.this::appendLocal);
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
    public void onRemoteWork(long ns) {
      request.chargeTime(ns);
    }

    @Override
    public boolean isCancelled() {
      return request.isAbandoned();
    }
  }
}
