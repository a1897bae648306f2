package dev.tidemark.server.call;

import dev.tidemark.config.BrokerConfig;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Callers that connect to other nodes with this node's own credentials. Thread-safe. */
public final class NodeCallers implements AutoCloseable {
  private static final String BROKER_MECHANISM = "sasl.mechanism.inter.broker.protocol";

  private final BrokerConfig config;
  private final Map<String, Caller> byListener = new ConcurrentHashMap<>();

  public NodeCallers(BrokerConfig config) {
    this.config = config;
  }

  /** The caller for the inter-broker listener. */
  public Caller brokers() {
    return brokers(config.cluster().interBrokerListener());
  }

  /** The caller for a listener of brokers. A standalone node may have no inter-broker listener. */
  public Caller brokers(String listener) {
    return of(listener, BROKER_MECHANISM);
  }

  /** The security configs of a Kafka client that connects like {@link #brokers(String)}. */
  public Map<String, String> brokerClientConfigs(String listener) {
    return clientConfigs(listener, BROKER_MECHANISM);
  }

  /** Like {@link #brokers()}, for many requests. Its user closes it. */
  public Caller keepingConnectionsToBrokers() {
    return config.cluster().isStandalone()
        ? Caller.PLAINTEXT // there is no other broker, and perhaps no such listener
        : Caller.keepingConnections(brokerClientConfigs(config.cluster().interBrokerListener()));
  }

  /** The caller for the controller listener. */
  public Caller controllers() {
    return of(config.cluster().controllerListener(), "sasl.mechanism.controller.protocol");
  }

  private Caller of(String listener, String mechanismKey) {
    return byListener.computeIfAbsent(
        listener, name -> Caller.of(clientConfigs(name, mechanismKey)));
  }

  private Map<String, String> clientConfigs(String listener, String mechanismKey) {
    Map<String, String> own = config.security().ofListener(listener);
    Map<String, String> configs = new HashMap<>(own);
    configs.put("security.protocol", config.allListeners().protocolOf(listener));
    String mechanism = own.get(mechanismKey);
    if (mechanism != null) {
      configs.put("sasl.mechanism", mechanism);
      String prefix = mechanism.toLowerCase(Locale.ROOT) + ".";
      own.forEach((key, value) -> {
        if (key.startsWith(prefix)) {
          configs.put(key.substring(prefix.length()), value);
        }
      });
    }
    return configs;
  }

  @Override
  public void close() {
    byListener.values().forEach(Caller::close);
  }
}
