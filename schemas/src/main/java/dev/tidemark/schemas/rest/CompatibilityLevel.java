package dev.tidemark.schemas.rest;

import dev.tidemark.schemas.RegistryError;
import dev.tidemark.schemas.RegistryException;
import dev.tidemark.schemas.format.Guarded;
import dev.tidemark.schemas.format.ParsedSchema;
import dev.tidemark.schemas.store.Deadline;
import dev.tidemark.schemas.store.SchemaState;
import dev.tidemark.schemas.store.StoredSchema;
import dev.tidemark.schemas.store.StoredVersion;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/** Which earlier versions a new one must be able to read, and be readable by. */
enum CompatibilityLevel {
  NONE,
  BACKWARD,
  BACKWARD_TRANSITIVE,
  FORWARD,
  FORWARD_TRANSITIVE,
  FULL,
  FULL_TRANSITIVE;

  private static final int MAX_PROBLEMS = 20;

  static CompatibilityLevel named(String name) {
    return Arrays.stream(values())
        .filter(level -> level.name().equalsIgnoreCase(name))
        .findFirst()
        .orElseThrow(() ->
            RegistryError.INVALID_LEVEL.because(
                "Invalid compatibility level '%s'. Use one of %s."
                    .formatted(name, Arrays.toString(values()))));
  }

  /** The problems with the newest of {@code earlier} that has any, as sentences. */
  List<String> problems(
      StoredSchema schema, List<StoredVersion> earlier, SchemaState state, Deadline deadline) {
    int oldest =
        this == NONE
            ? earlier.size()
            : name().endsWith("_TRANSITIVE") ? 0 : Math.max(0, earlier.size() - 1);
    for (int i = earlier.size() - 1; i >= oldest; i--) {
      if (deadline.hasPassed()) {
        throw RegistryError.UNAVAILABLE.because(
            "The versions could not all be compared in time. Retry, or delete old ones.");
      }
      List<String> problems = problems(schema, earlier.get(i), state);
      if (!problems.isEmpty()) {
        return problems.stream().limit(MAX_PROBLEMS).toList();
      }
    }
    return List.of();
  }

  private List<String> problems(StoredSchema schema, StoredVersion old, SchemaState state) {
    String oldType = old.schema().text().type();
    if (!oldType.equals(schema.text().type())) {
      return List.of(
          "Version %d is of the type %s, and the new schema is %s."
              .formatted(old.version(), oldType, schema.text().type()));
    }
    List<String> problems = new ArrayList<>();
    try {
      ParsedSchema before = old.schema().parse(state);
      ParsedSchema after = schema.parse(state);
      if (!name().startsWith("FORWARD")) {
        reading(after, before)
            .forEach(one ->
                problems.add(
                    "The new schema cannot read records of version %d, at %s."
                        .formatted(old.version(), one)));
      }
      if (!name().startsWith("BACKWARD")) {
        reading(before, after)
            .forEach(one ->
                problems.add(
                    "Version %d cannot read records of the new schema, at %s."
                        .formatted(old.version(), one)));
      }
    } catch (RegistryException e) {
      problems.add(
          "It cannot be compared with version %d. %s".formatted(old.version(), e.getMessage()));
    }
    return Collections.unmodifiableList(problems);
  }

  private static List<String> reading(ParsedSchema reader, ParsedSchema writer) {
    return Guarded.call(
        RegistryError.INCOMPATIBLE, "The comparison failed", () -> reader.problemsReading(writer));
  }
}
