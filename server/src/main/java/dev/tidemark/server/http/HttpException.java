package dev.tidemark.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Ends a request with a JSON error that has the fields {@code error}, {@code message} and {@code
 * retriable}. Only statuses 429 and 503 are retriable.
 */
public final class HttpException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final int status;
  private final String code;
  private final transient Map<String, Object> details = new LinkedHashMap<>();
  private final transient Map<String, String> headers = new LinkedHashMap<>();

  /**
   * {@code code} is Kafka's error name where there is one; {@code message} gives cause and remedy.
   */
  public HttpException(HttpResponseStatus status, String code, String message) {
    super(message, null, false, false);
    this.status = status.code();
    this.code = code;
  }

  public static HttpException invalid(String message) {
    return new HttpException(HttpResponseStatus.BAD_REQUEST, "INVALID_REQUEST", message);
  }

  public static HttpException forbidden(String message) {
    return new HttpException(HttpResponseStatus.FORBIDDEN, "FORBIDDEN", message);
  }

  public static HttpException tooLarge(String message) {
    return new HttpException(
        HttpResponseStatus.REQUEST_ENTITY_TOO_LARGE, "MESSAGE_TOO_LARGE", message);
  }

  public static HttpException unavailable(Errors error, String message) {
    return new HttpException(HttpResponseStatus.SERVICE_UNAVAILABLE, error.name(), message);
  }

  /**
   * The error for a write that may still take effect. It uses status 504, because HTTP clients
   * retry a request after a 503 but not after a 504.
   */
  public static HttpException unknownOutcome(Errors error, String message) {
    return new HttpException(HttpResponseStatus.GATEWAY_TIMEOUT, error.name(), message);
  }

  /** The error for a caller who must wait {@code throttleMs} to be within the quota again. */
  public static HttpException throttled(String quota, int throttleMs) {
    return new HttpException(
            HttpResponseStatus.TOO_MANY_REQUESTS,
            Errors.THROTTLING_QUOTA_EXCEEDED.name(),
            "Earlier requests have exceeded your %s on this broker. Retry in %d ms, or raise it with 'tidemark quota set'."
                .formatted(quota, throttleMs))
        .with("throttleTimeMs", throttleMs)
        .withHeader("Retry-After", Long.toString((throttleMs + 999L) / 1000));
  }

  public static HttpException notFound() {
    return new HttpException(
        HttpResponseStatus.NOT_FOUND,
        "NOT_FOUND",
        "No such route. See /v1/openapi.json, /dashboard/, /metrics, /livez and /readyz.");
  }

  static HttpException malformed(Throwable cause) {
    HttpResponseStatus status =
        cause instanceof TooLongHttpLineException
            ? HttpResponseStatus.REQUEST_URI_TOO_LONG
            : cause instanceof TooLongHttpHeaderException
                ? HttpResponseStatus.REQUEST_HEADER_FIELDS_TOO_LARGE
                : HttpResponseStatus.BAD_REQUEST;
    return new HttpException(
        status, "INVALID_REQUEST", "This port expects plain HTTP/1.1: " + cause.getMessage());
  }

  /** Adds a string, number or boolean field to the body. */
  public HttpException with(String field, Object value) {
    details.put(field, value);
    return this;
  }

  public HttpException withHeader(String name, String value) {
    headers.put(name, value);
    return this;
  }

  public int status() {
    return status;
  }

  public Map<String, String> headers() {
    return headers;
  }

  /** Where a redirect leads; null for other errors. */
  @Nullable String location() {
    return headers.get("Location");
  }

  /** A browser's EventSource gives up for good on any status but 200. */
  HttpReply replyTo(HttpCall call, Function<HttpException, HttpReply> usual) {
    if (isForConsoleWindow(call)) {
      HttpReply text =
          HttpReply.text(HttpResponseStatus.valueOf(status), String.valueOf(getMessage()));
      return new HttpReply(text.status(), text.contentType(), text.body(), reply().headers());
    }
    if (!isRetriable()
        || !call.method().equals("GET")
        || !call.header("Accept").equals("text/event-stream")) {
      return usual.apply(this);
    }
    String event =
        "retry: %s000\nevent: failure\ndata: %s\n"
            .formatted(headers.getOrDefault("Retry-After", "1"), new String(reply().body(), UTF_8));
    return HttpReply.ok("text/event-stream", event.getBytes(UTF_8));
  }

  /** Whether a browser would show the response itself, as after a canceled login. */
  private static boolean isForConsoleWindow(HttpCall call) {
    return call.header("Accept").startsWith("text/html,application/xhtml+xml")
        && call.uri().getRawPath().matches(".*/dashboard/?");
  }

  private boolean isRetriable() {
    return status == HttpResponseStatus.SERVICE_UNAVAILABLE.code()
        || status == HttpResponseStatus.TOO_MANY_REQUESTS.code();
  }

  /** Writes the fields of the error's JSON object. */
  public void writeFields(JsonGenerator json) throws IOException {
    json.writeStringField("error", code);
    json.writeStringField("message", getMessage());
    json.writeBooleanField("retriable", isRetriable());
    for (Map.Entry<String, Object> detail : details.entrySet()) {
      json.writeObjectField(detail.getKey(), detail.getValue());
    }
  }

  public HttpReply reply() {
    return reply(json -> {});
  }

  /** Returns the response, with further fields. */
  public HttpReply reply(HttpReply.Fields more) {
    HttpReply reply =
        HttpReply.json(
            HttpResponseStatus.valueOf(status),
            json -> {
              writeFields(json);
              more.write(json);
            });
    if (isRetriable()) {
      reply = reply.withHeader("Retry-After", "1");
    }
    return reply.withHeaders(headers);
  }
}
