package dev.tidemark.server.declared;

import dev.tidemark.config.NearestName;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Compose;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.exceptions.YamlEngineException;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;

/**
 * A value in a YAML file, with its line. Scalars stay text as they were written, so a topic may be
 * called {@code no} or {@code 007}. An accessor throws if the value has another form.
 */
final class YamlValue {
  private static final int MAX_CHARS = 16 << 20;
  private static final int MAX_ALIASES = 100_000;
  private static final int MAX_MERGE_DEPTH = 20;
  private static final String MERGE = "<<";
  private static final Set<String> NULLS = Set.of("", "~", "null", "Null", "NULL");

  private final String file;
  private final String label;
  private final int line;
  private final Node node;

  /** Shared by the values of a file. Without it, merges of merges could take exponential time. */
  private final IdentityHashMap<Node, Map<String, YamlValue>> merged;

  private YamlValue(
      String file,
      String label,
      int line,
      Node node,
      IdentityHashMap<Node, Map<String, YamlValue>> merged) {
    this.file = file;
    this.label = label;
    this.line = line;
    this.node = node;
    this.merged = merged;
  }

  static YamlValue parse(String text, String file) throws DeclarationException {
    LoadSettings settings =
        LoadSettings.builder()
            .setCodePointLimit(MAX_CHARS)
            .setMaxAliasesForCollections(MAX_ALIASES)
            .build();
    List<Node> documents = new ArrayList<>();
    try {
      new Compose(settings).composeAllFromString(text).forEach(documents::add);
    } catch (MarkedYamlEngineException e) {
      throw syntaxError(e, text, file);
    } catch (YamlEngineException e) {
      throw new DeclarationException(file + " is not YAML: " + e.getMessage());
    } catch (StackOverflowError e) {
      throw new DeclarationException(file + " is nested too deeply; see docs/run/apply.md");
    }
    documents.removeIf(YamlValue::isNull);
    if (documents.isEmpty()) {
      throw new DeclarationException(file + " is empty; 'tidemark export' prints an example");
    }
    if (documents.size() > 1) {
      throw new DeclarationException(
          "%s:%d: a second document starts here; remove the --- and join the sections"
              .formatted(file, lineOf(documents.get(1))));
    }
    Node root = documents.get(0);
    return new YamlValue(file, "the file", lineOf(root), root, new IdentityHashMap<>());
  }

  /** The library's own message quotes the line, which might hold a password. */
  private static DeclarationException syntaxError(
      MarkedYamlEngineException e, String text, String file) {
    int index = e.getProblemMark().map(mark -> mark.getLine()).orElse(0);
    String source = text.lines().skip(index).findFirst().orElse("");
    String remedy =
        source.matches("\\s*\t.*")
            ? "indent with spaces, not tabs"
            : source.matches(".*(: |- |\\[|, )\\*.*")
                ? "write '*' in quotes"
                : "check the indentation, colons and quotes here and on the line before";
    return new DeclarationException(
        "%s:%d: this is not valid YAML (%s); %s"
            .formatted(
                file,
                index + 1,
                source.contains("password") ? "at a password" : e.getProblem(),
                remedy));
  }

  private static int lineOf(Node node) {
    return node.getStartMark().map(mark -> mark.getLine() + 1).orElse(1);
  }

  private static boolean isNull(Node node) {
    return node instanceof ScalarNode scalar
        && scalar.isPlain()
        && NULLS.contains(scalar.getValue());
  }

  private YamlValue child(String childLabel, Node at, Node value) {
    return new YamlValue(file, childLabel, lineOf(at), value, merged);
  }

  /** The file and line. */
  String place() {
    return file + ":" + line;
  }

  DeclarationException error(String message) {
    return new DeclarationException(place() + ": " + message);
  }

  boolean isEmpty() {
    return isNull(node);
  }

  boolean isList() {
    return node instanceof SequenceNode;
  }

