package dev.tidemark.sim;

/**
 * What tells the clusters of one simulation apart.
 *
 * @param nodePrefix a node's host name is this followed by its id
 * @param prefix starts the names of the cluster's client machines and random streams
 */
record ClusterName(String clusterId, String nodePrefix, String prefix) {
  static final ClusterName FIRST = new ClusterName(ClusterNode.CLUSTER, "n", "");
  static final ClusterName SECOND = new ClusterName("second", "m", "second-");

  String hostOf(int nodeId) {
    return nodePrefix + nodeId;
  }
}
