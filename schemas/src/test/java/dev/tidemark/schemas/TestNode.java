package dev.tidemark.schemas;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.tidemark.schemas.codec.RecordCodec;
import dev.tidemark.schemas.rest.Access;
import dev.tidemark.schemas.rest.RegistryApi;
import dev.tidemark.schemas.rest.RegistryRequest;
import dev.tidemark.schemas.store.Deadline;
import dev.tidemark.schemas.store.SchemaLog;
import dev.tidemark.schemas.store.SchemaStore;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;

/** One node's registry, as one user calls it. In schemas, single quotes stand for double ones. */
public record TestNode(RegistryApi api, Access access, long timeoutMs) {
  public static TestNode on(SchemaLog log) {
    return on(log, Long.MAX_VALUE);
  }

  public static TestNode on(SchemaLog log, long maxHeapBytes) {
    return new TestNode(
        new RegistryApi(
            new SchemaStore(
                log, Runnable::run, new Random(log.knownTopicId().hashCode()), maxHeapBytes)),
        Access.ALL,
        60_000);
  }

  public TestNode as(Access user) {
    return new TestNode(api, user, timeoutMs);
  }

  public TestNode impatient() {
    return new TestNode(api, access, 0);
  }

  /** A record with these fields, each NAME:TYPE or NAME:TYPE:DEFAULT. */
  public static String record(String... fields) {
    return Arrays.stream(fields)
        .map(field -> field.split(":"))
        .map(part ->
            "{'name':'%s','type':'%s'%s}"
                .formatted(part[0], part[1], part.length > 2 ? ",'default':" + part[2] : ""))
        .collect(Collectors.joining(",", "{'type':'record','name':'Parcel','fields':[", "]}"));
  }

  public static ObjectNode body(String type, String schema, SchemaReference... references) {
    return new SchemaText(type, schema.replace('\'', '"'), List.of(references))
        .writeTo(JsonText.object());
  }

  public static ObjectNode avro(String... fields) {
    return body("AVRO", record(fields));
  }

  /** {@code line} is a method and a URL. */
  public JsonNode call(String line, Object body) {
    String[] parts = (line + "?").split("[ ?]", 4);
    String text = body instanceof String quoted ? quoted.replace('\'', '"') : body.toString();
    return JsonText.parse(
        api.handle(
            new RegistryRequest(
                parts[0], parts[1], parts[2], text, access, Deadline.afterMs(timeoutMs))));
  }

  public JsonNode call(String line) {
    return call(line, "");
  }

  public String text(String line) {
    return call(line).toString().replace('"', '\'');
  }

  public int register(String subject, ObjectNode body) {
    return call("POST /subjects/" + subject + "/versions", body).get("id").asInt();
  }

  public RegistryException failure(String line, Object body) {
    try {
      throw new AssertionError(line + " has returned " + call(line, body));
    } catch (RegistryException e) {
      return e;
    }
  }

  public RegistryError error(String line) {
    return failure(line, "").error();
  }

  public RecordCodec codec() {
    return new RecordCodec(api.source(access, Deadline.afterMs(timeoutMs)));
  }
}
