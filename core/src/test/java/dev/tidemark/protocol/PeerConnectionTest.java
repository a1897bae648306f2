package dev.tidemark.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Connection;
import dev.tidemark.env.ContainedException;
import dev.tidemark.env.InboundFrame;
import dev.tidemark.env.OutboundFrame;
import dev.tidemark.protocol.PeerConnection.Failure;
import dev.tidemark.protocol.request.ReceivedRequest;
import dev.tidemark.virtual.ExceptionTrap;
import dev.tidemark.virtual.FakeShard;
import dev.tidemark.virtual.PortCall;
import dev.tidemark.virtual.Scheduler;
import dev.tidemark.virtual.SimNode;
import dev.tidemark.virtual.SimShard;
import dev.tidemark.virtual.Trace;
import dev.tidemark.virtual.VirtualDialer;
import dev.tidemark.virtual.VirtualNetwork;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.Test;

class PeerConnectionTest {
  private static final int PORT = 9093;
  private static final short VERSION = 3;

  private final Scheduler scheduler = new Scheduler(new Trace(null));
  private final VirtualNetwork network = new VirtualNetwork(scheduler, 1);
  private final SimNode near = new SimNode("near", network, 1, 0, 0);
  private final SimNode far = new SimNode("far", network, 1, 0, 0);
  private final SimShard shard = near.newShard("control");
  private final PeerConnection peer =
      new PeerConnection(new VirtualDialer(shard), shard.timers(), "node-1", "far", PORT);
  private final List<String> ends = new ArrayList<>();
  private final Server server = new Server();

  /** Responds to each request with its key, unless the test overrides that. */
  private static final class Server implements Connection.Listener {
    private final List<String> asked = new ArrayList<>();
    private int connections;
    private int answersToSkip;
    private boolean garbled;

    Connection.Listener accept(Connection unused) {
      connections++;
      return this;
    }

    @Override
    public void onFrame(Connection from, InboundFrame frame) {
      ReceivedRequest request = ReceivedRequest.parse(frame.buffer());
      frame.release();
      FindCoordinatorRequestData data = (FindCoordinatorRequestData) request.body().data();
      asked.add(data.key());
      if (answersToSkip > 0) {
        answersToSkip--;
        return;
      }
      if (garbled) {
        ByteBuffer bytes = ByteBuffer.allocate(9).putInt(5).putInt(0).put((byte) 7).flip();
        from.send(OutboundFrame.of(List.of(new OutboundFrame.Bytes(bytes))));
        return;
      }
      from.send(
          ResponseEncoder.encode(
              ApiKeys.FIND_COORDINATOR,
              VERSION,
              request.header().correlationId(),
              new FindCoordinatorResponseData().setHost(data.key())));
    }

    @Override
    public void onDrained(Connection connection) {}

    @Override
    public void onClosed(Connection connection) {}
  }

  private void listen() {
    network.listen(far.newShard("control"), PORT, "CONTROLLER", server::accept);
  }

  private void sendRequest(String key) {
    sendRequest(peer, key);
  }

  private void sendRequest(PeerConnection connection, String key) {
    shard.execute(() ->
        connection.send(
            ApiKeys.FIND_COORDINATOR,
            VERSION,
            new FindCoordinatorRequestData().setKey(key),
            1_000,
            new PeerConnection.ResponseHandler() {
              @Override
              public void onResponse(ApiMessage response) {
                ends.add(((FindCoordinatorResponseData) response).host());
              }

              @Override
              public void onFailed(Failure failure) {
                ends.add(key + " " + failure);
              }
            }));
  }

  @Test
  void responsesArriveInOrderOverOneConnection() {
    listen();
    for (int i = 0; i < 20; i++) {
      sendRequest("k" + i);
    }
    scheduler.runForMs(100);
    assertThat(ends).hasSize(20).isEqualTo(server.asked).startsWith("k0", "k1");
    assertThat(server.connections).isEqualTo(1);
    assertThat(peer.inFlight()).isZero();
  }

