package dev.tidemark.partition.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.api.CurrentLeaders;
import dev.tidemark.api.produce.ProduceHandler;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metrics.RequestMetrics;
import dev.tidemark.network.AccessRule;
import dev.tidemark.network.ClientConnection;
import dev.tidemark.network.ClientErrorLogLimiter;
import dev.tidemark.network.FakeConnection;
import dev.tidemark.network.HandlerRegistry;
import dev.tidemark.protocol.batch.DecompressionBudget;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.shard.ShardCalls;
import dev.tidemark.shard.ShardPlacement;
import dev.tidemark.virtual.FakeShard;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ProduceRequest;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A connection on one of two shards, each of which leads one partition. */
class CrossShardTest {
  private static final int LOCAL = new ShardPlacement(2).ownerOf("events", 0) == 0 ? 0 : 1;
  private static final int REMOTE = 1 - LOCAL;
  private static final int NEEDS_BACKGROUND = 500_000;
  private static final int NO_LIMIT = 1 << 20;

  private final LocalPartitions here = new LocalPartitions();
  private final LocalPartitions there = new LocalPartitions();
  private final FakeConnection peer = new FakeConnection();
  private final List<FetchResult> fetched = new ArrayList<>();
  private PartitionLeader local;
  private PartitionLeader remote;
  private PartitionRouter router;
  private ClientConnection connection;

  @BeforeEach
  void connect() throws Exception {
    local = here.open(LOCAL, 0);
    remote = there.open(REMOTE, 0);
    List<ShardPartitions> owners =
        List.of(here.owned(ReplicaSelector.LEADER), there.owned(ReplicaSelector.LEADER));
    router =
        new PartitionRouter(new ShardCalls<>(List.of(here.shard, there.shard), 0, owners::get));
    FakeShard shard = here.shard;
    CurrentLeaders leaders = new CurrentLeaders(new MetadataView(), 1);
    connection =
        new ClientConnection(
            peer,
            shard,
            new HandlerRegistry(null)
                .add(
                    ApiKeys.PRODUCE,
                    AccessRule.OPEN,
                    new ProduceHandler(router, null, shard.timers(), leaders)),
            new RequestMetrics(shard.clock()),
            new ClientErrorLogLimiter(shard.clock(), shard.timers()),
            null,
            null);
  }

  @Test
  void placementIsFixedSinceBrokersComputeItForEachOther() {
    ShardPlacement four = new ShardPlacement(4);
    assertThat(List.of(four.ownerOf("a", 0), four.ownerOf("a", 1), four.ownerOf("a", 3)))
        .containsExactly(1, 2, 0);
    assertThat(four.ownerOf("a", Integer.MAX_VALUE)).isZero();
    assertThat(four.ownerOf("__consumer_offsets", 1)).isZero();
  }

  @Test
  void produceRequestsArePipelinedAndKeepTheirFramesUntilAppended() {
    produce(1, -1, zeros(1), REMOTE);
    produce(2, -1, zeros(1), REMOTE, LOCAL);
    assertThat(local.log().logEndOffset()).isEqualTo(1);
    assertThat(peer.framesInUse).isEqualTo(2);
    there.shard.runAll();
    assertThat(remote.log().logEndOffset()).isEqualTo(2);
    assertThat(peer.respondedIds()).isEmpty();
    settle();
    assertThat(peer.respondedIds()).containsExactly(1, 2);
    assertThat(peer.framesInUse).isZero();
  }

  @Test
  void aBatchDoesNotOvertakeOneThatAnotherShardValidatesInTheBackground() {
    there.shard.hold("validation");
    produce(1, -1, zeros(NEEDS_BACKGROUND), REMOTE);
    produce(2, -1, zeros(1), REMOTE);
    settle();
    assertThat(remote.log().logEndOffset()).isZero();
    there.shard.release();
    settle();
    assertThat(remote.log().logEndOffset()).isEqualTo(2);
    assertThat(peer.respondedIds()).containsExactly(1, 2);
  }

  @Test
  void aFrameOutlivesWhicheverShardIsSlower() {
    here.shard.hold("validation");
    produce(1, -1, zeros(NEEDS_BACKGROUND), LOCAL, REMOTE);
    settle();
    connection.onClosed(peer);
    assertThat(peer.framesInUse).isEqualTo(1);
    here.shard.release();
    settle();
    assertThat(peer.framesInUse).isZero();
  }

