package dev.tidemark.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A response.
 *
 * @param rest what follows {@code body} in a streamed response; null if the body is complete
 */
@SuppressWarnings("ArrayRecordComponent") // sent once and never compared
public record HttpReply(
    HttpResponseStatus status,
    String contentType,
    byte[] body,
    Map<String, String> headers,
    @Nullable Parts rest) {
  public static final String JSON = "application/json";

  public HttpReply(
      HttpResponseStatus status, String contentType, byte[] body, Map<String, String> headers) {
    this(status, contentType, body, headers, null);
  }

  /** The further parts of a streamed response. */
  @FunctionalInterface
  public interface Parts {
    /**
     * Returns the next part, which is empty at the end. Called on the event loop, once the socket
     * has accepted the previous part.
     */
    CompletableFuture<byte[]> next();
  }

  /** Writes the fields of a JSON object. */
  @FunctionalInterface
  public interface Fields {
    void write(JsonGenerator json) throws IOException;
  }

  /** Holds the JSON factory, so that a node that serves only health checks never loads Jackson. */
  private static final class Generators {
    static final JsonFactory FACTORY = new JsonFactory();
  }

  public static HttpReply ok(String contentType, byte[] body) {
    return new HttpReply(HttpResponseStatus.OK, contentType, body, Map.of());
  }

  /** Returns one line of plain text. */
  public static HttpReply text(HttpResponseStatus status, String line) {
    return new HttpReply(
        status, "text/plain; charset=utf-8", (line + "\n").getBytes(UTF_8), Map.of());
  }

  /** Returns one JSON object on one line. */
  public static HttpReply json(HttpResponseStatus status, Fields fields) {
    ByteArrayOutputStream out = new ByteArrayOutputStream(512);
    try (JsonGenerator json = Generators.FACTORY.createGenerator(out)) {
      json.writeStartObject();
      fields.write(json);
      json.writeEndObject();
      json.writeRaw('\n');
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return new HttpReply(status, JSON, out.toByteArray(), Map.of());
  }

  /** Returns a class path resource, or throws a 404 error. */
  public static HttpReply resource(String contentType, Class<?> base, String name) {
    try (InputStream in = base.getResourceAsStream(name)) {
      if (in == null) {
        throw HttpException.notFound();
      }
      return ok(contentType, in.readAllBytes());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public HttpReply withHeader(String name, String value) {
    return withHeaders(Map.of(name, value));
  }

  public HttpReply withHeaders(Map<String, String> more) {
    Map<String, String> all = new LinkedHashMap<>(headers);
    all.putAll(more);
    return new HttpReply(status, contentType, body, all, rest);
  }
}
