package dev.tidemark.api;

import dev.tidemark.env.Reply;
import dev.tidemark.membership.Forwarder;
import dev.tidemark.network.Request;
import dev.tidemark.network.RequestHandler;

/** Forwards a request to the active controller, and relays its response. */
public final class ForwardingHandler implements RequestHandler {
  private final Forwarder forwarder;
  private final RequestHandler local;

  /** {@code local} handles the request while the active controller is in this process. */
  public ForwardingHandler(Forwarder forwarder, RequestHandler local) {
    this.forwarder = forwarder;
    this.local = local;
  }

  @Override
  public void handle(Request request) {
    forwarder.forward(
        request.header(),
        request.body(),
        callerOf(request),
        () -> request.runContinuation(() -> local.handle(request)),
        Reply.of(request::respond, request::fail));
  }

  /** The name under which the request's client takes turns at the controller. */
  public static String clientOf(Request request) {
    return callerOf(request).name(request.header());
  }

  public static Forwarder.Caller callerOf(Request request) {
    return new Forwarder.Caller(
        request.client().principal(), request.client().address(), request::isAbandoned);
  }
}
