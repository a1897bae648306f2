package dev.tidemark.schemas.json;

import static java.util.Objects.requireNonNullElse;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import dev.tidemark.protocol.request.RegexLimit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Decides whether every value that is valid for a writer's schema is valid for a reader's. Each of
 * the reader's keywords must follow from the writer's; what cannot be shown is incompatible.
 *
 * <p>It departs from validation where the verdicts of Confluent's registry do: a default satisfies
 * {@code required} for a property that the writer never writes, {@code oneOf} counts as {@code
 * anyOf}, a {@code const} does not become an {@code enum}, and {@code unevaluatedProperties} need
 * only stay as it is.
 */
final class JsonCompatibility {
  private static final int MAX_STEPS = 200_000;
  private static final int MAX_PROBLEMS = 20;

  /**
   * Keywords whose changes are not judged, by the type that they apply to. Each must stay equal.
   */
  private static final Map<String, List<String>> FIXED_KEYWORDS =
      Map.of(
          "string", List.of("pattern"),
          "array", List.of("contains", "minContains", "maxContains", "unevaluatedItems"),
          "object", List.of("propertyNames", "dependentSchemas", "unevaluatedProperties"));

  private static final List<String> FIXED_FOR_ALL_TYPES =
      List.of("not", "if", "then", "else", "$dynamicRef", "$recursiveRef");

  private final JsonDocuments written;
  private final JsonDocuments read;
  private final IdentityHashMap<JsonNode, Integer> numbers = new IdentityHashMap<>();
  private final Map<String, Pattern> patterns = new HashMap<>();

  /** The comparisons that hold, or that are under way, which ends a recursive one. */
  private final Set<List<Object>> assumed = new HashSet<>();

  private final List<List<Object>> assumedInOrder = new ArrayList<>();
  private final List<String> problems = new ArrayList<>();
  private int steps;

  /** Whether the first problem settles the comparison that is under way. */
  private boolean isProbing;

  /** Where each choice's search starts, since both sides mostly list the branches in one order. */
  private final IdentityHashMap<JsonNode, Integer> nextBranch = new IdentityHashMap<>();

  JsonCompatibility(JsonDocuments written, JsonDocuments read) {
    this.written = written;
    this.read = read;
  }

  List<String> problems(JsonNode writer, JsonNode reader) {
    compare(WrittenValues.of(written, List.of(writer)), reader, "");
    return steps > MAX_STEPS
        ? List.of("the top level: the schemas are too complex to compare")
        : problems.stream().distinct().limit(MAX_PROBLEMS).toList();
  }

  private void report(String path, String rule) {
    problems.add(JsonTypes.place(path) + ": " + rule);
  }

  private void compare(WrittenValues writer, JsonNode reader, String path) {
    if (isProbing && !problems.isEmpty()) {
      return;
    }
    steps += 1 + writer.parts().size();
    if (steps > MAX_STEPS
        || writer.types().isEmpty()
        || reader.isMissingNode()
        || reader.booleanValue()) {
      return;
    }
    if (reader.isBoolean()) {
      report(path, "the writer may write it, but the reader does not allow it");
      return;
    }
    if (!assume(writer, reader)) {
      return;
    }
    if (!writer.choices().isEmpty()) {
      writer.byBranch().forEach(branch -> compare(branch, reader, path));
      return;
    }
    compare(writer, requireNonNullElse(read.targetOf(reader), BooleanNode.TRUE), path);
    reader.path("allOf").forEach(part -> compare(writer, part, path));
    Stream.of("anyOf", "oneOf")
        .filter(reader::has)
        .forEach(key -> compareChoice(writer, reader.get(key), path));
    compareValues(writer, reader, path);
    if (writer.types().contains("object")) {
      compareProperties(writer, reader, path);
      compareRequired(writer, reader, path);
    }
    if (writer.types().contains("array")) {
      compareItems(writer, reader, path);
    }
  }

  private boolean assume(WrittenValues writer, JsonNode reader) {
    List<Object> key =
        List.of(
            Stream.of(writer.parts(), writer.choices(), List.of(reader))
                .flatMap(List::stream)
                .map(node -> numbers.computeIfAbsent(node, _ -> numbers.size()))
                .toList(),
            writer.types(),
            Optional.ofNullable(writer.values()));
    return assumed.add(key) && assumedInOrder.add(key);
  }

  private void compareChoice(WrittenValues writer, JsonNode branches, String path) {
    int first = nextBranch.getOrDefault(branches, 0);
    for (int i = 0; i < branches.size(); i++) {
      int index = (first + i) % branches.size();
      if (attempt(writer, branches.get(index), path, true).isEmpty()) {
        nextBranch.put(branches, index + 1);
        return;
      }
    }
    List<WrittenValues> kinds = writer.byKind();
    if (kinds.size() > 1) {
      kinds.forEach(kind -> compareChoice(kind, branches, path));
      return;
    }
    report(path, "none of the reader's alternatives accepts all of the writer's");
    if (!isProbing) {
      branches
          .valueStream()
          .map(branch -> attempt(writer, branch, path, false))
          .min(Comparator.comparingLong(found -> distance(found, path)))
          .ifPresent(problems::addAll);
    }
  }

