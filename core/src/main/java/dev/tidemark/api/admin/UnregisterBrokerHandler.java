package dev.tidemark.api.admin;

import dev.tidemark.controller.ControllerCalls;
import dev.tidemark.metadata.Reply;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;
import org.apache.kafka.common.message.UnregisterBrokerRequestData;
import org.apache.kafka.common.message.UnregisterBrokerResponseData;

/** UnregisterBroker: removes the registration of a decommissioned broker. */
public final class UnregisterBrokerHandler implements RequestHandler {
  private final ControllerCalls controller;

  public UnregisterBrokerHandler(ControllerCalls controller) {
    this.controller = controller;
  }

  @Override
  public void handle(Request request) {
    int brokerId = request.data(UnregisterBrokerRequestData.class).brokerId();
    controller.<Integer>call(
        (active, reply) -> active.unregisterBroker(brokerId, reply),
        new Reply<>() {
          @Override
          public void succeed(Integer removedId) {
            request.respond(new UnregisterBrokerResponseData());
          }

          @Override
          public void fail(Throwable cause) {
            request.fail(cause);
          }
        });
  }
}
