package dev.tidemark.server.node;

import static java.util.Objects.requireNonNull;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.ListenerAddress;
import dev.tidemark.config.SupportedConfigs;
import dev.tidemark.controller.broker.BrokerIncarnation;
import dev.tidemark.env.Connection;
import dev.tidemark.env.ConnectionBounds;
import dev.tidemark.node.Broker;
import dev.tidemark.node.NodeDialers;
import dev.tidemark.server.Embedding;
import dev.tidemark.server.NodeAddresses;
import dev.tidemark.server.SystemClock;
import dev.tidemark.server.net.ConnectionAdmission;
import dev.tidemark.server.net.ConnectionRate;
import dev.tidemark.server.net.DirectMemory;
import dev.tidemark.server.net.ListenerLimit;
import dev.tidemark.server.net.NettyDialer;
import dev.tidemark.server.net.NettyListener;
import dev.tidemark.server.net.NettyListener.OnShard;
import dev.tidemark.server.net.NettyShard;
import dev.tidemark.server.net.NetworkConfig;
import dev.tidemark.server.net.ShardNetwork;
import dev.tidemark.server.net.UnreachablePeers;
import dev.tidemark.server.tls.ListenerTls;
import dev.tidemark.server.tls.NodeTls;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's sockets: client listeners on the data shards, controller listeners on the control shard,
 * and outbound connections from both.
 */
final class NodeNetwork {
  private static final Logger LOG = LoggerFactory.getLogger(NodeNetwork.class);

  private final BrokerConfig config;
  private final List<NettyShard> data;
  private final NettyShard control;
  private final NodeTls tls;
  private final Embedding embedding;
  private final NetworkConfig limits;
  private final NodeAddresses own;
  private final Map<String, ListenerAddress> advertised = new HashMap<>();
  private final UnreachablePeers unreachable = new UnreachablePeers(SystemClock.INSTANCE);
  private final List<ShardNetwork> clients;
  private final List<ShardNetwork> others = new ArrayList<>();
  private final List<NettyDialer> dialers = new ArrayList<>();
  private final List<NettyListener> listeners = new ArrayList<>();
  private final List<NettyListener> controllerListeners = new ArrayList<>();
  private final List<InetSocketAddress> addresses = new ArrayList<>();
  private final List<InetSocketAddress> controllerAddresses = new ArrayList<>();

  NodeNetwork(
      BrokerConfig config,
      List<NettyShard> data,
      NettyShard control,
      NodeTls tls,
      Embedding embedding) {
    this.tls = tls;
    this.embedding = embedding;
    this.config = config;
    this.data = data;
    this.control = control;
    this.limits = NetworkConfig.of(config);
    this.own = new NodeAddresses(config);
    own.warn();
    this.clients = ShardNetwork.forListeners(data, limits);
    bounds().maxConnectionCreationRate(config.get(SupportedConfigs.MAX_CONNECTION_CREATION_RATE));
    DirectMemory.ofProcess().warnings(config).forEach(LOG::warn);
  }

  ConnectionBounds bounds() {
    return clients.get(0).connections();
  }

  /** Appends the unreachable peers, if any, to the reason why the node is not serving. */
  String explain(String reason) {
    return unreachable.explain(reason);
  }

  /** Appends the unreachable peers, if any, to a startup failure. */
  IOException explain(IOException failure) {
    String reason = String.valueOf(failure.getMessage());
    String explained = explain(reason);
    return explained.equals(reason) ? failure : new IOException(explained, failure);
  }

  /**
   * Creates the dialers for connections to other nodes. A standalone node makes no such
   * connections.
   */
  NodeDialers dialers() {
    if (config.cluster().isStandalone()) {
      return NodeDialers.none(List.copyOf(data), control);
    }
    List<NettyDialer> ofData = dialers(data);
    NettyDialer ofControl = dialers(List.of(control)).get(0);
    ListenerTls toBrokers = tls.of(config.cluster().interBrokerListener());
    ListenerTls toControllers = tls.of(config.cluster().controllerListener());
    return new NodeDialers(
        IntStream.range(0, data.size())
            .mapToObj(i -> embedding.wrapDialer(data.get(i), ofData.get(i).with(toBrokers)))
            .toList(),
        embedding.wrapDialer(data.get(0), ofData.get(0).with(toControllers)),
        embedding.wrapDialer(control, ofControl.with(toControllers)),
        embedding.wrapDialer(control, ofControl));
  }

  /**
   * Creates one dialer per shard. Dialers do not use the memory for client requests, because those
   * requests may be waiting for the dialers' responses.
   */
  private List<NettyDialer> dialers(List<NettyShard> shards) {
    List<NettyDialer> created =
        networks(shards, limits.forResponses()).stream()
            .map(network -> new NettyDialer(network, unreachable, NettyDialer.JVM_RESOLVER))
            .toList();
    dialers.addAll(created);
    return created;
  }

  /**
   * One dialer per data shard for the sources of links, whose failures say nothing of this cluster.
   */
  List<NettyDialer> linkDialers() {
    List<NettyDialer> created =
        networks(data, limits.forResponses()).stream().map(NettyDialer::new).toList();
    dialers.addAll(created);
    return created;
  }

  private List<ShardNetwork> networks(List<NettyShard> shards, NetworkConfig networkLimits) {
    List<ShardNetwork> networks = ShardNetwork.across(shards, networkLimits);
    others.addAll(networks);
    return networks;
  }

