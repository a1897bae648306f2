package dev.tidemark.server.join;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.config.ListenerAddress;
import dev.tidemark.quorum.QuorumAddress;
import dev.tidemark.server.NodeAddresses;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** This node's advertised addresses, and what its ports suggest about those of its peers. */
record OwnAddresses(BrokerConfig config, NodeAddresses addresses) {
  OwnAddresses(BrokerConfig config) {
    this(config, new NodeAddresses(config));
  }

  @Nullable QuorumAddress controller() {
    return addresses.controller().map(OwnAddresses::of).orElse(null);
  }

  @Nullable QuorumAddress broker() {
    return config.advertisedListeners().stream()
        .filter(listener -> listener.name().equals(config.cluster().interBrokerListener()))
        .findFirst()
        .map(listener -> of(addresses.advertised(listener.name())))
        .orElse(null);
  }

  /** Whether this node advertises the address, on its controller listener or a client listener. */
  boolean contains(QuorumAddress address) {
    return address.equals(controller())
        || config.listeners().stream()
            .map(listener -> addresses.advertised(listener.name()))
            .anyMatch(own -> own.host().equals(address.host()) && own.port() == address.port());
  }

  private static QuorumAddress of(ListenerAddress advertised) {
    if (advertised.port() == 0) {
      throw new InvalidConfigException(
          "The cluster recognizes a node by its address, so give %s a fixed port."
              .formatted(advertised));
    }
    return new QuorumAddress(advertised.host(), advertised.port());
  }

  /**
   * The founders' controller addresses. Client ports are closed until the cluster exists, so a list
   * of those is translated, assuming that the ports are as far apart on each node as on this one.
   */
  List<QuorumAddress> founders() {
    List<QuorumAddress> listed = config.cluster().join().founders();
    QuorumAddress own = controller();
    if (own == null || listed.stream().anyMatch(address -> address.port() == own.port())) {
      return listed;
    }
    int shift =
        listed.stream()
            .filter(this::hasClientPort)
            .findFirst()
            .map(address -> own.port() - address.port())
            .orElse(0);
    return listed.stream()
        .map(address -> new QuorumAddress(address.host(), address.port() + shift))
        .toList();
  }

  /** The controller address that goes with a client address, if the peer has this node's ports. */
  Optional<QuorumAddress> controllerBeside(QuorumAddress peer) {
    return Optional.ofNullable(controller())
        .filter(own -> hasClientPort(peer))
        .map(own -> new QuorumAddress(peer.host(), own.port()));
  }

  private boolean hasClientPort(QuorumAddress address) {
    return config.advertisedListeners().stream()
        .anyMatch(listener -> listener.port() == address.port());
  }
}
