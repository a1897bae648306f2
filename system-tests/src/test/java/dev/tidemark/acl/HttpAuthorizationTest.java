package dev.tidemark.acl;

import static dev.tidemark.acl.SecuredNodes.http;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.sasl.IdentityProvider;
import dev.tidemark.server.http.Route;
import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.server.tls.TestCertificates;
import dev.tidemark.testing.Await;
import dev.tidemark.testing.Http;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jose4j.jwt.NumericDate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Every HTTP route as an anonymous, an unauthorized and an authorized user. */
@Tag("slow")
@Tag("security")
class HttpAuthorizationTest {
  private static final String RECORDS = "/v1/topics/orders/partitions/0/records";
  private static final String EVENTS = "/v1/topics/orders/partitions/0/events";
  private static final String CLUSTER_VIEW = "--cluster --operation describe";

  /** No ACL: the route shows each user their own part. */
  private static final String LOGIN = "login";

  /**
   * The ACL that each route needs, as options of {@code acl add}, and the status that it then
   * returns.
   */
  private static final List<Expected> ROUTES =
      List.of(
          new Expected("GET /", "", 200),
          new Expected("GET /livez", "", 200),
          new Expected("GET /readyz", "", 200),
          new Expected("GET /syncz", "", 200),
          new Expected("GET /v1/openapi.json", "", 200),
          new Expected("GET /metrics", CLUSTER_VIEW, 200),
          new Expected("GET /metrics/findings", CLUSTER_VIEW, 200),
          new Expected("GET /dashboard/api/findings", CLUSTER_VIEW, 200),
          new Expected("GET /dashboard", LOGIN, 302),
          new Expected("GET /dashboard/index.html", LOGIN, 200),
          new Expected("GET /dashboard/api/state", CLUSTER_VIEW, 200),
          new Expected("GET /dashboard/api/groups", LOGIN, 200),
          new Expected("GET /dashboard/api/topics", LOGIN, 200),
          new Expected("GET /dashboard/api/group-list", LOGIN, 200),
          new Expected("GET /dashboard/api/nodes", CLUSTER_VIEW, 200),
          new Expected("GET /dashboard/api/transactions", LOGIN, 200),
          new Expected("GET /dashboard/api/links", CLUSTER_VIEW, 200),
          new Expected("GET /dashboard/api/lost-tails", CLUSTER_VIEW, 200),
          new Expected("GET /dashboard/api/moves", CLUSTER_VIEW, 200),
          new Expected("GET /dashboard/api/change", LOGIN, 200),
          new Expected("GET /dashboard/api/session", LOGIN, 200),
          // The registry is off here. SchemaConsoleIT has what these show.
          new Expected("GET /dashboard/api/subjects", LOGIN, 404),
          new Expected("GET /dashboard/api/subject", LOGIN, 400),
          new Expected("GET /dashboard/api/schema-usage", LOGIN, 400),
          // These are off by default. ConsoleChangesIT has their further permissions.
          new Expected("POST /dashboard/api/change/produce", LOGIN, 403),
          new Expected("POST /dashboard/api/change/create-topic", LOGIN, 403),
          new Expected("POST /dashboard/api/change/topic-config", LOGIN, 403),
          new Expected("POST /dashboard/api/change/reset-offsets", LOGIN, 403),
          new Expected("POST /dashboard/api/change/replay", LOGIN, 403),
          // These need parameters, and the permissions in DashboardAuthorizationTest.
          new Expected("GET /dashboard/api/topic", LOGIN, 400),
          new Expected("GET /dashboard/api/group", LOGIN, 400),
          new Expected("GET /dashboard/api/link", CLUSTER_VIEW, 400),
          new Expected("GET /dashboard/api/topic-partitions", LOGIN, 400),
          new Expected("GET /dashboard/api/lost-records", CLUSTER_VIEW, 400),
          new Expected("POST /dashboard/api/dev/kill", "--cluster --operation alter", 404),
          new Expected(
              "GET /dashboard/api/records?topic=orders&partition=0",
              "--topic orders --operation read",
              200),
          new Expected(
              "POST /dashboard/api/cursor?topic=orders", "--topic orders --operation read", 200),
          new Expected("GET " + RECORDS, "--topic orders --operation read", 200),
          new Expected("GET " + EVENTS + "?duration-ms=1", "--topic orders --operation read", 200),
          new Expected("GET /v1/topics/orders", "--topic orders --operation describe", 200),
          new Expected("POST /v1/topics/orders/records", "--topic orders --operation write", 200),
          new Expected("POST " + RECORDS, "--topic orders --operation write", 200),
          new Expected(
              "POST /v1/fences/lock", "--topic _tidemark_fences --operation write,create", 200));

