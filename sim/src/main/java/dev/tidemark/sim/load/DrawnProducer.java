package dev.tidemark.sim.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.Invariant;
import dev.tidemark.sim.check.Violations;
import dev.tidemark.virtual.SeededRandomness;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * Sets and deletes keys, with a drawn version, codec, {@code acks} and set of partitions in each
 * request. The responses are checked on the wire.
 */
public final class DrawnProducer {
  private static final int MAX_PAUSE_MS = 200;
  private static final int MAX_RECORDS = 3;
  private static final int PERCENT_TOMBSTONES = 35;
  private static final int PERCENT_HEADERS = 20;
  private static final int PERCENT_ACKS_1 = 15;
  private static final int FIRST_ZSTD_VERSION = 7;
  private static final int LARGE_EVERY = 150;
  private static final int PERCENT_INVALID = 15;

  /** Enough that a codec or version that always fails is almost sure to break the series. */
  private static final int FINAL_SUCCESSES = 30;

  /** Higher than any producer id that the controllers allocate in a run. */
  private static final long FIRST_PRODUCER_ID = 1L << 40;

  /** How far timestamps are backdated, so that brokers treat the producer as idle. */
  private static final long IDLE_MS = 400_000;

  private static final int MAX_BACKFILL_MS = 20 * 86_400_000;

  /** Brokers validate a batch that decompresses to this size in the background. */
  private static final int LARGE_BYTES = 300_000;

  /**
   * The size of the sliding window of keys in use. A key that leaves it is never written again, so
   * a missed tombstone stays detectable.
   */
  private static final int RECENT_KEYS = 12;

  /** Excludes gzip, whose output depends on the JVM's zlib. */
  private static final List<CompressionType> CODECS =
      List.of(CompressionType.LZ4, CompressionType.SNAPPY, CompressionType.ZSTD);

  private final ClusterClient client;
  private final SeededRandomness randomness;
  private final int partitions;
  private final Options options;
  private final Violations violations;
  private int requests;
  private final int[] acknowledged;
  private boolean isQuiesced;
  private boolean isFinishing;
  private int successesInARow;
  private long nextProducerId = FIRST_PRODUCER_ID;

  /**
   * What a producer sends besides plain batches.
   *
   * @param sendsInvalid whether it sends invalid batches; the topic must have {@link
   *     InvalidBatches#LIMITS}
   * @param changesProducerId whether each batch has a new producer id, so that brokers must evict
   *     producers
   * @param backfills whether half of the batches without a producer id have timestamps of days ago
   */
  public record Options(
      boolean compresses, boolean sendsInvalid, boolean changesProducerId, boolean backfills) {}

  public DrawnProducer(
      SimulatedCluster cluster,
      String topic,
      int partitions,
      Options options,
      Violations violations) {
    this.client = new ClusterClient(cluster, "to-" + topic, topic);
    this.randomness = client.randomness();
    this.partitions = partitions;
    this.acknowledged = new int[partitions];
    this.options = options;
    this.violations = violations;
    client.execute(this::next);
  }

  /** From now on sends only small, valid batches without a producer id. */
  public void quiesce() {
    isQuiesced = true;
  }

  /** How many {@code acks=all} requests have succeeded for a partition. */
  public int acknowledged(int partition) {
    return acknowledged[partition];
  }

  /** Stops after a series of successes. */
  public void finish() {
    isFinishing = true;
  }

  public boolean isFinished() {
    return successesInARow >= FINAL_SUCCESSES;
  }

