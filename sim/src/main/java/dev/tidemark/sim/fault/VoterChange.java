package dev.tidemark.sim.fault;

import dev.tidemark.controller.member.AdmissionRequest;
import dev.tidemark.controller.member.Member;
import dev.tidemark.logdir.LogDirIdentity;
import dev.tidemark.quorum.QuorumAddress;
import dev.tidemark.sim.ClusterNode;
import dev.tidemark.sim.SimulatedCluster.Sent;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.AddRaftVoterRequestData;
import org.apache.kafka.common.message.AddRaftVoterResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.RemoveRaftVoterRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeQuorumRequest;

/**
 * Removes a controller, possibly the active one, from the voters and adds it again (KIP-853).
 * {@code onDone} is called when it is a voter again; if that never happens, the fault never ends
 * and the run fails.
 */
final class VoterChange {
  private static final int RETRY_MS = 1_000;
  private static final int SPARE_WAIT_MS = 3_000;
  private static final int REQUEST_LIMIT_MS = 45_000;

  private final FaultContext context;
  private final ClusterNode node;
  private final LogDirIdentity identity;
  private final Runnable onDone;

  private VoterChange(
      FaultContext context, ClusterNode node, LogDirIdentity identity, Runnable onDone) {
    this.context = context;
    this.node = node;
    this.identity = identity;
    this.onDone = onDone;
  }

  static void inject(
      FaultContext context, List<ClusterNode> nodes, int durationMs, Runnable onDone) {
    ClusterNode node = nodes.stream().filter(ClusterNode::isVoter).findFirst().orElseThrow();
    run(context, node, () -> {}, durationMs, onDone);
  }

  static void run(
      FaultContext context,
      ClusterNode node,
      Runnable afterRemoval,
      int durationMs,
      Runnable onDone) {
    try {
      new VoterChange(
              context, node, LogDirIdentity.read(node.metadataLogDir()).orElseThrow(), onDone)
          .remove(afterRemoval, durationMs);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void remove(Runnable afterRemoval, int durationMs) {
    List<Sent> sent =
        sendToControllers(
            ApiKeys.REMOVE_RAFT_VOTER,
            new RemoveRaftVoterRequestData()
                .setClusterId(identity.clusterId())
                .setVoterId(node.id())
                .setVoterDirectoryId(identity.directoryId()));
    // A removal that is still in flight could undo the addition.
    context.when(
        () -> sent.stream().noneMatch(Sent::isPending),
        REQUEST_LIMIT_MS,
        () -> {
          afterRemoval.run();
          context.after(
              durationMs, "add the voter", durationMs % 2 == 0 ? this::offerAsSpare : this::add);
        });
  }

  /** Asks to join as a spare. The request is repeated, since other faults may lose it. */
  private void offerAsSpare() {
    Member spare =
        new Member(
            node.id(),
            identity.directoryId(),
            null,
            new QuorumAddress(node.host(), ClusterNode.CONTROLLER_PORT),
            true);
    var _ =
        sendToControllers(
            ApiKeys.BROKER_REGISTRATION,
            new AdmissionRequest(
                    spare, AdmissionRequest.NO_ID, String.valueOf(node.id()), List.of())
                .encode());
    context.after(SPARE_WAIT_MS, "describe the quorum", this::describeQuorum);
  }

  private void describeQuorum() {
    List<Sent> sent =
        sendToControllers(
            ApiKeys.DESCRIBE_QUORUM,
            DescribeQuorumRequest.singletonRequest(Topic.CLUSTER_METADATA_TOPIC_PARTITION));
    context.when(
        () -> !votersIn(sent).isEmpty(), RETRY_MS, () -> onQuorumDescribed(votersIn(sent)));
  }

  /** The active controller must fill up an even number of voters, and otherwise adds only pairs. */
  private void onQuorumDescribed(List<Integer> voters) {
    if (voters.contains(node.id())) {
      add(); // rejected as a duplicate once the controller's change is committed
    } else if (voters.size() % 2 == 1) {
      context.cluster.runbook.addVoter(this::add);
    } else {
      offerAsSpare();
    }
  }

  /** Empty unless an active controller has responded. */
  private static List<Integer> votersIn(List<Sent> sent) {
    for (Sent one : sent) {
      if (one.response() instanceof DescribeQuorumResponseData response
          && !response.topics().isEmpty()) {
        var quorum = response.topics().get(0).partitions().get(0);
        if (quorum.errorCode() == Errors.NONE.code()) {
          return quorum.currentVoters().stream().map(voter -> voter.replicaId()).toList();
        }
      }
    }
    return List.of();
  }

  private void add() {
    AddRaftVoterRequestData request =
        new AddRaftVoterRequestData()
            .setClusterId(identity.clusterId())
            .setTimeoutMs(RETRY_MS)
            .setVoterId(node.id())
            .setVoterDirectoryId(identity.directoryId());
    request
        .listeners()
        .add(
            new AddRaftVoterRequestData.Listener()
                .setName("CONTROLLER")
                .setHost(node.host())
                .setPort(ClusterNode.CONTROLLER_PORT));
    List<Sent> sent = sendToControllers(ApiKeys.ADD_RAFT_VOTER, request);
    context.after(
        RETRY_MS,
        "look",
        () -> {
          if (sent.stream().anyMatch(VoterChange::confirmsVoter)) {
            onDone.run();
          } else {
            add();
          }
        });
  }

  private static boolean confirmsVoter(Sent sent) {
    return sent.response() instanceof AddRaftVoterResponseData response
        && (response.errorCode() == Errors.NONE.code()
            || response.errorCode() == Errors.DUPLICATE_VOTER.code());
  }

  /** Sends a request to all controllers; only the active one acts on it. */
  private List<Sent> sendToControllers(ApiKeys api, ApiMessage request) {
    List<Sent> sent = new ArrayList<>();
    for (ClusterNode one : context.cluster.all()) {
      if (one.isVoter()) {
        sent.add(context.cluster.send(one.id(), ClusterNode.CONTROLLER_PORT, api, 0, request));
      }
    }
    return sent;
  }
}
