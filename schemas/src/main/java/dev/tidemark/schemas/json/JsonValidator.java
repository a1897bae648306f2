package dev.tidemark.schemas.json;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import com.networknt.schema.ExecutionContext;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SchemaRegistryConfig;
import com.networknt.schema.SpecificationVersion;
import com.networknt.schema.regex.RegularExpression;
import dev.tidemark.protocol.request.RegexLimit;
import dev.tidemark.schemas.JsonText;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.errors.InvalidRegularExpression;

/**
 * Validates records. The library gets a single document with only local references, so it has
 * nothing to load.
 */
final class JsonValidator {
  private static final String BUNDLE = "tidemark-referenced";
  private static final Set<String> LOCATING_KEYWORDS =
      Set.of(
          "$schema",
          "$id",
          "id",
          "$anchor",
          "$dynamicAnchor",
          "$dynamicRef",
          "$recursiveRef",
          "$defs",
          "definitions");
  private static final int MAX_PROBLEMS = 5;

  /** Shared references can make validation take exponential time. */
  private static final int MAX_STEPS = 300_000;

  private final JsonDocuments documents;
  private final IdentityHashMap<JsonNode, String> names = new IdentityHashMap<>();
  private final Deque<JsonNode> pending = new ArrayDeque<>();
  private final Schema schema;

  JsonValidator(JsonDocuments documents) {
    this.documents = documents;
    ObjectNode bundle = JsonText.object().put("$ref", pointerTo(documents.root()));
    ObjectNode parts = bundle.putObject(BUNDLE);
    while (!pending.isEmpty()) {
      JsonNode part = pending.remove();
      parts.set(requireNonNull(names.get(part)), copy(part));
    }
    SchemaRegistryConfig config =
        SchemaRegistryConfig.builder()
            .locale(Locale.ENGLISH)
            .formatAssertionsEnabled(false)
            .preloadSchema(false)
            .regularExpressionFactory(JsonValidator::compile)
            .build();
    this.schema =
        SchemaRegistry.withDefaultDialect(
                draft(),
                registry ->
                    registry
                        .schemaRegistryConfig(config)
                        .schemaLoader(loader -> loader.allow(iri -> false)))
            .getSchema(bundle);
  }

  private SpecificationVersion draft() {
    String named = documents.root().path("$schema").asText();
    if (named.contains("2020-12")
        || (named.isEmpty() && documents.root().findValue("prefixItems") != null)) {
      return SpecificationVersion.DRAFT_2020_12;
    }
    if (named.contains("2019-09")) {
      return SpecificationVersion.DRAFT_2019_09;
    }
    return named.contains("draft-04") ? SpecificationVersion.DRAFT_4 : SpecificationVersion.DRAFT_7;
  }

  private String pointerTo(JsonNode target) {
    if (!names.containsKey(target)) {
      names.put(target, "part" + names.size());
      pending.add(target);
    }
    return "#/" + BUNDLE + "/" + names.get(target);
  }

  private JsonNode copy(JsonNode json) {
    if (json.isArray()) {
      ArrayNode copy = JsonText.array();
      json.forEach(item -> copy.add(copy(item)));
      return copy;
    }
    if (!json.isObject()) {
      return json;
    }
    ObjectNode copy = JsonText.object();
    for (Map.Entry<String, JsonNode> field : json.properties()) {
      if (!documents.isSchema(json) || !LOCATING_KEYWORDS.contains(field.getKey())) {
        copy.set(field.getKey(), copy(field.getValue()));
      }
    }
    JsonNode target = documents.targetOf(json);
    return target == null ? copy : copy.put("$ref", pointerTo(target));
  }

  /**
   * RE2 matches in linear time. A pattern that is beyond it, such as one with a lookahead, is not
   * checked, or no record of its schema could be written.
   */
  private static RegularExpression compile(String regex) {
    String translated = regex.replaceAll("(?<!\\\\)\\\\u(\\p{XDigit}{4})", "\\\\x{$1}");
    try {
      RegexLimit limit = RegexLimit.check(translated);
      Pattern pattern = Pattern.compile(translated);
      return text -> {
        long _ = limit.stepsFor(text);
        return pattern.matcher(text).find();
      };
    } catch (PatternSyntaxException | InvalidRegularExpression e) {
      return text -> true;
    }
  }

  /** Throws {@link IllegalArgumentException} with the first problems. */
  void check(JsonNode value) {
    ExecutionContext counting =
        new ExecutionContext(schema.createExecutionContext().getExecutionConfig()) {
          private int steps;

          @Override
          public void evaluationPathAddLast(String keyword) {
            if (++steps > MAX_STEPS) {
              throw new IllegalArgumentException(
                  "checking it takes more than " + MAX_STEPS + " steps");
            }
            super.evaluationPathAddLast(keyword);
          }
        };
    schema.validate(counting, value);
    if (!counting.getErrors().isEmpty()) {
      throw new IllegalArgumentException(
          counting.getErrors().stream()
              .limit(MAX_PROBLEMS)
              .map(error ->
                  JsonTypes.place(error.getInstanceLocation().toString().replace('/', '.'))
                      + ": "
                      + error.getMessage())
              .collect(Collectors.joining("; ")));
    }
  }
}
