package dev.tidemark.network;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.metrics.RequestMetrics;
import dev.tidemark.virtual.FakeShard;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.errors.AuthorizerNotReadyException;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.EnvelopeRequestData;
import org.apache.kafka.common.message.EnvelopeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ElectLeadersRequest;
import org.apache.kafka.common.requests.EnvelopeRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.junit.jupiter.api.Test;

class EnvelopeHandlerTest {
  private final FakeShard shard = new FakeShard();
  private final FakeConnection peer = new FakeConnection();
  private final HandlerRegistry handlers = new HandlerRegistry(null);

  @Test
  void aControllerThatHasNotLoadedItsAclsMakesTheBrokerRetry() {
    EnvelopeResponseData[] response = {null};
    handlers
        .add(
            ApiKeys.ELECT_LEADERS,
            AccessRule.OPEN,
            request -> {
              throw new AuthorizerNotReadyException();
            })
        .add(
            ApiKeys.ENVELOPE,
            AccessRule.OPEN,
            request -> {
              request.beforeResponse(data -> response[0] = (EnvelopeResponseData) data);
              new EnvelopeHandler(handlers, shard).handle(request);
            });
    var envelope =
        new EnvelopeRequestData()
            .setRequestData(
                election()
                    .serializeWithHeader(
                        new RequestHeader(ApiKeys.ELECT_LEADERS, (short) 2, "admin", 1)))
            .setRequestPrincipal(ForwardedPrincipal.write(KafkaPrincipal.ANONYMOUS))
            .setClientHostAddress(new byte[] {127, 0, 0, 1});

    connection().onFrame(peer, peer.frame(new EnvelopeRequest(envelope, (short) 0), 1));

    assertThat(Errors.forCode(response[0].errorCode())).isEqualTo(Errors.NOT_CONTROLLER);
  }

  @Test
  void aDirectRequestGetsTheSameError() {
    ElectLeadersResponseData[] response = {null};
    handlers.add(
        ApiKeys.ELECT_LEADERS,
        AccessRule.OPEN,
        request -> {
          request.beforeResponse(data -> response[0] = (ElectLeadersResponseData) data);
          throw new AuthorizerNotReadyException();
        });

    connection().onFrame(peer, peer.frame(election(), 1));

    assertThat(response[0].errorCode()).isEqualTo(Errors.NOT_CONTROLLER.code());
  }

  private static ElectLeadersRequest election() {
    return new ElectLeadersRequest.Builder(ElectionType.PREFERRED, null, 1_000).build((short) 2);
  }

  private ClientConnection connection() {
    return new ClientConnection(
        peer,
        shard,
        handlers,
        new RequestMetrics(shard.clock()),
        new ClientErrorLogLimiter(shard.clock(), shard.timers()),
        null,
        null);
  }
}
