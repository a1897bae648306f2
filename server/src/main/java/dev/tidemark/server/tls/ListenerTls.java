package dev.tidemark.server.tls;

import static java.util.Objects.requireNonNull;

import dev.tidemark.config.InvalidConfigException;
import io.netty.channel.Channel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.internals.BrokerSecurityConfigs;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * TLS for one listener. It covers the connections that the listener accepts, and this node's
 * connections to the same listener on other nodes. Each listener has its own handshake thread, so
 * that a flood of handshakes delays neither established connections nor other listeners.
 */
public final class ListenerTls {
  private static final Logger LOG = LoggerFactory.getLogger(ListenerTls.class);

  public static final long HANDSHAKE_TIMEOUT_MS = 10_000;

  /**
   * Above this many handshakes the oldest is closed, so that silent peers cannot lock others out.
   */
  static final int MAX_HANDSHAKES = 512;

  private static final int THREAD_IDLE_SECONDS = 10;

  private final String name;
  private final TlsCredentials.Use use;
  private final EngineChoice choice;
  private final String host;
  private final Map<String, String> texts;
  private final SslPrincipalMapper principals;
  private final ThreadPoolExecutor executor;
  private final Map<Channel, TlsHandshake> handshakes =
      Collections.synchronizedMap(new LinkedHashMap<>()); // oldest first
  private volatile TlsCredentials credentials;
  private List<Object> fileVersions;

  /**
   * Throws {@link InvalidConfigException}.
   *
   * @param host the listener's advertised host, or empty
   */
  ListenerTls(String name, String host, Map<String, String> texts, TlsCredentials.Use use) {
    this(name, host, texts, use, EngineChoice.ofProcess());
  }

  ListenerTls(
      String name,
      String host,
      Map<String, String> texts,
      TlsCredentials.Use use,
      EngineChoice choice) {
    this.choice = choice;
    this.name = name;
    this.host = host;
    this.texts = texts;
    this.use = use;
    Map<String, Object> configs;
    try {
      configs = TlsCredentials.parse(texts);
      this.principals =
          SslPrincipalMapper.fromRules(
              (String) configs.get(BrokerSecurityConfigs.SSL_PRINCIPAL_MAPPING_RULES_CONFIG));
    } catch (ConfigException e) {
      throw new InvalidConfigException("Listener " + name + ": " + e.getMessage());
    } catch (IllegalArgumentException e) {
      throw new InvalidConfigException(
          "Invalid ssl.principal.mapping.rules for listener %s: %s. Write RULE:pattern/replacement/ or DEFAULT, separated by commas."
              .formatted(name, TlsErrors.rootMessage(e)));
    }
    this.fileVersions = TlsCredentials.fileVersions(configs);
    this.credentials = new TlsCredentials(name, configs, use, choice);
    this.executor =
        new ThreadPoolExecutor(
            1,
            1,
            THREAD_IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            new DefaultThreadFactory("tls-" + name, true),
            new ThreadPoolExecutor.DiscardPolicy());
    executor.allowCoreThreadTimeOut(true);
    logCertificate("uses");
    Object clientAuth = configs.get(BrokerSecurityConfigs.SSL_CLIENT_AUTH_CONFIG);
    if (!"none".equalsIgnoreCase(String.valueOf(clientAuth)) && !credentials.hasTrustStore()) {
      LOG.warn(
          "Listener {} accepts client certificates from every CA that the JVM trusts. Set ssl.truststore.location.",
          name);
    }
  }

  /** TLS for connections to another cluster. Throws {@link InvalidConfigException}. */
  public static ListenerTls ofClient(String name, Map<String, String> configs) {
    EngineChoice choice = EngineChoice.ofProcess();
    return new ListenerTls(
        name,
        "",
        configs,
        TlsCredentials.Use.CALL,
        choice == EngineChoice.AUTO ? EngineChoice.JDK : choice);
  }