  /** Binds the ports. Connections wait in the backlog until the listener accepts them. */
  void bind(Broker broker) throws IOException, InterruptedException {
    List<Connection.Acceptor> acceptors =
        IntStream.range(0, data.size())
            .mapToObj(i -> embedding.wrapAcceptor(data.get(i), broker.acceptor(i)))
            .toList();
    for (ListenerAddress address : config.listeners()) {
      bind(address, onDataShards(address, acceptors), listeners, addresses);
    }
    List<ListenerAddress> controllers = config.allListeners().controllers();
    ShardNetwork network =
        (controllers.isEmpty() ? clients : networks(List.of(control), limits)).get(0);
    for (ListenerAddress address : controllers) {
      ShardNetwork nodes = networks(List.of(control), limits.forNodeRequests()).get(0);
      // Otherwise followers would learn of a commit only after this node has applied the batch and
      // decided the next one.
      nodes.sendImmediately();
      OnShard onControl =
          new OnShard(
              new ConnectionAdmission(
                  network, nodes, false, ListenerLimit.of(config, address.name())),
              broker.controllerAcceptor());
      bind(address, List.of(onControl), controllerListeners, controllerAddresses);
    }
    broker.whenControllerServes(() -> controllerListeners.forEach(NettyListener::accept));
  }

  private List<OnShard> onDataShards(ListenerAddress address, List<Connection.Acceptor> acceptors) {
    boolean hasNodes = hasNodes(address);
    List<ShardNetwork> nodes =
        hasNodes ? ShardNetwork.forListeners(data, limits.forNodeRequests()) : List.of();
    others.addAll(nodes);
    boolean exempt = isExempt(address);
    ListenerLimit listenerLimit = ListenerLimit.of(config, address.name());
    return IntStream.range(0, data.size())
        .mapToObj(i ->
            new OnShard(
                new ConnectionAdmission(
                    clients.get(i), hasNodes ? nodes.get(i) : null, exempt, listenerLimit),
                acceptors.get(i)))
        .toList();
  }

  private boolean hasNodes(ListenerAddress address) {
    return address.name().equals(config.cluster().interBrokerListener())
        && !config.cluster().isStandalone();
  }

  /**
   * Whether this is a dedicated inter-broker listener. It is exempt from the node's connection
   * limits, so that clients on other listeners cannot block replication (KIP-402).
   */
  private boolean isExempt(ListenerAddress address) {
    return hasNodes(address) && config.listeners().size() > 1;
  }

  private void bind(
      ListenerAddress address,
      List<OnShard> parts,
      List<NettyListener> to,
      List<InetSocketAddress> bound)
      throws IOException, InterruptedException {
    NettyListener listener =
        new NettyListener(
            parts, address.name(), address.securityProtocol(), tls.of(address.name()));
    listener.limitTo(
        new ConnectionRate(
            config
                .security()
                .limitOf(address.name(), SupportedConfigs.MAX_CONNECTION_CREATION_RATE)));
    if (config.listeners().contains(address) && !isExempt(address)) {
      listener.limitTo(clients.get(0).connections().rate());
    }
    to.add(listener);
    InetSocketAddress socket = listener.bind(NodeAddresses.toBind(address));
    bound.add(socket);
    advertised.put(address.name(), own.onBound(address, socket));
  }

  /** Starts accepting client connections. */
  void acceptClients(int shards) {
    listeners.forEach(listener -> listener.accept(shards));
  }

  /** The networks for clients, one per data shard. */
  List<ShardNetwork> clientNetworks() {
    return clients;
  }

  /** The listeners for clients. */
  List<NettyListener> listeners() {
    return listeners;
  }

  /** The advertised client listeners, with port 0 replaced by the bound port. */
  List<BrokerIncarnation.Listener> advertised() {
    return endpoints(config.listeners());
  }

  /** The advertised controller listeners, with port 0 replaced by the bound port. */
  List<BrokerIncarnation.Listener> advertisedControllers() {
    return endpoints(config.allListeners().controllers());
  }

  private List<BrokerIncarnation.Listener> endpoints(List<ListenerAddress> bound) {
    return bound.stream()
        .map(listener -> requireNonNull(advertised.get(listener.name())))
        .map(at ->
            new BrokerIncarnation.Listener(
                at.name(),
                at.host(),
                at.port(),
                SecurityProtocol.forName(at.securityProtocol()).id))
        .toList();
  }

  /** Lists the listeners' addresses, for log messages. */
  String description() {
    List<String> where = new ArrayList<>();
    describe(where, config.listeners(), addresses);
    describe(where, config.allListeners().controllers(), controllerAddresses);
    return String.join(", ", where);
  }

  private static void describe(
      List<String> where, List<ListenerAddress> listeners, List<InetSocketAddress> bound) {
    for (int i = 0; i < bound.size(); i++) {
      ListenerAddress address = listeners.get(i);
      where.add(address.name() + "://" + address.host() + ":" + bound.get(i).getPort());
    }
  }

  /** The port of the first listener. */
  int port() {
    return (addresses.isEmpty() ? controllerAddresses : addresses).get(0).getPort();
  }

  /** Closes the client listeners and their connections. */
  void closeClients() throws InterruptedException {
    close(listeners.iterator());
  }

  /** Closes all listeners, even if closing one fails. */
  private static void close(Iterator<NettyListener> rest) throws InterruptedException {
    if (rest.hasNext()) {
      try {
        rest.next().close();
      } finally {
        close(rest);
      }
    }
  }

  /** Closes the controller listeners and outbound connections, after the broker has stopped. */
  void close() throws InterruptedException {
    try {
      close(controllerListeners.iterator());
    } finally {
      dialers.forEach(NettyDialer::close);
      others.forEach(ShardNetwork::close);
      clients.forEach(ShardNetwork::close);
    }
  }
}
