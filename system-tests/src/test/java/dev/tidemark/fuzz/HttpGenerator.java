package dev.tidemark.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import dev.tidemark.server.http.HttpReply;
import dev.tidemark.server.http.Route;
import dev.tidemark.server.records.RecordRoutes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;

/** Draws HTTP requests from the OpenAPI document, and from the routes that it does not describe. */
final class HttpGenerator {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final List<String> NUMBERS =
      List.of(
          "0",
          "-1",
          "1",
          "2147483647",
          "2147483648",
          "-2147483649",
          "9223372036854775807",
          "-9223372036854775808",
          "9223372036854775808",
          "1e400",
          "0.5",
          "9".repeat(1_500));
  private static final List<String> TEXTS =
      List.of(
          "",
          "a",
          ".",
          "..",
          "-x",
          "\0",
          "\r\nX: y",
          "\ud800",
          "\ud83c\udf0a",
          "%s%n{}",
          "<b>\"'",
          "null",
          "(a*)*b",
          "index.html");
  private static final List<String> RAW_ESCAPES =
      List.of("%", "%ff", "%c0%80", "%00", "%2F", "+", ";", "=", "%u1234");
  private static final List<String> TOPICS =
      List.of(
          "a",
          "b",
          "absent",
          "__consumer_offsets",
          "__transaction_state",
          "__cluster_metadata",
          "_tidemark_fences");
  private static final List<String> HEADERS =
      List.of(
          "Accept",
          "Accept-Encoding",
          "Origin",
          "Content-Type",
          "Content-Encoding",
          "Expect",
          "Range",
          "Last-Event-ID",
          "Authorization",
          "Upgrade");

  /**
   * Valid values for the required query parameters of routes that the document does not describe.
   */
  private static final Map<String, Map<String, String>> REQUIRED =
      Map.ofEntries(
          Map.entry("/dashboard/api/subject", Map.of("name", "a-value")),
          Map.entry("/dashboard/api/schema-usage", Map.of("id", "1")),
          Map.entry("/dashboard/api/change/create-topic", Map.of("topic", "previewed")),
          Map.entry(
              "/dashboard/api/change/topic-config", Map.of("topic", "a", "key", "retention.ms")),
          Map.entry("/dashboard/api/change/reset-offsets", Map.of("group", "g", "topic", "a")),
          Map.entry(
              "/dashboard/api/change/replay",
              Map.of("broker", "1", "topic", "a", "partition", "0", "name", "0-1")),
          Map.entry("/dashboard/api/topic", Map.of("name", "a")),
          Map.entry("/dashboard/api/group", Map.of("id", "a")),
          Map.entry("/dashboard/api/records", Map.of("topic", "a", "partition", "0")),
          Map.entry(
              "/dashboard/api/lost-records",
              Map.of("topic", "a", "partition", "0", "broker", "1", "name", "0-1", "offset", "0")),
          Map.entry("/dashboard/api/change/produce", Map.of("topic", "a")),
          Map.entry("/dashboard/api/cursor", Map.of("topic", "a")),
          Map.entry("/dashboard/api/topic-partitions", Map.of("name", "a")));

  /** {@code statuses} are those that the document lists; empty if it allows any. */
  record Operation(
      String method, String path, List<JsonNode> parameters, JsonNode body, Set<String> statuses) {}

  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Generated(Operation operation, String head, byte[] bytes) {}

  private final JsonNode document;
  private final List<Operation> operations = new ArrayList<>();
  private final List<String> logins;
  private final List<String> tokens = new ArrayList<>(List.of(""));
  private final Random random;

  /** The percentage of the current request's values that are extreme or invalid. */
  private int twistPercent;

