package dev.tidemark.server.node;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.ListenerAddress;
import dev.tidemark.config.ListenerProtocols;
import dev.tidemark.config.SaslConfigs;
import dev.tidemark.config.SecurityConfigs;
import dev.tidemark.env.Dialer;
import dev.tidemark.env.Shard;
import dev.tidemark.network.SaslListener;
import dev.tidemark.network.SaslMechanisms;
import dev.tidemark.node.Broker;
import dev.tidemark.node.NodeDialers;
import dev.tidemark.protocol.SaslDialer;
import dev.tidemark.protocol.SaslLogin;
import dev.tidemark.server.BackgroundPool;
import dev.tidemark.server.ShardBackground;
import dev.tidemark.server.sasl.HttpAuthenticator;
import dev.tidemark.server.sasl.ListenerMechanisms;
import dev.tidemark.server.sasl.ListenerSaslConfig;
import dev.tidemark.server.sasl.SaslLogins;
import dev.tidemark.shard.ShardPlacement;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.image.ScramImage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the SASL mechanisms of a node's listeners, and the node's own logins. They run on dedicated
 * threads, since log recovery or a hung disk may occupy all other background threads. Without a
 * SASL listener, this class loads no mechanism and starts no thread.
 */
final class NodeSasl {
  private static final Logger LOG = LoggerFactory.getLogger(NodeSasl.class);
  private static final String HTTP = SecurityConfigs.HTTP_LISTENER;

  /**
   * A mechanism that blocks occupies one thread per shard; the remaining threads serve the other
   * mechanisms.
   */
  private static final int THREADS_PER_SHARD = 3;

  private final BrokerConfig brokerConfig;
  private final BackgroundPool pool;
  private final Map<String, ListenerMechanisms> listeners = new LinkedHashMap<>();
  private @Nullable SaslLogin interBroker;
  private @Nullable SaslLogin controller;
  private @Nullable HttpAuthenticator http;
  private volatile @Nullable Broker broker;

  NodeSasl(BrokerConfig brokerConfig, int dataShards) {
    this.pool = new BackgroundPool(THREADS_PER_SHARD * (dataShards + 1));
    this.brokerConfig = brokerConfig;
  }

  /** Validates the configs and logs in; throws InvalidConfigException. */
  void open() {
    List<ListenerAddress> own = new ArrayList<>(brokerConfig.listeners());
    own.addAll(brokerConfig.allListeners().controllers());
    own.stream().map(ListenerAddress::name).filter(this::usesSasl).forEach(this::openListener);
    if (brokerConfig.servesHttp()
        && !listeners.containsKey(HTTP)
        && ListenerSaslConfig.namesMechanisms(HTTP, brokerConfig.security())) {
      openListener(HTTP);
    }
    var cluster = brokerConfig.cluster();
    if (cluster.isStandalone()) {
      return;
    }
    if (usesSasl(cluster.controllerListener())) {
      controller =
          SaslLogins.controller(config(cluster.controllerListener()), cluster.isController());
    }
    if (cluster.isBroker() && usesSasl(cluster.interBrokerListener())) {
      interBroker = SaslLogins.interBroker(config(cluster.interBrokerListener()));
    }
  }

  private boolean usesSasl(String listener) {
    return ListenerProtocols.usesSasl(brokerConfig.allListeners().protocolOf(listener));
  }

  private ListenerSaslConfig config(String listener) {
    return new ListenerSaslConfig(listener, brokerConfig.security());
  }

  private void openListener(String name) {
    listeners.put(name, new ListenerMechanisms(config(name), this::credentials));
  }

  private ScramImage credentials() {
    Broker running = broker;
    return running == null ? ScramImage.EMPTY : running.scramCredentials();
  }

