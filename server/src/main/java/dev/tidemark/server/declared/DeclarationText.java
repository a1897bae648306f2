package dev.tidemark.server.declared;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.jspecify.annotations.Nullable;
import org.snakeyaml.engine.v2.api.DumpSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Present;
import org.snakeyaml.engine.v2.api.lowlevel.Serialize;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.common.ScalarStyle;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;
import org.snakeyaml.engine.v2.nodes.Tag;
import org.snakeyaml.engine.v2.schema.FailsafeSchema;

/** Writes a cluster's declaration as a file. Equal clusters give equal text. */
public final class DeclarationText {
  /** Text that every YAML reader leaves alone, or reads as the same number or boolean. */
  private static final Pattern PLAIN =
      Pattern.compile(
          "(?i)(?!(null|y|n|yes|no|on|off)$)[a-z_]([\\w.:,=@/ -]*[\\w.])?|0|-?[1-9][0-9]*|[0-9]+\\.[0-9]*[1-9]");

  private DeclarationText() {}

  public static String of(Declaration cluster) {
    Map<String, Object> sections = new LinkedHashMap<>();
    sections.put(Kind.TOPICS.toString(), topics(cluster.topics()));
    sections.put(Kind.USERS.toString(), users(cluster.users()));
    sections.put(Kind.ACLS.toString(), AclEntries.write(cluster.acls().keySet()));
    sections.put(Kind.QUOTAS.toString(), QuotaEntries.write(cluster.quotas()));
    sections.keySet().retainAll(cluster.sections().stream().map(Kind::toString).toList());
    DumpSettings settings =
        DumpSettings.builder()
            .setSplitLines(false)
            .setIndicatorIndent(2)
            .setIndentWithIndicator(true)
            .setMaxSimpleKeyLength(1024)
            .setSchema(new FailsafeSchema())
            .build();
    Node root = node(sections);
    return new Present(settings)
        .emitToString(new Serialize(settings).serializeOne(root).iterator());
  }

  private static Node node(Object value) {
    if (value instanceof Map<?, ?> map) {
      List<NodeTuple> entries = new ArrayList<>();
      map.forEach((key, one) -> entries.add(new NodeTuple(node(key), node(one))));
      return new MappingNode(Tag.MAP, entries, FlowStyle.BLOCK);
    }
    if (value instanceof List<?> list) {
      boolean isShort = list.stream().allMatch(String.class::isInstance);
      return new SequenceNode(
          Tag.SEQ,
          list.stream().map(DeclarationText::node).toList(),
          isShort ? FlowStyle.FLOW : FlowStyle.BLOCK);
    }
    String text = value.toString();
    return new ScalarNode(
        Tag.STR,
        text,
        PLAIN.matcher(text).matches() ? ScalarStyle.PLAIN : ScalarStyle.DOUBLE_QUOTED);
  }

  private static Map<String, Object> topics(Map<String, DeclaredTopic> topics) {
    Map<String, Object> all = new TreeMap<>();
    topics.forEach((name, topic) -> {
      Map<String, Object> fields = new LinkedHashMap<>();
      putIfSet(fields, DeclarationFile.PARTITIONS, topic.partitions());
      putIfSet(fields, DeclarationFile.REPLICATION_FACTOR, topic.replicationFactor());
      if (!topic.configs().isEmpty()) {
        fields.put(DeclarationFile.CONFIGS, new TreeMap<>(topic.configs()));
      }
      all.put(name, fields);
    });
    return all;
  }

  private static void putIfSet(Map<String, Object> fields, String key, @Nullable Object value) {
    if (value != null) {
      fields.put(key, value);
    }
  }

  /** No cluster reveals a password, so each user gets a variable of its own. */
  private static Map<String, Object> users(Map<String, DeclaredUser> users) {
    Map<String, Object> all = new LinkedHashMap<>();
    Set<String> variables = new HashSet<>();
    new TreeMap<>(users)
        .forEach((name, user) -> {
          String base = "PASSWORD_" + name.toUpperCase(Locale.ROOT).replaceAll("\\W", "_");
          String variable = base;
          for (int number = 2; !variables.add(variable); number++) {
            variable = base + "_" + number;
          }
          Map<String, Object> fields = new LinkedHashMap<>();
          fields.put(DeclarationFile.PASSWORD_ENV, variable);
          fields.put(
              DeclarationFile.MECHANISMS,
              user.mechanisms().stream().sorted().map(ScramMechanism::mechanismName).toList());
          if (!Objects.equals(user.iterations(), DeclaredUser.MIN_ITERATIONS)) {
            putIfSet(fields, DeclarationFile.ITERATIONS, user.iterations());
          }
          all.put(name, fields);
        });
    return all;
  }
}
