package dev.tidemark.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.apache.kafka.common.acl.AclOperation.ALTER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.network.SaslMechanisms;
import dev.tidemark.server.sasl.HttpAuthenticator;
import dev.tidemark.server.sasl.ListenerMechanisms;
import dev.tidemark.server.sasl.ListenerSaslConfig;
import dev.tidemark.virtual.FakeShard;
import dev.tidemark.virtual.VirtualClock;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.util.AttributeKey;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.image.ScramImage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Connections and access checks, on in-memory channels in virtual time. */
class HttpEndpointTest {
  private static final String POST = "POST /echo HTTP/1.1\r\nHost: localhost\r\n";

  private final CompletableFuture<HttpReply> slow = new CompletableFuture<>();
  private String boundHost = "127.0.0.1";
  private Map<String, String> properties = Map.of();
  private List<SaslMechanisms> mechanisms = List.of();
  private final List<Runnable> checks = new ArrayList<>();
  private final List<Route> routes =
      List.of(
          Route.post(
              "/echo",
              RouteRule.cluster(ALTER),
              (call, parameters) ->
                  CompletableFuture.completedFuture(HttpReply.ok("text/plain", call.body()))),
          Route.get(
              "/secret", Route.Access.OPEN, RouteRule.cluster(ALTER), (call, parameters) -> slow),
          Route.get("/slow", Route.Access.OPEN, RouteRule.PUBLIC, (call, parameters) -> slow),
          Route.get(
              "/open",
              Route.Access.OPEN,
              RouteRule.PUBLIC,
              (call, parameters) -> CompletableFuture.completedFuture(text("fine"))));
  private final HttpEndpoint endpoint =
      new HttpEndpoint(
          () -> new Router(routes, new InetSocketAddress(boundHost, 0), security(), null),
          channel -> {});

  private HttpSecurity security() {
    return new HttpSecurity(
        BrokerConfig.parse(properties),
        new HttpAuthenticator(mechanisms, () -> ScramImage.EMPTY, checks::add, 0),
        new FakeShard(new VirtualClock(0), 1),
        null);
  }

  private static HttpReply text(String line) {
    return HttpReply.text(HttpResponseStatus.OK, line);
  }

  private EmbeddedChannel connect() {
    EmbeddedChannel channel = new EmbeddedChannel();
    channel.freezeTime();
    endpoint.accept(channel);
    return channel;
  }

  private static String send(EmbeddedChannel channel, String bytes) {
    channel.writeInbound(Unpooled.copiedBuffer(bytes, UTF_8));
    return received(channel);
  }

  private static String received(EmbeddedChannel channel) {
    channel.runPendingTasks();
    StringBuilder text = new StringBuilder();
    for (ByteBuf part = channel.readOutbound(); part != null; part = channel.readOutbound()) {
      text.append(part.toString(UTF_8));
      part.release();
    }
    return text.toString();
  }

  private static void advance(EmbeddedChannel channel, int seconds) {
    for (int i = 0; i < seconds; i++) {
      channel.advanceTimeBy(1, TimeUnit.SECONDS);
      channel.runPendingTasks();
    }
  }

  @Test
  void pipelinedResponsesKeepTheirOrder() {
    EmbeddedChannel channel = connect();
    assertThat(
            send(
                channel,
                "GET /slow HTTP/1.1\r\nHost: localhost\r\n\r\nGET /open HTTP/1.1\r\nHost: localhost\r\n\r\n"))
        .isEmpty();
    slow.complete(text("first"));
    assertThat(received(channel)).containsSubsequence("first", "fine");
  }

  @Test
  void aChunkedBodyFollowsAContinue() {
    EmbeddedChannel channel = connect();
    assertThat(send(channel, POST + "Expect: 100-continue\r\nTransfer-Encoding: chunked\r\n\r\n"))
        .contains("100 Continue");
    assertThat(send(channel, "1\r\na\r\n2\r\nbc\r\n0\r\n\r\n")).endsWith("\r\n\r\nabc");
  }

