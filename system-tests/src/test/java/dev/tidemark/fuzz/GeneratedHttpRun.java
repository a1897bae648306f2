package dev.tidemark.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.tidemark.config.AuthorizerConfigs;
import dev.tidemark.fuzz.HttpGenerator.Generated;
import dev.tidemark.fuzz.HttpGenerator.Operation;
import dev.tidemark.fuzz.RawHttp.Response;
import dev.tidemark.server.node.BrokerProcess;
import dev.tidemark.testing.Await;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;

/** One seed of {@link GeneratedHttpTest}: a node and its client, in a process with a small heap. */
final class GeneratedHttpRun {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String RECORDS = "/v1/topics/a/partitions/0/records";
  private static final int CHECK_EVERY = 100;

  /** These can reject a request before its route is known. */
  private static final Set<Integer> GENERAL_STATUSES =
      Set.of(400, 401, 403, 404, 405, 413, 414, 415, 431, 503);

  private final BrokerProcess node;
  private final ErrorLog log;
  private final Random random;
  private final HttpGenerator generator;
  private final Set<Operation> reached = new HashSet<>();
  private final Map<Integer, Integer> statuses = new TreeMap<>();
  private int sent;

  private GeneratedHttpRun(BrokerProcess node, ErrorLog log, long seed, boolean hasAcls)
      throws IOException {
    this.node = node;
    this.log = log;
    this.random = new Random(seed);
    List<String> logins = new ArrayList<>(Collections.nCopies(7, login("admin", "admin")));
    logins.addAll(List.of("", login("nobody", "nobody"), login("admin", "wrong")));
    this.generator = new HttpGenerator(random, node.httpRoutes(), hasAcls ? logins : List.of(""));
  }

  /**
   * Arguments: the log directory, the seed, the numbers of requests and shards, and whether ACLs
   * apply.
   */
  public static void main(String[] args) throws Exception {
    boolean hasAcls = Boolean.parseBoolean(args[4]);
    Map<String, String> config =
        new HashMap<>(
            Map.of(
                "log.dirs",
                args[0],
                "listeners",
                "PLAINTEXT://127.0.0.1:0",
                "tidemark.http.listener",
                "127.0.0.1:0",
                "tidemark.http.console.changes.enable",
                "true",
                "tidemark.data.shards",
                args[3],
                "num.partitions",
                "3",
                "offsets.topic.num.partitions",
                "1",
                "transaction.state.log.num.partitions",
                "1"));
    if (hasAcls) {
      config.putAll(
          Map.of(
              "listeners",
              "SASL_PLAINTEXT://127.0.0.1:0",
              "sasl.enabled.mechanisms",
              "PLAIN",
              "sasl.mechanism.inter.broker.protocol",
              "PLAIN",
              "listener.name.sasl_plaintext.plain.sasl.jaas.config",
              "org.apache.kafka.common.security.plain.PlainLoginModule required username=admin password=admin user_admin=admin user_nobody=nobody;",
              "connection.failed.authentication.delay.ms",
              "0",
              "authorizer.class.name",
              AuthorizerConfigs.STANDARD_AUTHORIZER,
              "super.users",
              "User:admin"));
    }
    try (ErrorLog log = new ErrorLog()) {
      BrokerProcess node = BrokerProcess.start(config, true);
      try {
        new GeneratedHttpRun(node, log, Long.parseLong(args[1]), hasAcls)
            .run(Integer.parseInt(args[2]));
      } finally {
        node.kill();
      }
    }
  }

  private static String login(String user, String password) {
    return "Authorization: Basic "
        + Base64.getEncoder().encodeToString((user + ":" + password).getBytes(UTF_8))
        + "\r\n";
  }

  private void run(int requests) throws Exception {
    checkSecondClient();
    Resources before = Resources.now();
    // A rare route may need more draws for its first valid request.
    for (int checked = 0;
        sent < requests * (reached.containsAll(generator.operations()) ? 1 : 4); ) {
      converse();
      if (sent >= checked + CHECK_EVERY) {
        checked = sent;
        checkSecondClient();
      }
    }
    checkSecondClient();
    assertThat(reached).as("routes whose handler has run").containsAll(generator.operations());
    // The slack is for the topics that were created, the workers' threads and abandoned long polls.
    Await.until(
        "memory, files and threads to be released",
        () -> Resources.now().isBackAt(before, 16 << 20, 300));
    System.out.println("Clean: " + sent + " requests, by status " + statuses);
  }

