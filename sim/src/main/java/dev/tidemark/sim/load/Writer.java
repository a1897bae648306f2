package dev.tidemark.sim.load;

import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.PartitionHistory;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.jspecify.annotations.Nullable;

/**
 * An idempotent producer with acks=all that writes numbered records to all partitions of a topic.
 * Like Kafka's producer, it has several batches in flight per partition, and retries a batch until
 * it is acknowledged. It periodically switches to a new producer id.
 */
public final class Writer {

  private static final int INIT_VERSION = 4;

  private static final int MIN_ISR_BACKOFF_MS = 100;
  private static final int MAX_RECORDS = 3;
  private static final int MAX_VALUE_BYTES = 200;

  /**
   * The longest pause between writes to a partition at one record per second. A write has 2.5
   * records on average, and the average pause is half of this.
   */
  private static final int MAX_PAUSE_MS_AT_RATE_1 = 5_000;

  /**
   * The longest pause for the third partition, which is kept quiet so that new writes do not
   * quickly hide a bug.
   */
  private static final int MAX_LONG_PAUSE_MS = 2_000;

  private static final int QUIET_PARTITION = 2;

  /** Brokers keep the last five batches of a producer. */
  private static final int MAX_IN_FLIGHT = 5;

  private static final int PERCENT_BY_ID = 50;
  private static final int PERCENT_BURST = 20;
  private static final int MAX_BATCHES_PER_ID = 400;

  /** After these errors the same batch may be accepted later; any other error is a violation. */
  private static final Set<Errors> RETRIABLE =
      Set.of(
          Errors.NOT_LEADER_OR_FOLLOWER,
          Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
          Errors.REQUEST_TIMED_OUT,
          Errors.UNKNOWN_TOPIC_OR_PARTITION,
          Errors.UNKNOWN_TOPIC_ID,
          Errors.LEADER_NOT_AVAILABLE,
          Errors.BROKER_NOT_AVAILABLE,
          Errors.KAFKA_STORAGE_ERROR);

  private final ClusterClient client;
  private final List<PartitionHistory> histories;
  private final List<PartitionState> partitions = new ArrayList<>();
  private final int maxPauseMs;
  private final boolean namesTopicById;
  private long producerId;
  private short producerEpoch;
  private int batchesLeft;
  private long number;
  private boolean isUniform;
  private boolean stopping;
  private boolean mayBeThrottled;
  private long throttledUntilNs;
  private int abandonedPartition = -1;

  /**
   * Starts writing.
   *
   * @param name the prefix of all keys; must not contain a dash
   * @param histories one per partition, in order
   * @param recordsPerSecond the average rate, 1 or more
   */
  public Writer(
      SimulatedCluster cluster,
      String name,
      String topic,
      List<PartitionHistory> histories,
      int recordsPerSecond) {
    this.maxPauseMs =
        Math.max(1, MAX_PAUSE_MS_AT_RATE_1 * (histories.size() - 1) / recordsPerSecond);
    this.client = new ClusterClient(cluster, name, topic);
    // Whether a sequence error has a cause depends on the batches in flight.
    client.expect(Set.of(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER, Errors.DUPLICATE_SEQUENCE_NUMBER));
    this.histories = histories;
    this.namesTopicById = client.randomness().chance(PERCENT_BY_ID);
    for (int i = 0; i < histories.size(); i++) {
      partitions.add(new PartitionState(i));
    }
    client.execute(this::initProducerId);
    partitions.forEach(state -> client.execute(state::next));
  }

  private void initProducerId() {
    InitProducerIdRequestData request =
        new InitProducerIdRequestData()
            .setTransactionalId(null)
            .setTransactionTimeoutMs(Integer.MAX_VALUE)
            .setProducerId(-1)
            .setProducerEpoch((short) -1);
    client.call(
        client.anyNode(), ApiKeys.INIT_PRODUCER_ID, INIT_VERSION, request, this::onProducerId);
  }

  private void onProducerId(@Nullable ApiMessage response) {
    if (!(response instanceof InitProducerIdResponseData init)
        || init.errorCode() != Errors.NONE.code()) {
      client.after(ClusterClient.RETRY_MS, this::initProducerId);
      return;
    }
    producerId = init.producerId();
    producerEpoch = init.producerEpoch();
    batchesLeft = 1 + client.randomness().nextInt(MAX_BATCHES_PER_ID);
    if (!stopping) {
      partitions.forEach(PartitionState::reset);
    }
  }