  HttpGenerator(Random random, List<Route> routes, List<String> logins) throws IOException {
    this.random = random;
    this.logins = logins;
    this.document =
        JSON.readTree(HttpReply.resource("", RecordRoutes.class, "openapi.json").body());
    for (Route route : routes) {
      String path = String.join("/", route.segments());
      JsonNode item = document.path("paths").path(path);
      JsonNode described = item.path(route.method().toLowerCase(Locale.ROOT));
      List<JsonNode> parameters = new ArrayList<>();
      item.path("parameters").forEach(one -> parameters.add(resolve(one)));
      described.path("parameters").forEach(one -> parameters.add(resolve(one)));
      if (described.isMissingNode()) {
        route.query().forEach(name -> parameters.add(parameter(name, "query")));
        route.segments().stream()
            .filter(one -> one.startsWith("{"))
            .forEach(one -> parameters.add(parameter(one.replaceAll("[{}]", ""), "path")));
      }
      Set<String> statuses = new HashSet<>();
      described.path("responses").fieldNames().forEachRemaining(statuses::add);
      Operation operation =
          new Operation(
              route.method(),
              path,
              parameters,
              described.at("/requestBody/content"),
              statuses.contains("default") ? Set.of() : statuses);
      // The more parameters a route has, the more requests it gets.
      operations.addAll(Collections.nCopies(1 + parameters.size(), operation));
    }
  }

  private static JsonNode parameter(String name, String in) {
    ObjectNode parameter = JSON.createObjectNode().put("name", name).put("in", in);
    parameter.putObject("schema").put("type", "string");
    return parameter;
  }

  private JsonNode resolve(JsonNode node) {
    return node.has("$ref") ? document.at(node.get("$ref").asText().substring(1)) : node;
  }

  Set<Operation> operations() {
    return Set.copyOf(operations);
  }

  /** Remembers a token from a response for later requests. */
  void remember(String token) {
    tokens.add(token);
    if (tokens.size() > 16) {
      tokens.remove(0);
    }
  }

  /** Unless {@code mayWait}, a long poll gets a short timeout. */
  Generated next(boolean mayWait) {
    twistPercent = pick(List.of(0, 0, 5, 30));
    Operation operation = pick(operations);
    String path = operation.path();
    List<String> query = new ArrayList<>();
    for (JsonNode parameter : operation.parameters()) {
      String name = parameter.get("name").asText();
      if (parameter.get("in").asText().equals("path")) {
        path = path.replace("{" + name + "}", value(name, parameter.get("schema")));
      } else if (List.of("timeout-ms", "wait-ms", "duration-ms").contains(name) && !mayWait) {
        query.add(
            name
                + "="
                + (twists() ? pick(List.of("0", "-1", "", "600001")) : 1 + random.nextInt(10)));
      } else if (REQUIRED.getOrDefault(operation.path(), Map.of()).containsKey(name)) {
        query.add(
            name
                + "="
                + (twistPercent == 0
                    ? REQUIRED.get(operation.path()).get(name)
                    : value(name, parameter.get("schema"))));
      } else {
        for (int i = twists() ? 2 : random.nextInt(4) / 3; i > 0; i--) {
          query.add(name + "=" + value(name, parameter.get("schema")));
        }
      }
    }
    StringBuilder head =
        new StringBuilder(
            twistsRarely() ? pick(List.of("HEAD", "PUT", "OPTIONS", "x")) : operation.method());
    head.append(' ').append(path).append(query.isEmpty() ? "" : "?" + String.join("&", query));
    head.append(" HTTP/1.1\r\nHost: localhost\r\nTidemark-Console: true\r\n").append(pick(logins));
    while (twists()) {
      head.append(pick(HEADERS))
          .append(": ")
          .append(text(9_000).replaceAll("[\r\n]", " "))
          .append("\r\n");
    }
    byte[] body = new byte[0];
    if (!operation.body().isMissingNode() || twistsRarely()) {
      boolean isJson = random.nextInt(4) > 0;
      head.append("Content-Type: ")
          .append(isJson ? "application/json" : "text/plain")
          .append("\r\n");
      body =
          body(
              isJson
                  ? json(operation.body().at("/application~1json/schema"), "", 0).toString()
                  : text(3 << 20));
    }
    return new Generated(operation, head.toString(), frame(head.toString(), body));
  }

  private byte[] body(String text) {
    byte[] bytes = text.getBytes(UTF_8);
    if (bytes.length > 0 && twists()) {
      switch (random.nextInt(3)) {
        case 0 -> bytes[random.nextInt(bytes.length)] = (byte) 0xff;
        case 1 -> bytes = Arrays.copyOf(bytes, random.nextInt(bytes.length));
        default -> bytes = ("{\"records\":[{\"value\":" + "[".repeat(100_000)).getBytes(UTF_8);
      }
    }
    return bytes;
  }

