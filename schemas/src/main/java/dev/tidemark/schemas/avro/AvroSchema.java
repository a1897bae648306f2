package dev.tidemark.schemas.avro;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.tidemark.schemas.JsonText;
import dev.tidemark.schemas.format.ParsedSchema;
import dev.tidemark.schemas.format.Referenced;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import org.apache.avro.NameValidator;
import org.apache.avro.Schema;

/** An Avro schema. */
public final class AvroSchema implements ParsedSchema {
  /** The order in which Avro prints its attributes. Custom ones follow. */
  private static final List<String> ATTRIBUTES =
      List.of(
          "type",
          "name",
          "namespace",
          "doc",
          "fields",
          "symbols",
          "items",
          "values",
          "size",
          "default",
          "order",
          "aliases");

  private static final List<String> FIELD_ATTRIBUTES = List.of("name", "type");

  private final Schema schema;
  private final String text;

  private AvroSchema(Schema schema, String text) {
    this.schema = schema;
    this.text = text;
  }

  @SuppressWarnings("deprecation") // no other method prints referenced types by name
  public static ParsedSchema parse(String text, List<Referenced> referenced) {
    // Generators write wrong defaults and dashes in namespaces, and other registries accept them.
    Schema.Parser parser =
        new Schema.Parser(NameValidator.NO_VALIDATION).setValidateDefaults(false);
    referenced.stream().map(Referenced::text).distinct().forEach(one -> parse(parser, one));
    List<Schema> known = List.copyOf(parser.getTypes().values());
    Schema schema = parse(parser, text);
    new AvroRules().check(schema, 0);
    return new AvroSchema(schema, schema.toString(known, false));
  }

  private static Schema parse(Schema.Parser parser, String text) {
    return parser.parse(JsonText.parseWithComments(text).toString());
  }

  @Override
  public String canonicalText() {
    return text;
  }

  @Override
  public String normalizedText() {
    Comparator<String> byRank =
        Comparator.comparingInt(
            name -> ATTRIBUTES.contains(name) ? ATTRIBUTES.indexOf(name) : ATTRIBUTES.size());
    JsonNode sorted =
        JsonText.sorted(JsonText.parse(text), byRank.thenComparing(Comparator.naturalOrder()));
    for (JsonNode fields : sorted.findValues("fields")) {
      putNamesFirst(fields);
    }
    return sorted.toString();
  }

  /** Keeps a schema without custom attributes as it is, so that normalizing gives it no new id. */
  private static void putNamesFirst(JsonNode fields) {
    for (JsonNode field : fields) {
      if (field instanceof ObjectNode object && FIELD_ATTRIBUTES.stream().allMatch(object::has)) {
        ObjectNode copy = JsonText.object();
        copy.set("name", object.get("name"));
        copy.setAll(object);
        object.removeAll().setAll(copy);
        object.get("type").findValues("fields").forEach(AvroSchema::putNamesFirst);
      }
    }
  }

  @Override
  public String identity() {
    return normalizedText();
  }

  @Override
  public List<String> problemsReading(ParsedSchema writer) {
    return AvroCompatibility.problems(((AvroSchema) writer).schema, schema);
  }

  @Override
  public Content decode(byte[] payload) throws IOException {
    return new Content(AvroToJson.convert(schema, payload), null);
  }

  @Override
  public byte[] encode(Content content) throws IOException {
    return JsonToAvro.convert(schema, JsonText.parse(content.json()));
  }
}
