package dev.tidemark.server.join;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.config.InvalidConfigException;
import dev.tidemark.config.JoinConfig;
import dev.tidemark.controller.member.Admission;
import dev.tidemark.controller.member.AdmissionRequest;
import dev.tidemark.controller.member.Member;
import dev.tidemark.logdir.LogDirIdentity;
import dev.tidemark.logdir.LogDirectories;
import dev.tidemark.logdir.NewClusterPermit;
import dev.tidemark.quorum.QuorumAddress;
import dev.tidemark.server.SecureRandomness;
import dev.tidemark.server.SystemClock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Polls an empty node's peers until a cluster admits the node, or the node may form one. */
final class ClusterSearch {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterSearch.class);
  private static final long POLL_INTERVAL_MS = 300;
  private static final long LOG_INTERVAL_MS = 30_000;

  private final BrokerConfig config;
  private final JoinConfig join;
  private final OwnAddresses own;
  private final PeerCalls calls;
  private final Founder founder;
  private final List<LogDirIdentity> kept;
  private final Member node;
  private int preferredId = AdmissionRequest.NO_ID;
  private long replaceByMs = Long.MAX_VALUE;
  private String obstacle = "";

  /** {@code kept} are the node's other log directories, if only the first is empty. */
  ClusterSearch(BrokerConfig config, PeerCalls calls, Founder founder, List<LogDirIdentity> kept) {
    this.config = config;
    this.join = config.cluster().join();
    this.own = calls.own();
    this.calls = calls;
    this.founder = founder;
    this.kept = kept;
    int id = StoredConfigs.hasNodeId(config.texts()) ? config.nodeId() : AdmissionRequest.NO_ID;
    this.node =
        new Member(
            id,
            founder.status().directoryId(),
            own.broker(),
            own.controller(),
            config.cluster().isController());
    if (!kept.isEmpty() || !join.replaces().isEmpty()) {
      founder.onClusterSeen();
    }
  }

  /** A founder waits until it is interrupted, since the others may be installed much later. */
  Assignment run() throws IOException, InterruptedException {
    int timeoutMs = config.cluster().registrationTimeoutMs();
    long deadlineMs = join.founders().isEmpty() ? nowMs() + timeoutMs : Long.MAX_VALUE;
    String logged = "";
    long loggedMs = nowMs();
    while (true) {
      Optional<Assignment> assignment = poll();
      if (assignment.isPresent()) {
        return assignment.get();
      }
      if (nowMs() >= deadlineMs) {
        throw new IOException(
            "this node has not joined within %d ms (initial.broker.registration.timeout.ms): %s"
                .formatted(timeoutMs, obstacle));
      }
      if (!obstacle.equals(logged) || nowMs() - loggedMs >= LOG_INTERVAL_MS) {
        LOG.info("Waiting for the cluster: {}", obstacle);
        logged = obstacle;
        loggedMs = nowMs();
      }
      Thread.sleep(POLL_INTERVAL_MS);
    }
  }

  private Optional<Assignment> poll() throws IOException {
    if (NodeJoin.firstLogDir(config).exists(LogDirIdentity.FILE)) {
      // The lock is on the directory that the disk now hides.
      throw new JoinRejectedException(
          "a formatted disk was mounted at %s while it waited; start it again"
              .formatted(config.logDirs().getFirst()));
    }
    Map<QuorumAddress, Peer> founders = new LinkedHashMap<>();
    for (QuorumAddress address : own.founders()) {
      Peer peer =
          address.equals(node.controllerAddress()) ? founder.status() : calls.identify(address);
      founders.put(address, peer);
      if (peer instanceof FounderStatus status && status.directoryId().equals(node.directoryId())) {
        preferredId = founders.size();
      }
    }
    List<Peer> peers = new ArrayList<>(founders.values());
    Stream.concat(join.peers().stream(), founder.announcedLeader().stream())
        .map(calls::identify)
        .forEach(peers::add);
    List<Peer.Cluster> clusters =
        peers.stream()
            .filter(Peer.Cluster.class::isInstance)
            .map(Peer.Cluster.class::cast)
            .toList();
    if (!clusters.isEmpty()) {
      founder.onClusterSeen();
      return requestAdmission(merge(clusters));
    }
    if (!founders.isEmpty()) {
      return form(founders);
    }
    obstacle =
        peers.stream()
            .map(peer ->
                peer instanceof Peer.Unreachable failed
                    ? failed.reason()
                    : "a peer is still waiting to form the cluster")
            .collect(Collectors.joining("; "));
    if (peers.stream()
        .allMatch(peer -> peer instanceof Peer.Unreachable failed && failed.isFinal())) {
      throw new JoinRejectedException(obstacle);
    }
    return Optional.empty();
  }

  private Peer.Cluster merge(List<Peer.Cluster> reports) throws JoinRejectedException {
    List<String> ids =
        Stream.concat(
                kept.stream().map(LogDirIdentity::clusterId),
                reports.stream().map(Peer.Cluster::id))
            .distinct()
            .toList();
    if (ids.size() > 1) {
      throw new JoinRejectedException(
          "its peers and log directories belong to different clusters, %s; correct the addresses"
              .formatted(String.join(" and ", ids)));
    }
    return new Peer.Cluster(
        ids.get(0),
        reports.stream().flatMap(report -> report.controllers().stream()).distinct().toList());
  }

  private Optional<Assignment> form(Map<QuorumAddress, Peer> founders) throws IOException {
    obstacle = FormingRule.obstacle(founder.status(), founders).orElse("");
    if (!obstacle.isEmpty()) {
      return Optional.empty();
    }
    if (founders.size() == 1) {
      throw new InvalidConfigException(
          "tidemark.form lists only this node, whose empty disk may be a lost or unmounted one. For a new single server, remove it and run 'tidemark format'. To return to a cluster, use --join.");
    }
    // Exiting lets a service manager try again, which finds a disk that is mounted late.
    if (!NewClusterPermit.isIn(NodeJoin.firstLogDir(config))) {
      throw new IOException(
          "all nodes of tidemark.form are empty, and no new cluster was allowed. If the cluster has existed, its disks are missing: mount them, here at %s, or correct log.dirs. For a new cluster, run 'tidemark allow-new-cluster --config FILE' on this node. Then start it again"
              .formatted(config.logDirs().getFirst()));
    }
    String clusterId = LogDirectories.newClusterId(new SecureRandomness());
    LOG.info("Forming cluster {} as node {}", clusterId, config.nodeId());
    return Optional.of(new Assignment(clusterId, config.nodeId(), node.directoryId(), List.of()));
  }

  private Optional<Assignment> requestAdmission(Peer.Cluster cluster) throws JoinRejectedException {
    Admission admission =
        calls.requestAdmission(
            cluster,
            new AdmissionRequest(
                node,
                preferredId,
                join.replaces(),
                kept.stream().map(LogDirIdentity::directoryId).toList()));
    if (admission.error() == Errors.NONE) {
      LOG.info("Joining cluster {} {}", cluster.id(), admission.text());
      return Optional.of(
          new Assignment(
              cluster.id(), admission.nodeId(), node.directoryId(), cluster.controllers()));
    }
    obstacle = admission.text();
    if (admission.error() == Errors.DUPLICATE_BROKER_REGISTRATION) {
      // A node that has just died counts as running until its session ends, which an election
      // delays.
      replaceByMs = Math.min(replaceByMs, nowMs() + 2L * config.cluster().maxSessionTimeoutMs());
      if (nowMs() >= replaceByMs) {
        throw new JoinRejectedException(obstacle);
      }
      obstacle = "the node to replace still counts as running";
    }
    return Optional.empty();
  }

  private static long nowMs() {
    return SystemClock.INSTANCE.monotonicMs();
  }
}