  /** Wraps the dialers with SASL authentication where the target listener requires it. */
  NodeDialers authenticating(NodeDialers plain, List<Shard> data, Shard control) {
    return new NodeDialers(
        IntStream.range(0, data.size())
            .mapToObj(i -> authenticating(plain.brokers().get(i), interBroker, data.get(i)))
            .toList(),
        authenticating(plain.controller(), controller, data.get(0)),
        authenticating(plain.quorum(), controller, control),
        plain.probe());
  }

  Dialer authenticating(Dialer plain, @Nullable SaslLogin login, Shard shard) {
    return login == null
        ? plain
        : new SaslDialer(plain, login, new ShardBackground(shard, pool), shard.clock());
  }

  /**
   * Makes the node authenticate the connections of its SASL listeners. Call before the node starts.
   */
  void protect(Broker node, List<Shard> data, Shard control) {
    broker = node;
    brokerConfig.listeners().forEach(address -> protect(node, address.name(), data));
    brokerConfig
        .allListeners()
        .controllers()
        .forEach(one -> protect(node, one.name(), List.of(control)));
  }

  private void protect(Broker node, String listener, List<Shard> shards) {
    List<SaslListener> byShard = listenersFor(listener, shards);
    if (!byShard.isEmpty()) {
      node.requireSasl(listener, byShard);
    }
  }

  /** One for each shard; none if the listener does not use SASL. */
  List<SaslListener> listenersFor(String listener, List<Shard> shards) {
    ListenerMechanisms mechanisms = listeners.get(listener);
    if (mechanisms == null || !usesSasl(listener)) {
      return List.of();
    }
    SaslListener.Limits limits =
        new SaslListener.Limits(
            config(listener).maxFrameBytes(),
            brokerConfig.get(SaslConfigs.HANDSHAKE_TIMEOUT_MS),
            Math.max(
                1,
                brokerConfig.get(SaslConfigs.MAX_PENDING_CONNECTIONS)
                    / new ShardPlacement(shards.size()).countWithConnections()),
            brokerConfig.get(SaslConfigs.FAILURE_DELAY_MS));
    return shards.stream()
        .map(shard -> new SaslListener(mechanisms, limits, new ShardBackground(shard, pool)))
        .toList();
  }

  /** Returns the authenticator for HTTP requests. Call after {@link #open}. */
  HttpAuthenticator http() {
    if (http == null) {
      http =
          new HttpAuthenticator(
              httpMechanisms(),
              this::credentials,
              task -> pool.submit(HTTP, task),
              brokerConfig.get(SaslConfigs.FAILURE_DELAY_MS));
    }
    return http;
  }

  /**
   * Returns the mechanisms for HTTP: the HTTP listener's own if it has any, otherwise those of the
   * client listeners. The mechanisms of a listener between nodes are used only as a last resort.
   */
  private List<SaslMechanisms> httpMechanisms() {
    Map<String, SaslMechanisms> chosen = new LinkedHashMap<>(listeners);
    if (chosen.containsKey(HTTP)) {
      return List.of(chosen.get(HTTP));
    }
    if (brokerConfig.cluster().isBroker()) {
      brokerConfig.allListeners().controllers().forEach(one -> chosen.remove(one.name()));
    }
    String interBrokerListener = brokerConfig.cluster().interBrokerListener();
    if (chosen.size() > 1
        && chosen.remove(interBrokerListener) != null
        && brokerConfig.servesHttp()) {
      LOG.info(
          "HTTP accepts the users of {}, not those of the inter-broker listener {}. To change that, set listener.name.http.sasl.enabled.mechanisms.",
          chosen.keySet(),
          interBrokerListener);
    }
    return List.copyOf(chosen.values());
  }

  void close() throws InterruptedException {
    pool.crash(); // drop the queued SASL steps, since no client waits for them any more
    pool.stop();
    listeners.values().forEach(ListenerMechanisms::close);
    listeners.clear();
    if (interBroker != null) {
      interBroker.close();
      interBroker = null;
    }
    if (controller != null) {
      controller.close();
      controller = null;
    }
  }
}
