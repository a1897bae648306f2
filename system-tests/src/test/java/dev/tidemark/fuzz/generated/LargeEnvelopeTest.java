package dev.tidemark.fuzz.generated;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.EnvelopeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.EnvelopeResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder;
import org.junit.jupiter.api.Test;

/** A broker of an earlier release forwards a large request whole. */
class LargeEnvelopeTest {
  private static ByteBuffer frame(RequestHeader header, ApiMessage body) {
    return RequestUtils.serialize(header.data(), header.headerVersion(), body, header.apiVersion());
  }

  @Test
  void theControllerHandlesItInSlicesAndRespondsOnce() throws IOException {
    VirtualNode node = new VirtualNode(new VirtualNode.Setup(false, 1, true));
    CreateTopicsRequestData creation = new CreateTopicsRequestData().setTimeoutMs(10_000);
    for (int i = 0; i < 600; i++) {
      var topic = new CreateTopicsRequestData.CreatableTopic().setName("t" + i);
      creation.topics().mustAdd(topic.setNumPartitions(1).setReplicationFactor((short) 1));
    }
    RequestHeader inner = new RequestHeader(ApiKeys.CREATE_TOPICS, (short) 7, "client", 7);
    RequestHeader outer = new RequestHeader(ApiKeys.ENVELOPE, (short) 0, "broker", 1);
    var envelope =
        new EnvelopeRequestData()
            .setRequestData(frame(inner, creation))
            .setClientHostAddress(new byte[] {127, 0, 0, 1})
            .setRequestPrincipal(
                new DefaultKafkaPrincipalBuilder(null, null).serialize(KafkaPrincipal.ANONYMOUS));
    Peer broker = new Peer(node, 0, "broker", true);

    broker.write(frame(outer, envelope));

    assertThat(node.image().topics().topicsById()).isEmpty();
    node.advanceMs(1_000);
    var response = (EnvelopeResponse) AbstractResponse.parseResponse(broker.read(), outer);
    assertThat(AbstractResponse.parseResponse(response.responseData(), inner).errorCounts())
        .isEqualTo(Map.of(Errors.NONE, 600));
    assertThat(node.image().topics().topicsById()).hasSize(600);
    assertThat(broker.framesInUse()).isZero();
  }
}
