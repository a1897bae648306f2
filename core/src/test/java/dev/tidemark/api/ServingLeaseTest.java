package dev.tidemark.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.acl.Authorization;
import dev.tidemark.env.Shard;
import dev.tidemark.env.Timers;
import dev.tidemark.membership.GrantedLease;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.metrics.RequestMetrics;
import dev.tidemark.network.AccessRule;
import dev.tidemark.network.ClientConnection;
import dev.tidemark.network.ClientErrorLogLimiter;
import dev.tidemark.network.FakeConnection;
import dev.tidemark.network.HandlerRegistry;
import dev.tidemark.network.Request;
import dev.tidemark.partition.Partitions;
import dev.tidemark.partition.request.PartitionRouter;
import dev.tidemark.partition.request.ShardPartitions;
import dev.tidemark.shard.ShardCalls;
import dev.tidemark.virtual.FakeShard;
import dev.tidemark.virtual.FrameBytes;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DeleteGroupsRequest;
import org.apache.kafka.common.requests.DeleteRecordsRequest;
import org.apache.kafka.common.requests.HeartbeatRequest;
import org.apache.kafka.common.requests.ListGroupsRequest;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.OffsetCommitRequest;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.image.MetadataImage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests and responses when the leader's lease expires. */
class ServingLeaseTest {
  private static final long SESSION_MS = 9_000;
  private static final long MARGIN_MS = 1_000;

  private final FakeShard shard = new FakeShard();
  private final GrantedLease granted = new GrantedLease(shard.clock(), SESSION_MS);
  private final CoordinatorProofs coordinators =
      new CoordinatorProofs(
          new PartitionRouter(
              new ShardCalls<>(
                  List.of(shard),
                  0,
                  i ->
                      new ShardPartitions(
                          shard, new Partitions(new MetadataView()), null, null, null))),
          new MetadataView(),
          shard.clock());
  private final ServingLease lease =
      new ServingLease(
          granted.lease(), 1, new ShardCalls<>(List.of(shard), 0, i -> shard), coordinators);
  private final Deque<Request> handled = new ArrayDeque<>();
  private final HandlerRegistry registry =
      new HandlerRegistry(
          new Authorization(
              Map.of("node.id", "1"), () -> MetadataImage.EMPTY, () -> true, shard.clock()));
  private final FakeConnection peer = new FakeConnection();
  private final ClientConnection connection =
      new ClientConnection(
          peer,
          shard,
          registry,
          new RequestMetrics(shard.clock()),
          new ClientErrorLogLimiter(shard.clock(), shard.timers()),
          null,
          null);

  ServingLeaseTest() {
    new LeasedRegistry(registry, lease)
        .leaderRead(ApiKeys.LIST_OFFSETS, AccessRule.OPEN, handled::add)
        .coordinatorRead(ApiKeys.HEARTBEAT, AccessRule.OPEN, handled::add)
        .coordinatorRead(ApiKeys.LIST_GROUPS, AccessRule.OPEN, handled::add)
        .coordinatorWrite(ApiKeys.OFFSET_COMMIT, AccessRule.OPEN, handled::add);
  }

  private void receive(AbstractRequest request, int correlationId) {
    connection.onFrame(peer, peer.frame(request, correlationId));
  }

  private static AbstractRequest listOffsets() {
    return ListOffsetsRequest.Builder.forConsumer(false, IsolationLevel.READ_UNCOMMITTED).build();
  }

  private static AbstractRequest heartbeat() {
    return new HeartbeatRequest.Builder(new HeartbeatRequestData().setGroupId("g")).build();
  }

  private static AbstractRequest offsetCommit() {
    return OffsetCommitRequest.Builder.forTopicNames(new OffsetCommitRequestData().setGroupId("g"))
        .build();
  }

