package dev.tidemark.quorum;

import java.util.List;
import java.util.stream.Stream;

/**
 * Where a node's configs say that the controllers are, as opposed to where its metadata log does.
 *
 * @param addresses addresses of controller listeners
 * @param hosts nodes that may be listed with the port of another listener
 */
public record ListedControllers(List<QuorumAddress> addresses, List<String> hosts) {
  /** The addresses at which a controller with this port may be. */
  List<QuorumAddress> candidates(int port) {
    return Stream.concat(
            addresses.stream(), hosts.stream().map(host -> new QuorumAddress(host, port)))
        .distinct()
        .toList();
  }
}