  String text() throws DeclarationException {
    if (!(node instanceof ScalarNode scalar) || isEmpty()) {
      throw error(label + " needs one value");
    }
    if (scalar.getTag().getValue().startsWith("!")) {
      throw error(
          "%s has the tag %s, which is not supported; write the value itself"
              .formatted(label, scalar.getTag().getValue()));
    }
    return scalar.getValue();
  }

  /** Accepts a list or a single value. */
  List<String> texts() throws DeclarationException {
    List<String> all = new ArrayList<>();
    for (YamlValue item : isList() ? items() : List.of(this)) {
      all.add(item.text());
    }
    return all;
  }

  int number(int min, int max) throws DeclarationException {
    String text = text().strip();
    if (!text.matches("[0-9]{1,9}")
        || Integer.parseInt(text) < min
        || Integer.parseInt(text) > max) {
      throw error("%s must be a number from %d to %d, not '%s'".formatted(label, min, max, text));
    }
    return Integer.parseInt(text);
  }

  boolean flag() throws DeclarationException {
    return switch (text().toLowerCase(Locale.ROOT)) {
      case "true", "yes" -> true;
      case "false", "no" -> false;
      default -> throw error(label + " must be true or false");
    };
  }

  List<YamlValue> items() throws DeclarationException {
    if (!(node instanceof SequenceNode list)) {
      throw error(label + " must be a list, whose entries start with '- '");
    }
    return list.getValue().stream().map(one -> child("an entry of " + label, one, one)).toList();
  }

  /** The entries of a mapping with any keys. An empty value has none. */
  Map<String, YamlValue> entries() throws DeclarationException {
    return entries(0);
  }

  private Map<String, YamlValue> entries(int depth) throws DeclarationException {
    if (isEmpty()) {
      return Map.of();
    }
    if (!(node instanceof MappingNode mapping)) {
      throw error(
          "%s must have indented lines of the form 'name: value'%s"
              .formatted(label, isList() ? ", without '- '" : ", with a space after the colon"));
    }
    if (depth > MAX_MERGE_DEPTH) {
      throw error("the merges with << form a cycle, or too long a chain");
    }
    Map<String, YamlValue> known = merged.get(node);
    if (known != null) {
      return known;
    }
    Map<String, YamlValue> entries = new LinkedHashMap<>();
    List<YamlValue> merges = new ArrayList<>();
    for (NodeTuple tuple : mapping.getValue()) {
      if (!(tuple.getKeyNode() instanceof ScalarNode key)) {
        throw error("a name in " + label + " is not text; put it in quotes");
      }
      YamlValue value = child(key.getValue(), key, tuple.getValueNode());
      if (key.isPlain() && key.getValue().equals(MERGE)) {
        merges.addAll(value.isList() ? value.items() : List.of(value));
        continue;
      }
      YamlValue first = entries.put(key.getValue(), value);
      if (first != null) {
        throw value.error("%s is on line %d already; keep one".formatted(value.label, first.line));
      }
    }
    for (YamlValue source : merges) {
      source.entries(depth + 1).forEach(entries::putIfAbsent);
    }
    merged.put(node, entries);
    return Collections.unmodifiableMap(entries);
  }

  /** The entries of a mapping that may have only these keys. */
  Map<String, YamlValue> fields(List<String> allowed) throws DeclarationException {
    Map<String, YamlValue> entries = entries();
    for (var entry : entries.entrySet()) {
      if (!allowed.contains(entry.getKey())) {
        throw entry.getValue().unknownIn(label, allowed);
      }
    }
    return entries;
  }

  /** The error for a key that does not belong where it is. */
  DeclarationException unknownIn(String parent, List<String> allowed) {
    String nearest = NearestName.find(label.toLowerCase(Locale.ROOT), allowed);
    return error(
        "%s cannot have '%s'; %s"
            .formatted(
                parent,
                label,
                nearest == null
                    ? "check its indentation, or use " + String.join(", ", allowed)
                    : "did you mean " + nearest + "?"));
  }
}
