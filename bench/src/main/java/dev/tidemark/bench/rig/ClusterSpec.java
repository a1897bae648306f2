package dev.tidemark.bench.rig;

import java.util.HashMap;
import java.util.Map;

/**
 * The shape of a cluster. Every node gets {@code config}.
 *
 * @param nodes the number of brokers
 * @param controllers the number of dedicated controllers; with 0, every broker is a controller
 */
public record ClusterSpec(
    int nodes, int controllers, Listeners listeners, Map<String, String> config) {
  public static final ClusterSpec ONE_NODE = new ClusterSpec(1, 0, Listeners.PLAIN, Map.of());
  public static final ClusterSpec THREE_NODES = new ClusterSpec(3, 0, Listeners.PLAIN, Map.of());
  public static final ClusterSpec DEDICATED_CONTROLLERS =
      new ClusterSpec(3, 3, Listeners.HTTP, Map.of());

  /** How clients and other nodes reach a node. */
  public enum Listeners {
    PLAIN,
    /** Plaintext, at the addresses of {@link Namespaces}. */
    NAMESPACED,
    /** TLS on every listener. Nodes present a certificate, and clients are anonymous. */
    TLS,
    /**
     * TLS on every listener. Nodes and the rig present a certificate, and {@linkplain
     * Cluster#clientsOf applications} log in with SCRAM on a listener of their own.
     */
    SCRAM,
    /** Plaintext, with Tidemark's HTTP listener and one rack per node, for reads at followers. */
    HTTP,
    /** Plaintext. Brokers connect to each other's proxy ports, which the workload must serve. */
    PROXIED
  }

  public ClusterSpec with(Listeners other) {
    return new ClusterSpec(nodes, controllers, other, config);
  }

  public ClusterSpec with(Map<String, String> overrides) {
    Map<String, String> merged = new HashMap<>(config);
    merged.putAll(overrides);
    return new ClusterSpec(nodes, controllers, listeners, merged);
  }
}
