package dev.tidemark.server.config;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;

/**
 * Finds a volume that is mounted where another Kafka image keeps its data. Tidemark's data would go
 * to an anonymous volume instead, which the next container does not get.
 */
public final class UnusedVolumes {
  private static final Set<String> DATA_PATHS =
      Set.of(
          "/bitnami",
          "/bitnami/kafka",
          "/bitnami/kafka/data",
          "/kafka",
          "/tmp/kafka-logs",
          "/tmp/kraft-combined-logs",
          "/var/lib/kafka",
          "/var/lib/kafka/data");

  private UnusedVolumes() {}

  /** Returns a warning, unless there is no such volume or a log directory is on one. */
  public static List<String> warnings(Path root, List<String> logDirs) throws IOException {
    Path mounts = root.resolve("proc/self/mounts");
    if (!Files.isReadable(mounts)) {
      return List.of();
    }
    List<String> volumes =
        Files.readAllLines(mounts, StandardCharsets.ISO_8859_1).stream()
            .map(line -> line.split(" ", -1))
            .filter(fields -> fields.length > 1 && DATA_PATHS.contains(fields[1]))
            .map(fields -> fields[1])
            .toList();
    if (volumes.isEmpty()
        || logDirs.stream()
            .anyMatch(dir -> volumes.stream().anyMatch(at -> (dir + "/").startsWith(at + "/")))) {
      return List.of();
    }
    return List.of(
        "The volume at %s is not used: this node's data is in %s, which a new container may not get. If the volume is meant for that data, mount it at /var/lib/tidemark, and leave log.dirs (KAFKA_LOG_DIRS) at its default."
            .formatted(volumes.get(0), String.join(", ", logDirs)));
  }
}
