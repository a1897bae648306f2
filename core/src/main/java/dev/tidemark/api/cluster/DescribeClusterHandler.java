package dev.tidemark.api.cluster;

import dev.tidemark.api.AuthorizedOperations;
import dev.tidemark.api.ClusterNodes;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.protocol.Errors;

/** DescribeCluster: the brokers and the controller (KIP-700, KIP-919, KIP-1073). */
public final class DescribeClusterHandler implements RequestHandler {
  private static final byte BROKERS = 1;

  private final ClusterNodes nodes;

  public DescribeClusterHandler(ClusterNodes nodes) {
    this.nodes = nodes;
  }

  @Override
  public void handle(Request request) {
    DescribeClusterRequestData data = request.data(DescribeClusterRequestData.class);
    DescribeClusterResponseData response =
        new DescribeClusterResponseData().setEndpointType(data.endpointType());
    if (data.endpointType() != BROKERS) {
      request.respond(
          response
              .setErrorCode(Errors.MISMATCHED_ENDPOINT_TYPE.code())
              .setErrorMessage(
                  "This is a broker listener, so it can describe only broker endpoints."));
      return;
    }
    response
        .setClusterId(nodes.clusterId())
        .setControllerId(nodes.controllerId(request.client().listenerName()))
        .setClusterAuthorizedOperations(
            AuthorizedOperations.cluster(data.includeClusterAuthorizedOperations()));
    for (ClusterNodes.BrokerNode broker :
        nodes.all(request.client().listenerName(), data.includeFencedBrokers())) {
      Node node = broker.node();
      response
          .brokers()
          .add(
              new DescribeClusterBroker()
                  .setBrokerId(node.id())
                  .setHost(node.host())
                  .setPort(node.port())
                  .setRack(node.rack())
                  .setIsFenced(broker.fenced()));
    }
    request.respond(response);
  }
}
