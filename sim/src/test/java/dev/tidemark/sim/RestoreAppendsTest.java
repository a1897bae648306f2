package dev.tidemark.sim;

import static dev.tidemark.sim.RestoreFailovers.batch;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.protocol.batch.BatchFilter;
import dev.tidemark.protocol.batch.GapMarker;
import dev.tidemark.protocol.field.RestoreField;
import dev.tidemark.sim.load.PartitionFetch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FetchResponse;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The leader's side of a restore. */
class RestoreAppendsTest {
  private static final String T = "t";
  private static final String ID = "one";
  private static final List<Integer> ALL = List.of(1, 2, 3);

  private ClusterDriver cluster;

  private void start(long seed) throws IOException {
    cluster =
        new ClusterDriver(
            seed,
            3,
            Map.of("log.retention.check.interval.ms", "1000", "log.initial.task.delay.ms", "0"));
    cluster.create(
        T,
        ALL,
        RestoreField.CONFIG,
        ID,
        "min.insync.replicas",
        "2",
        "internal.segment.bytes",
        "300",
        "retention.ms",
        "1");
  }

  /** The result is the log end offset, or an error. */
  private ClusterDriver.Exchange send(int broker, String id, ByteBuffer batches) {
    return cluster.send(
        broker,
        ApiKeys.PRODUCE,
        RestoreField.VERSION,
        RestoreField.request(id, new TopicPartition(T, 0), batches, 2_000),
        response -> {
          var result =
              ((ProduceResponseData) response)
                  .responses()
                  .iterator()
                  .next()
                  .partitionResponses()
                  .get(0);
          return result.errorCode() == 0 ? result.baseOffset() : Errors.forCode(result.errorCode());
        });
  }

  private Object restore(ByteBuffer batches) {
    return cluster.awaitResult(send(1, ID, batches));
  }

  static LongStream seeds() {
    return LongStream.rangeClosed(1, 4L * Integer.getInteger("tidemark.rounds", 1));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void everyRecordArrivesOnceThoughNodesFailAndRequestsAreRepeated(long seed) throws IOException {
    assertThat(new RestoreFailovers(seed, null).run()).isEmpty();
  }

  private void failOver(int leader) {
    cluster.broker(leader).powerLoss();
    cluster.await(() -> !cluster.isr(T).contains(leader));
    cluster.disconnectAll();
    cluster.broker(leader).start();
    cluster.await(() -> cluster.isr(T).size() == ALL.size());
  }

  @Test
  void producersAndRetentionWaitForTheEndOfTheRestore() throws IOException {
    start(1);
    assertThat(restore(batch(0))).isEqualTo(1L);
    assertThat(cluster.produceAll(1, T, "early")).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
    cluster.runForMs(5_000);
    assertThat(cluster.read(1, T)).containsExactly("v0");
    assertThat(cluster.setFeature("tidemark.version", 3)).isNotEqualTo(Errors.NONE);

    assertThat(cluster.configure(ConfigResource.Type.TOPIC, T, RestoreField.CONFIG, null))
        .isEqualTo(Errors.NONE);

    cluster.await(() -> cluster.leader(1, T).log().logStartOffset() == 1);
    assertThat(restore(batch(1))).isEqualTo(Errors.POLICY_VIOLATION);
    assertThat(cluster.awaitResult(send(1, "", batch(1)))).isEqualTo(Errors.POLICY_VIOLATION);
    assertThat(cluster.produceAll(1, T, "late")).isEqualTo(Errors.NONE);
  }

  @Test
  void batchesThatDoNotContinueTheLogAreNotAppended() throws IOException {
    start(1);
    ByteBuffer idempotent =
        MemoryRecords.withIdempotentRecords(
                Compression.NONE, 5, (short) 0, 0, new SimpleRecord(new byte[1]))
            .buffer();

    assertThat(cluster.awaitResult(send(1, "another", batch(0))))
        .isEqualTo(Errors.POLICY_VIOLATION);
    assertThat(restore(idempotent)).isEqualTo(Errors.INVALID_RECORD);
    assertThat(restore(batch(0).limit(65))).isEqualTo(Errors.INVALID_RECORD);
    assertThat(restore(ByteBuffer.allocate(200).put(batch(0)).put(batch(2)).flip()))
        .isEqualTo(Errors.INVALID_RECORD);
    assertThat(restore(batch(0).put(68, (byte) 9))).isEqualTo(Errors.CORRUPT_MESSAGE);
    assertThat(restore(batch(5))).isEqualTo(0L);
  }

  private List<RecordBatch> fetch(long offset, int maxBytes, int version) {
    var request = PartitionFetch.request(T, 0, offset);
    request.topics().getFirst().partitions().getFirst().setPartitionMaxBytes(maxBytes);
    var response =
        cluster.awaitResult(cluster.send(1, ApiKeys.FETCH, (short) version, request, one -> one));
    List<RecordBatch> batches = new ArrayList<>();
    FetchResponse.recordsOrFail(PartitionFetch.data((ApiMessage) response))
        .batches()
        .forEach(batches::add);
    return batches;
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 1 << 20})
  void aConsumerGetsNoEmptyBatchAndStillReachesTheEnd(int maxBytes) throws IOException {
    start(1);
    Set<Long> withRecords = Set.of(2L, 4L, 5L, 30L);
    for (long offset = 0; offset < 40; offset++) {
      restore(
          withRecords.contains(offset) ? batch(offset) : BatchFilter.emptyBatch(offset, offset, 0));
    }
    cluster.await(() -> cluster.leader(1, T).highWatermark() == 40);

    List<Long> read = new ArrayList<>();
    for (long position = 0; position < 40; ) {
      List<RecordBatch> batches = fetch(position, maxBytes, 10);
      for (RecordBatch batch : batches) {
        batch.ensureValid();
        assertThat(batch).isNotEmpty();
        for (Record record : batch) {
          if (record.offset() >= position) {
            read.add(record.offset());
          }
        }
      }
      position = batches.getLast().nextOffset();
    }

    assertThat(read).containsExactly(2L, 4L, 5L, 30L);
    assertThat(fetch(31, maxBytes, 11))
        .singleElement()
        .matches(batch -> GapMarker.is(batch) && batch.baseOffset() == 39);
    assertThat(fetch(40, maxBytes, 11)).isEmpty();
  }

  @Test
  void anOldConsumerGetsNoRecordFromALogThatHasNone() throws IOException {
    start(1);
    restore(BatchFilter.emptyBatch(0, 4, 0));
    cluster.await(() -> cluster.leader(1, T).highWatermark() == 5);

    RecordBatch marker = fetch(0, 1 << 20, 4).getFirst();

    assertThat(marker.nextOffset()).isEqualTo(5);
    assertThat(marker).extracting(Record::offset).containsExactly(-1L);
  }

  @Test
  void emptyBatchesReachOffsetsBeyondWhatASegmentSpans() throws IOException {
    start(1);
    long gap = 1 << 30;
    for (long offset = 0; offset < 5 * gap; offset += gap) {
      assertThat(restore(BatchFilter.emptyBatch(offset, offset + gap - 1, 0)))
          .isEqualTo(offset + gap);
    }
    assertThat(restore(batch(5 * gap))).isEqualTo(5 * gap + 1);

    failOver(1);

    ALL.forEach(id -> assertThat(cluster.endOffset(id, T)).isEqualTo(5 * gap + 1));
  }
}
