package dev.tidemark.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A config key with its type, default and range. Building Kafka's own definitions, about 300 keys
 * with their documentation, takes longer than the rest of startup. The supported keys are therefore
 * redefined with this class, and a test compares each with Kafka's.
 *
 * @param name Kafka's name, or one that starts with {@code tidemark.}
 * @param defaultValue the value if the key is absent; null for none
 * @param parser converts text to a value, or throws {@link IllegalArgumentException}
 * @param expected describes the valid values, to complete the message "Invalid value …: "
 */
public record ConfigDefinition<T>(
    String name, @Nullable T defaultValue, Parser<T> parser, String expected) {

  /** Converts text to a value. */
  @FunctionalInterface
  interface Parser<T> {
    /** Throws {@link IllegalArgumentException} if the text is invalid. */
    T parse(String text);
  }

  /** The value of {@code text}; throws {@link InvalidConfigException}. */
  public T parse(String text) {
    try {
      return parser.parse(text.trim());
    } catch (IllegalArgumentException e) {
      throw InvalidConfigException.of(name, text, expected);
    }
  }

  static ConfigDefinition<Integer> ofInt(
      String name, @Nullable Integer defaultValue, int min, int max) {
    return new ConfigDefinition<>(
        name,
        defaultValue,
        text -> {
          int value = Integer.parseInt(text);
          if (value < min || value > max) {
            throw new IllegalArgumentException();
          }
          return value;
        },
        "must be a whole number " + range(min, max, Integer.MIN_VALUE, Integer.MAX_VALUE));
  }

  static ConfigDefinition<Integer> ofInt(String name, int defaultValue, int min) {
    return ofInt(name, defaultValue, min, Integer.MAX_VALUE);
  }

  static ConfigDefinition<Long> ofLong(String name, @Nullable Long defaultValue, long min) {
    return new ConfigDefinition<>(
        name,
        defaultValue,
        text -> {
          long value = Long.parseLong(text);
          if (value < min) {
            throw new IllegalArgumentException();
          }
          return value;
        },
        "must be a whole number " + range(min, Long.MAX_VALUE, Long.MIN_VALUE, Long.MAX_VALUE));
  }

  static ConfigDefinition<Double> ofDouble(
      String name, double defaultValue, double min, double max) {
    return new ConfigDefinition<>(
        name,
        defaultValue,
        text -> {
          double value = Double.parseDouble(text);
          if (!(value >= min && value <= max)) {
            throw new IllegalArgumentException();
          }
          return value;
        },
        max == Double.MAX_VALUE
            ? "must be a number of at least " + min
            : "must be a number from " + min + " to " + max);
  }

  static ConfigDefinition<Boolean> ofBoolean(String name, boolean defaultValue) {
    return new ConfigDefinition<>(
        name,
        defaultValue,
        text ->
            switch (text.toLowerCase(Locale.ROOT)) {
              case "true" -> true;
              case "false" -> false;
              default -> throw new IllegalArgumentException();
            },
        "must be true or false");
  }

  static ConfigDefinition<String> ofText(String name, @Nullable String defaultValue) {
    return new ConfigDefinition<>(name, defaultValue, text -> text, "must be a string");
  }

  /**
   * An HTTP or HTTPS URL. The value has neither a default port nor a trailing slash, like a
   * browser's Origin.
   */
  static ConfigDefinition<String> ofBaseUrl(String name) {
    return new ConfigDefinition<>(
        name,
        "",
        text -> {
          if (!text.matches(
              "|(?i)https?://([\\w.-]+|\\[[\\p{XDigit}:]+])(:\\d{1,5})?(/[\\w.~/-]*)?")) {
            throw new IllegalArgumentException();
          }
          return text.replaceFirst("(?i)^(?:(http://[^/]+):80|(https://[^/]+):443)(?=/|$)", "$1$2")
              .replaceFirst("/+$", "");
        },
        "must be a URL such as https://HOST/PATH");
  }

  static ConfigDefinition<HostPort> ofHostPort(String name) {
    return new ConfigDefinition<>(
        name,
        null,
        HostPort::parse,
        "must be HOST:PORT with a port from 0 to 65535 (HOST may be empty)");
  }

  static ConfigDefinition<String> ofChoice(
      String name, @Nullable String defaultValue, String... allowed) {
    List<String> choices = List.of(allowed);
    return new ConfigDefinition<>(
        name,
        defaultValue,
        text -> {
          if (!choices.contains(text)) {
            throw new IllegalArgumentException();
          }
          return text;
        },
        "must be one of " + String.join(", ", choices));
  }

  /**
   * A comma-separated list. If {@code allowed} is not empty, every element must be one of those
   * values.
   */
  static ConfigDefinition<List<String>> ofList(
      String name, @Nullable List<String> defaultValue, String... allowed) {
    List<String> choices = List.of(allowed);
    return new ConfigDefinition<>(
        name,
        defaultValue,
        text -> {
          List<String> elements = new ArrayList<>();
          for (String element : text.split(",", -1)) {
            String trimmed = element.trim();
            if (!trimmed.isEmpty()) {
              elements.add(trimmed);
            }
          }
          if (!choices.isEmpty() && !choices.containsAll(elements)) {
            throw new IllegalArgumentException();
          }
          return List.copyOf(elements);
        },
        choices.isEmpty()
            ? "must be a list separated by commas"
            : "must be a list, separated by commas, of " + String.join(", ", choices));
  }

  /**
   * Comma-separated addresses, each of which must have a host. A node id, as in
   * controller.quorum.voters, is dropped.
   */
  public static ConfigDefinition<List<String>> ofAddresses(String name) {
    ConfigDefinition<List<String>> list = ofList(name, List.of());
    return new ConfigDefinition<>(
        name,
        List.of(),
        text -> {
          List<String> addresses =
              list.parse(text).stream().map(one -> one.replaceFirst("^\\d+@", "")).toList();
          addresses.forEach(HostPort::parseRemote);
          return addresses.stream().map(HostPort::withoutProtocol).toList();
        },
        "must be addresses HOST:PORT, separated by commas");
  }

  /** Comma-separated pairs of an address and a non-negative integer. */
  static ConfigDefinition<List<String>> ofAddressCounts(String name) {
    ConfigDefinition<List<String>> list = ofList(name, List.of());
    return new ConfigDefinition<>(
        name,
        List.of(),
        text -> {
          List<String> pairs = list.parse(text);
          for (String pair : pairs) {
            int colon = pair.lastIndexOf(':');
            if (colon < 1 || Integer.parseInt(pair.substring(colon + 1)) < 0) {
              throw new IllegalArgumentException();
            }
          }
          return pairs;
        },
        "must be pairs address:number, separated by commas");
  }

  private static String range(long min, long max, long lowest, long highest) {
    if (min == lowest && max == highest) {
      return "of " + (highest == Integer.MAX_VALUE ? "32" : "64") + " bits";
    }
    return max == highest ? "of at least " + min : "from " + min + " to " + max;
  }
}
