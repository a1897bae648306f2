package dev.tidemark.bench.rig;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** A broker implementation that the rig can run. */
public sealed interface Product permits Tidemark, Kafka, ZooKeeperKafka {
  /** Returns the version and whatever else a reader needs to repeat the run. */
  String description();

  /** Returns the configs that this product needs beyond the shared ones. */
  Map<String, String> config(ClusterSpec spec);

  /** Whether a single node needs a controller listener and a quorum. */
  boolean alwaysHasQuorum();

  /** Returns the command that formats a log directory, without the quorum's arguments. */
  List<String> format(Path config);

  /**
   * Returns the command that starts a node. The process that it starts must be the node's JVM, not
   * a wrapper.
   */
  List<String> server(Path config, Path log);
}