  private byte[] frame(String head, byte[] body) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    if (body.length == 0 || random.nextInt(4) > 0) {
      out.writeBytes((head + "Content-Length: " + body.length + "\r\n\r\n").getBytes(UTF_8));
      out.writeBytes(body);
      return out.toByteArray();
    }
    out.writeBytes((head + "Transfer-Encoding: chunked\r\n\r\n").getBytes(UTF_8));
    int chunk = 1 + random.nextInt(body.length > 50_000 ? 50_000 : 20);
    for (int at = 0; at < body.length; at += chunk) {
      int length = Math.min(chunk, body.length - at);
      out.writeBytes((Integer.toHexString(length) + "\r\n").getBytes(UTF_8));
      out.write(body, at, length);
      out.writeBytes("\r\n".getBytes(UTF_8));
    }
    out.writeBytes("0\r\n\r\n".getBytes(UTF_8));
    return out.toByteArray();
  }

  private String value(String name, JsonNode schema) {
    if (twists()) {
      return switch (random.nextInt(3)) {
        case 0 -> pick(NUMBERS);
        case 1 -> pick(RAW_ESCAPES);
        default -> URLEncoder.encode(text(5_000), UTF_8);
      };
    }
    if (schema.has("enum")) {
      return schema.get("enum").get(random.nextInt(schema.get("enum").size())).asText();
    }
    return switch (name) {
      case "topic" -> random.nextBoolean() ? "a" : pick(TOPICS);
      case "partition" -> "" + random.nextInt(6) / 4 * random.nextInt(4);
      case "token" -> URLEncoder.encode(pick(tokens), UTF_8);
      case "offset" -> pick(List.of("earliest", "latest", "" + random.nextInt(1_000)));
      default ->
          schema.has("maximum")
              ? schema.get(random.nextBoolean() ? "minimum" : "maximum").asText()
              : pick(List.of("0", "1", "a", "index.html"));
    };
  }

  private JsonNode json(JsonNode reference, String name, int depth) {
    JsonNode schema = resolve(reference);
    if (twistsRarely()) {
      return switch (random.nextInt(4)) {
        case 0 -> JSON.nullNode();
        case 1 -> JSON.createArrayNode();
        case 2 -> JSON.createObjectNode().put(text(100), true);
        default -> JSON.getNodeFactory().rawValueNode(new RawValue(pick(NUMBERS)));
      };
    }
    String type =
        schema.path("type").isArray()
            ? schema.at("/type/0").asText()
            : schema.path("type").asText();
    return switch (type) {
      case "object" -> {
        ObjectNode object = JSON.createObjectNode();
        boolean isBase64 = random.nextBoolean();
        for (Map.Entry<String, JsonNode> field : schema.get("properties").properties()) {
          String key = field.getKey();
          boolean hasTwin = key.startsWith("key") || key.startsWith("value");
          if (twists()
              || (hasTwin
                  ? key.endsWith("Base64") == isBase64
                  : depth == 0 || random.nextBoolean())) {
            object.set(key, json(field.getValue(), key, depth + 1));
          }
        }
        yield object;
      }
      case "array" -> {
        ArrayNode array = JSON.createArrayNode();
        for (int i = 1 + random.nextInt(3); i > 0; i--) {
          array.add(json(schema.get("items"), name, depth + 1));
        }
        if (twists()) {
          JsonNode repeated = array.get(0);
          int count =
              Math.min(
                  pick(List.of(100, 10_001, 100_001)),
                  (depth > 1 ? 1 << 19 : 3 << 20) / repeated.toString().length());
          array.addAll(Collections.nCopies(count, repeated));
        }
        yield array;
      }
      case "integer" ->
          JSON.getNodeFactory()
              .numberNode(
                  twists()
                      ? pick(List.of(0L, -1L, Long.MAX_VALUE, Long.MIN_VALUE))
                      : random.nextInt(1 << 30));
      default -> {
        String text = text(100_000);
        yield JSON.getNodeFactory()
            .textNode(
                name.endsWith("Base64") && !twists()
                    ? Base64.getEncoder().encodeToString(text.getBytes(UTF_8))
                    : text);
      }
    };
  }

  private String text(int maxChars) {
    String text = pick(TEXTS);
    return twists() ? text.repeat(random.nextInt(maxChars) / Math.max(1, text.length())) : text;
  }

  private boolean twists() {
    return random.nextInt(100) < twistPercent;
  }

  private boolean twistsRarely() {
    return random.nextInt(10_000) < twistPercent * twistPercent;
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
