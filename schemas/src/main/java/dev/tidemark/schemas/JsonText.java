package dev.tidemark.schemas;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Comparator;
import java.util.Map;

/** Reads JSON from users, without rounding its numbers and with a limit on its depth. */
public final class JsonText {
  /** A level of nested Avro records takes three or four levels of JSON. */
  public static final int MAX_DEPTH = 200;

  private static final ObjectMapper MAPPER =
      JsonMapper.builder(
              JsonFactory.builder()
                  .streamReadConstraints(
                      StreamReadConstraints.builder().maxNestingDepth(MAX_DEPTH).build())
                  .build())
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
          .build();

  private JsonText() {}

  /** Throws {@link IllegalArgumentException} with a message for the user. */
  public static JsonNode parse(String text) {
    return parse(MAPPER.reader(), text);
  }

  /** Avro's parser allows comments, and its files often start with a license. */
  public static JsonNode parseWithComments(String text) {
    return parse(MAPPER.reader().with(JsonReadFeature.ALLOW_JAVA_COMMENTS), text);
  }

  private static JsonNode parse(ObjectReader reader, String text) {
    try {
      JsonNode json = reader.readTree(text.startsWith("\uFEFF") ? text.substring(1) : text);
      if (json.isMissingNode()) {
        throw new IllegalArgumentException("it is empty");
      }
      return json;
    } catch (StreamConstraintsException e) {
      throw new IllegalArgumentException(
          "it is nested more than %d levels deep, or has a huge name or number"
              .formatted(MAX_DEPTH),
          e);
    } catch (JsonProcessingException e) {
      JsonLocation at = e.getLocation();
      throw new IllegalArgumentException(
          "it is not JSON%s: %s"
              .formatted(
                  at == null ? "" : " at line " + at.getLineNr() + ", column " + at.getColumnNr(),
                  e.getOriginalMessage()
                      .replaceAll(" \\((?:start marker|for \\w+ starting) at .*", "")),
          e);
    }
  }

  public static ObjectNode object() {
    return JsonNodeFactory.instance.objectNode();
  }

  public static ArrayNode array() {
    return JsonNodeFactory.instance.arrayNode();
  }

  /** A copy in which the fields of all objects have this order. */
  public static JsonNode sorted(JsonNode json, Comparator<String> order) {
    if (json.isArray()) {
      ArrayNode copy = array();
      json.forEach(item -> copy.add(sorted(item, order)));
      return copy;
    }
    if (!json.isObject()) {
      return json;
    }
    ObjectNode copy = object();
    json.properties().stream()
        .sorted(Map.Entry.comparingByKey(order))
        .forEach(field -> copy.set(field.getKey(), sorted(field.getValue(), order)));
    return copy;
  }
}
