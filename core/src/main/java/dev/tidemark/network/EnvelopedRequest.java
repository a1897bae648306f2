package dev.tidemark.network;

import dev.tidemark.env.OutboundFrame;
import java.nio.ByteBuffer;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.NotControllerException;
import org.apache.kafka.common.message.EnvelopeResponseData;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** The owner of a forwarded request. It wraps the request's response in the Envelope response. */
final class EnvelopedRequest implements RequestOwner {
  private static final int LENGTH_BYTES = 4;

  private final Request envelope;
  private final ClientContext client;

  EnvelopedRequest(Request envelope, ClientContext client) {
    this.envelope = envelope;
    this.client = client;
  }

  @Override
  public ClientContext client() {
    return client;
  }

  @Override
  public void setClientSoftware(ClientInformation software) {
    // Only the client's own connection records it.
  }

  @Override
  public void onCompleted(Request request) {
    OutboundFrame frame = request.frame();
    if (!envelope.isCompleted() && frame != null) {
      envelope.respond(
          new EnvelopeResponseData().setResponseData(copy(frame).position(LENGTH_BYTES).slice()));
    }
  }

  /** Copies a frame that has no file records into one buffer. */
  static ByteBuffer copy(OutboundFrame frame) {
    ByteBuffer all = ByteBuffer.allocate(frame.length());
    for (OutboundFrame.Part part : frame.parts()) {
      if (!(part instanceof OutboundFrame.Bytes bytes)) {
        throw new IllegalStateException(
            "The response to a forwarded request contains file records");
      }
      all.put(bytes.buffer().duplicate());
    }
    return all.flip();
  }

  /**
   * Fails the envelope with NOT_CONTROLLER if this controller is not active, so that the broker
   * retries with the active one; nothing was changed here.
   */
  @Override
  public boolean interceptFailure(Request request, Throwable cause) {
    if (cause instanceof NotControllerException) {
      reject(Errors.NOT_CONTROLLER);
      return true;
    }
    return false;
  }

  private void reject(Errors error) {
    if (!envelope.isCompleted()) {
      envelope.respond(new EnvelopeResponseData().setErrorCode(error.code()).setResponseData(null));
    }
  }

  @Override
  public void closeFor(String reason) {
    envelope.logFailure(envelope, new InvalidRequestException(reason));
    reject(Errors.INVALID_REQUEST);
  }

  @Override
  public void execute(Runnable event) {
    envelope.owner().execute(event);
  }

  @Override
  public void logFailure(Request request, Throwable cause) {
    envelope.logFailure(request, cause);
  }

  @Override
  public void whenEnded(ApiKeys api, Runnable action) {
    // No forwardable API uses this callback.
  }

  @Override
  public void onSuspensionEnded() {
    // The frame belongs to the envelope.
  }
}
