package dev.tidemark.sim;

/** Looks at the nodes of a cluster from outside, between their events, and changes nothing. */
public interface NodeWatch {
  /** An event of the shard of connections and partitions has ended. */
  default void afterData(ClusterNode node) {}

  /** An event of the shard of the metadata log has ended. */
  default void afterControl(ClusterNode node) {}

  /** The process is about to end without a word; its files are still as it sees them. */
  default void beforeEnd(ClusterNode node, boolean losesPower) {}

  /** The machine of a process that has ended has lost its power, and what it had not synced. */
  default void afterPowerLoss(ClusterNode node) {}

  /** A node without a process is about to lose its disk, and gets an empty one. */
  default void beforeEmptied(ClusterNode node) {}

  /** The process has ended in order. */
  default void afterStop(ClusterNode node) {}

  /** The files of a replica are about to be damaged or removed, while its node has no process. */
  default void beforeDamage(ClusterNode node, String folderName) {}

  /** Looks at nothing. */
  NodeWatch NONE = new NodeWatch() {};
}