  @Test
  void aRequestThatFindsTheLeaseExpiredIsHandledAfterTheRenewal() {
    receive(listOffsets(), 1);
    shard.advance(MARGIN_MS - 1);
    assertThat(handled).isEmpty();

    granted.renew();
    assertThat(handled).hasSize(1);
    assertThat(lease.waiting()).isZero();
    assertThat(peer.framesInUse).isZero();
    handled.remove().respond(new ListOffsetsResponseData());
    assertThat(peer.respondedIds()).containsExactly(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRequestIsAuthorizedAfterItsWait(boolean isRenewed) {
    var isAllowed = new AtomicBoolean(true);
    AccessRule rule =
        (request, caller) -> {
          if (!isAllowed.get()) {
            request.fail(Errors.TOPIC_AUTHORIZATION_FAILED.exception());
          }
          return isAllowed.get();
        };
    new LeasedRegistry(registry, lease).leaderWrite(ApiKeys.DELETE_RECORDS, rule, handled::add);

    receive(new DeleteRecordsRequest.Builder(new DeleteRecordsRequestData()).build(), 1);
    isAllowed.set(false);
    if (isRenewed) {
      granted.renew();
    }
    shard.advance(MARGIN_MS);

    assertThat(handled).isEmpty();
    assertThat(peer.respondedIds()).containsExactly(1);
    assertThat(peer.framesInUse).isZero();
  }

  @Test
  void aProduceRequestDoesNotOvertakeOneThatThrowsAfterItsWait() {
    AccessRule failsFirst =
        (request, caller) -> {
          if (request.header().correlationId() == 1) {
            throw new IllegalStateException("a bug");
          }
          return true;
        };
    new LeasedRegistry(registry, lease).produce(failsFirst, handled::add);
    var produce = new ProduceRequest(new ProduceRequestData().setAcks((short) -1), (short) 12);

    receive(produce, 1);
    receive(produce, 2);
    granted.renew();

    assertThat(handled).isEmpty();
    assertThat(peer.respondedIds()).containsExactly(1);
    assertThat(peer.framesInUse).isZero();
  }

  @Test
  void aRequestWaitsForALeaseThatExpiredWhileItsCoordinatorStarted() {
    Deque<Runnable> awaitingStart = new ArrayDeque<>();
    new LeasedRegistry(registry, lease)
        .after(awaitingStart::add)
        .coordinatorWrite(ApiKeys.DELETE_GROUPS, AccessRule.OPEN, handled::add);
    granted.renew();
    receive(new DeleteGroupsRequest.Builder(new DeleteGroupsRequestData()).build(), 1);

    granted.lose();
    awaitingStart.remove().run();
    assertThat(handled).isEmpty();

    granted.renew();
    assertThat(handled).hasSize(1);
  }

  @Test
  void aRequestWhoseTimeoutWasNotScheduledIsNotHandledAfterItsFailure() {
    Timers broken =
        (delayMs, task) -> {
          throw new IllegalStateException("a bug");
        };
    InvocationHandler withBrokenTimers =
        (proxy, method, args) ->
            method.getName().equals("timers") ? broken : method.invoke(shard, args);
    Shard faulty =
        (Shard)
            Proxy.newProxyInstance(
                Shard.class.getClassLoader(), new Class<?>[] {Shard.class}, withBrokenTimers);
    var calls = new ShardCalls<>(List.of(faulty), 0, i -> faulty);
    new LeasedRegistry(registry, new ServingLease(granted.lease(), 1, calls, coordinators))
        .coordinatorWrite(ApiKeys.DELETE_GROUPS, AccessRule.OPEN, handled::add);

    receive(new DeleteGroupsRequest.Builder(new DeleteGroupsRequestData()).build(), 1);
    assertThat(peer.respondedIds()).containsExactly(1);
    granted.renew();

    assertThat(handled).isEmpty();
  }

  @Test
  void withoutARenewalARequestReachesItsHandlerAfterTheMargin() {
    receive(listOffsets(), 1);
    shard.advance(MARGIN_MS);
    assertThat(handled).hasSize(1);
    assertThat(peer.framesInUse).isZero();
    handled.remove().respond(new ListOffsetsResponseData());
    assertThat(peer.respondedIds()).as("a refusal leaves without a lease").containsExactly(1);
  }

  @Test
  void afterARevocationARequestWaitsForAnElectionEvenWithAShortSession() {
    granted.renew(3_000);
    granted.lose();
    receive(listOffsets(), 1);
    shard.advance(999);
    assertThat(handled).isEmpty();
    shard.advance(1);
    assertThat(handled).hasSize(1);
  }

  @Test
  void duringAControllerElectionARequestWaitsForThreeSeconds() {
    granted.renew(3_000);
    granted.lose();
    receive(listOffsets(), 1);
    shard.advance(900);
    granted.startElection();
    shard.advance(2_099);
    assertThat(handled).isEmpty();
    shard.advance(1);
    assertThat(handled).hasSize(1);
  }

  @Test
  void afterAShortSessionHasExpiredARequestWaitsOnlyForTheMargin() {
    granted.renew(3_000);
    shard.advance(2_900);
    receive(listOffsets(), 1);
    shard.advance(3_000 / 9);
    assertThat(handled).hasSize(1);
  }

  @Test
  void withoutARenewalAGroupMemberHasToFindTheCoordinatorAgain() {
    receive(heartbeat(), 1);
    shard.advance(MARGIN_MS);
    assertThat(handled).isEmpty();
    assertThat(peer.respondedIds()).containsExactly(1);
    assertThat(peer.closed).isFalse();
  }

  @Test
  void requestsBehindAWaitingRequestWaitToo() {
    receive(listOffsets(), 1);
    receive(offsetCommit(), 2);
    granted.renew();
    assertThat(handled).hasSize(1);
    handled.remove().respond(new ListOffsetsResponseData());
    shard.runAll();
    assertThat(handled).hasSize(1);
    handled.remove().respond(new OffsetCommitResponseData());
    assertThat(peer.respondedIds()).containsExactly(1, 2);
  }

  @Test
  void aResponseFromLocalStateIsNotSentAfterTheLeaseExpires() {
    granted.renew();
    receive(heartbeat(), 1);
    shard.advance(SESSION_MS - MARGIN_MS); // the process was paused
    handled.remove().respond(new HeartbeatResponseData());
    assertThat(peer.respondedIds()).isEmpty();
    assertThat(peer.closed).isTrue();
  }

  @Test
  void aResponseToACommittedWriteIsSentWithoutALease() {
    granted.renew();
    receive(offsetCommit(), 1);
    granted.lose();
    handled.remove().respond(new OffsetCommitResponseData());
    assertThat(peer.respondedIds()).containsExactly(1);
    assertThat(peer.closed).isFalse();
  }

  @Test
  void aRequestOfADisconnectedClientStopsWaiting() {
    receive(listOffsets(), 1);
    connection.onClosed(peer);
    granted.renew();
    assertThat(handled).isEmpty();
    assertThat(lease.waiting()).isZero();
    assertThat(peer.framesInUse).isZero();
  }

  @Test
  void withoutARenewalListGroupsGetsAnErrorThatClientsRetry() {
    AbstractRequest request = new ListGroupsRequest.Builder(new ListGroupsRequestData()).build();
    receive(request, 1);
    shard.advance(MARGIN_MS);

    assertThat(peer.sent).hasSize(1);
    AbstractResponse response =
        AbstractResponse.parseResponse(
            FrameBytes.take(peer.sent.get(0)).position(Integer.BYTES),
            new RequestHeader(ApiKeys.LIST_GROUPS, request.version(), "test", 1));
    assertThat(response.errorCounts()).containsOnlyKeys(Errors.COORDINATOR_NOT_AVAILABLE);
  }
}
