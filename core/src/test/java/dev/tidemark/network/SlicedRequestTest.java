package dev.tidemark.network;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.metrics.RequestMetrics;
import dev.tidemark.protocol.request.LargeRequests;
import dev.tidemark.protocol.request.ReceivedRequest;
import dev.tidemark.virtual.FakeShard;
import dev.tidemark.virtual.FrameBytes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.common.errors.NotControllerException;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.EnvelopeRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.EnvelopeResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Large requests on a connection whose handlers respond when the test says so. */
class SlicedRequestTest {
  private static final int THREE_SLICES = 2_500;

  private final FakeShard shard = new FakeShard();
  private final List<Request> handled = new ArrayList<>();
  private Consumer<Request> handler = request -> {};
  private final HandlerRegistry handlers = new HandlerRegistry(null);

  SlicedRequestTest() {
    for (ApiKeys api :
        List.of(ApiKeys.PRODUCE, ApiKeys.FETCH, ApiKeys.DESCRIBE_GROUPS, ApiKeys.CREATE_TOPICS)) {
      handlers.add(
          api,
          AccessRule.OPEN,
          request -> {
            handled.add(request);
            handler.accept(request);
          });
    }
    handlers.add(ApiKeys.ENVELOPE, AccessRule.OPEN, new EnvelopeHandler(handlers, shard));
  }

  private final class Client {
    final FakeConnection peer = new FakeConnection();
    final ClientConnection connection =
        new ClientConnection(
            peer,
            shard,
            handlers,
            new RequestMetrics(shard.clock()),
            new ClientErrorLogLimiter(shard.clock(), shard.timers()),
            null,
            null);

    Client send(ByteBuffer frame) {
      connection.onFrame(peer, peer.frame(frame));
      shard.runAll();
      return this;
    }

    Client send(ApiMessage request) {
      return send(frame(request, "app"));
    }

    Client disconnect() {
      connection.onClosed(peer);
      shard.runAll();
      return this;
    }

    AbstractResponse response(int index, ApiKeys api) {
      return AbstractResponse.parseResponse(
          FrameBytes.take(peer.sent.get(index)).position(Integer.BYTES), header(api, "app"));
    }
  }

  private static RequestHeader header(ApiKeys api, String clientId) {
    return new RequestHeader(api, api.latestVersion(false), clientId, 0);
  }

  private static ByteBuffer frame(ApiMessage request, String clientId) {
    RequestHeader header = header(ApiKeys.forId(request.apiKey()), clientId);
    return RequestUtils.serialize(
        header.data(), header.headerVersion(), request, header.apiVersion());
  }

  /** Each partition's records are its index. */
  private static ProduceRequestData produce(int acks, int partitions) {
    var topic = new ProduceRequestData.TopicProduceData();
    for (int i = 0; i < partitions; i++) {
      var records = MemoryRecords.readableRecords(ByteBuffer.allocate(4).putInt(0, i));
      topic
          .partitionData()
          .add(new ProduceRequestData.PartitionProduceData().setIndex(i).setRecords(records));
    }
    var request = new ProduceRequestData().setAcks((short) acks);
    request.topicData().add(topic);
    return request;
  }

  private static List<ProduceRequestData.PartitionProduceData> partitionsOf(Request produce) {
    return produce.data(ProduceRequestData.class).topicData().iterator().next().partitionData();
  }

  private void acknowledge(Request produce) {
    var topic = new ProduceResponseData.TopicProduceResponse();
    for (var partition : partitionsOf(produce)) {
      topic
          .partitionResponses()
          .add(new ProduceResponseData.PartitionProduceResponse().setIndex(partition.index()));
    }
    var response = new ProduceResponseData();
    response.responses().add(topic);
    produce.respond(response);
    shard.runAll();
  }

  private static DescribeGroupsRequestData describe() {
    return new DescribeGroupsRequestData()
        .setGroups(IntStream.range(0, THREE_SLICES).mapToObj(i -> "g" + i).toList());
  }

  private void describeWith(Request slice, int bytes) {
    var member =
        new DescribeGroupsResponseData.DescribedGroupMember().setMemberMetadata(new byte[bytes]);
    var group = new DescribeGroupsResponseData.DescribedGroup().setMembers(List.of(member));
    slice.respond(new DescribeGroupsResponseData().setGroups(List.of(group)));
    shard.runAll();
  }

  private Request latest() {
    return handled.get(handled.size() - 1);
  }

  @Test
  void aSliceThatWaitsForReplicationDelaysNeitherTheNextNorTheNextProduce() {
    Client client = new Client().send(produce(-1, THREE_SLICES)).send(produce(-1, 1));

    assertThat(handled)
        .extracting(one -> partitionsOf(one).size())
        .containsExactly(1000, 1000, 500, 1);
    assertThat(client.peer.framesInUse).isZero();
    for (int index : List.of(3, 2, 0, 1)) {
      assertThat(client.peer.sent).isEmpty();
      acknowledge(handled.get(index));
    }
    var first = (ProduceResponseData) client.response(0, ApiKeys.PRODUCE).data();
    assertThat(first.responses().iterator().next().partitionResponses())
        .map(one -> one.index())
        .isEqualTo(IntStream.range(0, THREE_SLICES).boxed().toList());
    assertThat(client.peer.sent).hasSize(2);
  }

