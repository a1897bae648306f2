package dev.tidemark.schemas.rest;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import dev.tidemark.schemas.JsonText;
import dev.tidemark.schemas.RegistryError;
import dev.tidemark.schemas.store.Deadline;
import java.net.URLDecoder;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * An HTTP request from a user who has logged in.
 *
 * @param path still percent-encoded
 * @param query still percent-encoded; empty if there is none
 */
public record RegistryRequest(
    String method, String path, String query, String body, Access access, Deadline deadline) {
  /** The path's segments, without empty ones. */
  List<String> segments() {
    return Arrays.stream(path.split("/", -1))
        .filter(one -> !one.isEmpty())
        .map(one -> decode(one.replace("+", "%2B")))
        .toList();
  }

  /** The first value of a query parameter, or the empty string. */
  String parameter(String name) {
    return Arrays.stream(query.split("&", -1))
        .filter(pair -> pair.startsWith(name + "="))
        .map(pair -> decode(pair.substring(name.length() + 1)))
        .findFirst()
        .orElse("");
  }

  boolean flag(String name) {
    return Boolean.parseBoolean(parameter(name));
  }

  /** Applies {@code offset} and {@code limit}, where a negative limit means none. */
  <T> Stream<T> page(Stream<T> all) {
    long limit = number("limit", -1);
    return all.skip(Math.max(0, number("offset", 0))).limit(limit < 0 ? Long.MAX_VALUE : limit);
  }

  private long number(String name, long fallback) {
    try {
      return parameter(name).isEmpty() ? fallback : Long.parseLong(parameter(name));
    } catch (NumberFormatException e) {
      throw RegistryError.BAD_REQUEST.because("The parameter '" + name + "' must be an integer.");
    }
  }

  JsonNode json() {
    try {
      JsonNode json = JsonText.parse(body);
      if (json.isObject()) {
        return json;
      }
      throw new IllegalArgumentException("it is not a JSON object");
    } catch (IllegalArgumentException e) {
      throw RegistryError.BAD_REQUEST.because("Invalid request body: " + e.getMessage() + ".");
    }
  }

  private static String decode(String text) {
    try {
      return URLDecoder.decode(text, UTF_8);
    } catch (IllegalArgumentException e) {
      throw RegistryError.BAD_REQUEST.because("Invalid URL. Percent-encode special characters.");
    }
  }
}
