package dev.tidemark.network;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.env.OutboundFrame;
import dev.tidemark.metrics.RequestMetrics;
import dev.tidemark.virtual.FakeShard;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.SaslAuthenticateRequest;
import org.apache.kafka.common.requests.SaslHandshakeRequest;
import org.junit.jupiter.api.Test;

class SaslSessionTest {
  private static final long TIMEOUT_MS = 10_000;
  private static final long FAILURE_DELAY_MS = 100;
  private static final int MAX_FRAME_BYTES = 1000;
  private static final int MAX_PENDING = 4;

  private final FakeShard shard = new FakeShard();
  private final Passwords passwords = new Passwords();
  private final SaslListener listener =
      new SaslListener(
          passwords,
          new SaslListener.Limits(MAX_FRAME_BYTES, TIMEOUT_MS, MAX_PENDING, FAILURE_DELAY_MS),
          shard);
  private final List<String> served = new ArrayList<>();
  private final HandlerRegistry handlers =
      new HandlerRegistry(null)
          .add(ApiKeys.METADATA, AccessRule.OPEN, this::serve)
          .add(
              ApiKeys.API_VERSIONS,
              AccessRule.OPEN,
              one -> one.respond(new ApiVersionsResponseData()))
          .add(ApiKeys.SASL_HANDSHAKE, AccessRule.OPEN, new NoSaslHandler())
          .add(ApiKeys.SASL_AUTHENTICATE, AccessRule.OPEN, new NoSaslHandler());

  private void serve(Request request) {
    served.add(request.client().principal().toString());
    request.respond(new MetadataResponseData());
  }

  private final class Client {
    final FakeConnection peer = new FakeConnection();
    final ClientConnection connection;
    private AbstractRequest last = metadata();

    Client() {
      this(InetAddress.getLoopbackAddress(), listener);
    }

    Client(InetAddress address, SaslListener sasl) {
      peer.protocol = "SASL_PLAINTEXT";
      peer.address = address;
      var log = new ClientErrorLogLimiter(shard.clock(), shard.timers());
      var metrics = new RequestMetrics(shard.clock());
      connection = new ClientConnection(peer, shard, handlers, metrics, log, sasl, null);
    }

    Client send(AbstractRequest request) {
      last = request;
      connection.onFrame(peer, peer.frame(request, 0));
      shard.runAll();
      return this;
    }

    Client logIn(String user) {
      return send(handshake("PLAIN", 1)).send(token(user, user + "-secret"));
    }

    ByteBuffer lastFrame() {
      OutboundFrame frame = peer.sent.get(peer.sent.size() - 1);
      return ((OutboundFrame.Bytes) frame.parts().get(0)).buffer().duplicate();
    }

    <T extends ApiMessage> T response(Class<T> type) {
      var header = new RequestHeader(last.apiKey(), last.version(), "test", 0);
      return type.cast(AbstractResponse.parseResponse(lastFrame().position(4), header).data());
    }

    void assertRejected(String message) {
      shard.advance(FAILURE_DELAY_MS);
      var response = response(SaslAuthenticateResponseData.class);
      assertThat(response.errorCode()).isEqualTo(Errors.SASL_AUTHENTICATION_FAILED.code());
      assertThat(response.errorMessage()).contains(message);
      assertThat(peer.closed).isTrue();
    }
  }

  private static AbstractRequest metadata() {
    return new MetadataRequest(new MetadataRequestData(), ApiKeys.METADATA.latestVersion());
  }

  private static AbstractRequest handshake(String mechanism, int version) {
    return new SaslHandshakeRequest(
        new SaslHandshakeRequestData().setMechanism(mechanism), (short) version);
  }

  private static byte[] plain(String user, String password) {
    return ("\0" + user + "\0" + password).getBytes(UTF_8);
  }

  private static AbstractRequest token(String user, String password) {
    return new SaslAuthenticateRequest(
        new SaslAuthenticateRequestData().setAuthBytes(plain(user, password)), (short) 2);
  }

  @Test
  void requestsCarryTheUserAndTheLimitsEndWithTheAuthentication() {
    Client client = new Client();
    assertThat(client.peer.maxFrameBytes).isEqualTo(MAX_FRAME_BYTES);

    client.send(new ApiVersionsRequest.Builder().build()).logIn("alice");
    assertThat(client.response(SaslAuthenticateResponseData.class).sessionLifetimeMs()).isZero();
    shard.advance(2 * TIMEOUT_MS);
    client.send(metadata());

    assertThat(served).containsExactly("User:alice");
    assertThat(client.peer.maxFrameBytes).isEqualTo(Integer.MAX_VALUE);
    assertThat(client.peer.closed).isFalse();
  }

  @Test
  void aSaslConnectionWithoutMechanismsIsNeverServed() {
    assertThatThrownBy(() -> new Client(InetAddress.getLoopbackAddress(), null))
        .hasMessageContaining("no SASL mechanisms");
  }

  @Test
  void anUnexpectedRequestClosesTheConnectionWithoutBeingServed() {
    AbstractRequest versions = new ApiVersionsRequest.Builder().build();
    List<Client> clients =
        List.of(
            new Client().send(metadata()),
            new Client().send(token("alice", "alice-secret")),
            new Client().send(handshake("PLAIN", 1)).send(metadata()),
            new Client().send(handshake("PLAIN", 1)).send(handshake("PLAIN", 1)),
            new Client().send(versions).send(versions).send(versions).send(versions));

    assertThat(clients).allMatch(client -> client.peer.closed && client.peer.framesInUse == 0);
    assertThat(served).isEmpty();
    assertThat(shard.timers().size()).isZero();
  }

