package dev.tidemark.server.config;

import dev.tidemark.config.EditedText;
import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.server.fs.FileOperationException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The {@code KAFKA_*} environment variables. Callers remove the variables that a container image's
 * scripts interpret; the remaining ones are config keys.
 */
public final class Variables {
  private final SortedMap<String, String> rest = new TreeMap<>();

  public Variables(Map<String, String> environment) {
    rest.putAll(environment);
    rest.keySet().removeIf(name -> !name.startsWith("KAFKA_"));
  }

  /** The variables that have not been removed, sorted by name. */
  public SortedMap<String, String> rest() {
    return new TreeMap<>(rest);
  }

  /** Removes a variable and returns its value; null if it is unset or empty. */
  @Nullable ConfigEntry take(String name) {
    String value = rest.remove(name);
    return value == null || value.isBlank() ? null : new ConfigEntry(value.strip(), name);
  }

  /**
   * Like {@link #take}, but reads the value from the file that {@code NAME_FILE} names, if that is
   * set.
   */
  @Nullable ConfigEntry takeOrRead(String name) {
    ConfigEntry direct = take(name);
    ConfigEntry file = take(name + "_FILE");
    return file == null ? direct : read(Path.of(file.value()), file.origin());
  }

  /**
   * Reads the file that a variable names. Throws {@link InvalidConfigException} if it cannot be
   * read.
   */
  static ConfigEntry read(Path file, String variable) {
    try {
      return new ConfigEntry(EditedText.read(Files.newInputStream(file)).strip(), variable);
    } catch (IOException e) {
      throw new InvalidConfigException(
          "%s: %s.".formatted(variable, FileOperationException.of("read", file, e).getMessage()));
    }
  }
}