  private record Expected(String request, String acl, int status) {}

  @TempDir Path folder;
  private SecuredNodes nodes;

  @BeforeEach
  void open() throws IOException {
    nodes = new SecuredNodes(folder);
  }

  @AfterEach
  void close() throws IOException {
    nodes.close();
  }

  private static int status(BrokerProcess node, String request, String user) throws Exception {
    String[] words = request.split(" ", 2);
    return http(node, words[0], words[1], user).statusCode();
  }

  @Test
  void everyRouteRequiresExactlyItsPermission() throws Exception {
    BrokerProcess node = nodes.start("broker,controller", Map.of());
    assertThat(status(node, "POST " + RECORDS, "admin")).isEqualTo(200);
    for (Route route : node.httpRoutes()) {
      String pattern =
          route.method() + " " + String.join("/", route.segments()).replaceAll("\\{\\w+}", "[^/]+");
      if (!pattern.equals("GET /v1/topics")) { // filters instead of denying
        assertThat(ROUTES).as(pattern).anyMatch(one -> one.request().matches(pattern + "(\\?.*)?"));
      }
    }
    nodes.allow(node, "bob", "--topic * --cluster --operation all");

    for (String acl : ROUTES.stream().map(Expected::acl).distinct().toList()) {
      boolean isPublic = acl.isEmpty();
      boolean needsAcl = !isPublic && !acl.equals(LOGIN);
      if (needsAcl) {
        nodes.allow(node, "alice", acl);
        nodes.allow(node, "bob", acl + " --deny");
      }
      for (Expected route : ROUTES.stream().filter(one -> one.acl().equals(acl)).toList()) {
        List<Integer> statuses = new ArrayList<>();
        for (String user : Arrays.asList(null, "unknown", "nobody", "bob", "alice")) {
          statuses.add(status(node, route.request(), user));
        }
        int withoutAcl = needsAcl ? 403 : route.status();
        assertThat(statuses)
            .as(route.request())
            .isEqualTo(
                isPublic
                    ? Collections.nCopies(5, route.status())
                    : List.of(401, 401, withoutAcl, withoutAcl, route.status()));
      }
      if (needsAcl) {
        nodes.run(node, "admin", "acl remove --principal User:alice " + acl).requireSuccess();
      }
    }
  }

