package dev.tidemark.server.join;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.env.Directory;
import dev.tidemark.logdir.LogDirIdentity;
import dev.tidemark.quorum.QuorumAddress;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Compares a formatted node's cluster with that of the peers that its configs list.
 *
 * <p>A node that is rejected stores the peer's address, and stays out until that peer is seen
 * without its cluster. Otherwise two nodes that are restarted for ever could take turns, each
 * serving while the other is down.
 */
public final class ListedPeers implements AutoCloseable {
  private static final String FILE = "tidemark-separate-cluster";
  private static final String REMEDY =
      "Only one of the two clusters can be kept. Stop the nodes of the other, empty their log directories, and start them without 'tidemark format'; then start any that are down. To keep both apart, correct ";

  private final BrokerConfig config;
  private final Directory logDir;
  private final String clusterId;
  private final OwnAddresses own;
  private final PeerCalls calls;

  public ListedPeers(BrokerConfig config) throws IOException {
    this.config = config;
    this.logDir = NodeJoin.firstLogDir(config);
    this.clusterId = LogDirIdentity.read(logDir).orElseThrow().clusterId();
    this.calls = new PeerCalls(config);
    this.own = calls.own();
  }

  /** The addresses of tidemark.form and tidemark.join. */
  List<QuorumAddress> toJoin() {
    return Stream.concat(own.founders().stream(), config.cluster().join().peers().stream())
        .toList();
  }

  /** The controllers according to the first peer that responds, which must be of this cluster. */
  Optional<List<QuorumAddress>> controllers() throws IOException {
    for (QuorumAddress address : toJoin()) {
      if (calls.identify(address) instanceof Peer.Cluster cluster) {
        if (!cluster.id().equals(clusterId)) {
          throw reject(address, cluster);
        }
        return Optional.of(cluster.controllers());
      }
    }
    return Optional.empty();
  }

  /** Throws unless the peer that this node was last rejected for has given up its cluster. */
  void requireNoEarlierConflict() throws IOException {
    if (!logDir.exists(FILE)) {
      return;
    }
    String stored = new String(logDir.readAll(FILE), StandardCharsets.UTF_8);
    for (QuorumAddress address : toJoin()) {
      if (address.text().equals(stored)) {
        Peer peer = calls.identify(address);
        if (peer instanceof Peer.Unreachable unreachable) {
          throw rejected(
              "%s ran a separate cluster at an earlier start, and does not respond now (%s). If that cluster is gone for good, delete %s"
                  .formatted(stored, unreachable.reason(), Path.of(logDir.path(), FILE)));
        } else if (peer instanceof Peer.Cluster cluster && isSeparate(address, cluster)) {
          throw reject(address, cluster);
        }
      }
    }
  }

  /** Call once a node has been allowed to serve, also with other configs. */
  public static void forgetConflict(Directory firstLogDir) throws IOException {
    if (firstLogDir.exists(FILE)) {
      firstLogDir.delete(FILE);
      firstLogDir.sync();
    }
  }

  /**
   * Throws if a peer of tidemark.form or tidemark.join runs a separate cluster. Call on the only
   * node of a cluster, after its controller listener has opened and before its client listeners do.
   * Of two such nodes, the later one then sees the earlier.
   */
  public void requireNoSeparateCluster() throws IOException {
    for (QuorumAddress address : others(toJoin().stream())) {
      if (calls.identify(address) instanceof Peer.Cluster cluster && isSeparate(address, cluster)) {
        throw reject(address, cluster);
      }
    }
  }

  /** Describes a listed peer, also a bootstrap server, that runs a separate cluster. */
  public Optional<String> findSeparateCluster() {
    for (QuorumAddress address :
        others(Stream.concat(toJoin().stream(), config.cluster().bootstrapServers().stream()))) {
      if (calls.identify(address) instanceof Peer.Cluster cluster && isSeparate(address, cluster)) {
        return Optional.of(
            "%s runs a separate cluster (%s), and shares no records with this node. %sthe list."
                .formatted(address.text(), cluster.id(), REMEDY));
      }
    }
    return Optional.empty();
  }

  private List<QuorumAddress> others(Stream<QuorumAddress> listed) {
    return listed.distinct().filter(address -> !own.contains(address)).toList();
  }

  /**
   * Single servers may have been formatted with one id. Each then has a quorum of its own. The
   * address may be that of a client listener.
   */
  private boolean isSeparate(QuorumAddress address, Peer.Cluster cluster) {
    return !cluster.id().equals(clusterId)
        || (cluster.controllers().stream().anyMatch(one -> one.host().equals(address.host()))
            && cluster.controllers().stream().noneMatch(one -> one.equals(own.controller())));
  }

  private JoinRejectedException reject(QuorumAddress address, Peer.Cluster cluster)
      throws IOException {
    logDir.writeAtomically(FILE, address.text().getBytes(StandardCharsets.UTF_8));
    return rejected(
        "%s is formatted for cluster %s, but %s is in %s"
            .formatted(
                logDir.path(),
                clusterId,
                address.text(),
                cluster.id().equals(clusterId)
                    ? "a separate cluster with the same id"
                    : "cluster " + cluster.id()));
  }

  private static JoinRejectedException rejected(String cause) {
    return new JoinRejectedException(cause + ". " + REMEDY + "or remove --form and --join");
  }

  @Override
  public void close() {
    calls.close();
  }
}
