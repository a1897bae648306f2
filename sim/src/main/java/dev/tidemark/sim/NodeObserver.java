package dev.tidemark.sim;

/** Observes the nodes of a cluster between their events, without changing them. */
public interface NodeObserver {
  /** Called after each event of a data shard. */
  default void afterData(ClusterNode node) {}

  /** Called after each event of the control shard. */
  default void afterControl(ClusterNode node) {}

  /** Called before an unclean shutdown, while the files are still as the process sees them. */
  default void beforeProcessEnd(ClusterNode node, boolean losesPower) {}

  /** Called after a power loss, which may have dropped unsynced data. */
  default void afterPowerLoss(ClusterNode node) {}

  /** Called before the disk of a node that is down is replaced or restored. */
  default void beforeDiskLoss(ClusterNode node) {}

  /** Called after a clean shutdown. */
  default void afterStop(ClusterNode node) {}

  /** Called when the files of a replica are damaged or removed, before the node reopens it. */
  default void beforeDamage(ClusterNode node, String dirName) {}

  /** Called when a fault changes a byte of the batch that starts at this offset. */
  default void beforeRot(ClusterNode node, String dirName, long offset) {}

  NodeObserver NONE = new NodeObserver() {};
}