  @Test
  void oversizedCompressedAndMalformedRequestsGetJsonErrors() {
    Map.of(
            POST + "Content-Length: 9999999999\r\n\r\n",
            413,
            POST
                + "Transfer-Encoding: chunked\r\n\r\n300000\r\n"
                + "x".repeat(HttpCall.MAX_BODY_BYTES + 1),
            413,
            POST + "Content-Encoding: gzip\r\n\r\n",
            415,
            POST + "Content-Length: x\r\n\r\n",
            400,
            POST + "X: " + "x".repeat(9_000),
            431,
            "GET /" + "x".repeat(5_000),
            414,
            "GET /%zz HTTP/1.1\r\n\r\n",
            400,
            "GET /é HTTP/1.1\r\n\r\n",
            400,
            "hello\r\n",
            400)
        .forEach((request, status) ->
            assertThat(send(connect(), request))
                .startsWith("HTTP/1.1 " + status)
                .contains("Connection: close", "{\"error\":"));
  }

  @ParameterizedTest
  @CsvSource({
    "localhost:1,http://localhost:1,200",
    "[::1]:1,'',200",
    "127.0.0.1,'',200",
    "localhost:1,http://localhost:2,403",
    "localhost,null,403",
    "site.example,http://site.example,403",
    "127.0.0.1.site.example,'',403",
    "'','',403"
  })
  void hostAndOriginMustBeLocal(String host, String origin, int status) {
    String rest = " HTTP/1.1\r\nHost: " + host + "\r\nOrigin: " + origin + "\r\n\r\n";
    assertThat(send(connect(), "POST /echo" + rest)).startsWith("HTTP/1.1 " + status);
    assertThat(send(connect(), "GET /open?any=1" + rest)).contains("fine");
  }

  @Test
  void aListenerOnAllAddressesServesNoRecords() {
    boundHost = "0.0.0.0";
    assertThat(send(connect(), POST + "\r\n")).contains("403", "only on a loopback listener");
  }

  @Test
  void besideMutualTlsAListenerOnAllAddressesServesRecordsToCallersWithACertificate() {
    boundHost = "0.0.0.0";
    properties = Map.of("listeners", "SSL://:9092", "ssl.client.auth", "required");
    EmbeddedChannel certified = connect();
    certified.attr(AttributeKey.valueOf("tidemark.tls.principal")).set(Optional.of("alice"));

    assertThat(send(connect(), POST + "\r\n"))
        .contains("401", "client certificate", "WWW-Authenticate: ");
    assertThat(send(certified, POST + "\r\n")).startsWith("HTTP/1.1 200");
  }