  private void converse() throws IOException {
    boolean leavesEarly = random.nextInt(8) == 0;
    boolean pipelines = random.nextInt(4) == 0;
    List<Generated> unanswered = new ArrayList<>();
    try (RawHttp connection = new RawHttp(node.httpPort())) {
      for (int left = 1 + random.nextInt(8); left > 0; left--) {
        Generated request = generator.next(leavesEarly && left == 1);
        sent++;
        int length = request.bytes().length;
        if (leavesEarly && left == 1) {
          connection.send(request.bytes(), random.nextBoolean() ? length : random.nextInt(length));
          return;
        }
        // If a client wrote much without reading, it and the node would wait for each other.
        if (length > 4_096 && !readAll(connection, unanswered)) {
          return;
        }
        unanswered.add(request);
        boolean isOpen = connection.send(request.bytes(), length);
        if ((!isOpen || !pipelines || left == 1) && !readAll(connection, unanswered)) {
          return;
        }
      }
    }
  }

  /** False once a response has ended the connection. */
  private boolean readAll(RawHttp connection, List<Generated> unanswered) throws IOException {
    while (!unanswered.isEmpty()) {
      Generated request = unanswered.remove(0);
      String what =
          "request "
              + sent
              + ": "
              + request.head().substring(0, Math.min(500, request.head().length()));
      Response response;
      try {
        response = connection.read(request.head().startsWith("HEAD"));
      } catch (IOException e) {
        throw new AssertionError("No response to " + what, e);
      }
      check(request, response, what);
      if (response.endsConnection()) {
        return false;
      }
    }
    return true;
  }

  private void check(Generated request, Response response, String what) throws IOException {
    int status = response.status();
    statuses.merge(status, 1, Integer::sum);
    assertThat(log.errors()).as(what).isEmpty();
    assertThat(status).as("%s%n%s", what, response.body()).isNotEqualTo(500);
    Set<String> documented = request.operation().statuses();
    if (!documented.isEmpty() && !GENERAL_STATUSES.contains(status)) {
      assertThat(documented).as(what).contains("" + status);
    }
    // This node has no development controls, groups, links, schemas or lost tails, so those
    // handlers only
    // reject.
    boolean onlyRejects =
        request
            .operation()
            .path()
            .matches(
                "/dashboard/api/(dev/.*|group|link|subjects?|schema-usage|lost-records|change/(reset-offsets|replay))");
    // The generator knows only the bodies that the document describes.
    boolean needsOtherBody = request.operation().path().equals("/dashboard/api/change/produce");
    if (status < 400
        || (needsOtherBody && status == 400)
        || (onlyRejects && (status == 404 || status == 503))) {
      reached.add(request.operation());
    }
    if (status >= 400 && !response.body().isEmpty()) {
      assertThat(JSON.readTree(response.body()).path("message").asText()).as(what).isNotBlank();
    }
    if (status == 200 && request.head().startsWith("POST")) {
      generator.remember(JSON.readTree(response.body()).path("token").asText());
    }
  }

  private void checkSecondClient() throws IOException {
    for (String line :
        List.of(
            "GET /livez",
            "GET /readyz",
            "GET /syncz",
            "GET /metrics",
            "POST " + RECORDS,
            "GET " + RECORDS + "?max-records=1")) {
      byte[] request =
          (line + " HTTP/1.1\r\nHost: localhost\r\n" + login("admin", "admin") + "\r\n")
              .getBytes(UTF_8);
      try (RawHttp connection = new RawHttp(node.httpPort())) {
        connection.send(request, request.length);
        Response response = connection.read(false);
        assertThat(response.status())
            .as("%s after %d requests: %s", line, sent, response.body())
            .isEqualTo(200);
      }
    }
    assertThat(log.errors()).as("after %d requests", sent).isEmpty();
    assertThat(log.traces()).as("after %d requests", sent).isEmpty();
  }
}
