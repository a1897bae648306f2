package dev.tidemark.api;

import dev.tidemark.metadata.MetadataView;
import dev.tidemark.partition.OfflinePartitions;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.IntSupplier;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.Nullable;

/**
 * The cluster's brokers as seen by a client on a given listener.
 *
 * @param nodeId this node's id
 * @param partitions this node's offline partitions
 * @param activeController the active controller's id; -1 while it is unknown
 */
public record ClusterNodes(
    MetadataView view,
    String clusterId,
    int nodeId,
    OfflinePartitions partitions,
    IntSupplier activeController) {

  /**
   * Returns the controller id to advertise: the active controller if clients can reach it, and
   * otherwise this node, which forwards their requests.
   */
  public int controllerId(ListenerName listener) {
    int id = activeController.getAsInt();
    return alive(id, listener) == null ? nodeId : id;
  }

  public MetadataImage image() {
    return view.image();
  }

  /** All brokers that have the listener, sorted by id. */
  public List<BrokerNode> all(ListenerName listener, boolean withFenced) {
    List<BrokerNode> nodes = new ArrayList<>();
    for (BrokerRegistration broker : new TreeMap<>(image().cluster().brokers()).values()) {
      Node node = broker.node(listener.value()).orElse(null);
      if (node != null && (withFenced || !broker.fenced())) {
        nodes.add(new BrokerNode(node, broker.fenced()));
      }
    }
    return nodes;
  }

  /** A broker's address on a listener. */
  public record BrokerNode(Node node, boolean fenced) {}

  /** Returns an unfenced broker's address on the listener, or null. */
  public @Nullable Node alive(int brokerId, ListenerName listener) {
    BrokerRegistration broker = image().cluster().broker(brokerId);
    return broker == null || broker.fenced() ? null : broker.node(listener.value()).orElse(null);
  }

  /**
   * True if the leader is unfenced and reachable and, if it is this node, the partition is online.
   */
  public boolean isServed(
      String topic, int index, PartitionRegistration partition, ListenerName listener) {
    return alive(partition.leader, listener) != null
        && (partition.leader != nodeId || partitions.offlineReason(topic, index) == null);
  }

  public List<Integer> offlineReplicas(
      String topic, int index, PartitionRegistration partition, ListenerName listener) {
    List<Integer> offline = new ArrayList<>(0);
    for (int replica : partition.replicas) {
      BrokerRegistration broker = image().cluster().broker(replica);
      if (broker == null
          || broker.fenced()
          || (replica == nodeId && partitions.offlineReason(topic, index) != null)
          || !broker.listeners().containsKey(listener.value())
          || !broker.hasOnlineDir(partition.directory(replica))) {
        offline.add(replica);
      }
    }
    return offline;
  }
}