  private void next() {
    Integer leader = client.leaderOf(randomness.nextInt(partitions));
    if (isFinished()) {
      return;
    }
    if (leader == null) {
      scheduleNext(true);
      return;
    }
    int version = client.anyVersion(ApiKeys.PRODUCE);
    boolean isLarge =
        !isQuiesced
            && options.compresses
            && version >= FIRST_ZSTD_VERSION
            && randomness.nextInt(LARGE_EVERY) == 0;
    boolean isInvalid = !isQuiesced && options.sendsInvalid && randomness.chance(PERCENT_INVALID);
    var topic = new ProduceRequestData.TopicProduceData();
    if (version >= Requests.PRODUCE_BY_ID_VERSION) {
      topic.setTopicId(client.topicId());
    } else {
      topic.setName(client.topic());
    }
    for (int partition = 0; partition < partitions; partition++) {
      if (leader.equals(client.leaderOf(partition))) {
        topic
            .partitionData()
            .add(
                new ProduceRequestData.PartitionProduceData()
                    .setIndex(partition)
                    .setRecords(
                        isInvalid
                            ? InvalidBatches.draw(randomness, client.wallMs())
                            : isLarge ? largeBatch() : batch(version)));
      }
    }
    var request =
        new ProduceRequestData()
            .setAcks((short) (randomness.chance(PERCENT_ACKS_1) ? 1 : Requests.ACKS_ALL))
            .setTimeoutMs(Requests.WAIT_MS);
    request.topicData().add(topic);
    requests++;
    client.expect(
        isInvalid || (isLarge && options.sendsInvalid)
            ? InvalidBatches.ERRORS
            : isLarge ? Set.of(Errors.RECORD_LIST_TOO_LARGE) : Set.of());
    client.call(
        leader,
        ApiKeys.PRODUCE,
        version,
        request,
        response -> {
          if (isInvalid && InvalidBatches.isAccepted(response)) {
            violations.add(
                Invariant.WRONG_ERROR, "%s for the invalid %s".formatted(response, request));
          }
          boolean hasFailed = ResponseErrors.any(response);
          if (request.acks() == Requests.ACKS_ALL
              && response instanceof ProduceResponseData produced) {
            countAcknowledged(produced);
          }
          successesInARow = isFinishing && !hasFailed ? successesInARow + 1 : 0;
          scheduleNext(hasFailed);
        });
  }

  private void countAcknowledged(ProduceResponseData response) {
    for (var one : response.responses().iterator().next().partitionResponses()) {
      acknowledged[one.index()] += one.errorCode() == Errors.NONE.code() ? 1 : 0;
    }
  }

  private long backfilledMs() {
    return options.backfills && randomness.chance(50) ? randomness.nextInt(MAX_BACKFILL_MS) : 0;
  }

  private MemoryRecords batch(int version) {
    long nowMs = client.wallMs() - (options.changesProducerId ? IDLE_MS : backfilledMs());
    SimpleRecord[] records = new SimpleRecord[1 + randomness.nextInt(MAX_RECORDS)];
    for (int i = 0; i < records.length; i++) {
      byte[] key = ("k" + (requests + randomness.nextInt(RECENT_KEYS))).getBytes(UTF_8);
      byte[] value =
          randomness.chance(PERCENT_TOMBSTONES) ? null : ("v" + requests).getBytes(UTF_8);
      Header[] headers =
          randomness.chance(PERCENT_HEADERS)
              ? new Header[] {new RecordHeader("h" + i, value)}
              : new Header[0];
      // Timestamps are deliberately out of order.
      records[i] = new SimpleRecord(nowMs - randomness.nextInt(MAX_PAUSE_MS), key, value, headers);
    }
    CompressionType codec =
        options.compresses && randomness.chance(50)
            ? CODECS.get(randomness.nextInt(CODECS.size() - (version < FIRST_ZSTD_VERSION ? 1 : 0)))
            : CompressionType.NONE;
    Compression compression = Compression.of(codec).build();
    return options.changesProducerId && !isQuiesced
        ? MemoryRecords.withIdempotentRecords(compression, nextProducerId++, (short) 0, 0, records)
        : MemoryRecords.withRecords(compression, records);
  }

  /**
   * A large record that compresses well. The batch fits into a segment, unless the broker
   * recompresses it with a less effective codec.
   */
  private MemoryRecords largeBatch() {
    byte[] key = ("k" + requests).getBytes(UTF_8);
    return MemoryRecords.withRecords(
        Compression.zstd().build(), new SimpleRecord(client.wallMs(), key, new byte[LARGE_BYTES]));
  }

  private void scheduleNext(boolean refreshes) {
    if (refreshes) {
      client.refresh();
    }
    client.after(1 + randomness.nextInt(MAX_PAUSE_MS), this::next);
  }
}
