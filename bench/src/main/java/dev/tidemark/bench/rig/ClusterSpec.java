package dev.tidemark.bench.rig;

import java.util.HashMap;
import java.util.Map;

/** The shape of a cluster. Every node is a broker and a controller, and gets {@code config}. */
public record ClusterSpec(int nodes, Listeners listeners, Map<String, String> config) {
  public static final ClusterSpec ONE_NODE = new ClusterSpec(1, Listeners.PLAIN, Map.of());
  public static final ClusterSpec THREE_NODES = new ClusterSpec(3, Listeners.PLAIN, Map.of());

  /** How clients and other nodes reach a node. */
  public enum Listeners {
    PLAIN,
    /** TLS on every listener. Nodes present a certificate, and clients are anonymous. */
    TLS,
    /** Plaintext, with Tidemark's HTTP listener and one rack per node, for reads at followers. */
    HTTP,
    /** Plaintext. Brokers connect to each other's proxy ports, which the workload must serve. */
    PROXIED
  }

  public ClusterSpec with(Listeners other) {
    return new ClusterSpec(nodes, other, config);
  }

  public ClusterSpec with(Map<String, String> overrides) {
    Map<String, String> merged = new HashMap<>(config);
    merged.putAll(overrides);
    return new ClusterSpec(nodes, listeners, merged);
  }
}
