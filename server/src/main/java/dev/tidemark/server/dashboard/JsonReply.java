package dev.tidemark.server.dashboard;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.tidemark.server.http.HttpReply;
import java.io.IOException;
import java.io.UncheckedIOException;

/**
 * Serializes responses. It is a class of its own so that Jackson is not loaded until a page is
 * open.
 */
final class JsonReply {
  private static final ObjectMapper MAPPER = new ObjectMapper();

  private JsonReply() {}

  static HttpReply of(Object value) {
    try {
      return HttpReply.ok(HttpReply.JSON, MAPPER.writeValueAsBytes(value));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
