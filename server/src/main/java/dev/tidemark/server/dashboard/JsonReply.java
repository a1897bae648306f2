package dev.tidemark.server.dashboard;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.tidemark.server.http.HttpException;
import dev.tidemark.server.http.HttpReply;
import java.io.IOException;
import java.io.UncheckedIOException;

/**
 * Converts bodies to and from JSON. It is a class of its own so that Jackson is not loaded until a
 * page is open.
 */
final class JsonReply {
  private static final ObjectMapper MAPPER = new ObjectMapper();

  private JsonReply() {}

  static JsonNode parse(HttpReply reply) {
    return parse(reply.body());
  }

  static JsonNode parse(byte[] json) {
    try {
      return MAPPER.readTree(json);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Parses a request's body, or throws a 400 error that shows {@code example}. */
  static <T> T parse(byte[] body, Class<T> type, String example) {
    String cause = "it is null";
    try {
      T parsed = MAPPER.readValue(body, type);
      if (parsed != null) {
        return parsed;
      }
    } catch (IOException e) {
      cause = e instanceof JsonProcessingException json ? json.getOriginalMessage() : e.toString();
    }
    throw HttpException.invalid(
        "Invalid body: %s. Send JSON such as %s.".formatted(cause, example));
  }

  static HttpReply of(Object value) {
    try {
      return HttpReply.ok(HttpReply.JSON, MAPPER.writeValueAsBytes(value));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
