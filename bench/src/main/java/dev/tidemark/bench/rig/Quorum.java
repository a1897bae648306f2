package dev.tidemark.bench.rig;

import dev.tidemark.bench.load.Endpoint;
import dev.tidemark.bench.load.Wire;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.requests.DescribeQuorumRequest;

/** Inspects a cluster's controllers. */
public record Quorum(Cluster cluster, List<Node> voters) {
  /** Returns some other voter. */
  public int voterBut(int id) {
    return voters.get(voters.get(0).id() == id ? 1 : 0).id();
  }

  /**
   * Whether another voter leads and has committed in its epoch. It asks the voters' plaintext
   * listeners, since a broker would hold the request until it has found the leader itself.
   */
  public boolean hasLeaderBut(int id) throws Exception {
    for (Node voter : voters) {
      if (voter.id() != id && leads(voter)) {
        return true;
      }
    }
    return false;
  }

  /** Waits until every voter responds and one leads, and returns the leader's id. */
  public int awaitAllVoters() throws Exception {
    AtomicInteger leader = new AtomicInteger();
    cluster.await(
        "all controllers",
        () -> {
          leader.set(0);
          for (Node voter : voters) {
            if (leads(voter)) {
              leader.set(voter.id());
            }
          }
          return leader.get() != 0;
        });
    return leader.get();
  }

  private static boolean leads(Node voter) throws Exception {
    var request = DescribeQuorumRequest.singletonRequest(Topic.CLUSTER_METADATA_TOPIC_PARTITION);
    Endpoint listener = new Endpoint(voter.host(), voter.controllerPort(), null);
    return Wire.call(listener, request, 0, DescribeQuorumResponseData.class).topics().stream()
        .flatMap(topic -> topic.partitions().stream())
        .anyMatch(one ->
            one.errorCode() == 0 && one.leaderId() == voter.id() && one.highWatermark() >= 0);
  }
}
