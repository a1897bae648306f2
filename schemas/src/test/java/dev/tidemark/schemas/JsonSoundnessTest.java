package dev.tidemark.schemas;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.tidemark.schemas.codec.SchemaParser;
import dev.tidemark.schemas.format.ParsedSchema;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * The validator is the oracle: a reader that counts as compatible accepts each value that its
 * writer does.
 */
class JsonSoundnessTest {
  private static final List<String> TYPES =
      List.of("null", "integer", "number", "string", "array", "object");
  private static final List<String> NAMES = List.of("a", "b", "ab", "c");
  private static final List<String> SCALARS =
      List.of("null", "0", "1", "2", "3", "1.5", "\"\"", "\"a\"", "\"ab\"", "\"bbb\"");

  private final Random random = new Random(82);

  @Test
  void whatCountsAsCompatibleIs() throws IOException {
    List<String> values = Stream.generate(() -> value(2).toString()).limit(120).distinct().toList();
    Map<ParsedSchema, Set<String>> accepted = new LinkedHashMap<>();
    for (int i = 0; i < 200 * Integer.getInteger("tidemark.rounds", 1); i++) {
      ParsedSchema schema =
          SchemaParser.parse(new SchemaText("JSON", schema(2).toString(), List.of()), null);
      accepted.put(
          schema,
          values.stream().filter(value -> accepts(schema, value)).collect(Collectors.toSet()));
    }
    int compatible = 0;
    for (ParsedSchema writer : accepted.keySet()) {
      assertThat(writer.problemsReading(writer)).as(writer.canonicalText()).isEmpty();
      for (ParsedSchema reader : accepted.keySet()) {
        if (reader.problemsReading(writer).isEmpty()) {
          compatible++;
          assertThat(accepted.get(writer))
              .as("%s read by %s", writer.canonicalText(), reader.canonicalText())
              .isSubsetOf(accepted.get(reader));
        }
      }
    }
    assertThat(compatible).isGreaterThan(3 * accepted.size());
  }

  private static boolean accepts(ParsedSchema schema, String value) {
    try {
      return schema.encode(new ParsedSchema.Content(value, null)).length > 0;
    } catch (IllegalArgumentException | IOException rejected) {
      return false;
    }
  }

  private String any(List<String> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private JsonNode value(int depth) {
    int kind = depth == 0 ? 0 : random.nextInt(4);
    if (kind == 0) {
      return JsonText.parse(any(SCALARS));
    }
    ArrayNode array = JsonText.array();
    ObjectNode object = JsonText.object();
    for (int left = random.nextInt(3); left > 0; left--) {
      array.add(value(depth - 1));
      object.set(any(NAMES), value(depth - 1));
    }
    return kind == 1 ? array : object;
  }

  private JsonNode schema(int depth) {
    ObjectNode schema = JsonText.object();
    for (int left = 1 + random.nextInt(3); left > 0; left--) {
      switch (random.nextInt(depth == 0 ? 6 : 14)) {
        case 0, 1 -> schema.put("type", any(TYPES));
        case 2 -> schema.putArray("enum").add(value(0)).add(value(0));
        case 3 ->
            schema.put(
                any(
                    List.of(
                        "minimum",
                        "maximum",
                        "exclusiveMinimum",
                        "exclusiveMaximum",
                        "multipleOf")),
                1 + random.nextInt(2));
        case 4 ->
            schema.put(
                any(
                    List.of(
                        "minLength",
                        "maxLength",
                        "minItems",
                        "maxItems",
                        "minProperties",
                        "maxProperties")),
                random.nextInt(3));
        case 5 -> schema.putArray("required").add(any(NAMES));
        case 6, 7 -> schema.withObjectProperty("properties").set(any(NAMES), schema(depth - 1));
        case 8 ->
            schema
                .withObjectProperty("patternProperties")
                .set(any(List.of("^a", "b")), schema(depth - 1));
        case 9 -> schema.put(any(List.of("additionalProperties", "additionalItems")), false);
        case 10 ->
            schema.set(any(List.of("additionalProperties", "items", "not")), schema(depth - 1));
        case 11 -> schema.putArray("items").add(schema(depth - 1));
        default ->
            schema
                .putArray(any(List.of("anyOf", "allOf")))
                .add(schema(depth - 1))
                .add(schema(depth - 1));
      }
    }
    return schema;
  }
}
