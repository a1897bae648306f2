package dev.tidemark.server.node;

import dev.tidemark.quorum.QuorumAddress;
import dev.tidemark.quorum.QuorumBootstrap;
import dev.tidemark.server.call.Caller;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps {@code format --standalone} from creating a second quorum for a running cluster. A config
 * that names other controllers is not an error by itself, since they may be about to join
 * (KIP-853).
 */
final class StandaloneFormatCheck {
  private static final Logger LOG = LoggerFactory.getLogger(StandaloneFormatCheck.class);
  private static final byte CONTROLLER_ENDPOINTS = 2;

  private StandaloneFormatCheck() {}

  /**
   * Throws {@link IllegalArgumentException} if one of the other controllers reports voters for this
   * cluster.
   */
  static void run(Caller caller, String clusterId, List<QuorumAddress> others) {
    for (QuorumAddress other : others) {
      if (reportsVoters(caller, other, clusterId)) {
        throw new IllegalArgumentException(
            "cluster %s already has a quorum according to the controller at %s:%d, and --standalone would start a second one: use --no-initial-controllers; %s"
                .formatted(clusterId, other.host(), other.port(), QuorumBootstrap.SEE_RUNBOOK));
      }
    }
    if (!others.isEmpty()) {
      LOG.warn(
          "--standalone starts a new, empty cluster, but controller.quorum.bootstrap.servers names other controllers. If the cluster exists already, do not start this node; {}",
          QuorumBootstrap.SEE_RUNBOOK);
    }
  }

  private static boolean reportsVoters(Caller caller, QuorumAddress controller, String clusterId) {
    try {
      ApiMessage response =
          caller.call(
              controller.host(),
              controller.port(),
              new DescribeClusterRequestData().setEndpointType(CONTROLLER_ENDPOINTS),
              1);
      return response instanceof DescribeClusterResponseData cluster
          && cluster.clusterId().equals(clusterId)
          && !cluster.brokers().isEmpty();
    } catch (IOException e) {
      return false; // expected while a new cluster is being set up
    }
  }
}