  /** A branch that differs only further down is probably the one that was meant. */
  private static long distance(List<String> found, String path) {
    return found.size()
        + MAX_PROBLEMS
            * found.stream().filter(one -> one.startsWith(JsonTypes.place(path))).count();
  }

  /** Compares without reporting. What a failed attempt has assumed does not hold. */
  private List<String> attempt(WrittenValues writer, JsonNode reader, String path, boolean probes) {
    List<String> before = List.copyOf(problems);
    int assumedBefore = assumedInOrder.size();
    boolean wasProbing = isProbing;
    problems.clear();
    isProbing = probes;
    compare(writer, reader, path);
    isProbing = wasProbing;
    List<String> found = List.copyOf(problems);
    steps += before.size();
    problems.clear();
    problems.addAll(before);
    while (!found.isEmpty() && assumedInOrder.size() > assumedBefore) {
      assumed.remove(assumedInOrder.remove(assumedInOrder.size() - 1));
    }
    return found;
  }

  private void compareValues(WrittenValues writer, JsonNode reader, String path) {
    Set<String> others = new TreeSet<>(writer.types());
    others.removeAll(JsonTypes.declaredBy(reader));
    if (writer.types().equals(JsonTypes.ALL) && !others.isEmpty()) {
      report(
          path,
          "the writer allows any value, but the reader only %s. A property can be added only to an object that had additionalProperties false"
              .formatted(reader.get("type")));
    } else if (!others.isEmpty()) {
      report(
          path,
          "%s cannot be read as %s".formatted(String.join(" or ", others), reader.get("type")));
    }
    compareListed(writer, reader, path);
    JsonBounds.unmet(writer, reader).forEach(rule -> report(path, rule));
    Stream.concat(
            FIXED_FOR_ALL_TYPES.stream(),
            writer.types().stream()
                .flatMap(type -> FIXED_KEYWORDS.getOrDefault(type, List.of()).stream()))
        .filter(keyword ->
            reader.has(keyword)
                && writer.all(keyword).noneMatch(own -> isSame(own, reader.get(keyword))))
        .forEach(keyword ->
            report(path, "the reader's '" + keyword + "' is new or differs from the writer's"));
  }

  private void compareListed(WrittenValues writer, JsonNode reader, String path) {
    List<JsonNode> accepted = WrittenValues.listedBy(reader);
    if (accepted == null) {
      return;
    }
    if (writer.values() == null) {
      report(path, "the reader accepts only the values " + accepted);
      return;
    }
    Set<JsonNode> known = new HashSet<>(accepted);
    List<JsonNode> missing = writer.values().stream().filter(one -> !known.contains(one)).toList();
    steps += accepted.size() / 16;
    if (!missing.isEmpty()) {
      report(path, "the reader lacks the values " + missing);
    } else if (!reader.has("const") && writer.all("enum").findAny().isEmpty()) {
      report(path, "a const cannot become an enum");
    }
  }

  /** Equal, also in what their references point to. */
  private boolean isSame(JsonNode own, JsonNode other) {
    return own.equals(other)
        && hasSameTargets(own, other, Collections.newSetFromMap(new IdentityHashMap<>()));
  }

  private boolean hasSameTargets(JsonNode own, JsonNode other, Set<JsonNode> seen) {
    JsonNode target = written.targetOf(own);
    JsonNode otherTarget = read.targetOf(other);
    if (target != null
        && otherTarget != null
        && seen.add(target)
        && !(target.equals(otherTarget) && hasSameTargets(target, otherTarget, seen))) {
      return false;
    }
    return own.isArray()
        ? IntStream.range(0, own.size())
            .allMatch(i -> hasSameTargets(own.get(i), other.get(i), seen))
        : own.propertyStream()
            .allMatch(field -> hasSameTargets(field.getValue(), other.get(field.getKey()), seen));
  }

