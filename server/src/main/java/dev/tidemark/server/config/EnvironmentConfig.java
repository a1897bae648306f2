package dev.tidemark.server.config;

import java.util.Collection;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads configs from {@code KAFKA_*} variables, spelled as for Kafka's container images. */
public final class EnvironmentConfig {
  private static final String PREFIX = "KAFKA_";
  private static final String BITNAMI_PREFIX = "KAFKA_CFG_";

  private EnvironmentConfig() {}

  /**
   * Returns the configs by key. In a variable's name, one underscore stands for a dot, two for an
   * underscore and three for a dash.
   */
  public static Map<String, String> read(Map<String, String> environment) {
    return ConfigFile.values(entries(environment));
  }

  /**
   * Like {@link #read}, with each variable's name. {@code KAFKA_CFG_X} overrides {@code KAFKA_X}.
   */
  public static Map<String, ConfigEntry> entries(Map<String, String> environment) {
    Map<String, ConfigEntry> configs = new TreeMap<>();
    environment.forEach((name, value) -> {
      if (name.startsWith(BITNAMI_PREFIX)) {
        configs.put(key(name, BITNAMI_PREFIX), new ConfigEntry(unescape(value), name));
      } else if (name.startsWith(PREFIX)) {
        configs.putIfAbsent(key(name, PREFIX), new ConfigEntry(unescape(value), name));
      }
    });
    return configs;
  }

  private static String key(String name, String prefix) {
    return name.substring(prefix.length())
        .toLowerCase(Locale.ROOT)
        .replace('_', '.')
        .replace("...", "-")
        .replace("..", "_")
        .replace(".scram.sha.", ".scram-sha-");
  }

  /**
   * Restores the underscores and dashes in a listener's name, which a variable spells as single
   * underscores.
   */
  public static String withListenerName(String key, Collection<String> listeners) {
    String prefix = "listener.name.";
    String best = "";
    for (String listener : listeners) {
      String name = listener.toLowerCase(Locale.ROOT);
      if (key.startsWith(prefix + name.replaceAll("[_-]", ".") + ".")
          && name.length() > best.length()) {
        best = name;
      }
    }
    return best.isEmpty() ? key : prefix + best + key.substring(prefix.length() + best.length());
  }

  /**
   * Decodes the escapes of a properties file, because the images write each value into such a file.
   * Unlike a properties file, this keeps line breaks and the backslash of an unknown escape, such
   * as {@code \.} in a regular expression.
   */
  private static String unescape(String value) {
    if (value.indexOf('\\') < 0) {
      return value.strip();
    }
    return Pattern.compile("\\\\(\\R[ \\t]*|u\\p{XDigit}{4}|[nrtf\\\\\"':=#! ])")
        .matcher(value)
        .replaceAll(escape -> Matcher.quoteReplacement(decodeEscape(escape)))
        .strip();
  }

  private static String decodeEscape(MatchResult escape) {
    String text = escape.group(1);
    return switch (text.charAt(0)) {
      case '\r', '\n' -> "";
      case 'n' -> "\n";
      case 'r' -> "\r";
      case 't' -> "\t";
      case 'f' -> "\f";
      case 'u' -> Character.toString(Integer.parseInt(text.substring(1), 16));
      default -> text;
    };
  }
}
