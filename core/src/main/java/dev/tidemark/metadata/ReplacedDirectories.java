package dev.tidemark.metadata;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigDef.ConfigKey;
import org.apache.kafka.image.MetadataImage;
import org.jspecify.annotations.Nullable;

/**
 * The log directories that a node had before it was replaced. They are stored as one cluster config
 * per node, which every release keeps, and which an operator can unset while that node is down.
 */
public final class ReplacedDirectories {
  private static final String KEY_PREFIX = "tidemark.replaced.directories.";
  private static final int MAX_IDS = 128;

  private ReplacedDirectories() {}

  public static String key(int nodeId) {
    return KEY_PREFIX + nodeId;
  }

  /** AlterConfigs replaces all of a resource's configs, but its callers have not set these. */
  public static void keepOmitted(
      Map<String, String> current, Map<String, @Nullable String> proposed) {
    current.keySet().stream()
        .filter(name -> name.startsWith(KEY_PREFIX))
        .forEach(name -> proposed.putIfAbsent(name, current.get(name)));
  }

  /** The definition of one of these keys; null for any other name. */
  static @Nullable ConfigKey find(String name) {
    if (!name.startsWith(KEY_PREFIX)) {
      return null;
    }
    String doc = "The ids of log directories that may no longer start as this node.";
    return new ConfigDef()
        .define(name, ConfigDef.Type.STRING, "", ConfigDef.Importance.LOW, doc)
        .configKeys()
        .get(name);
  }

  /** Whether any of the directories was replaced. */
  public static boolean containsAny(MetadataImage image, int nodeId, Collection<Uuid> directories) {
    List<String> replaced = of(image, nodeId);
    return !replaced.isEmpty() && directories.stream().anyMatch(id -> replaced.contains("" + id));
  }

  private static List<String> of(MetadataImage image, int nodeId) {
    String value = MoveKeys.ofCluster(image).get(key(nodeId));
    return value == null
        ? List.of()
        : Arrays.stream(value.split(",", -1)).map(String::strip).toList();
  }

  /** The config's value once {@code current} have replaced {@code former}; empty if unchanged. */
  public static Optional<String> valueAfter(
      MetadataImage image, int nodeId, Stream<Uuid> former, Collection<Uuid> current) {
    List<String> before = of(image, nodeId);
    List<String> ids =
        new ArrayList<>(
            Stream.concat(before.stream(), former.map(Uuid::toString)).distinct().toList());
    current.forEach(id -> ids.remove(id.toString()));
    // A replacement that keeps failing to format adds an unused id at each start. Those must push
    // out neither the first disks nor the latest.
    while (ids.size() > MAX_IDS) {
      ids.remove(MAX_IDS / 2);
    }
    return ids.equals(before) ? Optional.empty() : Optional.of(String.join(",", ids));
  }

  /** The message with which a node on a replaced disk exits. */
  public static String explain(int nodeId) {
    return "node %d was replaced, and this is its old disk, so it stays out. Disable its service, or empty its log directories and join it as a new node. To return to this disk instead, stop the replacement for good, run 'tidemark config unset --cluster %s', and start this node; see docs/run/replace.md"
        .formatted(nodeId, key(nodeId));
  }
}
