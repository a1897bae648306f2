package dev.tidemark.membership;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.controller.ControllerCalls;
import dev.tidemark.env.Dialer;
import dev.tidemark.network.FakeConnection;
import dev.tidemark.protocol.PeerConnection;
import dev.tidemark.quorum.QuorumAddress;
import dev.tidemark.virtual.FakeShard;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A lost connection revokes the lease, so an election must not close the connection needlessly. */
class RoutedChannelTest implements PeerConnection.ResponseHandler {
  private final FakeShard shard = new FakeShard();
  private final KnownController known = new KnownController();
  private final FakeConnection connection = new FakeConnection();
  private final List<String> events = new ArrayList<>();

  private void elected(int id, int epoch) {
    known.set(new ActiveController(id, epoch, false, new QuorumAddress("n" + id, 9093)));
  }

  @BeforeEach
  void sendHeartbeatAndStartElection() {
    Dialer dialer = (host, port, timeoutMs, attempt) -> attempt.onConnected(connection);
    ControllerCalls noController = new ControllerCalls(null, shard, shard);
    RoutedChannel channel = new RoutedChannel(known, noController, dialer, shard, "broker");
    channel.whenLost(() -> events.add("lost"));
    elected(1, 1);
    channel.send(ApiKeys.BROKER_HEARTBEAT, new BrokerHeartbeatRequestData(), 1_500, this);
    known.set(ActiveController.NONE);
  }

  @Test
  void theConnectionStaysIfTheSameControllerIsElectedAgain() {
    elected(1, 2);
    assertThat(events).isEmpty();
    assertThat(connection.closed).isFalse();
  }

  @Test
  void theConnectionIsClosedOnceAnotherControllerIsElected() {
    assertThat(connection.closed).isFalse();
    elected(2, 2);
    assertThat(events).containsExactly("DISCONNECTED", "lost");
    assertThat(connection.closed).isTrue();
  }

  @Override
  public void onResponse(ApiMessage response) {
    events.add("response");
  }

  @Override
  public void onFailed(PeerConnection.Failure failure) {
    events.add(failure.name());
  }
}
