package dev.tidemark.server.http;

import static io.netty.handler.codec.http.HttpResponseStatus.UNSUPPORTED_MEDIA_TYPE;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpUtil;
import java.io.ByteArrayOutputStream;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.concurrent.ScheduledExecutorService;

/** One request. A handler gets it with its whole body, and may pass it to another thread. */
public final class HttpCall {
  /** Enough for a record of the default {@code max.message.bytes} in Base64. */
  static final int MAX_BODY_BYTES = 2 << 20;

  private final HttpRequest head;
  private final URI uri;
  private final MemoryBudget.Account memory;
  private final ScheduledExecutorService loop;
  private final ByteArrayOutputStream body = new ByteArrayOutputStream(0);

  HttpCall(HttpRequest head, MemoryBudget.Account memory, ScheduledExecutorService loop) {
    this.head = head;
    this.memory = memory;
    this.loop = loop;
    this.uri = parse(head.uri());
    checkSize(HttpUtil.getContentLength(head, 0L));
    if (!head.headers().get("Content-Encoding", "identity").equalsIgnoreCase("identity")
        || !head.headers().get("Transfer-Encoding", "chunked").equalsIgnoreCase("chunked")) {
      throw new HttpError(
          UNSUPPORTED_MEDIA_TYPE,
          "UNSUPPORTED_COMPRESSION_TYPE",
          "Compressed request bodies are not supported. Send the body uncompressed.");
    }
  }

  private static URI parse(String target) {
    try {
      URI uri = new URI(target);
      if (uri.getRawPath() == null || !uri.toASCIIString().equals(target)) {
        throw new URISyntaxException(target, "Not an ASCII path");
      }
      return uri;
    } catch (URISyntaxException e) {
      throw HttpError.invalid(
          "Invalid URL: " + e.getReason() + ". Percent-encode special characters.");
    }
  }

  private static void checkSize(long bytes) {
    if (bytes > MAX_BODY_BYTES) {
      throw HttpError.tooLarge(
          "The request body exceeds "
              + MAX_BODY_BYTES
              + " bytes. Split it, or use a Kafka client.");
    }
  }

  void append(ByteBuf content) {
    checkSize((long) body.size() + content.readableBytes());
    reserve(content.readableBytes());
    body.writeBytes(ByteBufUtil.getBytes(content));
  }

  /**
   * Counts memory against the listener's budget until the response is sent, or throws a 503 error.
   */
  public void reserve(int bytes) {
    memory.reserve(bytes);
  }

  void release() {
    memory.close();
  }

  boolean keepsAlive() {
    return HttpUtil.isKeepAlive(head);
  }

  boolean isHead() {
    return head.method().equals(HttpMethod.HEAD);
  }

  String method() {
    return isHead() ? "GET" : head.method().name();
  }

  URI uri() {
    return uri;
  }

  /** The path and query, still percent-encoded. */
  public String target() {
    return uri.getRawPath() + (uri.getRawQuery() == null ? "" : "?" + uri.getRawQuery());
  }

  /** Returns a header's value, or the empty string. */
  public String header(String name) {
    return head.headers().get(name, "");
  }

  /** Whether the Content-Type is {@code application/json}. */
  public boolean isJson() {
    return header("Content-Type").split(";", -1)[0].strip().equalsIgnoreCase(HttpReply.JSON);
  }

  public byte[] body() {
    return body.toByteArray();
  }

  /** The listener's event loop, which must not block. */
  public ScheduledExecutorService loop() {
    return loop;
  }
}
