package dev.tidemark.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.handler.codec.http.QueryStringDecoder;
import java.net.URI;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;

/** A request's path and query parameters. Each accessor throws a 400 error for an invalid value. */
public final class Parameters {
  private static final int MAX_PARAMETERS = 64;

  private final Map<String, String> values = new HashMap<>();

  /**
   * Rejects unknown query parameters, because a misspelled one could silently weaken a read's
   * consistency level.
   */
  Parameters(Route route, String[] segments, URI uri) {
    if (route.isForAllPaths()) {
      return;
    }
    for (int i = 0; i < segments.length; i++) {
      String pattern = route.segments().get(i);
      if (pattern.startsWith("{")) {
        put(
            pattern.substring(1, pattern.length() - 1),
            QueryStringDecoder.decodeComponent(segments[i].replace("+", "%2B")));
      }
    }
    if (route.access() == Route.Access.OPEN || route.access() == Route.Access.PRIVATE_NAME) {
      return;
    }
    new QueryStringDecoder(uri, UTF_8, MAX_PARAMETERS, true)
        .parameters()
        .forEach((name, given) -> {
          if (!route.query().contains(name)) {
            throw HttpException.invalid(
                "Unknown parameter '%s'. This route takes %s."
                    .formatted(
                        name, route.query().isEmpty() ? "none" : String.join(", ", route.query())));
          }
          if (given.size() > 1) {
            throw HttpException.invalid("Parameter '" + name + "' is repeated. Give it once.");
          }
          put(name, given.get(0));
        });
  }

  private void put(String name, String value) {
    if (value.contains("\uFFFD")) {
      throw HttpException.invalid(
          "Parameter '" + name + "' is not UTF-8. Percent-encode its UTF-8 bytes.");
    }
    values.put(name, value);
  }

  public boolean has(String name) {
    return values.containsKey(name);
  }

  /** Returns a required parameter. */
  public String text(String name) {
    String value = values.get(name);
    if (value == null) {
      throw HttpException.invalid("Parameter '" + name + "' is missing. Add it to the URL.");
    }
    return value;
  }

  public String text(String name, String fallback) {
    return values.getOrDefault(name, fallback);
  }

  /** Returns one of {@code choices}; the first is the default. */
  public String choice(String name, String... choices) {
    String value = text(name, choices[0]);
    if (!Arrays.asList(choices).contains(value)) {
      throw invalid(name, "one of " + String.join(", ", choices));
    }
    return value;
  }

  /** Returns a required integer within inclusive bounds. */
  public long number(String name, long min, long max) {
    String text = text(name);
    try {
      long value = Long.parseLong(text);
      if (value >= min && value <= max) {
        return value;
      }
    } catch (NumberFormatException e) { // reported like a value out of range
    }
    throw invalid(name, "an integer from " + min + " to " + max);
  }

  public int number(String name, int min, int max, int fallback) {
    return has(name) ? (int) number(name, min, max) : fallback;
  }

  /** Returns the required parameters {@code topic} and {@code partition}. */
  public TopicPartition partition() {
    return new TopicPartition(topic(), (int) number("partition", 0, Integer.MAX_VALUE));
  }

  /** Returns the required parameter {@code topic}. */
  public String topic() {
    String topic = text("topic");
    if (!Topic.isValid(topic)) {
      throw invalid("topic", "1 to 249 ASCII letters, digits, '.', '_' or '-'");
    }
    return topic;
  }

  private HttpException invalid(String name, String expected) {
    return HttpException.invalid("Invalid %s '%s'. Use %s.".formatted(name, text(name), expected));
  }
}
