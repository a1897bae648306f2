package dev.tidemark.api;

import dev.tidemark.env.Reply;
import dev.tidemark.network.Request;
import org.apache.kafka.common.protocol.ApiMessage;

/** Completes a request with the controller's reply. */
public record ControllerResponder<T extends ApiMessage>(Request request) implements Reply<T> {
  @Override
  public void succeed(T result) {
    request.respond(result);
  }

  @Override
  public void fail(Throwable cause) {
    request.fail(cause);
  }
}
