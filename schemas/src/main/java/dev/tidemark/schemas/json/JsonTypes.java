package dev.tidemark.schemas.json;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;

/** The kinds of JSON values. {@code number} stands for those with a fraction. */
final class JsonTypes {
  static final Set<String> ALL =
      Collections.unmodifiableSet(
          new TreeSet<>(
              List.of("array", "boolean", "integer", "null", "number", "object", "string")));

  private JsonTypes() {}

  static void check(JsonNode type) {
    for (JsonNode name : namesIn(type)) {
      if (!ALL.contains(name.asText())) {
        throw new IllegalArgumentException("the type %s is not one of %s".formatted(name, ALL));
      }
    }
  }

  private static Iterable<JsonNode> namesIn(JsonNode type) {
    return type.isArray() || type.isMissingNode() ? type : List.of(type);
  }

  /** The kinds that a schema's own {@code type} allows. */
  static Set<String> declaredBy(JsonNode schema) {
    if (!schema.has("type")) {
      return ALL;
    }
    Set<String> types = new TreeSet<>();
    namesIn(schema.get("type")).forEach(name -> types.add(name.asText()));
    if (types.contains("number")) {
      types.add("integer");
    }
    return types;
  }

  static String of(JsonNode value) {
    return value.isNumber() && value.canConvertToExactIntegral()
        ? "integer"
        : value.getNodeType().name().toLowerCase(Locale.ROOT);
  }

  /** Names a path such as {@code .customer.id} in a message. */
  static String place(String path) {
    return path.isEmpty() ? "the top level" : "field '" + path.replaceFirst("^\\.", "") + "'";
  }
}