  private void compareProperties(WrittenValues writer, JsonNode reader, String path) {
    Set<String> names = new LinkedHashSet<>();
    Stream.concat(Stream.of(reader.path("properties")), writer.all("properties"))
        .forEach(properties -> properties.fieldNames().forEachRemaining(names::add));
    steps += names.size() / 16;
    for (String name : names) {
      if (isProbing && !problems.isEmpty()) {
        return;
      }
      for (JsonNode rule : ofProperty(reader, name)) {
        compare(writer.inside(part -> ofProperty(part, name)), rule, path + "." + name);
      }
    }
    // Two patterns may overlap, so one that the other side lacks stands for any further name.
    JsonNode readPatterns = reader.path("patternProperties");
    List<String> writtenPatterns =
        writer
            .all("patternProperties")
            .flatMap(JsonNode::propertyStream)
            .map(Map.Entry::getKey)
            .toList();
    List<JsonNode> forOtherNames = new ArrayList<>(List.of(reader.path("additionalProperties")));
    for (Map.Entry<String, JsonNode> rule : readPatterns.properties()) {
      if (writtenPatterns.contains(rule.getKey())) {
        compare(
            matching(writer, rule.getKey()), rule.getValue(), path + "./" + rule.getKey() + "/");
      } else {
        forOtherNames.add(rule.getValue());
      }
    }
    for (JsonNode rule : forOtherNames) {
      compare(writer.inside(part -> List.of(part.path("additionalProperties"))), rule, path + ".*");
      for (String pattern : writtenPatterns) {
        if (!readPatterns.has(pattern) || !rule.equals(reader.path("additionalProperties"))) {
          compare(matching(writer, pattern), rule, path + "./" + pattern + "/");
        }
      }
    }
  }

  private static WrittenValues matching(WrittenValues writer, String pattern) {
    return writer.inside(part -> List.of(part.path("patternProperties").path(pattern)));
  }

  private List<JsonNode> ofProperty(JsonNode schema, String name) {
    List<JsonNode> rules = new ArrayList<>();
    if (schema.path("properties").has(name)) {
      rules.add(schema.get("properties").get(name));
    }
    for (Map.Entry<String, JsonNode> rule : schema.path("patternProperties").properties()) {
      if (++steps <= MAX_STEPS && matches(rule.getKey(), name)) {
        rules.add(rule.getValue());
      }
    }
    return rules.isEmpty() ? List.of(schema.path("additionalProperties")) : rules;
  }

  private boolean matches(String regex, String name) {
    steps += (int) (RegexLimit.check(regex).stepsFor(name) >> 10);
    try {
      return patterns.computeIfAbsent(regex, Pattern::compile).matcher(name).find();
    } catch (PatternSyntaxException e) {
      return false; // for both sides alike, and a changed pattern is compared on its own
    }
  }

  private void compareRequired(WrittenValues writer, JsonNode reader, String path) {
    Set<String> promised = writer.required();
    for (JsonNode required : reader.path("required")) {
      String name = required.asText();
      boolean isNewWithDefault =
          reader.path("properties").path(name).has("default")
              && writer.all("properties").noneMatch(properties -> properties.has(name));
      if (!promised.contains(name) && !isNewWithDefault) {
        report(path + "." + name, "the reader requires it, but the writer does not");
      }
    }
    for (String keyword : List.of("dependentRequired", "dependencies")) {
      for (Map.Entry<String, JsonNode> rule : reader.path(keyword).properties()) {
        boolean isKept =
            Stream.concat(writer.all("dependentRequired"), writer.all("dependencies"))
                .map(own -> own.path(rule.getKey()))
                .anyMatch(own ->
                    (own.isArray() && rule.getValue().isArray())
                        ? own.valueStream()
                            .collect(Collectors.toSet())
                            .containsAll(rule.getValue().valueStream().toList())
                        : isSame(own, rule.getValue()));
        if (!isKept && !writer.inside(part -> ofProperty(part, rule.getKey())).types().isEmpty()) {
          report(
              path + "." + rule.getKey(),
              "the reader's '" + keyword + "' is stricter than the writer's");
        }
      }
    }
  }

  private void compareItems(WrittenValues writer, JsonNode reader, String path) {
    int listed =
        Stream.concat(Stream.of(reader), writer.parts().stream())
            .mapToInt(one -> tupleOf(one).size())
            .max()
            .orElse(0);
    for (int i = 0; i <= listed; i++) {
      int index = i;
      if (writer.all("maxItems").noneMatch(max -> max.isNumber() && max.asLong() <= index)) {
        compare(
            writer.inside(part -> List.of(ofItem(part, index))),
            ofItem(reader, index),
            path + (index < listed ? "[" + index + "]" : "[]"));
      }
    }
    if (reader.path("uniqueItems").booleanValue()
        && writer.all("uniqueItems").noneMatch(JsonNode::booleanValue)) {
      report(path, "the reader requires uniqueItems, but the writer does not");
    }
  }

  private static JsonNode tupleOf(JsonNode schema) {
    return schema.path(schema.path("items").isArray() ? "items" : "prefixItems");
  }

  private static JsonNode ofItem(JsonNode schema, int index) {
    return index < tupleOf(schema).size()
        ? tupleOf(schema).get(index)
        : schema.path(schema.path("items").isArray() ? "additionalItems" : "items");
  }
}
