package dev.tidemark.quorum;

import java.util.EnumSet;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.message.BeginQuorumEpochRequestData;
import org.apache.kafka.common.message.EndQuorumEpochRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchSnapshotRequestData;
import org.apache.kafka.common.message.UpdateRaftVoterRequestData;
import org.apache.kafka.common.message.VoteRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.FetchRequest;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a recovered quorum apart from the one that it has replaced. Both have the same cluster id,
 * and either may have a majority of its own voters, so Raft would let the higher epoch win. Raft's
 * messages therefore carry the sender's {@link Lineage}, and never reach the Raft client of
 * another. A rejection names no epoch or leader, so that it also keeps out releases without this
 * class.
 */
final class LineageGuard {
  private static final Logger LOG = LoggerFactory.getLogger(LineageGuard.class);

  private static final Set<ApiKeys> BETWEEN_NODES =
      EnumSet.of(
          ApiKeys.FETCH,
          ApiKeys.FETCH_SNAPSHOT,
          ApiKeys.VOTE,
          ApiKeys.BEGIN_QUORUM_EPOCH,
          ApiKeys.END_QUORUM_EPOCH,
          ApiKeys.UPDATE_RAFT_VOTER);

  private final Lineage own;
  private final String clusterId;
  private boolean warned;

  /** This node has met a quorum that has replaced its own. */
  static final class SupersededException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    final transient Lineage successor;

    SupersededException(Lineage successor) {
      super(
          "the quorum was recovered on another node, and this node's metadata log is from before that, so it stays out. Run 'tidemark quorum rejoin --config FILE --yes' on this node, which keeps its partitions, and start it again; see docs/troubleshoot/lost-quorum.md");
      this.successor = successor;
    }
  }

  LineageGuard(Lineage own, String clusterId) {
    this.own = own;
    this.clusterId = clusterId;
  }

  Lineage own() {
    return own;
  }

  void signRequest(ApiMessage request) {
    if (isBetweenNodes(request)) {
      own.putIn(request);
    }
  }

  /** A node of another cluster gets no lineage, since it would take itself for superseded. */
  ApiMessage signResponse(ApiMessage request, short version, ApiMessage response) {
    if (clusterId.equals(clusterIdOf(request))
        && RaftApis.isSent(ApiKeys.forId(request.apiKey()), version)) {
      own.putIn(response);
    }
    return response;
  }

  /** Whether the request must not reach Raft. A Fetch without a replica id only reads. */
  boolean rejects(ApiMessage request) {
    if (!isForeign(request)
        || (request instanceof FetchRequestData fetch && FetchRequest.replicaId(fetch) < 0)) {
      return false;
    }
    if (!warned && !Lineage.of(request).supersedes(own)) {
      warned = true;
      LOG.warn(
          "Rejecting a node that has not taken part in the same quorum recoveries as this one. A new node retries by itself; any other needs 'tidemark quorum rejoin'. See docs/troubleshoot/lost-quorum.md");
    }
    return true;
  }

  /**
   * Whether the response must not reach Raft. Only a response can stop this node: it comes from a
   * configured or stored address, whereas any peer could send a request.
   */
  boolean drops(ApiMessage response, Consumer<SupersededException> stop) {
    if (!isForeign(response)) {
      return false;
    }
    Lineage theirs = Lineage.of(response);
    if (theirs.supersedes(own)) {
      stop.accept(new SupersededException(theirs));
    }
    return true;
  }

  private boolean isForeign(ApiMessage message) {
    return isBetweenNodes(message) && !Lineage.of(message).equals(own);
  }

  private static boolean isBetweenNodes(ApiMessage message) {
    return BETWEEN_NODES.contains(ApiKeys.forId(message.apiKey()));
  }

  private static @Nullable String clusterIdOf(ApiMessage request) {
    return switch (ApiKeys.forId(request.apiKey())) {
      case FETCH -> ((FetchRequestData) request).clusterId();
      case FETCH_SNAPSHOT -> ((FetchSnapshotRequestData) request).clusterId();
      case VOTE -> ((VoteRequestData) request).clusterId();
      case BEGIN_QUORUM_EPOCH -> ((BeginQuorumEpochRequestData) request).clusterId();
      case END_QUORUM_EPOCH -> ((EndQuorumEpochRequestData) request).clusterId();
      case UPDATE_RAFT_VOTER -> ((UpdateRaftVoterRequestData) request).clusterId();
      default -> null;
    };
  }
}