  @Test
  void aRefusedConnectionFailsAtOnceAndTheNextRequestReconnects() {
    sendRequest("a");
    scheduler.runForMs(100);
    assertThat(ends).containsExactly("a REFUSED");
    listen();
    sendRequest("b");
    scheduler.runForMs(100);
    assertThat(ends).endsWith("b");
  }

  @Test
  void aHostWithoutPowerIsUnreachable() {
    far.powerLoss();
    sendRequest("a");
    scheduler.runForMs(2_000);
    assertThat(ends).hasSize(1);
    assertThat(ends.get(0)).isIn("a UNREACHABLE", "a TIMED_OUT");
    listen();
    sendRequest("b");
    scheduler.runForMs(100);
    assertThat(ends).endsWith("b");
  }

  @Test
  void aTimeoutClosesTheConnectionAndFailsAllLaterRequests() {
    listen();
    server.answersToSkip = 1;
    sendRequest("a");
    scheduler.runForMs(500);
    sendRequest("b");
    scheduler.runForMs(300);
    assertThat(ends).as("answers come in order, and b's is no answer to a").hasSizeLessThan(3);
    scheduler.runForMs(2_000);
    assertThat(ends).allMatch(end -> end.startsWith("a ") || end.startsWith("b "));
    assertThat(ends).hasSize(2);
    sendRequest("c");
    scheduler.runForMs(100);
    assertThat(ends).endsWith("c");
    assertThat(server.connections).isEqualTo(2);
  }

  @Test
  void aBrokenLinkTimesOutAndLateResponsesAreIgnored() {
    listen();
    sendRequest("a");
    scheduler.runForMs(100);
    network.cut("near", "far");
    sendRequest("b");
    scheduler.runForMs(2_000);
    assertThat(ends).containsExactly("a", "b TIMED_OUT");
    network.heal();
    scheduler.runForMs(100);
    sendRequest("c");
    scheduler.runForMs(100);
    assertThat(ends).containsExactly("a", "b TIMED_OUT", "c");
  }

  @Test
  void requestsInFlightFailWhenThePeerDies() {
    listen();
    server.answersToSkip = 2;
    sendRequest("a");
    sendRequest("b");
    scheduler.runForMs(100);
    far.kill();
    scheduler.runForMs(100);
    assertThat(ends).containsExactly("a DISCONNECTED", "b DISCONNECTED");
  }

  @Test
  void aMalformedResponseClosesTheConnection() {
    listen();
    server.garbled = true;
    sendRequest("a");
    scheduler.runForMs(100);
    assertThat(ends).containsExactly("a UNREADABLE");
    server.garbled = false;
    sendRequest("b");
    scheduler.runForMs(100);
    assertThat(ends).endsWith("b");
  }

  @Test
  void noCallbackRunsAfterAClose() {
    listen();
    sendRequest("a");
    shard.execute(peer::close);
    scheduler.runForMs(5_000);
    assertThat(ends).isEmpty();
    assertThat(network.openEnds()).isZero();
  }

  @Test
  void aRequestThatCannotBeEncodedFailsAndLaterOnesAreServed() {
    listen();
    List<RuntimeException> reported = new ArrayList<>();
    FakeShard timers = new FakeShard();
    PeerConnection connection =
        new PeerConnection(new VirtualDialer(shard), timers.timers(), "node-1", "far", PORT);
    sendRequest(connection, "x".repeat(40_000));
    scheduler.runForMs(10);
    try {
      timers.advance(1);
    } catch (ContainedException e) {
      reported.add(e);
    }
    sendRequest(connection, "next");
    scheduler.runForMs(100);

    assertThat(ends).map(end -> end.replaceAll("^x+", "")).containsExactly(" UNREADABLE", "next");
    assertThat(reported).hasSize(1);
  }

  @Test
  void aRequestWhoseTimeoutWasNotScheduledDoesNotFailTheNext() {
    listen();
    sendRequest("a");
    scheduler.runForMs(100);
    near.setTrap(ExceptionTrap.within("PeerConnection", PortCall.TIMER), (where, failure) -> {});

    sendRequest("b");
    sendRequest("c");
    scheduler.runForMs(100);

    assertThat(ends).containsExactly("a", "c");
  }
}
