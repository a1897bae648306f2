package dev.tidemark.server;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.HostPort;
import dev.tidemark.config.ListenerAddress;
import dev.tidemark.config.ListenerConfig;
import dev.tidemark.config.ListenerProtocols;
import dev.tidemark.config.StaticVoters;
import dev.tidemark.config.SupportedConfigs;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides where each of a node's listeners is bound, and under which address it is advertised.
 *
 * <p>A listener on all addresses that advertises no host takes this machine's name, as in Kafka.
 * That is a guess, and a container has another name each time it is created. A broker registers its
 * addresses anew at each start, but elections need the controller's before that. So the controller
 * listener prefers any name that the user has given this node.
 */
public final class NodeAddresses {
  private static final Logger LOG = LoggerFactory.getLogger(NodeAddresses.class);
  private static final String HOST_NAME = "this machine's name";

  private final BrokerConfig config;
  private final HostLookup hosts;
  private final Map<String, Advertised> byListener = new LinkedHashMap<>();

  /** {@code source} says where the host comes from. */
  private record Advertised(ListenerAddress address, String source) {}

  /** May wait for DNS, but only if a listener advertises no host. */
  public NodeAddresses(BrokerConfig config) {
    this(config, HostLookup.SYSTEM);
  }

  NodeAddresses(BrokerConfig config, HostLookup hosts) {
    this.config = config;
    this.hosts = hosts;
    ListenerConfig all = config.allListeners();
    Stream.concat(all.advertised().stream(), all.advertisedControllers().stream())
        .forEach(configured -> byListener.put(configured.name(), decide(configured)));
  }

  private Advertised decide(ListenerAddress configured) {
    if (!configured.host().isEmpty()) {
      return new Advertised(configured, "configured");
    }
    Optional<Advertised> named =
        configured.name().equals(config.cluster().controllerListener())
            ? asVoter(configured).or(() -> asPeer(configured)).or(() -> asBroker(configured))
            : Optional.empty();
    return named.orElseGet(() -> new Advertised(configured.withHost(hosts.ownName()), HOST_NAME));
  }

  /** The entry with this node's id. It need not be a local address: a port may be forwarded. */
  private Optional<Advertised> asVoter(ListenerAddress configured) {
    Map<Integer, HostPort> voters =
        StaticVoters.parse(config.get(SupportedConfigs.CONTROLLER_QUORUM_VOTERS));
    int port = configured.port();
    boolean keepsPort = port == 0 || port != config.allListeners().controllers().get(0).port();
    return Optional.ofNullable(voters.get(config.nodeId()))
        .filter(own -> isMeantForPeers(own.host(), voters.values()))
        .map(own ->
            new Advertised(
                configured.withHost(own.host()).withPort(keepsPort ? port : own.port()),
                "from " + SupportedConfigs.CONTROLLER_QUORUM_VOTERS.name()));
  }

  /**
   * The only host in a list without ids that is this machine, and has one of this node's ports. A
   * list of one is often a name for all nodes, such as a service, which may resolve to any of them.
   */
  private Optional<Advertised> asPeer(ListenerAddress configured) {
    for (var key :
        List.of(
            SupportedConfigs.TIDEMARK_FORM,
            SupportedConfigs.CONTROLLER_QUORUM_BOOTSTRAP_SERVERS,
            SupportedConfigs.TIDEMARK_JOIN)) {
      List<HostPort> listed = config.get(key).stream().map(HostPort::parse).toList();
      List<String> own =
          listed.stream()
              .filter(one -> listeners().anyMatch(listener -> listener.port() == one.port()))
              .map(HostPort::host)
              .distinct()
              .filter(host -> isMeantForPeers(host, listed) && hosts.isThisMachine(host))
              .toList();
      if (own.size() == 1 && listed.size() > 1) {
        return Optional.of(new Advertised(configured.withHost(own.get(0)), "from " + key.name()));
      }
    }
    return Optional.empty();
  }

  /** Not with TLS, since the controller listener's certificate may lack that name. */
  private Optional<Advertised> asBroker(ListenerAddress configured) {
    String name = config.cluster().interBrokerListener();
    return config.advertisedListeners().stream()
        .filter(one -> one.name().equals(name))
        .map(ListenerAddress::host)
        .filter(host -> !ListenerProtocols.usesTls(configured.securityProtocol()))
        .filter(host -> isMeantForPeers(host, List.of()) && hosts.isThisMachine(host))
        .findFirst()
        .map(host -> new Advertised(configured.withHost(host), "from the listener " + name));
  }

