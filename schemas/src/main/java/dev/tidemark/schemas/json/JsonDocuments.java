package dev.tidemark.schemas.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import dev.tidemark.schemas.JsonText;
import dev.tidemark.schemas.format.Referenced;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A schema and the documents that it references, with the target of every {@code $ref}. A target
 * must be in one of them: nothing is ever fetched.
 */
final class JsonDocuments {
  /** The base of documents without an absolute {@code $id}. The domain is reserved (RFC 2606). */
  private static final URI BASE = URI.create("https://schemas.invalid/");

  private static final List<String> SUBSCHEMA_KEYWORDS =
      List.of(
          "additionalItems",
          "additionalProperties",
          "contains",
          "else",
          "if",
          "items",
          "not",
          "propertyNames",
          "then",
          "unevaluatedItems",
          "unevaluatedProperties");
  private static final List<String> LIST_KEYWORDS =
      List.of("allOf", "anyOf", "oneOf", "prefixItems");
  private static final List<String> MAP_KEYWORDS =
      List.of("$defs", "definitions", "dependentSchemas", "patternProperties", "properties");

  /** These apply their subschemas to the same value, so a cycle through them never ends. */
  private static final List<String> IN_PLACE_KEYWORDS =
      List.of("allOf", "anyOf", "oneOf", "not", "if", "then", "else");

  private static final Pattern NUMBER_KEYWORD =
      Pattern.compile("(min|max)(imum|Length|Items|Properties|Contains)|multipleOf");

  private static final int MAX_CHAIN = 100;

  private final JsonNode root;
  private final Map<String, JsonNode> byUri = new HashMap<>();
  private final Map<String, JsonNode> byName = new HashMap<>();
  private final IdentityHashMap<JsonNode, URI> bases = new IdentityHashMap<>();
  private final IdentityHashMap<JsonNode, JsonNode> targets = new IdentityHashMap<>();
  private final Deque<JsonNode> unresolved = new ArrayDeque<>();
  private final IdentityHashMap<JsonNode, Boolean> isAcyclic = new IdentityHashMap<>();

  JsonDocuments(JsonNode root, List<Referenced> referenced) {
    this.root = root;
    for (Referenced one : referenced) {
      JsonNode document = JsonText.parse(one.text());
      byName.put(one.name(), document);
      addDocument(document, resolve(BASE, one.name()));
    }
    addDocument(root, BASE);
    while (!unresolved.isEmpty()) {
      JsonNode holder = unresolved.remove();
      targets.put(holder, find(holder));
    }
    targets.keySet().forEach(holder -> checkEnds(holder, 0));
  }

  JsonNode root() {
    return root;
  }

  /** The target of the schema's {@code $ref}; null if it has none. */
  @Nullable JsonNode targetOf(JsonNode schema) {
    return targets.get(schema);
  }

  private void addDocument(JsonNode document, URI uri) {
    byUri.put(uri.toString(), document);
    add(document, uri, "the schema");
  }

  private void add(JsonNode schema, URI parentBase, String what) {
    if (schema.isBoolean() || bases.containsKey(schema)) {
      return;
    }
    require(schema.isObject(), what + " must be an object or a boolean");
    URI base = register(schema, parentBase);
    bases.put(schema, base);
    JsonTypes.check(schema.path("type"));
    if (schema.has("$ref")) {
      require(schema.get("$ref").isTextual(), "$ref must be a string");
      unresolved.add(schema);
    }
    for (Map.Entry<String, JsonNode> field : schema.properties()) {
      String keyword = field.getKey();
      JsonNode value = field.getValue();
      if (LIST_KEYWORDS.contains(keyword) || (keyword.equals("items") && value.isArray())) {
        require(value.isArray(), keyword + " must be an array");
        value.forEach(item -> add(item, base, "each item of " + keyword));
      } else if (SUBSCHEMA_KEYWORDS.contains(keyword)) {
        add(value, base, keyword);
      } else if (MAP_KEYWORDS.contains(keyword)) {
        require(value.isObject(), keyword + " must be an object");
        value
            .properties()
            .forEach(one -> add(one.getValue(), base, "'" + one.getKey() + "' in " + keyword));
      } else if (keyword.equals("dependencies")) {
        value.valueStream().filter(JsonNode::isObject).forEach(one -> add(one, base, keyword));
      } else if (NUMBER_KEYWORD.matcher(keyword).matches()) {
        require(value.isNumber(), keyword + " must be a number");
      } else if (keyword.equals("required")) { // a boolean in draft 3
        require(value.isArray() || value.isBoolean(), "required must be an array");
      } else if (keyword.equals("enum")) {
        require(value.isArray(), "enum must be an array");
      }
    }
  }

