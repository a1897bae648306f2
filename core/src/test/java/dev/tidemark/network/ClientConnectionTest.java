package dev.tidemark.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.env.Clock;
import dev.tidemark.metrics.RequestMetrics;
import dev.tidemark.virtual.FakeShard;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.DescribeUserScramCredentialsRequest;
import org.apache.kafka.common.requests.ListGroupsRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.ProduceRequest;
import org.junit.jupiter.api.Test;

class ClientConnectionTest {
  private final Deque<Request> produces = new ArrayDeque<>();
  private final Deque<Request> metadatas = new ArrayDeque<>();
  private final HandlerRegistry handlers =
      new HandlerRegistry(null)
          .add(ApiKeys.PRODUCE, AccessRule.OPEN, this::onProduce)
          .add(ApiKeys.METADATA, AccessRule.OPEN, metadatas::add)
          .add(
              ApiKeys.API_VERSIONS,
              AccessRule.OPEN,
              request -> request.respond(new ApiVersionsResponseData()));
  private boolean slow;
  private boolean throwsOnce;
  private final FakeShard shard = new FakeShard();
  private final ClientErrorLogLimiter mistakes =
      new ClientErrorLogLimiter(shard.clock(), shard.timers());
  private final FakeConnection peer = new FakeConnection();
  private final ClientConnection connection =
      new ClientConnection(
          peer, shard, handlers, new RequestMetrics(shard.clock()), mistakes, null, null);

  private void onProduce(Request request) {
    if (throwsOnce) {
      throwsOnce = false;
      throw new IllegalStateException("a bug");
    }
    produces.add(request);
    if (slow) {
      request.suspend();
    }
  }

  private void receive(AbstractRequest request, int correlationId) {
    connection.onFrame(peer, peer.frame(request, correlationId));
  }

  private static AbstractRequest produce() {
    return new ProduceRequest(
        new ProduceRequestData().setAcks((short) -1), ApiKeys.PRODUCE.latestVersion());
  }

  private static AbstractRequest metadata() {
    return new MetadataRequest(new MetadataRequestData(), ApiKeys.METADATA.latestVersion());
  }

  private static AbstractRequest apiVersions() {
    return new ApiVersionsRequest(
        new ApiVersionsRequestData().setClientSoftwareName("test").setClientSoftwareVersion("1"),
        ApiKeys.API_VERSIONS.latestVersion());
  }

  @Test
  void produceRequestsStartAtOnceAndGetTheirResponsesInOrder() {
    receive(produce(), 1);
    receive(produce(), 2);
    receive(produce(), 3);
    assertThat(produces).hasSize(3);

    Request first = produces.remove();
    produces.remove().respond(new ProduceResponseData());
    assertThat(peer.respondedIds()).isEmpty();
    first.respond(new ProduceResponseData());
    assertThat(peer.respondedIds()).containsExactly(1, 2);
    produces.remove().respond(new ProduceResponseData());
    assertThat(peer.respondedIds()).containsExactly(1, 2, 3);
    assertThat(peer.framesInUse).isZero();
  }

  @Test
  void requestsMayCompleteWhileTheBrokerClosesTheirConnection() {
    receive(produce(), 1);
    receive(produce(), 2);
    produces.forEach(one -> one.whenAbandoned(() -> one.respond(new ProduceResponseData())));

    connection.closeFor("a test");

    assertThat(produces).allMatch(Request::isAbandoned);
    assertThat(peer.respondedIds()).isEmpty();
    assertThat(peer.framesInUse).isZero();
  }

  @Test
  void noProduceRequestOvertakesOneThatABugHasFailed() {
    receive(produce(), 1);
    throwsOnce = true;
    receive(produce(), 2);
    receive(produce(), 3);
    assertThat(produces).hasSize(1);
    assertThat(peer.closed).isFalse();

    produces.remove().respond(new ProduceResponseData());
    shard.runAll();

    assertThat(produces).isEmpty();
    assertThat(peer.respondedIds()).containsExactly(1, 2);
    assertThat(peer.closed).isTrue();
    assertThat(peer.framesInUse).isZero();
  }

  @Test
  void otherRequestsWaitForThePreviousResponse() {
    receive(produce(), 1);
    receive(metadata(), 2);
    receive(produce(), 3);
    assertThat(metadatas).isEmpty();

    produces.remove().respond(new ProduceResponseData());
    shard.runAll();
    assertThat(metadatas).hasSize(1);
    assertThat(produces).isEmpty();
    metadatas.remove().respond(new MetadataResponseData());
    shard.runAll();
    assertThat(produces).hasSize(1);
    produces.remove().respond(new ProduceResponseData());
    assertThat(peer.respondedIds()).containsExactly(1, 2, 3);
  }

  @Test
  void readingPausesWhileAPeerHasTooManyQueuedFrames() {
    receive(metadata(), 0);
    for (int i = 1; i <= 8; i++) {
      receive(apiVersions(), i);
    }
    assertThat(peer.paused).isTrue();
    metadatas.remove().respond(new MetadataResponseData());
    shard.runAll();
    assertThat(peer.paused).isFalse();
    assertThat(peer.respondedIds()).isEqualTo(List.of(0, 1, 2, 3, 4, 5, 6, 7, 8));
    assertThat(peer.framesInUse).isZero();
  }

  @Test
  void aResponseAfterTheConnectionClosesIsDropped() {
    receive(produce(), 1);
    receive(metadata(), 2);
    connection.onClosed(peer);
    produces.remove().respond(new ProduceResponseData());
    shard.runAll();
    assertThat(peer.sent).isEmpty();
    assertThat(metadatas).isEmpty();
    assertThat(peer.framesInUse).isZero();
  }