  /**
   * Configs often list the node itself as localhost or 0.0.0.0. Localhost can serve its peers only
   * if they are listed there too.
   */
  private static boolean isMeantForPeers(String host, Collection<HostPort> list) {
    return !host.isEmpty()
        && !ListenerAddress.isAnyAddress(host)
        && (!saysLoopback(host)
            || (list.size() > 1 && list.stream().allMatch(one -> saysLoopback(one.host()))));
  }

  private static boolean saysLoopback(String host) {
    return host.matches("(?i)(.*[.-])?localhost(\\..*)?|127(\\.\\d+){3}|[0:]*:0*1");
  }

  private Stream<ListenerAddress> listeners() {
    return Stream.concat(config.listeners().stream(), config.allListeners().controllers().stream());
  }

  private Advertised of(String listener) {
    return Optional.ofNullable(byListener.get(listener)).orElseThrow();
  }

  /** The advertised address of one of this node's listeners; port 0 stands for the bound port. */
  public ListenerAddress advertised(String listener) {
    return of(listener).address();
  }

  /** The advertised address of the first controller listener; empty without one. */
  public Optional<ListenerAddress> controller() {
    return config.allListeners().controllers().stream()
        .findFirst()
        .map(listener -> advertised(listener.name()));
  }

  /** Where to bind a listener. Warns if that opens it to everyone. */
  public static InetSocketAddress toBind(ListenerAddress listener) {
    InetSocketAddress where =
        listener.host().isEmpty()
            ? new InetSocketAddress(listener.port())
            : new InetSocketAddress(listener.host(), listener.port());
    InetAddress ip = where.getAddress();
    if (ip != null && !ip.isLoopbackAddress() && listener.securityProtocol().equals("PLAINTEXT")) {
      LOG.warn(
          "Listener {} is reachable from other machines without encryption or authentication; bind it to 127.0.0.1, or secure it as docs/secure/tls.md describes.",
          listener);
    }
    return where;
  }

  /** Logs both addresses of a listener, and returns the advertised one with its final port. */
  public ListenerAddress onBound(ListenerAddress listener, InetSocketAddress bound) {
    Advertised decided = of(listener.name());
    ListenerAddress address =
        decided.address().port() == 0
            ? decided.address().withPort(bound.getPort())
            : decided.address();
    InetAddress ip = bound.getAddress();
    LOG.info(
        "Listener {} is bound to port {} of {}, and advertised as {} ({}).",
        listener.name(),
        bound.getPort(),
        ip.isAnyLocalAddress() ? "all addresses" : ip.getHostAddress(),
        address.hostAndPort(),
        decided.source());
    return address;
  }

  /** Logs the {@link #warnings}. */
  public void warn() {
    warnings().forEach(LOG::warn);
  }

  /** The reasons why other machines may fail to reach this node, now or later. */
  List<String> warnings() {
    List<String> warnings = new ArrayList<>();
    listeners()
        .filter(this::isLoopbackByAccident)
        .findFirst()
        .ifPresent(listener -> warnings.add(loopbackWarning(listener.host())));
    controller()
        .filter(own -> of(own.name()).source().equals(HOST_NAME) && config.cluster().listsPeers())
        .ifPresent(own ->
            warnings.add(
                "No config names this node, so the controllers will know it by this machine's name, %s. If that can change, as in a container, add %s to advertised.listeners, with a HOST that stays."
                    .formatted(own.host(), own.withHost("HOST"))));
    return warnings;
  }

  private boolean isLoopbackByAccident(ListenerAddress listener) {
    return isMeantForPeers(listener.host(), List.of())
        && hosts.resolve(listener.host()).filter(InetAddress::isLoopbackAddress).isPresent();
  }

  /** The node does not widen the binding itself, since that could expose an unsecured port. */
  private String loopbackWarning(String host) {
    return "%s resolves to the loopback address %s on this machine, so no other machine can connect to this node. To listen on all addresses, set listeners=%s and advertised.listeners=%s"
        .formatted(
            host,
            hosts.resolve(host).map(InetAddress::getHostAddress).orElse(""),
            list(listener -> isLoopbackByAccident(listener) ? listener.withHost("") : listener),
            list(listener -> advertised(listener.name())));
  }

  private String list(Function<ListenerAddress, ListenerAddress> change) {
    return listeners().map(change).map(ListenerAddress::toString).collect(Collectors.joining(","));
  }
}