  /** Returns the base of the references within the schema. */
  private URI register(JsonNode schema, URI parentBase) {
    JsonNode id = schema.has("$id") ? schema.get("$id") : schema.path("id");
    URI base = parentBase;
    if (id.isTextual()) {
      URI named = resolve(parentBase, id.asText().replaceFirst("#$", ""));
      byUri.put(named.toString(), schema);
      base = withoutFragment(named);
    }
    for (String keyword : List.of("$anchor", "$dynamicAnchor")) {
      if (schema.has(keyword)) {
        byUri.put(base + "#" + schema.get(keyword).asText(), schema);
      }
    }
    return base;
  }

  private JsonNode find(JsonNode holder) {
    String ref = holder.get("$ref").asText();
    int hash = ref.indexOf('#');
    String name = hash < 0 ? ref : ref.substring(0, hash);
    String fragment = hash < 0 ? "" : ref.substring(hash + 1);
    URI own = requireNonNull(bases.get(holder));
    URI uri = name.isEmpty() ? own : resolve(own, name);
    JsonNode document = byUri.getOrDefault(uri.toString(), byName.get(name));
    if (document == null && "json-schema.org".equals(uri.getHost())) {
      return BooleanNode.TRUE; // a meta-schema: the value is itself a schema
    }
    if (document == null) {
      throw new IllegalArgumentException(
          "the $ref '%s' is not among its references. The registry fetches nothing: register that schema, and list it as a reference named '%s'"
              .formatted(ref, name));
    }
    URI base = bases.getOrDefault(document, uri);
    JsonNode target =
        fragment.isEmpty() || fragment.startsWith("/")
            ? document.at(URLDecoder.decode(fragment.replace("+", "%2B"), UTF_8))
            : byUri.getOrDefault(base + "#" + fragment, MissingNode.getInstance());
    require(!target.isMissingNode(), "the $ref '" + ref + "' points to nothing");
    add(target, base, "the target of '" + ref + "'");
    return target;
  }

  private void checkEnds(JsonNode schema, int depth) {
    if (!schema.isObject() || Boolean.TRUE.equals(isAcyclic.get(schema))) {
      return;
    }
    require(
        isAcyclic.put(schema, false) == null,
        "it is circular: a $ref leads back to itself without passing a property or an item");
    require(depth < MAX_CHAIN, "more than " + MAX_CHAIN + " references follow each other");
    JsonNode target = targets.get(schema);
    if (target != null) {
      checkEnds(target, depth + 1);
    }
    for (String keyword : IN_PLACE_KEYWORDS) {
      JsonNode value = schema.path(keyword);
      for (JsonNode part : value.isArray() ? value : List.of(value)) {
        checkEnds(part, depth + 1);
      }
    }
    isAcyclic.put(schema, true);
  }

  private static URI resolve(URI base, String name) {
    try {
      return base.resolve(new URI(name));
    } catch (URISyntaxException e) {
      return base.resolve(URLEncoder.encode(name, UTF_8)); // such as a title with spaces
    }
  }

  private static URI withoutFragment(URI uri) {
    return URI.create(uri.toString().replaceFirst("#.*", ""));
  }

  private static void require(boolean holds, String problem) {
    if (!holds) {
      throw new IllegalArgumentException(problem);
    }
  }

  /** Whether this object is a schema, as opposed to a value such as a default. */
  boolean isSchema(JsonNode json) {
    return bases.containsKey(json);
  }
}
