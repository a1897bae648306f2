package dev.tidemark.sim;

import dev.tidemark.controller.QuorumRecovery;
import dev.tidemark.env.Directory;
import dev.tidemark.node.NodeInsight;
import dev.tidemark.protocol.AdminRequests;
import dev.tidemark.quorum.Lineage;
import dev.tidemark.quorum.MetadataReplacement;
import dev.tidemark.quorum.QuorumAddress;
import dev.tidemark.quorum.QuorumVoter;
import dev.tidemark.quorum.SingleVoterLog;
import dev.tidemark.quorum.StoredMetadata;
import dev.tidemark.repair.scrub.CheckField;
import dev.tidemark.repair.scrub.CheckQuery;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/**
 * The only way in which a run helps a cluster: it carries out and counts each {@link Remedy}. Like
 * an operator, it sends requests, stops and starts processes, and changes the files of a node that
 * is down. Callers decide whether the cluster needs the help, since help that it does not need can
 * hide a bug.
 */
public final class Runbook {
  /** How long a shutdown may take before the process is killed. */
  public static final int STOP_LIMIT_MS = 30_000;

  /** The file in the metadata log's directory that an error message may ask to delete. */
  public static final String OWNER_FILE = "tidemark-owner";

  private static final int POLL_INTERVAL_MS = 50;
  private static final int ELECTION_TIMEOUT_MS = 10_000;
  private static final long NS_PER_MS = 1_000_000;

  private final SimulatedCluster cluster;
  private final Map<Remedy, Integer> counts = new EnumMap<>(Remedy.class);

  Runbook(SimulatedCluster cluster) {
    this.cluster = cluster;
  }

  /** How often each remedy was applied. */
  public Map<Remedy, Integer> counts() {
    return Collections.unmodifiableMap(counts);
  }

  private void count(Remedy remedy) {
    counts.merge(remedy, 1, Integer::sum);
  }

  /** Sends the request of {@code tidemark verify} for one replica. */
  public void verify(ClusterNode node, CheckQuery query) {
    count(Remedy.VERIFY);
    var _ =
        cluster.send(
            node.id(),
            ClusterNode.PORT,
            ApiKeys.DESCRIBE_LOG_DIRS,
            CheckField.VERSION,
            CheckField.request(query));
  }

  /** Replaces a replica by hand. See {@link #restartCleanly} for {@code onDone}. */
  public void replaceReplica(ClusterNode node, String dirName, Runnable onDone) {
    count(Remedy.REPLACE_REPLICA);
    restartCleanly(node, () -> node.removeReplica(dirName), onDone);
  }

  /** Keeps the leader's log, by replacing the follower's. */
  void breakTie(ClusterNode follower, String dirName, Runnable onDone) {
    count(Remedy.BREAK_TIE);
    restartCleanly(follower, () -> follower.removeReplica(dirName), onDone);
  }

  /** Makes a damaged leader hand its partitions over. */
  public void restartLeader(ClusterNode leader, Runnable onDone) {
    count(Remedy.RESTART_LEADER);
    restartCleanly(leader, () -> {}, onDone);
  }

  /** Restarts a node after an internal error, with a clean shutdown. */
  public void restart(ClusterNode node, Runnable onDone) {
    count(Remedy.RESTART);
    restartCleanly(node, () -> {}, onDone);
  }

  /** Restarts a node after an internal error, without a shutdown. */
  public void killAndRestart(ClusterNode node) {
    count(Remedy.RESTART);
    node.kill();
    node.start();
  }

  public void startAfterExit(ClusterNode node) {
    count(Remedy.START_AFTER_EXIT);
    node.start();
  }

  public void killAfterTimeout(ClusterNode node) {
    count(Remedy.KILL_AFTER_TIMEOUT);
    node.kill();
  }

  /**
   * Stops a ready node and starts it again. {@code whileDown} runs only after a clean shutdown,
   * which a fault may prevent, so {@code onDone} does not promise that it has.
   */
  private void restartCleanly(ClusterNode node, Runnable whileDown, Runnable onDone) {
    NodeInsight process = node.insight();
    node.stop();
    awaitStop(node, process, STOP_LIMIT_MS, whileDown, onDone);
  }

  private void awaitStop(
      ClusterNode node,
      @Nullable NodeInsight process,
      int remainingMs,
      Runnable whileDown,
      Runnable onDone) {
    boolean isStopping = node.insight() == process;
    if (isStopping && remainingMs > 0) {
      var _ =
          cluster.scheduler.after(
              POLL_INTERVAL_MS * NS_PER_MS,
              "runbook",
              "look",
              () -> awaitStop(node, process, remainingMs - POLL_INTERVAL_MS, whileDown, onDone));
      return;
    }
    if (isStopping) {
      killAfterTimeout(node);
      node.start();
    } else if (node.isStopped()) {
      whileDown.run();
      node.start();
    }
    onDone.run();
  }

  /** Sends the request of {@code topic elect --unclean} to a broker. */
  SimulatedCluster.Sent electUncleanly(int brokerId, String topic, int partition) {
    count(Remedy.ELECT_UNCLEANLY);
    var request = AdminRequests.elect(true, topic, partition).setTimeoutMs(ELECTION_TIMEOUT_MS);
    return cluster.send(brokerId, ClusterNode.PORT, ApiKeys.ELECT_LEADERS, 2, request);
  }

  /**
   * Removes what the node's last message, {@code advice}, names, and starts the node. A voter must
   * have been removed from the quorum, unless the advice names only {@link #OWNER_FILE}.
   */
  public void repairMetadata(ClusterNode node, String advice) {
    count(Remedy.REPAIR_METADATA);
    Directory dir = node.metadataLogDir().directory(SingleVoterLog.LOG_ID.dirName());
    try {
      for (String name : advice.contains(OWNER_FILE) ? List.of(OWNER_FILE) : dir.list()) {
        dir.delete(name);
      }
      if (node.isVoter() && dir.list().isEmpty()) {
        dir.writeAtomically("tidemark-refetch", new byte[0]);
      }
      dir.sync();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    node.start();
  }

  /** {@code requests} sends those of {@code quorum add-voter}, which faults also use. */
  public void addVoter(Runnable requests) {
    count(Remedy.ADD_VOTER);
    requests.run();
  }

  /** Does what {@code quorum recover} does, on a node that is down. */
  void recoverQuorum(ClusterNode node, StoredMetadata stored) throws IOException {
    count(Remedy.RECOVER_QUORUM);
    var self =
        new QuorumVoter(
            node.id(),
            new Uuid(77, node.id()),
            new QuorumAddress(node.host(), ClusterNode.CONTROLLER_PORT));
    var start =
        new QuorumRecovery(stored)
            .start(self, "CONTROLLER", new Uuid(node.id(), cluster.scheduler.nowNs()));
    MetadataReplacement.recover(node.metadataLogDir(), start, node.machine().clock().wallMs());
  }

  /** Does what {@code quorum rejoin} does, on a node that is down. */
  void rejoinQuorum(ClusterNode node, Lineage lineage) throws IOException {
    count(Remedy.REJOIN_QUORUM);
    MetadataReplacement.rejoin(node.metadataLogDir(), lineage);
  }
}