  @Test
  void aCallerSeesOnlyPermittedTopicsAndConfigsAndLosesAStreamWithItsPermission() throws Exception {
    BrokerProcess node = nodes.start("broker,controller", Map.of());
    assertThat(status(node, "POST /v1/topics/secret/records", "admin")).isEqualTo(200);
    assertThat(status(node, "POST " + RECORDS, "admin")).isEqualTo(200);
    nodes.allow(node, "alice", "--topic orders --operation read");

    assertThat(status(node, "GET /v1/topics", null)).isEqualTo(401);
    assertThat(http(node, "GET", "/v1/topics?max-topics=1", "alice").body())
        .contains("orders", "\"next\":null")
        .doesNotContain("secret");
    assertThat(http(node, "GET", "/v1/topics/orders", "alice").body())
        .contains("isr")
        .doesNotContain("configs");

    HttpRequest request =
        HttpRequest.newBuilder(
                URI.create("http://127.0.0.1:" + node.httpPort() + EVENTS + "?duration-ms=60000"))
            .header("Authorization", SecuredNodes.basic("alice", SecuredNodes.password("alice")))
            .build();
    try (var lines =
        HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofLines()).body()) {
      nodes.allow(node, "alice", "--topic orders --operation read --deny");
      assertThat(status(node, "POST " + RECORDS, "admin")).isEqualTo(200);
      assertThat(String.join("\n", lines.toList()))
          .contains("id: 1", "event: failure", "TOPIC_AUTHORIZATION_FAILED")
          .doesNotContain("id: 2");
    }
  }

  @Test
  void aPermittedWriteToAnUnknownTopicIsNotFound() throws Exception {
    BrokerProcess node =
        nodes.start("broker,controller", Map.of("auto.create.topics.enable", "false"));
    nodes.allow(node, "alice", "--topic orders --operation write");

    assertThat(status(node, "POST " + RECORDS, "alice")).isEqualTo(404);
  }

  @Test
  void aWriteByKeyIsForwardedBetweenAuthenticatingBrokers() throws Exception {
    BrokerProcess node = nodes.start("broker,controller", Map.of());
    BrokerProcess other = nodes.start("broker", Map.of());
    nodes
        .run(node, "admin", "topic create orders --partitions 2 --replication-factor 1")
        .requireSuccess();
    nodes.allow(other, "alice", "--topic orders --operation write");
    byte[] body =
        "{'records':[{'key':'a','value':''},{'key':'d','value':''}]}"
            .replace('\'', '"')
            .getBytes(UTF_8);
    String url = "http://127.0.0.1:" + node.httpPort() + "/v1/topics/orders/records";
    String login = SecuredNodes.basic("alice", SecuredNodes.password("alice"));

    Await.until(
        "both leaders to acknowledge",
        () ->
            Http.json(
                        Http.send(
                            "POST",
                            url,
                            body,
                            "Authorization",
                            login,
                            "Content-Type",
                            "application/json"))
                    .findValues("offset")
                    .size()
                == 2);
  }

  @Test
  void aWriteCreatesAMissingTopicOnlyWithThePermissionToCreateIt() throws Exception {
    BrokerProcess node = nodes.start("broker,controller", Map.of());
    nodes.allow(node, "alice", "--topic orders --producer");

    HttpResponse<String> denied = http(node, "POST", RECORDS, "alice");
    nodes.allow(node, "alice", "--topic orders --operation create");

    assertThat(denied.body())
        .contains(
            "TOPIC_AUTHORIZATION_FAILED",
            "CREATE permission on topic orders",
            "acl add --principal User:",
            "--operation create --topic=orders");
    assertThat(status(node, "GET " + RECORDS, "admin")).isEqualTo(404);
    assertThat(status(node, "POST " + RECORDS, "alice")).isEqualTo(200);
  }

  @Test
  void oneSaslListenerMakesHttpAuthenticateEvenWithoutAnAuthorizerAndBeforeItReadsABody()
      throws Exception {
    BrokerProcess node =
        nodes.start(
            "broker,controller",
            Map.of(
                "authorizer.class.name", "",
                "tidemark.http.public.metrics", "true",
                "listeners",
                    "USERS://127.0.0.1:0,OPEN://127.0.0.1:0,CONTROLLER://127.0.0.1:"
                        + nodes.controllerPort(),
                "listener.security.protocol.map",
                    "USERS:SASL_PLAINTEXT,OPEN:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT"));
    String url = "http://127.0.0.1:" + node.httpPort() + RECORDS;
    String login = SecuredNodes.basic("nobody", SecuredNodes.password("nobody"));

    assertThat(status(node, "GET /metrics", null)).isEqualTo(200);
    assertThat(
            http(node, "GET", RECORDS, null).headers().firstValue("WWW-Authenticate").orElseThrow())
        .startsWith("Basic");
    assertThat(Http.send("POST", url, new byte[1_000_000], "Authorization", login).statusCode())
        .isEqualTo(200);
    assertThat(
            Http.send(
                    "POST",
                    url,
                    new byte[1],
                    "Authorization",
                    login,
                    "Origin",
                    "http://other.example")
                .statusCode())
        .isEqualTo(403);
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), node.httpPort())) {
      socket
          .getOutputStream()
          .write(
              ("POST " + RECORDS + " HTTP/1.1\r\nHost: localhost\r\nContent-Length: 99\r\n\r\n")
                  .getBytes(UTF_8));
      assertThat(new String(socket.getInputStream().readAllBytes(), UTF_8))
          .startsWith("HTTP/1.1 401");
    }
  }

  @Test
  void withoutAuthenticationACallerIsAnonymousAndSubjectToTheAcls() throws Exception {
    BrokerProcess node =
        nodes.start(
            "broker,controller",
            Map.of(
                "listener.security.protocol.map",
                "USERS:PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
                "listener.name.users.plain.sasl.jaas.config",
                ""));

    assertThat(status(node, "POST " + RECORDS, null)).isEqualTo(403);
    assertThat(status(node, "GET /metrics", "admin")).isEqualTo(403);
  }

  @Test
  void aClientCertificateIdentifiesTheCaller() throws Exception {
    Map<String, String> tls =
        TestCertificates.configs(TestCertificates.node(), TestCertificates.alice());
    tls.put("tidemark.http.ssl.enable", "true");
    tls.put("ssl.client.auth", "requested");
    tls.put("ssl.principal.mapping.rules", "RULE:^CN=([^,]*).*$/$1/L");
    BrokerProcess node = nodes.start("broker,controller", tls);
    HttpClient alice =
        HttpClient.newBuilder()
            .sslContext(
                TestCertificates.context(
                    TestCertificates.configs(TestCertificates.alice(), TestCertificates.node())))
            .build();
    HttpRequest metrics =
        HttpRequest.newBuilder(URI.create("https://localhost:" + node.httpPort() + "/metrics"))
            .build();

    assertThat(alice.send(metrics, HttpResponse.BodyHandlers.discarding()).statusCode())
        .isEqualTo(403);
    nodes.allow(node, "alice", CLUSTER_VIEW);
    assertThat(alice.send(metrics, HttpResponse.BodyHandlers.discarding()).statusCode())
        .isEqualTo(200);
  }

  @Test
  void aBearerTokenIdentifiesTheCaller() throws Exception {
    try (IdentityProvider provider = new IdentityProvider(folder)) {
      Map<String, String> oauth = new HashMap<>(provider.brokerConfigs());
      oauth.put("listener.name.users.sasl.enabled.mechanisms", "PLAIN,OAUTHBEARER");
      BrokerProcess node = nodes.start("broker,controller", oauth);
      nodes.allow(node, "carol", "--topic orders --operation write,create,read");
      String carol = "Bearer " + provider.token("carol");
      String expired =
          provider.token("carol", all -> all.setExpirationTime(NumericDate.fromSeconds(1)));

      assertThat(records(node, "POST", carol).statusCode()).isEqualTo(200);
      assertThat(records(node, "GET", carol).body()).contains("high tide");
      assertThat(records(node, "GET", "Bearer " + provider.token("dave")).statusCode())
          .isEqualTo(403);
      HttpResponse<String> rejected = records(node, "GET", "Bearer " + expired);
      assertThat(rejected.statusCode()).isEqualTo(401);
      assertThat(String.join(", ", rejected.headers().allValues("WWW-Authenticate")))
          .contains("Bearer realm", "Basic realm");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"SCRAM-SHA-256", "SCRAM-SHA-512"})
  void aScramUserLogsInWithBasicUntilItIsDeleted(String mechanism) throws Exception {
    BrokerProcess node =
        nodes.start(
            "broker,controller",
            Map.of("listener.name.users.sasl.enabled.mechanisms", "PLAIN," + mechanism));
    Path password = Files.writeString(folder.resolve("password"), "ebb:flöd\n");
    nodes
        .run(
            node,
            "admin",
            "user set carol --mechanism " + mechanism + " --password-file " + password)
        .requireSuccess();
    nodes.allow(node, "carol", "--topic orders --operation write,create");
    String carol = SecuredNodes.basic("carol", "ebb:flöd");

    assertThat(records(node, "POST", carol).statusCode()).isEqualTo(200);
    assertThat(records(node, "GET", carol).statusCode()).isEqualTo(403);
    assertThat(records(node, "POST", SecuredNodes.basic("carol", "ebb")).statusCode())
        .isEqualTo(401);

    nodes.run(node, "admin", "user delete carol").requireSuccess();
    Await.until("the login to fail", () -> records(node, "GET", carol).statusCode() == 401);
  }

  private static HttpResponse<String> records(BrokerProcess node, String method, String login)
      throws Exception {
    byte[] body = method.equals("POST") ? "high tide".getBytes(UTF_8) : new byte[0];
    return Http.send(
        method, "http://127.0.0.1:" + node.httpPort() + RECORDS, body, "Authorization", login);
  }

  @Test
  void usersOfTheInterBrokerListenerNeedMechanismsOfTheHttpListener() throws Exception {
    String jaas =
        "org.apache.kafka.common.security.plain.PlainLoginModule required user_%s=\"%s\";";
    Map<String, String> config =
        new HashMap<>(
            Map.of(
                "listeners",
                "USERS://127.0.0.1:0,OTHER://127.0.0.1:0,CONTROLLER://127.0.0.1:"
                    + nodes.controllerPort(),
                "listener.security.protocol.map",
                "USERS:SASL_PLAINTEXT,OTHER:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT",
                "inter.broker.listener.name",
                "USERS",
                "listener.name.other.plain.sasl.jaas.config",
                jaas.formatted("bob", SecuredNodes.password("bob")),
                "listener.name.http.sasl.enabled.mechanisms",
                "PLAIN",
                "listener.name.http.plain.sasl.jaas.config",
                jaas.formatted("admin", SecuredNodes.password("admin"))));
    BrokerProcess node = nodes.start("broker,controller", config);

    assertThat(status(node, "GET /metrics", "admin")).isEqualTo(200);
    assertThat(status(node, "GET /metrics", "bob")).isEqualTo(401);
  }
}
