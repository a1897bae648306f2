package dev.tidemark.server.config;

import dev.tidemark.config.InvalidConfigException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Extends a config error with the place where the user set each key, and hides the secrets that
 * placeholders resolved to.
 */
public final class ConfigOrigins {
  private final Map<String, ConfigEntry> entries;
  private final Map<String, Map<String, String>> placeholders = new HashMap<>();
  private final Map<String, String> unresolved = new HashMap<>();

  /** Does not copy {@code entries}, so later changes to the map are visible here. */
  public ConfigOrigins(Map<String, ConfigEntry> entries) {
    this.entries = entries;
  }

  /** Makes errors about {@code key} show the placeholder instead of its value. */
  public void hide(String key, String value, String placeholder) {
    if (!value.isBlank()) {
      placeholders.computeIfAbsent(key, same -> new HashMap<>()).put(value.strip(), placeholder);
    }
  }

  /** Records why the placeholder of {@code key} is unresolved. */
  public void recordUnresolved(String key, String problem) {
    unresolved.put(key, problem);
  }

  /**
   * Copies the hidden values and the unresolved problem recorded for {@code key} to its corrected
   * spelling.
   */
  public void respell(String key, String spelled) {
    unresolved.computeIfAbsent(spelled, same -> unresolved.get(key));
    placeholders.computeIfAbsent(spelled, same -> placeholders.get(key));
  }

  /**
   * Returns the message to show for the error. If the cause is an unresolved placeholder, this is
   * the config provider's error instead.
   */
  public String explain(InvalidConfigException error) {
    String key = error.unresolvedKey();
    if (key != null && unresolved.containsKey(key) && entries.containsKey(key)) {
      return "%s (from %s)".formatted(unresolved.get(key), entries.get(key));
    }
    return explain(String.valueOf(error.getMessage()));
  }

  public String explain(String message) {
    String text = message;
    List<String> origins = new ArrayList<>();
    for (Map.Entry<String, ConfigEntry> config : entries.entrySet()) {
      String key = config.getKey();
      if (mentions(message, key)) {

        for (Map.Entry<String, String> hidden :
            placeholders.getOrDefault(key, Map.of()).entrySet()) {
          text =
              word(hidden.getKey())
                  .matcher(text)
                  .replaceAll(Matcher.quoteReplacement(hidden.getValue()));
        }
        origins.add(key + " is from " + config.getValue());
      }
    }
    return origins.isEmpty() ? text : text + " (" + String.join("; ", origins) + ")";
  }

  /**
   * Whether the message mentions the key. An error about a listener names the listener and the key
   * separately, without the {@code listener.name.} prefix.
   */
  private static boolean mentions(String message, String key) {
    String[] parts = key.split("\\.", 4);
    return word(key).matcher(message).find()
        || (key.startsWith("listener.name.")
            && parts.length == 4
            && word(parts[2].toUpperCase(Locale.ROOT)).matcher(message).find()
            && word(parts[3]).matcher(message).find());
  }

  private static Pattern word(String text) {
    return Pattern.compile("(?<!\\w|\\w\\.)" + Pattern.quote(text) + "(?!\\w|\\.\\w)");
  }
}