  @Test
  void aProducerWithoutAcksLosesNothingByClosingWhileTheOwnerIsBehind() {
    for (int i = 0; i < 70; i++) {
      produce(i, 0, zeros(1), REMOTE);
    }
    connection.onClosed(peer);
    settle();
    assertThat(remote.log().logEndOffset()).isEqualTo(70);
    assertThat(peer.framesInUse).isZero();
  }

  @Test
  void aProducerWithoutAcksLosesNothingByClosingDuringABackgroundValidation() {
    here.shard.hold("validation");
    produce(1, 0, zeros(NEEDS_BACKGROUND), LOCAL);
    produce(2, 0, zeros(1), LOCAL);
    connection.onClosed(peer);

    here.shard.release();
    settle();

    assertThat(local.log().logEndOffset()).isEqualTo(2);
    assertThat(peer.framesInUse).isZero();
  }

  @Test
  void aBatchDoesNotOvertakeOneThatWasRejectedBeforeItsTopicIdWasKnown() {
    produceById(null, 0);
    produceById("events", 1);
    assertThat(remote.log().logEndOffset()).isZero();

    produceById("events", 0);
    produceById("events", 1);

    assertThat(remote.log().logEndOffset()).isEqualTo(2);
  }

  /** {@code knownName} is the topic name that the connection's shard has resolved for the id. */
  @Test
  void aBatchDoesNotOvertakeAFirstBatchThatThrewOnAnotherShard() {
    produceById("events", 0, null); // the append throws for lack of options
    produceById("events", 1);
    assertThat(remote.log().logEndOffset()).isZero();

    produceById("events", 0);
    produceById("events", 1);
    assertThat(remote.log().logEndOffset()).isEqualTo(2);
  }

  private void produceById(String knownName, int sequence) {
    DecompressionBudget budget = DecompressionBudget.of(NO_LIMIT);
    produceById(knownName, sequence, new ProduceOptions((short) -1, false, true, budget, budget));
  }

  private void produceById(String knownName, int sequence, ProduceOptions options) {
    MemoryRecords records =
        MemoryRecords.withIdempotentRecords(
            Compression.NONE,
            7,
            (short) 0,
            sequence,
            new SimpleRecord(here.shard.clock().wallMs(), new byte[1]));
    ProduceBatch batch =
        new ProduceBatch(
            knownName, LocalPartitions.TOPIC, true, REMOTE, records.buffer(), false, options, null);
    AppendListener ignored =
        new AppendListener() {
          @Override
          public void onResult(PartitionProduceResponse result, boolean awaitsAck) {}

          @Override
          public void onAcknowledged(Errors error) {}

          @Override
          public void onFailure(RuntimeException cause) {
            throw cause;
          }

          @Override
          public boolean isCancelled() {
            return false;
          }
        };
    if (router.isLocal(batch)) {
      router.append(batch, ignored);
    } else {
      router.appendRemotely(peer.id(), List.of(new Append(batch, ignored)));
    }
    settle();
  }

  @Test
  void aBacklogGetsTheBytesThatEarlierPartitionsLeave() throws Exception {
    int trickle = append(local, 100);
    int batch = append(remote, 200);
    for (int i = 0; i < 10; i++) {
      append(remote, 200);
    }

    fetch(1, 4 * batch, LOCAL, REMOTE);

    assertThat(sizes()).containsExactly(trickle, 3 * batch);
    assertThat(there.partitions.stats().bytesOut()).isEqualTo(3L * batch);
    assertThat(there.partitions.stats().fetchRequests()).isEqualTo(1);
  }

  @Test
  void aBatchThatDoesNotFitLeavesItsBytesToLaterPartitionsOfItsShard() throws Exception {
    int first = append(local, 100);
    append(remote, 2_000);
    int last = append(there.open(REMOTE + 2, 0), 100);

    fetch(1, 1_000, LOCAL, REMOTE, REMOTE + 2);

    assertThat(sizes()).containsExactly(first, 0, last);
  }

