package dev.tidemark.fault;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import dev.tidemark.client.Token;
import dev.tidemark.fault.ServedRead.Level;
import dev.tidemark.process.NodeUnderTest;
import dev.tidemark.process.TestSecurity;
import dev.tidemark.server.tls.TestCertificates;
import dev.tidemark.testing.Http;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpResponse;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A thread that writes and reads at every consistency level at one node. It follows no redirect, so
 * a node that is cut off or deposed keeps getting reads. The sessions of a run share their tokens.
 */
final class HttpSession {
  /** Its writes are never retried, so one that timed out may land after later ones. */
  static final String WRITER = "http";

  private static final AtomicLong WRITES = new AtomicLong();
  private static final long PAUSE_MS = 50;

  /**
   * Redirects, retriable errors, writes of unknown outcome, and a topic that the node does not know
   * yet.
   */
  private static final Set<Integer> REJECTIONS = Set.of(307, 421, 503, 504, 404);

  private final NodeUnderTest node;
  private final boolean secured;
  private final HttpClient client;
  private final String topic;
  private final int partitions;
  private final Map<Integer, Token> tokens;
  private final Map<Integer, Long> highWatermarks = new HashMap<>();
  private final Queue<ServedRead> served = new ConcurrentLinkedQueue<>();
  private final Queue<Writer.Acknowledged> acknowledged = new ConcurrentLinkedQueue<>();
  private final Queue<String> violations = new ConcurrentLinkedQueue<>();
  private final Thread thread;
  private volatile boolean stopped;

  /** Starts the thread; {@code tokens} holds the newest token of each partition. */
  HttpSession(
      NodeUnderTest node,
      Map<String, String> connection,
      String topic,
      int partitions,
      Map<Integer, Token> tokens) {
    this.node = node;
    this.secured = connection.containsKey("sasl.mechanism");
    this.client =
        secured
            ? HttpClient.newBuilder().sslContext(TestCertificates.context(connection)).build()
            : HttpClient.newHttpClient();
    this.topic = topic;
    this.partitions = partitions;
    this.tokens = tokens;
    this.thread = new Thread(this::run, "http-session-" + node.id());
    thread.start();
  }

  private void run() {
    try {
      Optional<String> address = Optional.empty();
      for (int round = 0; !stopped; round++) {
        try {
          address = address.isPresent() ? address : node.httpAddress();
          if (address.isPresent()) {
            writeAndRead(address.get(), round % partitions, round / partitions);
          }
        } catch (IOException e) {
          address = Optional.empty(); // the node is down, and returns on another port
        }
        Thread.sleep(PAUSE_MS);
      }
    } catch (Exception e) {
      violations.add("the session at node " + node.id() + " failed: " + e);
    }
  }

  private void writeAndRead(String address, int partition, int turn) throws Exception {
    String url =
        "%s://%s/v1/topics/%s/partitions/%d/records?timeout-ms=300"
            .formatted(secured ? "https" : "http", address, topic, partition);
    Level[] levels = Level.values();
    // Each level comes first in turn, since a read can make the replica fresh for the next one.
    for (int i = 0; i < levels.length; i++) {
      read(url, partition, levels[(turn + i) % levels.length]);
    }
    String key = WRITER + "-" + WRITES.incrementAndGet();
    HttpResponse<String> response = send("POST", url + "&key=" + key, key.getBytes(UTF_8));
    if (succeeded(response)) {
      JsonNode body = Http.json(response);
      acknowledged.add(new Writer.Acknowledged(partition, body.get("offset").asLong(), key));
      keepToken(body);
    }
  }

  private void read(String url, int partition, Level level) throws Exception {
    Token token = level == Level.SESSION ? tokens.get(partition) : null;
    if (level == Level.SESSION && token == null) {
      return;
    }
    // Never beyond the offsets that this node has served: the level alone must make it wait or
    // reject.
    long offset = Math.max(0, highWatermarks.getOrDefault(partition, 0L) - 1);
    String query = "&max-records=1&max-bytes=1&offset=" + offset + "&" + level.query;
    long sentNs = System.nanoTime();
    HttpResponse<String> response =
        send("GET", url + query + (token == null ? "" : "&token=" + token), new byte[0]);
    if (!succeeded(response)) {
      return;
    }
    JsonNode body = Http.json(response);
    Map<Long, String> keys = new HashMap<>();
    body.get("records")
        .forEach(record -> keys.put(record.get("offset").asLong(), record.get("key").asText()));
    long highWatermark = body.get("highWatermark").asLong();
    served.add(
        new ServedRead(
            node.id(),
            partition,
            level,
            sentNs,
            token == null ? -1 : token.offset(),
            highWatermark,
            body.get("stalenessMs").asLong(-1),
            keys));
    highWatermarks.put(partition, highWatermark);
    keepToken(body);
  }

  private HttpResponse<String> send(String method, String url, byte[] body) throws Exception {
    String login = TestSecurity.USER + ":" + TestSecurity.password(TestSecurity.USER);
    String basic = "Basic " + Base64.getEncoder().encodeToString(login.getBytes(UTF_8));
    return secured
        ? Http.send(client, method, url, body, "Authorization", basic)
        : Http.send(client, method, url, body);
  }

  /** All tokens name committed records, so none may be reported lost or expired. */
  private boolean succeeded(HttpResponse<String> response) {
    if (response.statusCode() != 200 && !REJECTIONS.contains(response.statusCode())) {
      violations.add("node %d: %s %s".formatted(node.id(), response, response.body()));
    }
    return response.statusCode() == 200;
  }

  private void keepToken(JsonNode body) {
    if (body.hasNonNull("token")) {
      Token token = Token.parse(body.get("token").asText());
      tokens.merge(token.partition(), token, (a, b) -> a.compareTo(b) < 0 ? b : a);
    }
  }

  /** Waits for the requests in progress. */
  void stop() throws InterruptedException {
    stopped = true;
    thread.join();
  }

  /** Ends without waiting for a node that may be frozen. */
  void abandon() {
    stopped = true;
    thread.interrupt();
  }

  List<ServedRead> served() {
    return List.copyOf(served);
  }

  List<Writer.Acknowledged> acknowledged() {
    return List.copyOf(acknowledged);
  }

  List<String> violations() {
    return List.copyOf(violations);
  }
}
