package dev.tidemark.server.http;

import static io.netty.handler.codec.http.HttpResponseStatus.UNSUPPORTED_MEDIA_TYPE;

import dev.tidemark.acl.Permissions;
import dev.tidemark.node.Broker;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import java.io.ByteArrayOutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.Nullable;

/** One request. A handler gets it with its whole body, and may pass it to another thread. */
public final class HttpCall {
  /** Enough for a record of the default {@code max.message.bytes} in Base64. */
  static final int MAX_BODY_BYTES = 2 << 20;

  private final HttpRequest head;
  private final URI uri;
  private final MemoryBudget.Account memory;
  private final ScheduledExecutorService loop;
  private final ByteArrayOutputStream body = new ByteArrayOutputStream(0);
  private final SocketAddress peer;
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private volatile @Nullable KafkaPrincipal principal;
  private boolean isAuthenticating;
  private volatile boolean isAbandoned;

  HttpCall(HttpRequest head, MemoryBudget.Account memory, Channel channel) {
    this.peer = channel.remoteAddress();
    this.principal =
        Https.principal(channel)
            .map(name -> new KafkaPrincipal(KafkaPrincipal.USER_TYPE, name))
            .orElse(null);
    this.head = head;
    this.memory = memory;
    this.loop = channel.eventLoop();
    this.uri = parse(head.uri());
    checkSize(HttpUtil.getContentLength(head, 0L));
    if (!head.headers().get("Content-Encoding", "identity").equalsIgnoreCase("identity")
        || !head.headers().get("Transfer-Encoding", "chunked").equalsIgnoreCase("chunked")) {
      throw new HttpException(
          UNSUPPORTED_MEDIA_TYPE,
          "UNSUPPORTED_COMPRESSION_TYPE",
          "Compressed request bodies are not supported. Send the body uncompressed.");
    }
    int hosts = head.headers().getAll("Host").size();
    if (hosts > 1 || (hosts == 0 && head.protocolVersion().equals(HttpVersion.HTTP_1_1))) {
      throw HttpException.invalid(
          "An HTTP/1.1 request has exactly one Host header; this one has " + hosts + ".");
    }
    // Such a body would be stored whole as one record, which its sender cannot intend.
    if (head.headers()
        .get("Content-Type", "")
        .strip()
        .toLowerCase(Locale.ROOT)
        .startsWith("application/vnd.kafka.")) {
      throw new HttpException(
          UNSUPPORTED_MEDIA_TYPE,
          "UNSUPPORTED_MEDIA_TYPE",
          "This is not Confluent's REST proxy. Send application/json with string values; see /v1/openapi.json.");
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
      throw HttpException.invalid(
          "Invalid URL: " + e.getReason() + ". Percent-encode special characters.");
    }
  }

  private static void checkSize(long bytes) {
    if (bytes > MAX_BODY_BYTES) {
      throw HttpException.tooLarge(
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

  /** Releases what was reserved for a part of the response that has been sent or dropped. */
  public void releaseResponse() {
    memory.shrinkTo(body.size());
  }

  void release() {
    memory.close();
    ended.complete(null);
  }

  /** Runs {@code action} once the response is sent or the connection is closed. */
  public void whenEnded(Runnable action) {
    var _ = ended.thenRun(action);
  }

  void abandon() {
    isAbandoned = true;
  }

  /** Whether the caller has closed its side of the connection, so that waiting is pointless. */
  public boolean isAbandoned() {
    return isAbandoned;
  }

  public KafkaPrincipal principal() {
    return Objects.requireNonNullElse(principal, KafkaPrincipal.ANONYMOUS);
  }

  boolean acceptsChunks() {
    return head.protocolVersion().equals(HttpVersion.HTTP_1_1);
  }

  boolean hasBody() {
    return HttpUtil.getContentLength(head, 0L) > 0 || HttpUtil.isTransferEncodingChunked(head);
  }

  boolean isAuthenticated() {
    return principal != null;
  }

  /** Whether the request's credentials are being checked. Call on the event loop. */
  boolean isAuthenticating() {
    return isAuthenticating;
  }

  void setAuthenticating(boolean authenticating) {
    isAuthenticating = authenticating;
  }

  void authenticateAs(KafkaPrincipal user) {
    principal = user;
  }

  public InetAddress address() {
    return ((InetSocketAddress) peer).getAddress();
  }

  /**
   * Returns the caller's permissions; null without an authorizer. Call on the shard that {@link
   * Broker#permissions} requires.
   */
  public @Nullable Permissions permissionsAt(Broker broker) {
    return broker.permissions(principal(), address(), "HTTP " + method());
  }

  boolean keepsAlive() {
    return HttpUtil.isKeepAlive(head);
  }

  boolean isHead() {
    return head.method().equals(HttpMethod.HEAD);
  }

  public String method() {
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

  /** True also for a header with an empty value. */
  boolean hasHeader(String name) {
    return head.headers().contains(name);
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
