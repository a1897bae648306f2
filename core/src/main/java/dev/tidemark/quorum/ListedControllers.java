package dev.tidemark.quorum;

import java.util.List;
import java.util.stream.Stream;

/**
 * Where a node's configs say that the controllers are, as opposed to where its metadata log does.
 *
 * @param addresses the bootstrap servers
 * @param hosts the nodes of the other lists, which may have the port of another listener
 */
public record ListedControllers(List<QuorumAddress> addresses, List<String> hosts) {
  /** The bootstrap servers decide, since the other lists often stay from the first start. */
  boolean contains(QuorumAddress address) {
    return addresses.isEmpty() ? hosts.contains(address.host()) : addresses.contains(address);
  }

  /** The addresses at which a controller with this port may be. */
  List<QuorumAddress> candidates(int port) {
    return Stream.concat(
            addresses.stream(), hosts.stream().map(host -> new QuorumAddress(host, port)))
        .distinct()
        .toList();
  }
}