  @Test
  void aSlowBodyTimesOutHoweverItTrickles() {
    EmbeddedChannel channel = connect();
    send(channel, POST + "Content-Length: 99\r\n\r\n");
    for (int i = 0; i < 11; i++) {
      assertThat(send(channel, "x")).isEmpty();
      advance(channel, 1);
    }
    assertThat(received(channel)).startsWith("HTTP/1.1 408");
    advance(channel, 3);
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void aPeerThatDoesNotReadBlocksNoOtherAndIsClosed() {
    EmbeddedChannel channel = connect();
    channel
        .pipeline()
        .addFirst(
            new ChannelOutboundHandlerAdapter() {
              @Override
              public void flush(ChannelHandlerContext context) {}
            });
    send(channel, "GET /open HTTP/1.1\r\nHost: localhost\r\n\r\n");
    advance(channel, 30);
    assertThat(channel.isOpen()).isTrue();
    assertThat(send(connect(), "GET /open HTTP/1.1\r\nHost: localhost\r\n\r\n")).contains("fine");
    advance(channel, 1);
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void atTheConnectionLimitOnlyASilentPeerIsEvicted() {
    EmbeddedChannel silent = connect();
    for (int i = 0; i < HttpEndpoint.MAX_CONNECTIONS; i++) {
      send(connect(), "GET /slow HTTP/1.1\r\nHost: localhost\r\n\r\n");
    }
    assertThat(silent.isOpen()).isFalse();
    assertThat(connect().isOpen()).isFalse();
  }

  @Test
  void exhaustedMemoryRejectsLargeRequestsUntilItIsReleased() {
    MemoryBudget budget = new MemoryBudget(100_000);
    MemoryBudget.Account first = budget.new Account();
    MemoryBudget.Account second = budget.new Account();
    first.reserve(200_000);
    second.reserve(100);
    assertThatThrownBy(() -> second.reserve(50_000)).hasMessageContaining("Retry");
    first.close();
    second.reserve(50_000);
  }

  @Test
  void otherPathsAndMethodsAreRejected() {
    EmbeddedChannel channel = connect();
    assertThat(send(channel, "GET /open/x HTTP/1.1\r\nHost: localhost\r\n\r\n"))
        .contains("404", "/readyz");
    assertThat(send(channel, "POST /open HTTP/1.1\r\nHost: localhost\r\n\r\n"))
        .contains("405", "Allow: GET, HEAD");
    assertThat(send(channel, "HEAD /open HTTP/1.1\r\nHost: localhost\r\n\r\n"))
        .contains("Content-Length: 5")
        .endsWith("\r\n\r\n");
  }

  private void requirePassword() {
    String jaas =
        "org.apache.kafka.common.security.plain.PlainLoginModule required user_ann=\"right\";";
    properties =
        Map.of(
            "listeners",
            "SASL_PLAINTEXT://:9092",
            "sasl.enabled.mechanisms",
            "PLAIN",
            "listener.name.sasl_plaintext.plain.sasl.jaas.config",
            jaas);
    mechanisms =
        List.of(
            new ListenerMechanisms(
                new ListenerSaslConfig("SASL_PLAINTEXT", BrokerConfig.parse(properties).security()),
                () -> ScramImage.EMPTY));
  }

  private static String login(String password) {
    return "Authorization: Basic "
        + Base64.getEncoder().encodeToString(("ann:" + password).getBytes(UTF_8))
        + "\r\n";
  }

  @Test
  void connectionsThatWaitForAuthenticationAreEvictedForAProbe() {
    requirePassword();
    String attempt = "GET /secret HTTP/1.1\r\nHost: localhost\r\n" + login("wrong") + "\r\n";
    List<EmbeddedChannel> waiting = new ArrayList<>();
    for (int i = 0; i < HttpEndpoint.MAX_CONNECTIONS; i++) {
      EmbeddedChannel channel = connect();
      send(channel, i < 64 ? attempt : "GET /slow HTTP/1.1\r\nHost: localhost\r\n\r\n");
      waiting.add(channel);
    }
    EmbeddedChannel probe = connect();
    connect();

    assertThat(send(probe, "GET /open HTTP/1.1\r\nHost: localhost\r\n\r\n")).contains("fine");
    assertThat(waiting.subList(0, 2)).noneMatch(EmbeddedChannel::isOpen);
  }

  @Test
  void aRejectedLoginEndsItsConnection() {
    requirePassword();
    String attempt = "GET /secret HTTP/1.1\r\nHost: localhost\r\n\r\n";
    assertThat(send(connect(), attempt + attempt))
        .containsOnlyOnce("401")
        .contains("Connection: close");
  }

  @Test
  void aBodyOfManyChunksWaitsForItsAuthentication() {
    requirePassword();
    EmbeddedChannel channel = connect();
    send(
        channel,
        POST
            + login("right")
            + "Transfer-Encoding: chunked\r\n\r\n"
            + "2\r\nab\r\n".repeat(5_000)
            + "0\r\n\r\n");
    checks.forEach(Runnable::run);

    assertThat(received(channel)).startsWith("HTTP/1.1 200").endsWith("\r\n" + "ab".repeat(5_000));
  }

  @Test
  void responsesHaveADateAndVersionOnePointOneNeedsOneHost() {
    assertThat(send(connect(), "GET /open HTTP/1.0\r\n\r\n"))
        .contains("fine")
        .containsPattern("Date: \\w{3}, .* GMT");
    assertThat(send(connect(), "GET /open HTTP/1.1\r\n\r\n"))
        .startsWith("HTTP/1.1 400")
        .contains("Host");
    assertThat(send(connect(), "GET /open HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n"))
        .startsWith("HTTP/1.1 400");
  }

  @Test
  void aBodyForConfluentsRestProxyIsRejected() {
    assertThat(send(connect(), POST + "Content-Type: application/vnd.kafka.json.v2+json\r\n\r\n"))
        .startsWith("HTTP/1.1 415")
        .contains("application/json");
  }

  @Test
  void longPollsLeaveConnectionsForProbes() {
    for (int i = 0; i < HttpEndpoint.MAX_CONNECTIONS; i++) {
      send(connect(), "GET /secret HTTP/1.1\r\nHost: localhost\r\n\r\n");
    }
    assertThat(send(connect(), "GET /open HTTP/1.1\r\nHost: localhost\r\n\r\n")).contains("fine");
    assertThat(send(connect(), POST + "\r\n")).startsWith("HTTP/1.1 503");

    slow.complete(text("done"));
    assertThat(send(connect(), POST + "\r\n")).startsWith("HTTP/1.1 200");
  }
}
