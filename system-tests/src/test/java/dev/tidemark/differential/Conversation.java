package dev.tidemark.differential;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;

/** Runs the script against one broker and records its responses. Used by one thread. */
final class Conversation implements AutoCloseable {
  /** How long a broker has to meet a step's conditions. */
  private static final long SETTLE_NS = TimeUnit.SECONDS.toNanos(20);

  private final int port;
  private final Map<String, OpenConnection> lines = new LinkedHashMap<>();
  private final Map<String, String> variables = new HashMap<>();
  private final Map<String, JsonNode> answers = new LinkedHashMap<>();
  private int correlationId;

  Conversation(int port) {
    this.port = port;
  }

  /** A connection, and the requests whose responses have not been read yet. */
  private record OpenConnection(WireConnection wire, ArrayDeque<Sent> waiting) {}

  private record Sent(Step step, RequestHeader header) {}

  /** Returns the responses by step, in script order. */
  Map<String, JsonNode> run(List<Step> script) throws IOException {
    for (Step step : script) {
      try {
        run(step);
      } catch (IOException | RuntimeException e) {
        throw new IOException("step " + step.name() + ": " + e, e);
      }
    }
    for (String name : List.copyOf(lines.keySet())) {
      readWaiting(name);
    }
    return answers;
  }

  private void run(Step step) throws IOException {
    long giveUpNs = System.nanoTime() + SETTLE_NS;
    JsonNode answer = sendRequest(step);
    while (!holds(step, answer)) {
      if (System.nanoTime() > giveUpNs) {
        throw new IOException("the broker did not get there: " + answer);
      }
      answer = sendRequest(step); // the round trip limits the rate
    }
  }

  private static boolean holds(Step step, JsonNode answer) {
    for (Step.Condition condition : step.until()) {
      boolean met = holds(condition.where(), condition.value(), answer);
      if (!met) {
        return false;
      }
    }
    return true;
  }

  private static boolean holds(String where, String value, JsonNode answer) {
    if (where.startsWith("/")) {
      return answer.at(where).asText().equals(value);
    }
    int colon = where.indexOf(':');
    if (colon < 0) {
      return answer.findValuesAsText(where).stream().allMatch(value::equals);
    }
    String name = where.substring(0, colon);
    String field = where.substring(colon + 1);
    return answer.findParents("name").stream()
        .filter(one -> one.get("name").asText().equals(name) && one.has(field))
        .map(one -> one.get(field).asText())
        .findFirst()
        .orElse("")
        .equals(value);
  }

  private JsonNode sendRequest(Step step) throws IOException {
    readWaiting(step.connection());
    OpenConnection line = lines.get(step.connection());
    if (line == null) {
      line = new OpenConnection(new WireConnection(port), new ArrayDeque<>());
      lines.put(step.connection(), line);
    }
    String body = ScriptFrames.filledIn(step.body(), variables);
    RequestHeader header = StepFrame.header(step, ++correlationId);
    try {
      line.wire.send(StepFrame.of(step, header, body));
    } catch (java.net.SocketException e) {
      // The broker has closed the connection, which the read reports.
    }
    if (step.readMode() != Step.ReadMode.NONE) {
      line.waiting.add(new Sent(step, header));
    }
    if (step.readMode() == Step.ReadMode.NOW) {
      readWaiting(step.connection());
      return answers.get(step.name());
    }
    return MessageJson.object();
  }

  private void readWaiting(String connection) throws IOException {
    OpenConnection line = lines.get(connection);
    while (line != null && !line.waiting.isEmpty()) {
      Sent sent = line.waiting.remove();
      JsonNode answer = read(line, sent);
      answers.put(sent.step.name(), answer);
      if (answer.has("connection")) {
        line.wire.close();
        lines.remove(connection);
      }
      for (Step.Capture capture : sent.step.captures()) {
        variables.put(capture.variable(), answer.at(capture.pointer()).asText());
      }
    }
  }

  private static JsonNode read(OpenConnection line, Sent sent) throws IOException {
    Optional<ByteBuffer> frame;
    try {
      frame = line.wire.receive();
    } catch (SocketTimeoutException e) {
      return MessageJson.object().put("connection", "silent");
    }
    if (frame.isEmpty()) {
      return MessageJson.object().put("connection", "closed");
    }
    if (sent.step.raw()) {
      return MessageJson.object().put("answer", "some");
    }
    AbstractResponse response = AbstractResponse.parseResponse(frame.get(), sent.header);
    return MessageJson.response(response.data(), sent.step.version());
  }

  @Override
  public void close() throws IOException {
    for (OpenConnection line : new ArrayList<>(lines.values())) {
      line.wire.close();
    }
  }
}
