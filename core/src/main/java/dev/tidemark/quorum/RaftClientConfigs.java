package dev.tidemark.quorum;

import static java.util.Objects.requireNonNull;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.raft.Endpoints;
import org.apache.kafka.raft.QuorumConfig;
import org.jspecify.annotations.Nullable;

/** Converts a quorum node's config to the arguments of Kafka's Raft client. */
final class RaftClientConfigs {
  /** A placeholder for a single voter: the client requires a bootstrap server. */
  private static final InetSocketAddress PLACEHOLDER =
      InetSocketAddress.createUnresolved("localhost", 1);

  /** Raft's request timeout cannot change, so {@link RaftChannel} times requests out instead. */
  static final int NO_REQUEST_TIMEOUT_MS = Integer.MAX_VALUE - 1;

  private RaftClientConfigs() {}

  static QuorumConfig config(QuorumTimeouts timeouts) {
    Map<String, Object> values = new TreeMap<>();
    values.put(QuorumConfig.QUORUM_ELECTION_TIMEOUT_MS_CONFIG, timeouts.electionTimeoutMs());
    values.put(QuorumConfig.QUORUM_ELECTION_BACKOFF_MAX_MS_CONFIG, timeouts.electionBackoffMaxMs());
    values.put(QuorumConfig.QUORUM_FETCH_TIMEOUT_MS_CONFIG, timeouts.fetchTimeoutMs());
    values.put(QuorumConfig.QUORUM_REQUEST_TIMEOUT_MS_CONFIG, NO_REQUEST_TIMEOUT_MS);
    values.put(QuorumConfig.QUORUM_RETRY_BACKOFF_MS_CONFIG, timeouts.retryBackoffMs());
    values.put(QuorumConfig.QUORUM_LINGER_MS_CONFIG, 0);
    return new QuorumConfig(new AbstractConfig(QuorumConfig.CONFIG_DEF, values, false));
  }

  /** The bootstrap servers, without this node. */
  static List<InetSocketAddress> bootstrapServers(QuorumNodeConfig config) {
    List<InetSocketAddress> servers = new ArrayList<>();
    for (QuorumAddress server : config.bootstrapServers()) {
      if (!server.equals(config.address())) {
        servers.add(server.unresolved());
      }
    }
    return servers.isEmpty() ? List.of(PLACEHOLDER) : servers;
  }

  static Endpoints listeners(QuorumNodeConfig config) {
    QuorumAddress address = config.address();
    if (address == null) {
      return Endpoints.empty();
    }
    Map<ListenerName, InetSocketAddress> all = new LinkedHashMap<>();
    all.put(ListenerName.normalised(config.listenerName()), address.unresolved());
    config
        .otherListeners()
        .forEach((name, other) -> all.put(ListenerName.normalised(name), other.unresolved()));
    return Endpoints.fromInetSocketAddresses(all);
  }

  static Map<Integer, InetSocketAddress> staticVoters(QuorumNodeConfig config) {
    Map<Integer, InetSocketAddress> voters = new TreeMap<>();
    config
        .staticVoters()
        .forEach(voter -> voters.put(voter.nodeId(), requireNonNull(voter.address()).unresolved()));
    return voters;
  }

  /**
   * Describes how the voters' stored addresses differ from the configured ones; null if they do
   * not.
   */
  static @Nullable String addressMismatch(QuorumNodeConfig config, List<Node> stored) {
    Set<String> configured = new TreeSet<>();
    Stream.concat(config.bootstrapServers().stream(), Stream.ofNullable(config.address()))
        .forEach(address -> configured.add(address.host() + ":" + address.port()));
    if (stored.stream().allMatch(voter -> configured.contains(voter.host() + ":" + voter.port()))) {
      return null;
    }
    return "The metadata log has the voters %s, but the configuration has %s. If voters have moved, list the current addresses of all in controller.quorum.bootstrap.servers on every node, and start a majority with their disks: see 'Changing the voters' in docs/run/voters.md"
        .formatted(
            stored.stream()
                .map(voter -> voter.id() + "@" + voter.host() + ":" + voter.port())
                .collect(Collectors.joining(",")),
            String.join(",", configured));
  }
}
