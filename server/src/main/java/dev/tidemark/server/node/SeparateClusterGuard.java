package dev.tidemark.server.node;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.env.Directory;
import dev.tidemark.node.Broker;
import dev.tidemark.quorum.QuorumVoter;
import dev.tidemark.server.join.ListedPeers;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.image.ClusterImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps nodes that list each other from running as separate clusters unnoticed. It concerns only a
 * node that is alone in its cluster; in a larger one, a listed address may simply have been reused.
 * Such a node is rejected at its start. Once it serves, another machine must not be able to stop
 * it, so a separate cluster is then only logged.
 */
final class SeparateClusterGuard {
  private static final Logger LOG = LoggerFactory.getLogger(SeparateClusterGuard.class);
  private static final long POLL_INTERVAL_MS = 5_000;
  private static final long LOG_INTERVAL_MS = 60_000;
  private static final long QUERY_TIMEOUT_MS = 10_000;

  private final BrokerConfig config;
  private final Broker node;
  private final Thread watch = new Thread(this::watch, "peer-watch");

  private enum Company {
    UNKNOWN,
    ALONE,
    WITH_OTHERS
  }

  SeparateClusterGuard(BrokerConfig config, Broker node) {
    this.config = config;
    this.node = node;
    watch.setDaemon(true);
  }

  /** Call after the startup, before the client listeners accept. Throws if they must not. */
  void start(Directory firstLogDir) throws IOException, InterruptedException {
    // Peers cannot list a port that changes.
    boolean canBeListed =
        config.allListeners().advertisedControllers().stream()
            .limit(1)
            .anyMatch(listener -> listener.port() != 0);
    if (canBeListed && config.cluster().listsPeers()) {
      if (config.cluster().join().isEnabled() && company() == Company.ALONE) {
        try (ListedPeers peers = new ListedPeers(config)) {
          peers.requireNoSeparateCluster();
        }
      }
      watch.start();
    }
    ListedPeers.forgetConflict(firstLogDir);
  }

  private void watch() {
    try {
      Thread.sleep(POLL_INTERVAL_MS);
      for (Company now = company(); now != Company.WITH_OTHERS; now = company()) {
        boolean hasLogged = now == Company.ALONE && logSeparateCluster();
        Thread.sleep(hasLogged ? LOG_INTERVAL_MS : POLL_INTERVAL_MS);
      }
    } catch (InterruptedException | RejectedExecutionException e) {
      LOG.debug("The node is stopping", e);
    } catch (IOException e) {
      LOG.warn("No longer comparing this node's cluster with its peers': {}", e.getMessage());
    }
  }

  private boolean logSeparateCluster() throws IOException {
    try (ListedPeers peers = new ListedPeers(config)) {
      var found = peers.findSeparateCluster();
      found.ifPresent(cause -> LOG.error("This node is alone in its cluster. Its peer {}", cause));
      return found.isPresent();
    }
  }

  private Company company() throws InterruptedException {
    BlockingQueue<Company> result = new ArrayBlockingQueue<>(1);
    node.knownVoters(voters -> result.add(company(voters)));
    Company company = result.poll(QUERY_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    return company == null ? Company.UNKNOWN : company;
  }

  private Company company(List<QuorumVoter> voters) {
    ClusterImage cluster = node.committedMetadata().cluster();
    boolean hasOthers =
        Stream.of(
                voters.stream().map(QuorumVoter::nodeId).toList(),
                cluster.brokers().keySet(),
                cluster.controllers().keySet())
            .anyMatch(ids -> ids.stream().anyMatch(id -> id != config.nodeId()));
    if (hasOthers) {
      return Company.WITH_OTHERS;
    }
    return node.isMetadataCurrent() ? Company.ALONE : Company.UNKNOWN;
  }

  void close() {
    watch.interrupt();
  }
}