  @Test
  void aSliceThatIsStillBeingAppendedDelaysLaterWork() {
    handler = Request::suspend;
    new Client().send(produce(-1, THREE_SLICES)).send(produce(-1, 1));

    for (int started = 1; started < 4; started++) {
      assertThat(handled).hasSize(started);
      latest().endSuspension();
      shard.runAll();
    }
    assertThat(partitionsOf(latest())).hasSize(1);
  }

  @Test
  void recordsStayInTheirFrame() {
    ByteBuffer bytes = frame(produce(-1, THREE_SLICES), "app");
    handler =
        slice -> {
          for (var partition : partitionsOf(slice)) {
            ByteBuffer records = ReceivedRequest.recordsOf(partition);
            assertThat(records.isDirect()).isTrue();
            assertThat(records).isEqualTo(ByteBuffer.allocate(4).putInt(0, partition.index()));
          }
        };

    new Client().send(ByteBuffer.allocateDirect(bytes.remaining()).put(bytes).flip());

    assertThat(handled).hasSize(3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theFrameOutlivesItsConnectionWhileASliceUsesIt(boolean onAnotherShard) {
    handler = onAnotherShard ? Request::retainFrame : Request::suspend;
    Client client = new Client().send(produce(-1, THREE_SLICES)).disconnect();

    for (Request slice : handled) {
      assertThat(slice.isAbandoned()).isTrue();
      assertThat(client.peer.framesInUse).isOne();
      (onAnotherShard ? (Runnable) slice::releaseFrame : (Runnable) slice::endSuspension).run();
      shard.runAll();
    }
    assertThat(client.peer.framesInUse).isZero();
  }

  @Test
  void theRequestThatHoldsTheMostResponsesIsRejectedNotTheLatest() {
    Client hoarder = new Client().send(describe());
    describeWith(latest(), 47 << 20);
    Request waiting = latest();

    Client other = new Client().send(describe());
    for (int slice = 0; slice < 3; slice++) {
      describeWith(latest(), 1 << 20);
    }

    assertThat(other.peer.sent).hasSize(1);
    assertThat(hoarder.peer.closed).isTrue();
    assertThat(waiting.isAbandoned()).isTrue();
    assertThat(hoarder.peer.framesInUse + other.peer.framesInUse).isZero();
  }

  @Test
  void aFollowersFetchDoesNotWaitForTheLargeRequestsOfClients() {
    var topic = new FetchRequestData.FetchTopic();
    for (int i = 0; i < THREE_SLICES; i++) {
      topic.partitions().add(new FetchRequestData.FetchPartition().setPartition(i));
    }
    shard.hold(LargeRequests.QUEUE);
    new Client().send(describe());

    new Client().send(frame(new FetchRequestData().setTopics(List.of(topic)), "broker-2-fetcher"));

    assertThat(handled).extracting(Request::api).containsExactly(ApiKeys.FETCH);
  }

  @Test
  void clientsThatDisconnectLeaveNoFramesToRead() {
    shard.hold(LargeRequests.QUEUE);
    new Client().send(describe());

    assertThat(new Client().send(describe()).disconnect().peer.framesInUse).isZero();
  }

  @Test
  void theUnreadFramesOfAcksZeroProducersAreBounded() {
    handler = Request::completeWithoutResponse;
    shard.hold(LargeRequests.QUEUE);
    ByteBuffer bytes = frame(produce(0, 1_000), "app");
    List<Client> gone =
        IntStream.range(0, 300)
            .mapToObj(i -> new Client().send(bytes.duplicate()).disconnect())
            .toList();

    assertThat(gone.stream().mapToInt(one -> one.peer.framesInUse).sum()).isEqualTo(257);
    shard.release();
    shard.runAll();
    assertThat(handled).hasSize(257);
    assertThat(gone).allMatch(one -> one.peer.framesInUse == 0);
  }

  /** Brokers of earlier releases forward a large request whole, and retry only on this error. */
  @Test
  void aStandbyControllerRejectsTheEnvelopeOfALargeRequest() {
    handler = request -> request.fail(new NotControllerException("standby"));
    var creation = new CreateTopicsRequestData();
    for (int i = 0; i < 600; i++) {
      creation.topics().add(new CreateTopicsRequestData.CreatableTopic().setName("t" + i));
    }
    var envelope =
        new EnvelopeRequestData()
            .setRequestData(frame(creation, "app"))
            .setClientHostAddress(new byte[] {127, 0, 0, 1})
            .setRequestPrincipal(ForwardedPrincipal.write(KafkaPrincipal.ANONYMOUS));

    Client broker = new Client().send(envelope);

    var response = (EnvelopeResponse) broker.response(0, ApiKeys.ENVELOPE);
    assertThat(response.error()).isEqualTo(Errors.NOT_CONTROLLER);
    assertThat(handled).hasSize(1);
  }
}
