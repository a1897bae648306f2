package dev.tidemark.schemas.avro;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.apache.avro.util.internal.Accessor;

/**
 * The rules of Avro's schema resolution. Avro's own checker names no field within a union, and
 * lists a problem once for each path to it, which shared types can make billions.
 */
final class AvroCompatibility {
  private static final int MAX_PROBLEMS = 20;
  private static final int MAX_STEPS = 1_000_000;
  private static final Map<Schema.Type, Set<Schema.Type>> PROMOTIONS =
      Map.of(
          Schema.Type.INT, Set.of(Schema.Type.LONG, Schema.Type.FLOAT, Schema.Type.DOUBLE),
          Schema.Type.LONG, Set.of(Schema.Type.FLOAT, Schema.Type.DOUBLE),
          Schema.Type.FLOAT, Set.of(Schema.Type.DOUBLE),
          Schema.Type.STRING, Set.of(Schema.Type.BYTES),
          Schema.Type.BYTES, Set.of(Schema.Type.STRING));

  private final Set<List<String>> compared = new HashSet<>();
  private final List<String> problems = new ArrayList<>();
  private int steps;

  static List<String> problems(Schema writer, Schema reader) {
    AvroCompatibility check = new AvroCompatibility();
    check.compare(writer, reader, "");
    if (check.steps > MAX_STEPS) {
      check.report("", "the schemas are too complex to compare");
    }
    return check.problems;
  }

  private void report(String path, String rule) {
    if (problems.size() < MAX_PROBLEMS) {
      problems.add(
          (path.isEmpty() ? "the top level" : "field '" + path.substring(1) + "'") + ": " + rule);
    }
  }

  private void compare(Schema writer, Schema reader, String path) {
    if (++steps > MAX_STEPS) {
      return;
    }
    if (writer.isUnion()) {
      writer.getTypes().forEach(branch -> compare(branch, reader, path));
    } else if (reader.isUnion()) {
      steps += reader.getTypes().size();
      reader.getTypes().stream()
          .filter(branch -> matches(writer, branch))
          .max(Comparator.comparing(branch -> branch.getFullName().equals(writer.getFullName())))
          .ifPresentOrElse(
              branch -> compare(writer, branch, path), () -> mismatch(writer, reader, path));
    } else if (!matches(writer, reader)) {
      mismatch(writer, reader, path);
    } else {
      switch (reader.getType()) {
        case ARRAY -> compare(writer.getElementType(), reader.getElementType(), path);
        case MAP -> compare(writer.getValueType(), reader.getValueType(), path);
        case RECORD, ENUM, FIXED -> compareNamed(writer, reader, path);
        default -> {}
      }
    }
  }

  private static boolean matches(Schema writer, Schema reader) {
    if (writer.getType() != reader.getType()) {
      return PROMOTIONS.getOrDefault(writer.getType(), Set.of()).contains(reader.getType());
    }
    return writer.getName().equals(reader.getName())
        || reader.getAliases().contains(writer.getFullName());
  }

  private void mismatch(Schema writer, Schema reader, String path) {
    String rule =
        writer.getType() == reader.getType()
            ? "%s can be read as %s only with an alias"
            : "%s cannot be read as %s";
    report(path, rule.formatted(writer.getFullName(), reader.getFullName()));
  }

  private void compareNamed(Schema writer, Schema reader, String path) {
    if (!compared.add(List.of(writer.getFullName(), reader.getFullName()))) {
      return;
    }
    if (reader.getType() == Schema.Type.RECORD) {
      reader.getFields().forEach(field -> compareField(writer, field, path + "." + field.name()));
    } else if (reader.getType() == Schema.Type.ENUM) {
      steps += writer.getEnumSymbols().size();
      List<String> missing =
          writer.getEnumSymbols().stream().filter(one -> !reader.hasEnumSymbol(one)).toList();
      if (!missing.isEmpty() && !reader.hasEnumSymbol(reader.getEnumDefault())) {
        report(
            path,
            "the enum %s has neither the symbols %s nor a default"
                .formatted(reader.getFullName(), missing));
      }
    } else if (writer.getFixedSize() != reader.getFixedSize()) {
      report(path, "the size of the fixed type " + reader.getFullName() + " must not change");
    }
  }

  private void compareField(Schema writer, Schema.Field field, String path) {
    steps += 1 + field.aliases().size();
    Schema.Field written = SchemaCompatibility.lookupWriterField(writer, field);
    if (written != null) {
      compare(written.schema(), field.schema(), path);
    } else if (!field.hasDefaultValue()) {
      report(path, "a field that the writer lacks needs a default");
    } else if (!JsonToAvro.hasShapeOfAny(field.schema(), Accessor.defaultValue(field))) {
      report(path, "its default is not of its type");
    }
  }
}