  @Test
  void aWaitingRequestIsNotifiedWhenItsClientDisconnects() {
    receive(metadata(), 1);
    boolean[] abandoned = {false};
    metadatas.remove().whenAbandoned(() -> abandoned[0] = true);
    connection.onClosed(peer);
    assertThat(abandoned[0]).isTrue();
  }

  @Test
  void aSuspendedProduceKeepsItsFrameAndBlocksLaterRequests() {
    slow = true;
    receive(produce(), 1);
    slow = false;
    receive(produce(), 2);
    assertThat(produces).hasSize(1);
    assertThat(peer.framesInUse).isEqualTo(2);

    produces.getFirst().endSuspension();
    assertThat(produces).hasSize(2);
    assertThat(peer.framesInUse).isZero();
    produces.remove().respond(new ProduceResponseData());
    produces.remove().respond(new ProduceResponseData());
    assertThat(peer.respondedIds()).containsExactly(1, 2);
  }

  @Test
  void aSuspendedProduceKeepsItsFrameEvenIfTheClientDisconnects() {
    slow = true;
    receive(produce(), 1);
    connection.onClosed(peer);
    assertThat(produces.getFirst().isAbandoned()).isTrue();
    assertThat(peer.framesInUse).isEqualTo(1);
    produces.remove().endSuspension();
    assertThat(peer.framesInUse).isZero();
  }

  @Test
  void aFailedContinuationFailsItsRequestAndLaterRequestsProceed() {
    receive(metadata(), 1);
    receive(metadata(), 2);
    Request failing = metadatas.remove();
    failing.runContinuation(() -> {
      throw new IllegalStateException("for this test");
    });
    shard.runAll();
    assertThat(peer.respondedIds()).containsExactly(1);
    assertThat(metadatas).hasSize(1);
    assertThat(peer.framesInUse).isZero();
  }

  @Test
  void aMalformedFrameClosesTheConnection() {
    connection.onFrame(peer, peer.frame(ByteBuffer.wrap(new byte[] {0x7f, 0x7f, 0, 0, 1, 2, 3})));
    assertThat(peer.closed).isTrue();
    assertThat(peer.framesInUse).isZero();
  }

  @Test
  void aTruncatedBodyClosesTheConnection() {
    ByteBuffer whole = peer.frame(metadata(), 1).buffer();
    peer.framesInUse = 0;
    connection.onFrame(peer, peer.frame(whole.slice(0, whole.limit() - 2)));
    assertThat(peer.closed).isTrue();
    assertThat(peer.framesInUse).isZero();
  }

  @Test
  void anApiWithoutAHandlerGetsItsErrorResponse() {
    receive(
        new ListGroupsRequest(new ListGroupsRequestData(), ApiKeys.LIST_GROUPS.latestVersion()), 5);
    assertThat(peer.respondedIds()).containsExactly(5);
    assertThat(peer.closed).isFalse();
  }

  /** Kafka builds this API's error response by iterating over a list that a client may omit. */
  @Test
  void aRequestWhoseErrorResponseCannotBeBuiltClosesItsConnection() {
    receive(
        new DescribeUserScramCredentialsRequest.Builder(
                new DescribeUserScramCredentialsRequestData().setUsers(null))
            .build(),
        5);
    assertThat(peer.respondedIds()).isEmpty();
    assertThat(peer.closed).isTrue();
    assertThat(peer.framesInUse).isZero();
  }

  @Test
  void aHandlerExceptionBecomesAnErrorResponse() {
    HandlerRegistry failing =
        new HandlerRegistry(null)
            .add(
                ApiKeys.METADATA,
                AccessRule.OPEN,
                request -> {
                  throw new IllegalStateException("broken on purpose");
                });
    ClientConnection broken =
        new ClientConnection(
            peer, shard, failing, new RequestMetrics(shard.clock()), mistakes, null, null);
    broken.onFrame(peer, peer.frame(metadata(), 9));
    assertThat(peer.respondedIds()).containsExactly(9);
    assertThat(peer.closed).isFalse();
  }

  @Test
  void apiVersionsOfAnUnknownVersionGetsAVersionZeroResponse() {
    ByteBuffer frame = peer.frame(apiVersions(), 7).buffer();
    peer.framesInUse = 0;
    frame.putShort(2, (short) 99);
    connection.onFrame(peer, peer.frame(frame));
    assertThat(peer.respondedIds()).containsExactly(7);
  }

  @Test
  void anExceptionBeforeTheRequestIsParsedReleasesItsFrame() {
    boolean[] isBroken = {false};
    Clock clock =
        new Clock() {
          @Override
          public long wallMs() {
            return 0;
          }

          @Override
          public long monotonicNs() {
            if (isBroken[0]) {
              throw new IllegalStateException("for this test");
            }
            return 0;
          }
        };
    ClientConnection failing =
        new ClientConnection(
            peer, shard, handlers, new RequestMetrics(clock), mistakes, null, null);
    isBroken[0] = true;

    failing.onFrame(peer, peer.frame(metadata(), 1));

    assertThat(peer.framesInUse).isZero();
    assertThat(peer.closed).isTrue();
  }

  @Test
  void anExceptionWhileSendingClosesTheConnectionAndReleasesItsRequests() {
    receive(metadata(), 1);
    receive(metadata(), 2);
    peer.failsNextSend = true;

    assertThatThrownBy(() -> metadatas.remove().respond(new MetadataResponseData()))
        .hasMessage("a bug");

    assertThat(peer.closed).isTrue();
    assertThat(peer.framesInUse).isZero();
  }
}
