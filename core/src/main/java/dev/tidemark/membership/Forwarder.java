package dev.tidemark.membership;

import dev.tidemark.env.Clock;
import dev.tidemark.env.Reply;
import dev.tidemark.env.Shard;
import dev.tidemark.network.ForwardedPrincipal;
import dev.tidemark.protocol.PeerConnection;
import dev.tidemark.protocol.field.PrivateField;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.message.EnvelopeRequestData;
import org.apache.kafka.common.message.EnvelopeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.ResponseHeader;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/**
 * Forwards client requests to the active controller (KIP-590), and retries while there is none or
 * it does not respond. Owned by the data shard.
 */
public final class Forwarder {
  /** The default request timeout of Kafka's clients. */
  private static final long TIMEOUT_MS = 30_000;

  private static final long RETRY_MS = 50;

  private final KnownController known;
  private final ForwardingChannels channels;
  private final Shard data;
  private final Clock clock;

  /** {@code channel} must not be shared. */
  public Forwarder(KnownController known, RoutedChannel channel, Shard data) {
    this.known = known;
    this.channels = new ForwardingChannels(channel);
    this.data = data;
    this.clock = data.clock();
  }

  /** The client that sent a request. */
  public record Caller(KafkaPrincipal principal, InetAddress address, BooleanSupplier isGone) {
    /** The broker itself. */
    public static final Caller SELF =
        new Caller(KafkaPrincipal.ANONYMOUS, InetAddress.getLoopbackAddress(), () -> false);

    /** Equal for all connections of one client. */
    public String name(RequestHeader header) {
      return principal + " " + address.getHostAddress() + " " + header.clientId();
    }
  }

  /**
   * Forwards a request. If the active controller is in this process, {@code local} runs instead and
   * {@code reply} is not called.
   *
   * @param header the request's header, which determines the version that is sent
   */
  public void forward(
      RequestHeader header,
      AbstractRequest request,
      Caller caller,
      Runnable local,
      Reply<ApiMessage> reply) {
    new Forwarding(header, request, caller, local, reply).attempt();
  }

  /**
   * Delays the outcomes that lead to a retry. The connection stays taken meanwhile, so that the
   * rate of attempts does not grow with the number of waiting requests.
   */
  private final class Backoff implements PeerConnection.ResponseHandler {
    private final PeerConnection.ResponseHandler callback;

    Backoff(PeerConnection.ResponseHandler callback) {
      this.callback = callback;
    }

    @Override
    public void onResponse(ApiMessage response) {
      if (((EnvelopeResponseData) response).errorCode() == Errors.NOT_CONTROLLER.code()) {
        onFailed(PeerConnection.Failure.UNREACHABLE);
      } else {
        callback.onResponse(response);
      }
    }

    @Override
    public void onFailed(PeerConnection.Failure failure) {
      var _ = data.timers().schedule(RETRY_MS, () -> callback.onFailed(failure));
    }
  }

  /** One request, until it has a response or times out. */
  private final class Forwarding implements ForwardingChannels.Call {
    private final RequestHeader header;
    private final AbstractRequest request;
    private final Caller caller;
    private final Runnable local;
    private final Reply<ApiMessage> reply;
    private final long endMs = clock.monotonicMs() + TIMEOUT_MS;

    Forwarding(
        RequestHeader header,
        AbstractRequest request,
        Caller caller,
        Runnable local,
        Reply<ApiMessage> reply) {
      this.header = header;
      this.request = request;
      this.caller = caller;
      this.local = local;
      this.reply = reply;
    }

    void attempt() {
      if (needsChannel()) {
        channels.submit(caller.name(header), this);
      }
    }

    @Override
    public boolean sendOn(ControllerChannel channel, PeerConnection.ResponseHandler callback) {
      if (!needsChannel()) {
        return false;
      }
      channel.send(
          ApiKeys.ENVELOPE,
          envelope(),
          Math.max(1, endMs - clock.monotonicMs()),
          new Backoff(callback));
      return true;
    }

    @Override
    public void reject(RuntimeException cause) {
      reply.fail(cause);
    }

    /** Ends the request here if it need not or may no longer be sent. */
    private boolean needsChannel() {
      long remainingMs = endMs - clock.monotonicMs();
      if (caller.isGone().getAsBoolean()) {
        return false;
      }
      if (known.current().isLocal()) {
        local.run();
      } else if (remainingMs <= 0) {
        reply.fail(
            new TimeoutException(
                "No active controller responded within " + TIMEOUT_MS + " ms; try again"));
      } else {
        return true;
      }
      return false;
    }

    private EnvelopeRequestData envelope() {
      EnvelopeRequestData envelope =
          new EnvelopeRequestData()
              .setRequestData(request.serializeWithHeader(header))
              .setRequestPrincipal(ForwardedPrincipal.write(caller.principal()))
              .setClientHostAddress(caller.address().getAddress());
      if (caller.equals(Caller.SELF)) {
        PrivateField.OWN_REQUEST.putLong(envelope, 1);
      }
      return envelope;
    }

    @Override
    public void onFailed(PeerConnection.Failure failure) {
      attempt();
    }

    @Override
    public void onResponse(ApiMessage response) {
      EnvelopeResponseData envelope = (EnvelopeResponseData) response;
      Errors error = Errors.forCode(envelope.errorCode());
      ByteBuffer inner = envelope.responseData();
      if (error != Errors.NONE || inner == null) {
        reply.fail(
            error == Errors.NONE ? Errors.UNKNOWN_SERVER_ERROR.exception() : error.exception());
      } else {
        reply.succeed(parse(inner));
      }
    }

    private ApiMessage parse(ByteBuffer inner) {
      ApiKeys api = header.apiKey();
      var _ = ResponseHeader.parse(inner, api.responseHeaderVersion(header.apiVersion()));
      return AbstractResponse.parseResponse(api, new ByteBufferAccessor(inner), header.apiVersion())
          .data();
    }
  }
}
