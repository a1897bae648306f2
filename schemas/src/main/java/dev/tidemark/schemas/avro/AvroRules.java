package dev.tidemark.schemas.avro;

import java.util.HashSet;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.avro.Schema;

/** Rejects a schema that Avro parses, but that its users could not work with. */
final class AvroRules {
  private static final int MAX_DEPTH = 100;
  private static final Pattern NAME = Pattern.compile("[\\p{L}_][\\p{L}\\p{N}_]*");

  private final Set<String> seen = new HashSet<>();

  void check(Schema schema, int depth) {
    check(schema, depth, new HashSet<>());
  }

  /** {@code holders} are the records that cannot be written without this value. */
  private void check(Schema schema, int depth, Set<String> holders) {
    if (depth > MAX_DEPTH) {
      throw new IllegalArgumentException("its types are nested more than " + MAX_DEPTH + " deep");
    }
    switch (schema.getType()) {
      case RECORD -> {
        if (seen.add(schema.getFullName())) {
          checkName(schema.getName());
          holders.add(schema.getFullName());
          for (Schema.Field field : schema.getFields()) {
            checkName(field.name());
            if (holders.contains(field.schema().getFullName())) {
              throw new IllegalArgumentException(
                  "it is circular, since the field '%s' always holds another %s. Make it a union with null"
                      .formatted(field.name(), field.schema().getName()));
            }
            check(field.schema(), depth + 1, holders);
          }
          holders.remove(schema.getFullName());
        }
      }
      case UNION -> schema.getTypes().forEach(branch -> check(branch, depth));
      case ARRAY -> check(schema.getElementType(), depth + 1);
      case MAP -> check(schema.getValueType(), depth + 1);
      case ENUM -> {
        if (seen.add(schema.getFullName())) {
          checkName(schema.getName());
          schema.getEnumSymbols().forEach(AvroRules::checkName);
        }
      }
      default -> checkName(schema.getName());
    }
  }

  private static void checkName(String name) {
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "the name '%s' must consist of letters, digits and '_', and not start with a digit"
              .formatted(name));
    }
  }
}
