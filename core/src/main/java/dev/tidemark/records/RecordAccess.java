package dev.tidemark.records;

import dev.tidemark.env.Timers;
import dev.tidemark.freshness.ContractRead;
import dev.tidemark.freshness.Position;
import dev.tidemark.freshness.RecordResult;
import dev.tidemark.freshness.RecordResult.Rejected;
import dev.tidemark.metadata.ClusterFeatures;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.partition.request.PartitionRouter;
import dev.tidemark.partition.request.ProduceBatch;
import dev.tidemark.partition.request.ProduceOptions;
import dev.tidemark.protocol.batch.DecompressionBudget;
import dev.tidemark.shard.ShardCalls;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and writes with options that the Kafka protocol cannot express. Call it on its data shard.
 * Each callback runs once on that shard, possibly within the call, and must not start another
 * operation.
 */
public final class RecordAccess {
  private static final Logger LOG = LoggerFactory.getLogger(RecordAccess.class);

  private final int nodeId;
  private final PartitionRouter router;
  private final MetadataView view;
  private final ShardCalls<RecordAccess> shards;

  public RecordAccess(
      int nodeId, PartitionRouter router, MetadataView view, ShardCalls<RecordAccess> shards) {
    this.nodeId = nodeId;
    this.router = router;
    this.view = view;
    this.shards = shards;
  }

  /** Starts a read, and returns an action that cancels it. */
  public Runnable read(ContractRead read, Consumer<RecordResult> done) {
    Position token = read.token();
    if (token != null && token.partition() != read.partition()) {
      done.accept(
          new Rejected(
              Errors.INVALID_REQUEST,
              "The token is for partition %d, not %d. Keep one token per partition."
                  .formatted(token.partition(), read.partition())));
    } else if ((token != null || read.maxStalenessMs() >= 0)
        && !ClusterFeatures.hasReadContracts(view.image())) {
      done.accept(
          new Rejected(
              Errors.UNSUPPORTED_VERSION,
              "Consistency levels need tidemark.version 2. Upgrade all nodes, then run 'tidemark feature upgrade'."));
    } else {
      return router.read(read, done, failure -> done.accept(unexpected(failure)));
    }
    return () -> {};
  }

  /**
   * Appends one batch, waiting for a leader if there is none.
   *
   * @param batch a writable buffer that belongs to this write from now on
   * @param acks -1 (all), 0 or 1
   */
  public void write(
      String topic,
      int partition,
      ByteBuffer batch,
      short acks,
      long timeoutMs,
      Consumer<RecordResult> done) {
    write(new TopicIdPartition(Uuid.ZERO_UUID, partition, topic), batch, acks, timeoutMs, done);
  }

  /** Like the other {@code write}, but only to the topic with the given id, unless that is zero. */
  public void write(
      TopicIdPartition target,
      ByteBuffer batch,
      short acks,
      long timeoutMs,
      Consumer<RecordResult> done) {
    DecompressionBudget budget = DecompressionBudget.ofRequest(batch.remaining());
    ProduceOptions options =
        new ProduceOptions(acks, false, true, DecompressionBudget.of(batch.remaining()), budget);
    ProduceBatch produce =
        new ProduceBatch(
            target.topic(),
            target.topicId(),
            false,
            target.partition(),
            batch,
            false,
            options,
            null);
    shards.call(
        shards.placement().ownerOf(target.topic(), target.partition()),
        (owner, result) -> owner.writeLocally(produce, timeoutMs, result),
        done,
        failure -> done.accept(unexpected(failure)));
  }

  private void writeLocally(ProduceBatch batch, long timeoutMs, Consumer<RecordResult> done) {
    Timers timers = shards.shard(shards.here()).timers();
    new PendingWrite(nodeId, router, view, timers, batch, done).start(timeoutMs);
  }

  static Rejected unexpected(Exception failure) {
    LOG.error("A request for records failed", failure);
    return new Rejected(
        Errors.UNKNOWN_SERVER_ERROR, "The request failed. The broker's log has the cause.");
  }
}
