package dev.tidemark.server.tls;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.ListenerAddress;
import dev.tidemark.config.ListenerConfig;
import dev.tidemark.config.ListenerProtocols;
import dev.tidemark.config.SecurityConfigs;
import dev.tidemark.config.SupportedConfigs;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The TLS state of all listeners that a node serves or connects to, reloaded when their files
 * change.
 */
public final class NodeTls {
  private static final Logger LOG = LoggerFactory.getLogger(NodeTls.class);
  private static final String CLIENT_AUTH = "ssl.client.auth";

  private final Map<String, ListenerTls> listeners = new TreeMap<>();
  private final @Nullable ListenerTls http;
  private final long reloadIntervalMs;

  /**
   * Reads and checks the key stores and trust stores. If no listener uses TLS, no TLS classes are
   * loaded.
   *
   * @throws dev.tidemark.config.InvalidConfigException with the cause and the remedy
   */
  public NodeTls(BrokerConfig config) {
    SecurityConfigs security = config.security();
    config
        .allListeners()
        .protocols()
        .forEach((name, protocol) -> {
          if (ListenerProtocols.usesTls(protocol)) {
            Map<String, String> texts = security.ofListener(name);
            // As in Kafka, SASL_SSL requests client certificates only with the
            // listener-prefixed key.
            if (ListenerProtocols.usesSasl(protocol)
                && !security.all().containsKey(SecurityConfigs.prefixOf(name) + CLIENT_AUTH)) {
              texts.remove(CLIENT_AUTH);
            }
            listeners.put(
                name, new ListenerTls(name, host(config, name), texts, use(config, name)));
          }
        });
    String https = SecurityConfigs.HTTP_LISTENER;
    this.http =
        config.usesHttps()
            ? new ListenerTls(
                https, httpHost(config), security.ofListener(https), TlsCredentials.Use.SERVE)
            : null;
    this.reloadIntervalMs = config.get(SupportedConfigs.TIDEMARK_SSL_RELOAD_INTERVAL_MS);
  }

  private static String host(BrokerConfig config, String name) {
    ListenerConfig all = config.allListeners();
    return Stream.concat(all.advertised().stream(), all.advertisedControllers().stream())
        .filter(listener -> listener.name().equals(name))
        .map(ListenerAddress::host)
        .findFirst()
        .orElse("");
  }

  private static String httpHost(BrokerConfig config) {
    return config.advertisedListeners().stream().map(ListenerAddress::host).findFirst().orElse("");
  }

  private static TlsCredentials.Use use(BrokerConfig config, String name) {
    ListenerConfig all = config.allListeners();
    if (name.equals(all.interBrokerName()) && !config.cluster().isStandalone()) {
      return TlsCredentials.Use.INTER_BROKER;
    }
    return Stream.concat(all.clients().stream(), all.controllers().stream())
            .anyMatch(listener -> listener.name().equals(name))
        ? TlsCredentials.Use.SERVE
        : TlsCredentials.Use.CALL;
  }

  /** Null for a listener without TLS. */
  public @Nullable ListenerTls of(String listener) {
    return listeners.get(listener);
  }

  /** Null without https. */
  public @Nullable ListenerTls ofHttp() {
    return http;
  }

  /** Periodically checks for changed files in the background, for as long as the shard runs. */
  public void watch(Shard shard) {
    if ((http != null || !listeners.isEmpty()) && reloadIntervalMs > 0) {
      shard.execute(() -> shard.timers().schedule(reloadIntervalMs, () -> reload(shard)));
    }
  }

  private void reload(Shard shard) {
    shard
        .background()
        .run(
            "reload TLS files",
            () -> {
              all().forEach(ListenerTls::reloadIfChanged);
              return true;
            },
            Reply.whenDone(failure -> {
              if (failure != null) {
                LOG.error("Reloading the key stores and trust stores failed.", failure);
              }
              watch(shard);
            }));
  }

  private Stream<ListenerTls> all() {
    return Stream.concat(listeners.values().stream(), Stream.ofNullable(http));
  }

  /** Ends the handshake threads. */
  public void close() throws InterruptedException {
    for (ListenerTls listener : all().toList()) {
      listener.close();
    }
  }
}
