package dev.tidemark.network;

import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.protocol.field.PrivateField;
import dev.tidemark.protocol.request.LargeRequests;
import dev.tidemark.protocol.request.ReceivedRequest;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.EnvelopeRequestData;
import org.apache.kafka.common.message.EnvelopeResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Envelope: a client's request that a broker has forwarded to the controller (KIP-590). */
public final class EnvelopeHandler implements RequestHandler {
  private final HandlerRegistry handlers;
  private final Shard shard;

  /** {@code handlers} handle the enclosed requests. APIs that are not forwardable are rejected. */
  public EnvelopeHandler(HandlerRegistry handlers, Shard shard) {
    this.shard = shard;
    this.handlers = handlers;
  }

  @Override
  public void handle(Request envelope) {
    EnvelopeRequestData data = envelope.data(EnvelopeRequestData.class);
    ByteBuffer frame = data.requestData().duplicate();
    if (LargeRequests.isLarge(frame)) {
      // Copy the bytes, since the slices outlive the envelope's frame.
      envelope.suspend();
      shard
          .background()
          .run(
              LargeRequests.QUEUE,
              () -> LargeRequests.read(ByteBuffer.allocate(frame.remaining()).put(frame).flip()),
              Reply.of(
                  received -> envelope.resume(() -> start(envelope, received)),
                  failure -> envelope.resume(() -> reject(envelope, Errors.INVALID_REQUEST))));
      return;
    }
    ReceivedRequest received;
    try {
      received = ReceivedRequest.parse(frame);
    } catch (InvalidRequestException | UnsupportedVersionException e) {
      reject(envelope, Errors.INVALID_REQUEST);
      return;
    }
    start(envelope, received);
  }

  /** {@code received} is null if the enclosed request is malformed or exceeds a limit. */
  private void start(Request envelope, ReceivedRequest received) {
    EnvelopeRequestData data = envelope.data(EnvelopeRequestData.class);
    ClientContext client;
    try {
      client =
          PrivateField.OWN_REQUEST.longIn(data, 0) == 1
              ? envelope.client()
              : client(envelope.client(), data);
    } catch (InvalidRequestException | UnsupportedVersionException | UnknownHostException e) {
      reject(envelope, Errors.INVALID_REQUEST);
      return;
    }
    RequestHandler handler = handlers.handler(received.header().apiKey());
    boolean isSupported =
        received.header().apiKey().forwardable
            && handlers.supports(received.header().apiKey(), received.header().apiVersion());
    if (handler == null || !isSupported) {
      reject(envelope, Errors.INVALID_REQUEST);
      return;
    }
    EnvelopedRequest owner = new EnvelopedRequest(envelope, client);
    Request request = new Request(received, owner, envelope.startedNs());
    request.runContinuation(() -> handlers.dispatch(request, handler, shard));
  }

  private static ClientContext client(ClientContext broker, EnvelopeRequestData data)
      throws UnknownHostException {
    return new ClientContext(
        broker.connectionId(),
        InetAddress.getByAddress(data.clientHostAddress()),
        broker.port(),
        ForwardedPrincipal.read(data.requestPrincipal()),
        broker.listenerName(),
        broker.securityProtocol(),
        broker.software());
  }

  private static void reject(Request envelope, Errors error) {
    envelope.respond(new EnvelopeResponseData().setErrorCode(error.code()).setResponseData(null));
  }
}
