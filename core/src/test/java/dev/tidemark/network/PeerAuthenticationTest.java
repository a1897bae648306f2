package dev.tidemark.network;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Connection;
import dev.tidemark.env.InboundFrame;
import dev.tidemark.metrics.RequestMetrics;
import dev.tidemark.protocol.PeerConnection;
import dev.tidemark.protocol.SaslDialer;
import dev.tidemark.virtual.Scheduler;
import dev.tidemark.virtual.SimNode;
import dev.tidemark.virtual.SimShard;
import dev.tidemark.virtual.Trace;
import dev.tidemark.virtual.VirtualDialer;
import dev.tidemark.virtual.VirtualNetwork;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** One node's connection to another node's SASL listener, in virtual time. */
class PeerAuthenticationTest {
  private static final int PORT = 9093;
  private static final long RESPONSE_DELAY_MS = 80;

  private final Scheduler scheduler = new Scheduler(new Trace(null));
  private final VirtualNetwork network = new VirtualNetwork(scheduler, 1);
  private final SimShard near = new SimNode("near", network, 1, 0, 0).newShard("data");
  private final SimShard far = new SimNode("far", network, 1, 0, 0).newShard("data");
  private final Passwords passwords = new Passwords();
  private final List<String> outcomes = new ArrayList<>();
  private int connections;
  private final ApiVersionsResponseData versions = new ApiVersionsResponseData();

  private PeerConnection connect(String protocol, String password) {
    HandlerRegistry handlers =
        new HandlerRegistry(null)
            .add(ApiKeys.FIND_COORDINATOR, AccessRule.OPEN, this::echoLater)
            .add(ApiKeys.API_VERSIONS, AccessRule.OPEN, request -> request.respond(versions))
            .add(ApiKeys.SASL_HANDSHAKE, AccessRule.OPEN, new NoSaslHandler())
            .add(ApiKeys.SASL_AUTHENTICATE, AccessRule.OPEN, new NoSaslHandler());
    SaslListener sasl =
        protocol.equals("PLAINTEXT")
            ? null
            : new SaslListener(
                passwords, new SaslListener.Limits(1000, 10_000, 10, 100), far.background());
    var log = new ClientErrorLogLimiter(far.clock(), far.timers());
    var metrics = new RequestMetrics(far.clock());
    network.listen(
        far,
        PORT,
        "NODES",
        protocol,
        connection -> {
          connections++;
          return closingAtNewerVersions(
              new ClientConnection(connection, far, handlers, metrics, log, sasl, null));
        });
    var login = Passwords.login("node", password);
    var dialer = new SaslDialer(new VirtualDialer(near), login, near.background(), near.clock());
    return new PeerConnection(dialer, near.timers(), "node-1", "far", PORT);
  }

  private Connection.Listener closingAtNewerVersions(Connection.Listener peer) {
    return new Connection.Listener() {
      @Override
      public void onFrame(Connection connection, InboundFrame frame) {
        var header = frame.buffer().duplicate();
        var offered = versions.apiKeys().find(header.getShort());
        if (offered != null && header.getShort() > offered.maxVersion()) {
          frame.release();
          connection.close();
        } else {
          peer.onFrame(connection, frame);
        }
      }

      @Override
      public void onDrained(Connection connection) {
        peer.onDrained(connection);
      }

      @Override
      public void onClosed(Connection connection) {
        peer.onClosed(connection);
      }
    };
  }

  private void echoLater(Request request) {
    String key = request.data(FindCoordinatorRequestData.class).key();
    var response = new FindCoordinatorResponseData().setHost(request.client().principal() + key);
    var _ = far.timers().schedule(RESPONSE_DELAY_MS, () -> request.respond(response));
  }

  private void send(PeerConnection peer, int number) {
    near.execute(() ->
        peer.send(
            ApiKeys.FIND_COORDINATOR,
            (short) 3,
            new FindCoordinatorRequestData().setKey(" " + number),
            5_000,
            new PeerConnection.ResponseHandler() {
              @Override
              public void onResponse(ApiMessage response) {
                outcomes.add(((FindCoordinatorResponseData) response).host());
              }

              @Override
              public void onFailed(PeerConnection.Failure failure) {
                outcomes.add(failure.name());
              }
            }));
  }

  @Test
  void reauthenticationFitsBetweenPipelinedRequestsOnOneConnection() {
    passwords.maxSessionMs = 3_000;
    PeerConnection peer = connect("SASL_PLAINTEXT", "node-secret");

    for (int i = 0; i < 300; i++) {
      send(peer, i);
      scheduler.runForMs(i % 3 == 2 ? 250 : 30);
    }
    scheduler.runForMs(10_000);
    send(peer, 300); // after the session has expired
    scheduler.runForMs(1_000);

    assertThat(outcomes)
        .isEqualTo(IntStream.rangeClosed(0, 300).mapToObj(i -> "User:node " + i).toList());
    assertThat(connections).isEqualTo(1);
    assertThat(passwords.checks).isBetween(11, 15);
  }

  @Test
  void aWrongPasswordFailsTheWaitingRequestsAndTheNextTriesAgain() {
    PeerConnection peer = connect("SASL_PLAINTEXT", "guess");
    send(peer, 0);
    send(peer, 1);
    scheduler.runForMs(1_000);
    send(peer, 2);
    scheduler.runForMs(1_000);

    assertThat(outcomes).containsExactly("DISCONNECTED", "DISCONNECTED", "DISCONNECTED");
    assertThat(connections).isEqualTo(2);
  }

  @Test
  void aListenerWithoutSaslGetsNoRequest() {
    send(connect("PLAINTEXT", "node-secret"), 0);
    scheduler.runForMs(1_000);

    assertThat(outcomes).containsExactly("DISCONNECTED");
  }

  @ParameterizedTest
  @ValueSource(shorts = {0, 1, 2, 9})
  void theVersionOfSaslAuthenticateIsNegotiated(short highest) {
    versions
        .apiKeys()
        .add(
            new ApiVersionsResponseData.ApiVersion()
                .setApiKey(ApiKeys.SASL_AUTHENTICATE.id)
                .setMaxVersion(highest));
    PeerConnection peer = connect("SASL_PLAINTEXT", "node-secret");
    peer.negotiateSaslVersions();

    send(peer, 0);
    scheduler.runForMs(1_000);

    assertThat(outcomes).containsExactly("User:node 0");
  }

  @Test
  void aPeerWithoutSaslAuthenticateIsNotTakenForAWrongPassword() {
    PeerConnection peer = connect("SASL_PLAINTEXT", "node-secret");
    peer.negotiateSaslVersions();

    send(peer, 0);
    scheduler.runForMs(1_000);

    assertThat(peer.lacksSaslVersions()).isTrue();
    assertThat(peer.wasRejected()).isFalse();
  }
}