  /**
   * Secures a channel that this listener accepted.
   *
   * @param onSecured receives the mapped name in the client's certificate, before any input is
   *     passed on
   * @param onFailure receives the reason if TLS fails; the channel is then closed
   */
  public void accept(
      Channel channel, Consumer<Optional<String>> onSecured, Consumer<String> onFailure) {
    evictIfFull();
    TlsHandshake handshake =
        new TlsHandshake(
            channel, executor, session -> onAccepted(channel, session, onSecured), onFailure);
    handshakes.put(channel, handshake);
    var _ = channel.closeFuture().addListener(closed -> handshakes.remove(channel));
    handshake.accept(
        first -> credentials.engines().accepting(channel.alloc(), first), HANDSHAKE_TIMEOUT_MS);
  }

  private void evictIfFull() {
    synchronized (handshakes) {
      if (handshakes.size() >= MAX_HANDSHAKES) {
        Channel oldest = handshakes.keySet().iterator().next();
        TlsHandshake evicted = requireNonNull(handshakes.remove(oldest));
        Runnable fail = () -> evicted.fail(MAX_HANDSHAKES + " newer handshakes are waiting.");
        if (oldest.eventLoop().inEventLoop()) {
          fail.run();
        } else {
          oldest.eventLoop().execute(fail);
        }
      }
    }
  }

  private void onAccepted(Channel channel, SSLSession session, Consumer<Optional<String>> next) {
    TlsHandshake handshake = handshakes.remove(channel);
    if (handshake == null) {
      return; // closed meanwhile
    }
    Optional<String> principal;
    try {
      principal = Optional.of(principals.getName(session.getPeerPrincipal().getName()));
    } catch (SSLPeerUnverifiedException e) {
      principal = Optional.empty(); // the engine has enforced ssl.client.auth
    } catch (IOException e) {
      handshake.fail(
          TlsErrors.rootMessage(e) + ". Add a rule or DEFAULT to ssl.principal.mapping.rules.");
      return;
    }
    next.accept(principal);
  }

  /**
   * Secures a connected channel to this listener of another node, on any event loop.
   *
   * @param host the name that the peer's certificate must have
   */
  public void connect(
      Channel channel,
      String host,
      int port,
      long timeoutMs,
      Runnable onSecured,
      Consumer<String> onFailure) {
    ListenerEngines engines = credentials.engines();
    SSLEngine engine = engines.connecting(channel.alloc(), host, port);
    new TlsHandshake(
            channel,
            executor,
            session -> onSecured.run(),
            reason -> {
              engines.onConnectFailed(engine, host, port, reason);
              onFailure.accept(reason);
            })
        .connect(engine, timeoutMs);
  }

  /** Rereads the files and config providers; blocks. Changes apply to new connections. */
  public synchronized void reloadIfChanged() {
    Map<String, Object> configs;
    try {
      configs = TlsCredentials.parse(texts);
    } catch (InvalidConfigException e) { // a provider cannot resolve its value
      if (isNew(List.of(String.valueOf(e.getMessage())))) {
        logRejected(e.getMessage());
      }
      return;
    }
    if (!isNew(TlsCredentials.fileVersions(configs))) {
      return;
    }
    try {
      TlsCredentials loaded = new TlsCredentials(name, configs, use, choice);
      String reason = Renewal.rejectionReason(credentials, loaded, configs, host);
      if (reason == null) {
        credentials = loaded;
        logCertificate("reloaded its key store and trust store, and uses");
      } else {
        logRejected("Cannot renew TLS on listener " + name + ": " + reason + ".");
      }
    } catch (InvalidConfigException e) {
      logRejected(e.getMessage());
    }
  }

  private boolean isNew(List<Object> versions) {
    boolean changed = !versions.equals(fileVersions);
    fileVersions = versions;
    return changed;
  }

  private static void logRejected(@Nullable String reason) {
    LOG.error("{} The previous key store and trust store stay in use.", reason);
  }

  private void logCertificate(String verb) {
    LOG.info(
        "Listener {} {} {}. It encrypts with {}.",
        name,
        verb,
        credentials.certificate().map(ListenerTls::describe).orElse("no certificate"),
        credentials.engines().description());
  }

  private static String describe(X509Certificate certificate) {
    return "the certificate %s, valid until %s"
        .formatted(TlsCredentials.subject(certificate), TlsCredentials.expiry(certificate));
  }

  void close() throws InterruptedException {
    executor.shutdownNow();
    boolean _ = executor.awaitTermination(THREAD_IDLE_SECONDS, TimeUnit.SECONDS);
  }
}
