package dev.tidemark.partition.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.api.CurrentLeaders;
import dev.tidemark.api.fetch.FetchHandler;
import dev.tidemark.api.fetch.FetchSessions;
import dev.tidemark.api.produce.ProduceHandler;
import dev.tidemark.log.common.AppendOrigin;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metrics.RequestMetrics;
import dev.tidemark.network.AccessRule;
import dev.tidemark.network.ClientConnection;
import dev.tidemark.network.ClientErrorLogLimiter;
import dev.tidemark.network.FakeConnection;
import dev.tidemark.network.HandlerRegistry;
import dev.tidemark.node.SimFetch;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.shard.ShardPlacement.Share;
import dev.tidemark.virtual.FakeShard;
import java.io.IOException;
import java.lang.reflect.Array;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ProduceRequest;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class PartitionRouterTest {
  private static final String WRONG_THREAD = "Shard fake is used from another thread";

  private final LocalPartitions local = new LocalPartitions();
  private final FakeShard shard = local.shard;
  private final PartitionRouter router = local.router(ReplicaSelector.LEADER);
  private final FakeConnection peer = new FakeConnection();
  private PartitionLeader leader;
  private ClientConnection connection;

  @BeforeEach
  void connect() throws IOException {
    leader = local.open(0, 0);
    CurrentLeaders leaders = new CurrentLeaders(new MetadataView(), 1);
    HandlerRegistry handlers =
        new HandlerRegistry(null)
            .add(
                ApiKeys.PRODUCE,
                AccessRule.OPEN,
                new ProduceHandler(router, null, shard.timers(), leaders))
            .add(
                ApiKeys.FETCH,
                AccessRule.OPEN,
                new FetchHandler(
                    router,
                    new FetchSessions(1, Share.ALL, shard.clock(), shard.randomness()),
                    1000,
                    (follower, listener) -> false,
                    leaders,
                    request -> null));
    connection =
        new ClientConnection(
            peer,
            shard,
            handlers,
            new RequestMetrics(shard.clock()),
            new ClientErrorLogLimiter(shard.clock(), shard.timers()),
            null,
            null);
  }

  private void produce(int correlationId, MemoryRecords records) {
    ProduceRequestData data = new ProduceRequestData().setAcks((short) -1);
    data.topicData()
        .add(
            new TopicProduceData()
                .setName("events")
                .setPartitionData(List.of(new PartitionProduceData().setRecords(records))));
    connection.onFrame(peer, peer.frame(new ProduceRequest(data, (short) 12), correlationId));
  }

  /** One record that is compressed to almost nothing. */
  private MemoryRecords zeros(int bytes) {
    return MemoryRecords.withRecords(
        Compression.gzip().build(), new SimpleRecord(shard.clock().wallMs(), new byte[bytes]));
  }

  @Test
  void everyMethodRejectsAnotherThread() {
    List<Method> methods =
        Arrays.stream(PartitionRouter.class.getDeclaredMethods())
            .filter(method -> Modifier.isPublic(method.getModifiers()))
            .toList();
    assertThat(methods).isNotEmpty();
    for (Method method : methods) {
      Object[] arguments =
          Arrays.stream(method.getParameterTypes())
              .map(type -> Array.get(Array.newInstance(type, 1), 0))
              .toArray();
      shard.runElsewhere(() ->
          assertThatThrownBy(() -> method.invoke(router, arguments), "%s", method)
              .hasRootCauseMessage(WRONG_THREAD));
    }
  }

  @Test
  void aConnectionRejectsAnotherThread() {
    assertThatThrownBy(() -> shard.runElsewhere(() -> produce(1, zeros(1))))
        .hasMessage(WRONG_THREAD);
    assertThatThrownBy(() -> shard.runElsewhere(() -> connection.onClosed(peer)))
        .hasMessage(WRONG_THREAD);
  }

  @Test
  void aLocalAppendIsADirectCall() {
    produce(1, zeros(1));
    assertThat(leader.highWatermark()).isEqualTo(1);
    assertThat(peer.respondedIds()).containsExactly(1);
    assertThat(shard.runNext()).isFalse();
  }

  @Test
  void aBatchDoesNotOvertakeOneInBackgroundValidation() {
    produce(1, zeros(500_000));
    produce(2, zeros(1));
    assertThat(leader.log().logEndOffset()).isZero();
    shard.runAll();
    assertThat(leader.log().logEndOffset()).isEqualTo(2);
    assertThat(peer.respondedIds()).containsExactly(1, 2);
    assertThat(peer.framesInUse).isZero();
  }

  @Test
  void aBatchInBackgroundValidationIsDroppedWhenItsClientDisconnects() {
    produce(1, zeros(500_000));
    connection.onClosed(peer);
    assertThat(peer.framesInUse).isEqualTo(1);
    shard.runAll();
    assertThat(leader.log().logEndOffset()).isZero();
    assertThat(peer.framesInUse).isZero();
  }

  @Test
  void completingAResponseDoesNotStartTheNextRequestInsideTheLeader() throws Exception {
    connection.onFrame(peer, peer.frame(SimFetch.of("events", 0).waitFor(1, 1000).request(), 1));
    produce(2, zeros(1));
    assertThat(peer.respondedIds()).isEmpty();

    leader.append(zeros(1).buffer(), AppendOrigin.CLIENT);
    assertThat(leader.log().logEndOffset()).as("records after one append").isEqualTo(1);
    assertThat(peer.respondedIds()).containsExactly(1);

    shard.runAll();
    assertThat(leader.log().logEndOffset()).isEqualTo(2);
    assertThat(peer.respondedIds()).containsExactly(1, 2);
  }
}
