package dev.tidemark.server.sasl;

import static dev.tidemark.server.sasl.ListenerSaslConfig.OAUTHBEARER;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.network.SaslMechanisms;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import javax.security.sasl.SaslClient;
import javax.security.sasl.SaslException;
import javax.security.sasl.SaslServer;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SaslExtensions;
import org.apache.kafka.common.security.authenticator.SaslInternalConfigs;
import org.apache.kafka.common.security.oauthbearer.internals.OAuthBearerClientInitialResponse;
import org.apache.kafka.image.ScramImage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticates an HTTP {@code Authorization} header by running a SASL exchange in memory: Basic
 * with PLAIN or SCRAM, Bearer with OAUTHBEARER. Thread-safe.
 */
public final class HttpAuthenticator {
  private static final Logger LOG = LoggerFactory.getLogger(HttpAuthenticator.class);

  private static final int MAX_WAITING = 64;

  /**
   * How long a successful check is cached. A SCRAM check costs milliseconds, and HTTP repeats the
   * password with every request.
   */
  private static final long CACHE_MS = 60_000;

  private static final int MAX_CACHED = 1024;

  private final List<SaslMechanisms> listeners;
  private final Supplier<ScramImage> credentials;
  private final Executor executor;
  private final long failureDelayMs;
  private final Semaphore waiting = new Semaphore(MAX_WAITING);
  private final Map<String, Verified> cache = new ConcurrentHashMap<>();

  private record Verified(KafkaPrincipal principal, long untilMs, ScramImage credentials) {}

  /** {@code executor} runs the exchanges, which may block. */
  public HttpAuthenticator(
      List<SaslMechanisms> listeners,
      Supplier<ScramImage> credentials,
      Executor executor,
      long failureDelayMs) {
    this.listeners = List.copyOf(listeners);
    this.credentials = credentials;
    this.executor = executor;
    this.failureDelayMs = failureDelayMs;
  }

  /** The values for {@code WWW-Authenticate}; empty if the node has no mechanism. */
  public List<String> challenges() {
    List<String> enabled = new ArrayList<>();
    listeners.forEach(listener -> enabled.addAll(listener.enabled()));
    return enabled.stream()
        .map(name ->
            name.equals(OAUTHBEARER)
                ? "Bearer realm=\"tidemark\""
                : "Basic realm=\"tidemark\", charset=\"UTF-8\"")
        .distinct()
        .toList();
  }

  /**
   * Completes with the principal, or empty if the credentials are wrong. Never blocks. Fails with
   * {@link RejectedExecutionException} if too many checks are waiting.
   */
  public CompletableFuture<Optional<KafkaPrincipal>> authenticate(String authorization) {
    String key = digest(authorization);
    Verified known = cache.get(key);
    if (known != null && isCurrent(known)) {
      return CompletableFuture.completedFuture(Optional.of(known.principal()));
    }
    if (!waiting.tryAcquire()) {
      return CompletableFuture.failedFuture(
          new RejectedExecutionException(MAX_WAITING + " authentications are waiting"));
    }
    return CompletableFuture.supplyAsync(() -> verifyAndCache(key, authorization), executor)
        .whenComplete((principal, failure) -> waiting.release())
        .thenCompose(principal ->
            principal.isPresent()
                ? CompletableFuture.completedFuture(principal)
                : new CompletableFuture<Optional<KafkaPrincipal>>()
                    .completeOnTimeout(principal, failureDelayMs, TimeUnit.MILLISECONDS));
  }

  @SuppressWarnings("ReferenceEquality") // every change of a credential makes a new image
  private boolean isCurrent(Verified known) {
    return System.currentTimeMillis() < known.untilMs() && known.credentials() == credentials.get();
  }

  private Optional<KafkaPrincipal> verifyAndCache(String key, String authorization) {
    ScramImage before = credentials.get();
    SaslServer server = verify(authorization.strip().split(" +", 2));
    if (server == null) {
      return Optional.empty();
    }
    long untilMs = System.currentTimeMillis() + CACHE_MS;
    String lifetime = SaslInternalConfigs.CREDENTIAL_LIFETIME_MS_SASL_NEGOTIATED_PROPERTY_KEY;
    if (server.getNegotiatedProperty(lifetime) instanceof Long expiresAtMs) {
      untilMs = Math.min(untilMs, expiresAtMs);
    }
    if (cache.size() >= MAX_CACHED) {
      cache.clear();
    }
    var principal = new KafkaPrincipal(KafkaPrincipal.USER_TYPE, server.getAuthorizationID());
    cache.put(key, new Verified(principal, untilMs, before));
    return Optional.of(principal);
  }

  /**
   * Returns the first SASL server that accepts the header's scheme and credentials; null if none
   * does.
   */
  private @Nullable SaslServer verify(String[] header) {
    for (SaslMechanisms listener : listeners) {
      for (String mechanism : listener.enabled()) {
        boolean isBearer = mechanism.equals(OAUTHBEARER);
        if (header.length < 2 || !header[0].equalsIgnoreCase(isBearer ? "Bearer" : "Basic")) {
          continue;
        }
        try {
          SaslServer server = listener.newServer(mechanism);
          if (isBearer) {
            server.evaluateResponse(
                new OAuthBearerClientInitialResponse(header[1], SaslExtensions.empty()).toBytes());
          } else {
            exchangePassword(server, header[1]);
          }
          if (server.isComplete()) {
            return server;
          }
        } catch (SaslException | RuntimeException | StackOverflowError e) {
          // Log only the type, since the message may quote the secret. A long name can overflow the
          // stack, because Kafka's regular expressions recurse on each character.
          LOG.debug("{} rejected an HTTP client with {}", mechanism, e.getClass().getName());
        }
      }
    }
    return null;
  }

  private static void exchangePassword(SaslServer server, String basic) throws SaslException {
    String[] pair = new String(Base64.getDecoder().decode(basic), UTF_8).split(":", 2);
    if (pair.length < 2) {
      return;
    }
    SaslClient client =
        SaslLogins.passwordClient(
            server.getMechanismName(),
            "",
            callbacks -> {
              for (Callback callback : callbacks) {
                if (callback instanceof NameCallback name) {
                  name.setName(pair[0]);
                } else if (callback instanceof PasswordCallback password) {
                  password.setPassword(pair[1].toCharArray());
                }
              }
            });
    byte[] challenge = server.evaluateResponse(client.evaluateChallenge(new byte[0]));
    if (!server.isComplete()) {
      server.evaluateResponse(client.evaluateChallenge(challenge));
    }
  }

  private static String digest(String authorization) {
    try {
      return HexFormat.of()
          .formatHex(MessageDigest.getInstance("SHA-256").digest(authorization.getBytes(UTF_8)));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("Every JVM has SHA-256", e);
    }
  }
}
