package dev.tidemark.schemas.json;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The values that a writer may put in one place: those that are valid for all of some schemas.
 *
 * @param parts have their {@code $ref} and {@code allOf} already expanded
 * @param choices the {@code anyOf} and {@code oneOf} lists of the parts that still apply
 * @param values null unless {@code enum} or {@code const} lists them
 */
record WrittenValues(
    JsonDocuments documents,
    List<JsonNode> parts,
    List<JsonNode> choices,
    Set<String> types,
    @Nullable List<JsonNode> values) {

  static WrittenValues of(JsonDocuments documents, List<JsonNode> schemas) {
    WrittenValues all = new WrittenValues(documents, List.of(), List.of(), JsonTypes.ALL, null);
    for (JsonNode schema : schemas) {
      all = all.and(schema);
    }
    return all;
  }

  private WrittenValues and(JsonNode schema) {
    if (schema.isBoolean()) {
      return schema.asBoolean() ? this : withTypes(Set.of());
    }
    if (!schema.isObject() || hasPart(schema)) {
      return this;
    }
    List<JsonNode> moreChoices = new ArrayList<>(choices);
    Stream.of("anyOf", "oneOf").filter(schema::has).map(schema::get).forEach(moreChoices::add);
    List<JsonNode> listed = listedBy(schema);
    List<JsonNode> fewer =
        values == null || listed == null
            ? (listed == null ? values : listed)
            : values.stream().filter(new HashSet<>(listed)::contains).toList();
    WrittenValues all =
        new WrittenValues(
                documents,
                Stream.concat(parts.stream(), Stream.of(schema)).toList(),
                moreChoices,
                types,
                fewer)
            .withTypes(JsonTypes.declaredBy(schema));
    for (JsonNode part : schema.path("allOf")) {
      all = all.and(part);
    }
    JsonNode target = documents.targetOf(schema);
    return target == null ? all : all.and(target);
  }

  @SuppressWarnings("ReferenceEquality") // equal text elsewhere may have other $ref targets
  private boolean hasPart(JsonNode schema) {
    return parts.stream().anyMatch(part -> part == schema);
  }

  static @Nullable List<JsonNode> listedBy(JsonNode schema) {
    if (schema.has("const")) {
      return List.of(schema.get("const"));
    }
    return schema.has("enum") ? schema.get("enum").valueStream().toList() : null;
  }

  private WrittenValues withTypes(Set<String> allowed) {
    Set<String> fewer = new TreeSet<>(types);
    fewer.retainAll(allowed);
    if (values == null) {
      return new WrittenValues(documents, parts, choices, fewer, null);
    }
    List<JsonNode> left = values.stream().filter(one -> fewer.contains(JsonTypes.of(one))).toList();
    fewer.retainAll(left.stream().map(JsonTypes::of).collect(Collectors.toSet()));
    return new WrittenValues(documents, parts, choices, fewer, left);
  }

  /** Splits the values by the first choice. */
  List<WrittenValues> byBranch() {
    WrittenValues rest =
        new WrittenValues(documents, parts, choices.subList(1, choices.size()), types, values);
    return choices.get(0).valueStream().map(rest::and).toList();
  }

  /** Splits the values by their type, or else one by one. The result may be these alone. */
  List<WrittenValues> byKind() {
    if (types.size() > 1) {
      return types.stream().map(type -> withTypes(Set.of(type))).toList();
    }
    return values == null
        ? List.of(this)
        : values.stream()
            .map(one -> new WrittenValues(documents, parts, choices, types, List.of(one)))
            .toList();
  }

  /** The values of one keyword in all parts. */
  Stream<JsonNode> all(String keyword) {
    return parts.stream().filter(part -> part.has(keyword)).map(part -> part.get(keyword));
  }

  /** What the values hold in one place, where {@code schemas} finds each part's rules for it. */
  WrittenValues inside(Function<JsonNode, List<JsonNode>> schemas) {
    return of(documents, parts.stream().flatMap(part -> schemas.apply(part).stream()).toList());
  }

  Set<String> required() {
    return all("required")
        .flatMap(JsonNode::valueStream)
        .map(JsonNode::asText)
        .collect(Collectors.toSet());
  }
}
