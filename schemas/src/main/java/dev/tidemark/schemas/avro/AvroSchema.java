package dev.tidemark.schemas.avro;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.tidemark.schemas.JsonText;
import dev.tidemark.schemas.format.ParsedSchema;
import dev.tidemark.schemas.format.Referenced;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import org.apache.avro.NameValidator;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.apache.avro.SchemaCompatibility.Incompatibility;

/** An Avro schema. Avro's own resolution rules decide its compatibility. */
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
    return parser.parse(JsonText.parse(text).toString());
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
    return SchemaCompatibility.checkReaderWriterCompatibility(schema, ((AvroSchema) writer).schema)
        .getResult()
        .getIncompatibilities()
        .stream()
        .map(problem -> placeOf(problem) + ": " + ruleOf(problem))
        .toList();
  }

  /** Avro gives a JSON pointer into the reader's schema, which numbers the fields. */
  private String placeOf(Incompatibility problem) {
    List<String> names = new ArrayList<>();
    Schema at = schema;
    Iterator<String> steps = List.of(problem.getLocation().split("/", -1)).iterator();
    while (steps.hasNext()) {
      String step = steps.next();
      if (step.equals("fields") && at.getType() == Schema.Type.RECORD && steps.hasNext()) {
        Schema.Field field = at.getFields().get(Integer.parseInt(steps.next()));
        names.add(field.name());
        at = field.schema();
      } else if (step.equals("items") && at.getType() == Schema.Type.ARRAY) {
        at = at.getElementType();
      } else if (step.equals("values") && at.getType() == Schema.Type.MAP) {
        at = at.getValueType();
      }
    }
    return names.isEmpty() ? "the top level" : "field '" + String.join(".", names) + "'";
  }

  private static String ruleOf(Incompatibility problem) {
    String reader = problem.getReaderFragment().getFullName();
    String writer = problem.getWriterFragment().getFullName();
    return switch (problem.getType()) {
      case READER_FIELD_MISSING_DEFAULT_VALUE -> "a field that the writer lacks needs a default";
      case TYPE_MISMATCH -> "%s cannot be read as %s".formatted(writer, reader);
      case NAME_MISMATCH -> "%s can be read as %s only with an alias".formatted(writer, reader);
      case FIXED_SIZE_MISMATCH -> "the size of the fixed type " + reader + " must not change";
      case MISSING_ENUM_SYMBOLS ->
          "the enum %s has neither the symbols %s nor a default"
              .formatted(reader, problem.getMessage());
      case MISSING_UNION_BRANCH ->
          unionRule(problem.getReaderFragment(), problem.getWriterFragment());
    };
  }

  /** Avro does not say what is wrong within a branch, such as a nullable record. */
  private static String unionRule(Schema reader, Schema writer) {
    List<Schema> written = writer.isUnion() ? writer.getTypes() : List.of(writer);
    for (Schema branch : reader.isUnion() ? reader.getTypes() : List.<Schema>of()) {
      for (Schema same : written) {
        if (branch.getName().equals(same.getName())) {
          List<Incompatibility> inner =
              SchemaCompatibility.checkReaderWriterCompatibility(branch, same)
                  .getResult()
                  .getIncompatibilities();
          for (Incompatibility one : inner) {
            if (one.getType()
                != SchemaCompatibility.SchemaIncompatibilityType.MISSING_UNION_BRANCH) {
              return "in %s, %s: %s"
                  .formatted(
                      branch.getName(), new AvroSchema(branch, "").placeOf(one), ruleOf(one));
            }
          }
        }
      }
    }
    return "no branch of %s can read all of %s"
        .formatted(reader.getFullName(), writer.getFullName());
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