  void expectThrottling() {
    mayBeThrottled = true;
  }

  /** Whether a broker has just rejected this producer for lack of memory. */
  boolean isThrottled() {
    return client.nowNs() < throttledUntilNs;
  }

  void makeBatchesUniform() {
    isUniform = true;
  }

  void setClockAhead(int ms) {
    client.setClockAhead(ms);
  }

  /** Requests a new producer id once all partitions have finished the current id's batches. */
  private void renewIdIfDone() {
    if (!stopping && partitions.stream().allMatch(state -> state.idle && !state.failed)) {
      initProducerId();
    }
  }

  /** The partitions whose unacknowledged batches keep it from going on with a new producer id. */
  List<Integer> awaitedPartitions() {
    return partitions.stream()
        .filter(state -> batchesLeft == 0 && !state.batches.isEmpty())
        .map(state -> state.partition)
        .toList();
  }

  /** Stops creating batches for a partition. */
  public void abandon(int partition) {
    abandonedPartition = partition;
  }

  /** Stops creating batches. */
  public void stop() {
    stopping = true;
  }

  /** Whether all batches are acknowledged, after {@link #stop}. */
  public boolean isIdle() {
    return partitions.stream().allMatch(state -> state.idle);
  }

  /** An unacknowledged batch. */
  private static final class Batch {
    private final List<String> keys;
    private final MemoryRecords records;
    private boolean inFlight;

    /**
     * Whether an earlier batch was unacknowledged when this one was last sent. It is recorded at
     * send time, because the earlier batch may be acknowledged before this one's response arrives.
     */
    private boolean wasBehindAnother;

    /** The broker of the last attempt; -1 before the first one. */
    private int sentTo = -1;

    Batch(List<String> keys, MemoryRecords records) {
      this.keys = keys;
      this.records = records;
    }
  }

  /** The producer's state for one partition. */
  private final class PartitionState {
    private final int partition;
    private final ArrayDeque<Batch> batches = new ArrayDeque<>();
    private @Nullable Batch firstBatch;
    private int sequence;
    private boolean backingOff;
    private boolean idle = true;
    private boolean failed;

    PartitionState(int partition) {
      this.partition = partition;
    }

    private void reset() {
      sequence = 0;

      idle = false;
    }

    /** Creates and sends one more batch, or a burst of them. */
    private void next() {
      boolean more = !stopping && !failed && partition != abandonedPartition;
      // While the producer's first batch is unacknowledged, reserve one slot for a batch that
      // overtakes it at a new leader.
      Batch first = batches.peek() == firstBatch ? firstBatch : null;
      if (more && first != null && batches.size() < MAX_IN_FLIGHT && isAtFormerLeader(first)) {
        batches.add(newBatch());
      }
      while (more && batchesLeft > 0 && batches.size() < MAX_IN_FLIGHT - (first == null ? 0 : 1)) {
        batchesLeft--;
        batches.add(newBatch());
        more = client.randomness().chance(PERCENT_BURST);
      }
      send();
      if (stopping || failed || batchesLeft == 0) {
        partitions.forEach(PartitionState::endIfDone);
      }
      if (!stopping && !failed) {
        int maxMs = partition == QUIET_PARTITION ? MAX_LONG_PAUSE_MS : maxPauseMs;
        client.after(1 + client.randomness().nextInt(maxMs), this::next);
      }
    }

    private boolean isAtFormerLeader(Batch batch) {
      client.refresh();
      Integer leader = client.leaderOf(partition);
      return batch.inFlight && leader != null && leader != batch.sentTo;
    }