  @Test
  void recordsOnOneShardEndTheWaitOnAll() throws Exception {
    fetch(1, NO_LIMIT, LOCAL, REMOTE);
    assertThat(fetched).isEmpty();
    int size = append(remote, 100);
    assertThat(sizes()).containsExactly(0, size);
    assertThat(there.partitions.stats().bytesOut()).isEqualTo(size);
    assertThat(here.partitions.stats().fetchRequests()).isEqualTo(1);
  }

  @Test
  void minBytesCountsOverAllShards() throws Exception {
    fetch(1_000, NO_LIMIT, LOCAL, REMOTE);
    int first = append(remote, 700);
    assertThat(fetched).isEmpty();
    int second = append(local, 200);
    assertThat(sizes()).containsExactly(second, first);
    assertThat(there.partitions.stats().bytesOut()).as("counted once").isEqualTo(first);
  }

  @Test
  void maxBytesGoesToThePartitionsInTheOrderOfTheRequest() throws Exception {
    int remoteSize = append(remote, 700);
    int localSize = append(local, 600);
    fetch(1, 1_000, REMOTE, LOCAL);
    assertThat(sizes()).containsExactly(remoteSize, 0);
    assertThat(here.partitions.stats().bytesOut()).isZero();
    fetched.clear();
    fetch(1, 10, LOCAL, REMOTE);
    assertThat(sizes()).as("only the first batch may exceed it").containsExactly(localSize, 0);
  }

  @Test
  void anErrorOnOneShardIsReturnedAtOnce() {
    fetch(1_000, NO_LIMIT, LOCAL, REMOTE + 2);
    assertThat(fetched.get(0).partitions())
        .extracting(data -> Errors.forCode(data.errorCode()))
        .containsExactly(Errors.NONE, Errors.UNKNOWN_TOPIC_OR_PARTITION);
  }

  @Test
  void aFetchReturnsEmptyAfterItsMaxWait() {
    fetch(1, NO_LIMIT, LOCAL, REMOTE);
    here.shard.advance(500);
    settle();
    assertThat(sizes()).containsExactly(0, 0);
  }

  @Test
  void aCancelledFetchIsNotCompleted() throws Exception {
    fetch(1, NO_LIMIT, LOCAL, REMOTE).run();
    append(remote, 100);
    append(local, 100);
    assertThat(fetched).isEmpty();
  }

  private void produce(int correlationId, int acks, MemoryRecords records, int... partitions) {
    ProduceRequestData data = new ProduceRequestData().setAcks((short) acks).setTimeoutMs(1_000);
    data.topicData()
        .add(
            new TopicProduceData()
                .setName("events")
                .setPartitionData(
                    Arrays.stream(partitions)
                        .mapToObj(i -> new PartitionProduceData().setIndex(i).setRecords(records))
                        .toList()));
    connection.onFrame(peer, peer.frame(new ProduceRequest(data, (short) 12), correlationId));
  }

  private Runnable fetch(int minBytes, int maxBytes, int... partitions) {
    List<PartitionFetch> wanted =
        Arrays.stream(partitions)
            .mapToObj(i ->
                new PartitionFetch(
                    new PartitionFetch.Key("events", Uuid.ZERO_UUID, i), 0, -1, -1, NO_LIMIT))
            .toList();
    Runnable cancel =
        router.fetch(
            new ConsumerFetch(
                new FetchReader(false, (short) 12, "", false, FetchReader.Purpose.RECORDS),
                wanted,
                minBytes,
                maxBytes,
                500),
            fetched::add,
            ShardCalls::rethrow);
    settle();
    return cancel;
  }

  private List<Integer> sizes() {
    assertThat(fetched).hasSize(1);
    return fetched.get(0).partitions().stream().map(FetchResponse::recordsSize).toList();
  }

  private int append(PartitionLeader leader, int bytes) throws Exception {
    MemoryRecords records = records(Compression.NONE, bytes);
    leader.append(records.buffer(), AppendOrigin.CLIENT);
    settle();
    return records.sizeInBytes();
  }

  private MemoryRecords zeros(int bytes) {
    return records(Compression.gzip().build(), bytes);
  }

  private MemoryRecords records(Compression compression, int bytes) {
    return MemoryRecords.withRecords(
        compression, new SimpleRecord(here.shard.clock().wallMs(), new byte[bytes]));
  }

  private void settle() {
    while (there.shard.runNext() || here.shard.runNext()) {}
  }
}
