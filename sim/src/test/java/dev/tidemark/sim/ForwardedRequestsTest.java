package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.protocol.AdminRequests;
import java.io.IOException;
import java.util.Map;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** A broker forwards the requests of all its clients to the active controller. */
class ForwardedRequestsTest {
  @Test
  void aCreationThatWaitsForALeaseDelaysNoOtherClient() throws IOException {
    SimulatedCluster cluster =
        new SimulatedCluster(1, null)
            .formatted(new Layout(3, true, 3, 1).roles(), Map.of())
            .startAll();
    assertThat(cluster.create(1, "t", 3, 3)).isEqualTo(Errors.NONE);
    cluster.node(3).stallMetadata(true);
    cluster.delete(1, "t");
    var request = AdminRequests.createTopic("t", 1, 1, Map.of());
    SimulatedCluster.Sent recreation =
        cluster.send(1, ClusterNode.PORT, ApiKeys.CREATE_TOPICS, 7, request);
    cluster.scheduler.runForMs(50);

    assertThat(cluster.create(1, "other", 1, 1)).isEqualTo(Errors.NONE);
    cluster.delete(1, "other");

    assertThat(recreation.isPending()).isTrue();
    cluster.await("the creation", () -> !recreation.isPending());
    assertThat(recreation.response())
        .isInstanceOfSatisfying(
            CreateTopicsResponseData.class,
            response -> assertThat(response.topics().find("t").errorCode()).isZero());
  }
}
