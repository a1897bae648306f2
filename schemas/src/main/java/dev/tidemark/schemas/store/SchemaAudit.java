package dev.tidemark.schemas.store;

import dev.tidemark.schemas.RegistryException;
import dev.tidemark.schemas.format.ParsedSchema;
import java.util.List;
import java.util.stream.Stream;

/** Finds what this registry would not serve as the one that wrote {@code _schemas} did. */
public final class SchemaAudit {
  private static final int MAX_EACH = 10;

  private SchemaAudit() {}

  /** Records that are skipped, such as those of contexts, and ids that name two schemas. */
  public static List<String> ofRecords(SchemaState state) {
    Stream<String> skipped =
        state.skipped().entrySet().stream()
            .limit(MAX_EACH)
            .map(one ->
                "The record with the key %s is not served: %s."
                    .formatted(one.getKey(), one.getValue().replaceFirst("\\.$", "")));
    Stream<String> conflicts =
        state
            .all()
            .flatMap(one -> conflictOf(one, state.withId(one.id()).findFirst().orElseThrow()))
            .limit(MAX_EACH);
    return Stream.concat(skipped, conflicts).toList();
  }

  private static Stream<String> conflictOf(StoredVersion one, StoredVersion first) {
    return first.schema().text().equals(one.schema().text())
        ? Stream.empty()
        : Stream.of(
            "The id %d names two schemas: %s and %s."
                .formatted(one.id(), nameOf(first), nameOf(one)));
  }

  /** Versions with rules, and those that cannot be parsed. It parses them all. */
  public static List<String> ofSchemas(SchemaState state) {
    List<StoredVersion> live = state.all().filter(one -> !one.isDeleted()).toList();
    Stream<String> rules =
        live.stream()
            .filter(one -> one.has("ruleSet"))
            .limit(MAX_EACH)
            .map(one ->
                "There are rules in %s. Clients still get them, but the subject takes no new version."
                    .formatted(nameOf(one)));
    return Stream.concat(rules, live.stream().flatMap(one -> failureOf(one, state)).limit(MAX_EACH))
        .toList();
  }

  private static Stream<String> failureOf(StoredVersion one, SchemaState state) {
    try {
      ParsedSchema _ = one.schema().parse(state);
      return Stream.empty();
    } catch (RegistryException e) {
      return Stream.of(
          "No new version can be compared with %s. %s".formatted(nameOf(one), e.getMessage()));
    }
  }

  private static String nameOf(StoredVersion one) {
    return "version %d of '%s'".formatted(one.version(), one.subject());
  }
}