  @Test
  void aWrongPasswordIsReportedAfterTheDelayAndPipelinedRequestsAreDropped() {
    Client client = new Client().send(handshake("PLAIN", 1)).send(token("alice", "guess"));
    client.send(metadata()).send(token("alice", "alice-secret"));
    shard.advance(FAILURE_DELAY_MS - 1);
    assertThat(client.peer.sent).hasSize(1);
    assertThat(client.peer.paused).isTrue();

    client.assertRejected("Invalid username or password");
    assertThat(client.peer.sent).hasSize(2);
    assertThat(client.peer.framesInUse).isZero();
    assertThat(served).isEmpty();
  }

  @Test
  void kerberosIsRejectedWithTheEnabledMechanisms() {
    Client client = new Client().send(handshake("GSSAPI", 1));
    shard.advance(FAILURE_DELAY_MS);

    var response = client.response(SaslHandshakeResponseData.class);
    assertThat(response.errorCode()).isEqualTo(Errors.UNSUPPORTED_SASL_MECHANISM.code());
    assertThat(response.mechanisms()).isEqualTo(passwords.enabled());
    assertThat(client.peer.closed).isTrue();
  }

  @Test
  void afterAHandshakeOfVersionZeroTokensHaveNoHeader() {
    for (String password : List.of("guess", "alice-secret")) {
      Client client = new Client().send(handshake("PLAIN", 0));
      client.connection.onFrame(
          client.peer, client.peer.frame(ByteBuffer.wrap(plain("alice", password))));
      shard.advance(FAILURE_DELAY_MS);
      if (password.equals("guess")) {
        assertThat(client.peer.sent).hasSize(1);
        assertThat(client.peer.closed).isTrue();
      } else {
        assertThat(client.lastFrame()).isEqualTo(ByteBuffer.allocate(4));
      }
      client.send(metadata());
    }
    assertThat(served).containsExactly("User:alice");
  }

  @Test
  void aBlockedMechanismStallsNoOtherClientAndItsOwnTimesOut() {
    shard.hold(Passwords.OTHER);
    Client slow = new Client().send(handshake(Passwords.OTHER, 1)).send(token("bob", "bob-secret"));

    new Client().logIn("alice").send(metadata());
    shard.advance(TIMEOUT_MS);
    shard.release();
    slow.send(metadata());

    assertThat(served).containsExactly("User:alice");
    assertThat(slow.peer.closed).isTrue();
    assertThat(passwords.checks).as("the closed connection's step is skipped").isEqualTo(1);
  }

  @Test
  void silentConnectionsDisplaceOnlyThoseOfTheirOwnAddress() throws Exception {
    Client authenticated = new Client().logIn("alice");
    Client slow = new Client(InetAddress.getByAddress(new byte[] {127, 0, 0, 2}), listener);
    List<Client> silent = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      silent.add(new Client());
    }

    assertThat(silent.stream().filter(client -> !client.peer.closed))
        .containsExactlyElementsOf(silent.subList(100 - (MAX_PENDING - 1), 100));
    slow.logIn("bob").send(metadata());
    authenticated.send(metadata());
    assertThat(served).containsExactly("User:bob", "User:alice");
  }

  @Test
  void aSessionExpiresWithoutReauthentication() {
    passwords.maxSessionMs = 5_000;
    Client renewing = new Client().logIn("alice");
    Client forgetful = new Client().logIn("bob");
    assertThat(renewing.response(SaslAuthenticateResponseData.class).sessionLifetimeMs())
        .isEqualTo(5_000);

    shard.advance(5_000);
    renewing.logIn("alice").send(metadata());
    forgetful.send(metadata());

    assertThat(served).containsExactly("User:alice");
    assertThat(forgetful.peer.closed).isTrue();
  }

  @Test
  void reauthenticationMustKeepTheUserAndMechanism() {
    passwords.maxSessionMs = 5_000;
    new Client().logIn("alice").logIn("bob").assertRejected("Cannot change principals");
    new Client()
        .logIn("alice")
        .send(handshake(Passwords.OTHER, 1))
        .send(token("alice", "alice-secret"))
        .assertRejected("Cannot change the SASL mechanism");
    new Client()
        .logIn("alice")
        .send(handshake("PLAIN", 1))
        .send(token("alice", "x".repeat(MAX_FRAME_BYTES)))
        .assertRejected("sasl.server.max.receive.size");

    assertThat(new Client().logIn("alice").send(handshake("PLAIN", 1)).send(metadata()).peer.closed)
        .isTrue();
    assertThat(served).isEmpty();
  }

  @Test
  void aSessionWithoutAnExpiryCannotReauthenticate() {
    Client client = new Client().logIn("alice").logIn("bob");
    assertThat(client.response(SaslAuthenticateResponseData.class).errorCode())
        .isEqualTo(Errors.ILLEGAL_SASL_STATE.code());

    client.send(metadata());
    assertThat(served).containsExactly("User:alice");
  }
}
