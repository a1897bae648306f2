package dev.tidemark.server.http;

import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;

/**
 * Ends a request with a JSON error that has the fields {@code error}, {@code message} and {@code
 * retriable}. Only status 503 is retriable.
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

  HttpException withHeader(String name, String value) {
    headers.put(name, value);
    return this;
  }

  public HttpReply reply() {
    boolean retriable = status == HttpResponseStatus.SERVICE_UNAVAILABLE.code();
    HttpReply reply =
        HttpReply.json(
            HttpResponseStatus.valueOf(status),
            json -> {
              json.writeStringField("error", code);
              json.writeStringField("message", getMessage());
              json.writeBooleanField("retriable", retriable);
              for (Map.Entry<String, Object> detail : details.entrySet()) {
                json.writeObjectField(detail.getKey(), detail.getValue());
              }
            });
    for (Map.Entry<String, String> header : headers.entrySet()) {
      reply = reply.withHeader(header.getKey(), header.getValue());
    }
    return retriable ? reply.withHeader("Retry-After", "1") : reply;
  }
}
