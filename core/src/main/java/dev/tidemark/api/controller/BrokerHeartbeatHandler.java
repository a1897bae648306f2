package dev.tidemark.api.controller;

import dev.tidemark.api.ControllerResponder;
import dev.tidemark.controller.ControllerCalls;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerHeartbeatResponseData;

/**
 * BrokerHeartbeat: renews a broker's session and lease (KIP-631). When the connection that carries
 * the heartbeats closes, the controller probes whether the broker is down.
 */
public final class BrokerHeartbeatHandler implements RequestHandler {
  private final ControllerCalls controller;

  public BrokerHeartbeatHandler(ControllerCalls controller) {
    this.controller = controller;
  }

  @Override
  public void handle(Request request) {
    BrokerHeartbeatRequestData data = request.data(BrokerHeartbeatRequestData.class);
    int brokerId = data.brokerId();
    long brokerEpoch = data.brokerEpoch();
    request.whenConnectionEnds(
        () -> controller.execute(active -> active.onConnectionLost(brokerId, brokerEpoch)));
    controller.call(
        (active, reply) -> active.heartbeat(data, reply),
        new ControllerResponder<BrokerHeartbeatResponseData>(request));
  }
}
