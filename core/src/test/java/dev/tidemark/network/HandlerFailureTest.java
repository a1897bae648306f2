package dev.tidemark.network;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.metrics.RequestMetrics;
import dev.tidemark.virtual.FakeShard;
import dev.tidemark.virtual.FrameBytes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.HeartbeatRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Whatever a handler throws, and wherever it runs, only its own request fails. */
class HandlerFailureTest {
  private static final short VERSION = 4;

  private final FakeShard shard = new FakeShard();
  private final FakeShard other = new FakeShard();
  private final FakeConnection peer = new FakeConnection();
  private final List<Request> failed = new ArrayList<>();
  private int cancelled;

  private void handle(Request request, boolean later, boolean overflows) {
    if (request.header().correlationId() == 3) {
      request.respond(new HeartbeatResponseData());
      return;
    }
    failed.add(request);
    request.suspend();
    request.whenAbandoned(() -> cancelled++);
    Runnable failing =
        () -> {
          if (overflows) {
            throw new StackOverflowError();
          }
          throw new IllegalStateException("a bug");
        };
    if (later) {
      other.execute(() -> request.runContinuation(failing));
    } else {
      failing.run();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "false,false,false", "false,false,true", "false,true,false", "false,true,true",
    "true,false,false", "true,false,true", "true,true,false", "true,true,true"
  })
  void theRequestFailsItsFrameIsReleasedAndTheQueueContinues(
      boolean onOtherShard, boolean later, boolean overflows) {
    HandlerRegistry primary =
        new HandlerRegistry(null)
            .add(ApiKeys.HEARTBEAT, AccessRule.OPEN, request -> handle(request, later, overflows));
    HandlerRegistry beside = new HandlerRegistry(null);
    beside.handOffOthers(primary, shard, other);
    ClientConnection connection =
        new ClientConnection(
            peer,
            shard,
            onOtherShard ? beside : primary,
            new RequestMetrics(shard.clock()),
            new ClientErrorLogLimiter(shard.clock(), shard.timers()),
            null,
            null);

    for (int id = 1; id <= 3; id++) {
      var request = new HeartbeatRequest.Builder(new HeartbeatRequestData()).build(VERSION);
      connection.onFrame(peer, peer.frame(request, id));
    }
    runAll();
    failed.forEach(request -> request.respond(new HeartbeatResponseData())); // too late
    runAll();

    assertThat(peer.respondedIds()).containsExactly(1, 2, 3);
    assertThat(IntStream.range(0, 3).mapToObj(this::error))
        .containsExactly(Errors.UNKNOWN_SERVER_ERROR, Errors.UNKNOWN_SERVER_ERROR, Errors.NONE);
    assertThat(cancelled).isEqualTo(2);
    assertThat(peer.framesInUse).isZero();
    assertThat(peer.closed).isFalse();
  }

  private void runAll() {
    while (shard.runNext() || other.runNext()) {
      // until both are idle
    }
  }

  private Errors error(int index) {
    RequestHeader header = new RequestHeader(ApiKeys.HEARTBEAT, VERSION, "test", index + 1);
    ByteBuffer bytes = FrameBytes.take(peer.sent.get(index)).position(Integer.BYTES);
    return AbstractResponse.parseResponse(bytes, header).errorCounts().keySet().iterator().next();
  }
}