    private Batch newBatch() {
      int count = isUniform ? (1 + MAX_RECORDS) / 2 : 1 + client.randomness().nextInt(MAX_RECORDS);
      List<String> keys = new ArrayList<>();
      SimpleRecord[] records = new SimpleRecord[count];
      for (int i = 0; i < count; i++) {
        String key = client.name() + "-" + number++;
        byte[] value =
            new byte
                [isUniform
                    ? MAX_VALUE_BYTES / 2 - key.length()
                    : client.randomness().nextInt(MAX_VALUE_BYTES)];
        keys.add(key);
        records[i] = new SimpleRecord(client.wallMs(), key.getBytes(StandardCharsets.UTF_8), value);
      }
      int first = sequence;
      sequence += count;
      Batch batch =
          new Batch(
              keys,
              MemoryRecords.withIdempotentRecords(
                  Compression.NONE, producerId, producerEpoch, first, records));
      if (first == 0) {
        firstBatch = batch;
      }
      return batch;
    }

    /**
     * Sends the batches that are not in flight, in order. A batch that must wait blocks the later
     * ones.
     */
    private void send() {
      if (batches.isEmpty() || failed) {
        return;
      }
      Integer leader = client.leaderOf(partition);
      if (backingOff || leader == null) {
        retryLater();
        return;
      }
      boolean earlierIsElsewhere = false;
      for (Batch batch : batches) {
        if (batch.inFlight) {
          earlierIsElsewhere |= batch.sentTo != leader;
        } else if (earlierIsElsewhere && batch.sentTo >= 0) {
          // As in Kafka's RecordAccumulator, a new batch may overtake a batch in flight, but a
          // retry may not.
          retryLater();
          return;
        } else {
          batch.sentTo = leader;
          batch.inFlight = true;
          batch.wasBehindAnother = batches.peek() != batch;
          var request =
              Requests.produce(client.topic(), partition, Requests.ACKS_ALL, batch.records);
          if (namesTopicById) {
            request.topicData().forEach(topic -> topic.setTopicId(client.topicId()));
          }
          client.call(
              leader,
              ApiKeys.PRODUCE,
              namesTopicById ? Requests.PRODUCE_BY_ID_VERSION : Requests.PRODUCE_VERSION,
              request,
              result -> onResponse(batch, result));
        }
      }
    }

    private void retryLater() {
      retryAfter(ClusterClient.RETRY_MS);
    }

    private void retryAfter(long backoffMs) {
      if (!backingOff) {
        backingOff = true;
        client.refresh();
        client.after(
            backoffMs,
            () -> {
              backingOff = false;
              send();
            });
      }
    }

    private void onResponse(Batch batch, @Nullable ApiMessage response) {
      batch.inFlight = false;
      if (failed) {
        return;
      }
      if (response == null) {
        retryLater();
        return;
      }
      var result =
          ((ProduceResponseData) response)
              .responses()
              .iterator()
              .next()
              .partitionResponses()
              .get(0);
      Errors error = Errors.forCode(result.errorCode());
      boolean isBehindAnother =
          error == Errors.OUT_OF_ORDER_SEQUENCE_NUMBER && batch.wasBehindAnother;
      if (error == Errors.NONE) {

        for (int i = 0; i < batch.keys.size(); i++) {
          histories.get(partition).acknowledged(result.baseOffset() + i, batch.keys.get(i));
        }
        batches.remove(batch);
        endIfDone();
      } else if (error == Errors.DUPLICATE_SEQUENCE_NUMBER) {
        // The batch is too old for the broker to have its offset; clients treat this as success.
        batch.keys.forEach(histories.get(partition)::acknowledgedDuplicate);
        batches.remove(batch);
        endIfDone();
      } else if (mayBeThrottled && error == Errors.THROTTLING_QUOTA_EXCEEDED) {
        throttledUntilNs = client.nowNs() + TimeUnit.MILLISECONDS.toNanos(2L * MIN_ISR_BACKOFF_MS);
        retryAfter(MIN_ISR_BACKOFF_MS);
      } else if (error == Errors.NOT_ENOUGH_REPLICAS) {
        retryAfter(MIN_ISR_BACKOFF_MS);
      } else if (isBehindAnother || RETRIABLE.contains(error)) {
        retryLater();
      } else {
        histories
            .get(partition)
            .violation(
                "%s was rejected with %s: %s"
                    .formatted(batch.keys.get(0), error, result.errorMessage()));
        failed = true;
        idle = true;
      }
    }

    private void endIfDone() {
      if (batches.isEmpty() && !idle && !failed && (stopping || batchesLeft == 0)) {
        idle = true;
        renewIdIfDone();
      }
    }
  }
}
