package dev.tidemark.server.config;

import dev.tidemark.config.EditedText;
import dev.tidemark.config.Placeholders;
import dev.tidemark.server.fs.FileOperationException;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.AdminClientConfig;

/** Reads a server.properties file. */
public final class ConfigFile {
  private ConfigFile() {}

  /** Returns the file's configs, sorted by key, with {@code overrides} applied. */
  public static Map<String, String> read(Path path, Map<String, String> overrides)
      throws IOException {
    Map<String, String> configs = values(entries(path, warning -> {}));
    configs.putAll(overrides);
    return configs;
  }

  /**
   * Returns a client's connection configs, with placeholders resolved. Producer and consumer
   * configs are dropped, because they would override the caller's own.
   *
   * @throws dev.tidemark.config.InvalidConfigException if a placeholder cannot be resolved
   */
  public static Map<String, String> readClient(Path path) throws IOException {
    Map<String, String> read = read(path, Map.of());
    read.keySet()
        .removeIf(key ->
            !key.matches("(ssl|sasl)\\..*")
                && !Placeholders.isProviderKey(key)
                && !AdminClientConfig.configNames().contains(key));
    return ConfigProviders.resolveAll(read);
  }

  public static Map<String, String> values(Map<String, ConfigEntry> entries) {
    Map<String, String> values = new LinkedHashMap<>();
    entries.forEach((key, entry) -> values.put(key, entry.value()));
    return values;
  }

  /**
   * Returns the file's configs with their line numbers. As in Kafka, the last value of a repeated
   * key wins.
   */
  public static Map<String, ConfigEntry> entries(Path path, Consumer<String> warnings)
      throws IOException {
    List<String> lines;
    try {
      lines = EditedText.read(Files.newInputStream(path)).lines().toList();
    } catch (IOException e) {
      throw FileOperationException.of("read the config file", path, e);
    }
    Map<String, ConfigEntry> entries = new TreeMap<>();
    int first = 0;
    while (first < lines.size()) {
      int end = endOfEntry(lines, first);
      String origin = path + ", line " + (first + 1);
      Properties one = new Properties();
      try {
        one.load(new StringReader(String.join("\n", lines.subList(first, end))));
      } catch (IllegalArgumentException e) {
        throw new IOException("config file " + origin + " is malformed: " + e.getMessage(), e);
      }
      for (String key : one.stringPropertyNames()) {
        ConfigEntry entry = new ConfigEntry(one.getProperty(key).strip(), origin);
        ConfigEntry earlier = entries.put(key, entry);
        if (earlier != null && !earlier.value().equals(entry.value())) {
          warnings.accept("%s is set twice: %s overrides %s.".formatted(key, entry, earlier));
        }
      }
      first = end;
    }
    return entries;
  }

  /**
   * Returns the index of the line after the entry that starts at {@code first}. A line that ends in
   * an odd number of backslashes continues on the next line, unless it is a comment.
   */
  private static int endOfEntry(List<String> lines, int first) {
    String start = lines.get(first).stripLeading();
    int end = first + 1;
    if (!start.startsWith("#") && !start.startsWith("!")) {
      while (end < lines.size() && lines.get(end - 1).replace("\\\\", "").endsWith("\\")) {
        end++;
      }
    }
    return end;
  }
}
