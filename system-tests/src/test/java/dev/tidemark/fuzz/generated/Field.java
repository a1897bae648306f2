package dev.tidemark.fuzz.generated;

import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * A field in one version of a request, from the specification that kafka-clients contains.
 *
 * @param path the names from the API down, such as {@code Fetch.Topics.Topic}
 * @param type of the value or the array's elements; {@code struct} if it has fields
 * @param entity the specification's {@code entityType}, or empty
 * @param tag -1 unless it is a tagged field
 */
record Field(
    String path,
    String name,
    String type,
    boolean isArray,
    boolean nullable,
    String entity,
    int tag,
    List<Field> fields) {
  private static final JsonMapper JSON =
      JsonMapper.builder().enable(JsonReadFeature.ALLOW_JAVA_COMMENTS).build();
  private static final Map<String, Field> REQUESTS = new HashMap<>();

  /** The whole request as a struct. */
  static Field request(ApiKeys api, int version) {
    return REQUESTS.computeIfAbsent(api.name + version, _ -> read(api, version));
  }

  boolean isIn(String... partsOfPath) {
    return Stream.of(partsOfPath).anyMatch(path::contains);
  }

  /** All fields below this one. */
  List<Field> descendants() {
    return fields.stream()
        .flatMap(field -> Stream.concat(Stream.of(field), field.descendants().stream()))
        .toList();
  }

  private static Field read(ApiKeys api, int version) {
    String file = "/common/message/" + api.name + "Request.json";
    try (InputStream in = ApiKeys.class.getResourceAsStream(file)) {
      JsonNode spec = JSON.readTree(in);
      List<Field> fields = fields(spec, spec, api.name, version);
      return new Field(api.name, api.name, "struct", false, false, "", -1, fields);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static List<Field> fields(JsonNode spec, JsonNode struct, String parent, int version) {
    List<Field> fields = new ArrayList<>();
    for (JsonNode field : struct.path("fields")) {
      if (includes(field.path("versions"), version)) {
        String name = field.get("name").asText();
        String declared = field.get("type").asText();
        String type = declared.replace("[]", "");
        JsonNode definition = field;
        for (JsonNode common : spec.path("commonStructs")) {
          definition = common.get("name").asText().equals(type) ? common : definition;
        }
        fields.add(
            new Field(
                parent + "." + name,
                name,
                definition.has("fields") ? "struct" : type,
                declared.startsWith("[]"),
                includes(field.path("nullableVersions"), version),
                field.path("entityType").asText(),
                field.path("tag").asInt(-1),
                fields(spec, definition, parent + "." + name, version)));
      }
    }
    return fields;
  }

  private static boolean includes(JsonNode versions, int version) {
    String range = versions.asText();
    if (range.isEmpty() || range.equals("none")) {
      return false;
    }
    String[] ends = range.split("[-+]", -1);
    return version >= Integer.parseInt(ends[0])
        && (range.endsWith("+") || version <= Integer.parseInt(ends[ends.length - 1]));
  }
}
