package dev.tidemark.server.http;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.SecurityConfigs;
import dev.tidemark.server.tls.CheckedEngineFactory;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.regex.Pattern;
import javax.net.ssl.SSLHandshakeException;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Follows a redirect to another broker for a caller who cannot reach it. It presents the caller's
 * credentials and never this node's certificate, so the other broker decides as if it were called
 * directly.
 */
final class LeaderRelay {
  private static final String RELAYED = "Tidemark-Relayed";
  private static final List<String> REQUEST_HEADERS =
      List.of("Authorization", "Content-Type", "Accept", "Last-Event-ID");
  private static final List<String> RESPONSE_HEADERS =
      List.of("Retry-After", "WWW-Authenticate", "X-Accel-Buffering");
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);

  /** Above a request's default timeout, to which its own waits are added. */
  private static final long BASE_TIMEOUT_MS = 8_000;

  private static final Pattern WAIT = Pattern.compile("[?&](?:timeout|wait)-ms=(\\d{1,5})");

  private final BrokerConfig config;
  private final Executor worker;
  private final Map<String, String> trustConfigs;
  private @Nullable HttpClient client;
  private long trustModifiedMs;

  LeaderRelay(BrokerConfig config, Executor worker) {
    this.config = config;
    this.worker = worker;
    this.trustConfigs = new HashMap<>(config.security().ofListener(SecurityConfigs.HTTP_LISTENER));
    trustConfigs.keySet().removeIf(key -> !key.startsWith("ssl.truststore."));
  }

  /** {@code location} is a registered broker's address, never one that the caller has chosen. */
  CompletableFuture<HttpReply> follow(HttpCall call, String location) {
    if (!call.header(RELAYED).isEmpty()) {
      throw HttpException.unavailable(
          Errors.NOT_LEADER_OR_FOLLOWER, "The leader has just changed. Retry.");
    }
    long timeoutMs =
        BASE_TIMEOUT_MS
            + WAIT.matcher(location).results().mapToLong(one -> Long.parseLong(one.group(1))).sum();
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(location))
            .timeout(Duration.ofMillis(timeoutMs))
            .method(call.method(), HttpRequest.BodyPublishers.ofByteArray(call.body()))
            .header(RELAYED, "true");
    REQUEST_HEADERS.stream()
        .filter(name -> !call.header(name).isEmpty())
        .forEach(name -> request.header(name, call.header(name)));
    return CompletableFuture.supplyAsync(this::client, worker)
        .thenCompose(
            http -> http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofPublisher()))
        .thenCompose(response -> reply(call, response))
        .exceptionally(failure -> {
          throw error(call, location, Objects.requireNonNullElse(failure.getCause(), failure));
        });
  }

  private static CompletableFuture<HttpReply> reply(
      HttpCall call, HttpResponse<Flow.Publisher<List<ByteBuffer>>> response) {
    Map<String, String> headers = new LinkedHashMap<>();
    RESPONSE_HEADERS.forEach(
        name -> response.headers().firstValue(name).ifPresent(value -> headers.put(name, value)));
    HttpResponseStatus status = HttpResponseStatus.valueOf(response.statusCode());
    String type = response.headers().firstValue("Content-Type").orElse(HttpReply.JSON);
    RelayedBody body = new RelayedBody(call);
    response.body().subscribe(body);
    return response.headers().firstValue("Content-Length").isPresent()
        ? body.whole(new ByteArrayOutputStream())
            .thenApply(all -> new HttpReply(status, type, all, headers))
        : body.next()
            .thenApply(first ->
                new HttpReply(
                    status,
                    type,
                    first,
                    headers,
                    () -> body.next().exceptionally(lost -> new byte[0])));
  }

  private static HttpException error(HttpCall call, String location, Throwable cause) {
    if (cause instanceof HttpException own) {
      return own;
    }
    boolean isUnsent =
        cause instanceof ConnectException
            || cause instanceof HttpConnectTimeoutException
            || cause instanceof SSLHandshakeException;
    String message =
        "The request could not be forwarded to the leader's HTTP listener at %s (%s)."
            .formatted(URI.create(location).getAuthority(), cause);
    return isUnsent || call.method().equals("GET")
        ? HttpException.unavailable(
            Errors.NETWORK_EXCEPTION,
            message + " Retry, and see docs/secure/proxy.md if this lasts.")
        : HttpException.unknownOutcome(
            Errors.NETWORK_EXCEPTION, message + " The write may still take effect.");
  }

  /** Reads the trust store, also once its file has changed. */
  private synchronized HttpClient client() {
    if (client == null || modifiedMs() != trustModifiedMs) {
      trustModifiedMs = modifiedMs();
      HttpClient.Builder builder =
          HttpClient.newBuilder()
              .version(HttpClient.Version.HTTP_1_1)
              .proxy(HttpClient.Builder.NO_PROXY)
              .connectTimeout(CONNECT_TIMEOUT);
      if (config.usesHttps()) {
        try (CheckedEngineFactory trust = new CheckedEngineFactory()) {
          trust.configure(new ConfigDef().withClientSslSupport().parse(trustConfigs));
          builder.sslContext(trust.sslContext());
        }
      }
      client = builder.build();
    }
    return client;
  }

  private long modifiedMs() {
    return new File(trustConfigs.getOrDefault("ssl.truststore.location", "")).lastModified();
  }
}
