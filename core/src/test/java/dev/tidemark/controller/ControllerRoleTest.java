package dev.tidemark.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.tidemark.controller.config.ControllerConfig;
import dev.tidemark.controller.liveness.BrokerProbe;
import dev.tidemark.metadata.MetadataBootstrap;
import dev.tidemark.metadata.MetadataView;
import dev.tidemark.protocol.AdminRequests;
import java.io.IOException;
import java.util.Map;
import java.util.OptionalInt;
import org.apache.kafka.common.errors.NotControllerException;
import org.apache.kafka.common.message.BrokerHeartbeatResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.junit.jupiter.api.Test;

/** A controller is active exactly while it leads the metadata log. */
class ControllerRoleTest {
  private final ControlledCluster cluster = ControlledCluster.of(1);

  private CapturedReply<CreateTopicsResponseData> create(String name) {
    var request = AdminRequests.createTopic(name, 1, 1, Map.of());
    CapturedReply<CreateTopicsResponseData> answer = new CapturedReply<>();
    cluster.controller.createTopics(request, answer);
    return answer;
  }

  @Test
  void a_deposed_controller_rejects_requests_and_fails_pending_ones() {
    cluster.log.hold();
    CapturedReply<CreateTopicsResponseData> inFlight = create("one");
    CapturedReply<CreateTopicsResponseData> waiting = create("two");
    CapturedReply<BrokerHeartbeatResponseData> heartbeat = cluster.send(cluster.heartbeat(1));

    cluster.log.depose();

    assertThat(inFlight.failure).isInstanceOf(NotControllerException.class);
    assertThat(waiting.failure).isInstanceOf(NotControllerException.class);
    assertThat(heartbeat.failure).isInstanceOf(NotControllerException.class);
    assertThat(create("three").failure).isInstanceOf(NotControllerException.class);
  }

  @Test
  void a_deposed_controller_does_not_grant_a_pending_heartbeat() {
    CapturedReply<BrokerHeartbeatResponseData> heartbeat = cluster.send(cluster.heartbeat(1));

    cluster.log.depose();
    cluster.control.advance(1_000);

    assertThat(heartbeat.failure).isInstanceOf(NotControllerException.class);
  }

  @Test
  void a_new_log_gets_its_first_records_from_the_first_controller() {
    assertThat(cluster.log.batches.get(0).records()).isEqualTo(MetadataBootstrap.records(Map.of()));

    cluster.failOver();

    assertThat(cluster.log.batches.get(0).records()).isEqualTo(MetadataBootstrap.records(Map.of()));
    assertThat(cluster.log.batches.stream().filter(batch -> batch.records().size() > 3)).hasSize(1);
  }

  @Test
  void startup_fails_if_the_first_records_cannot_be_written() {
    FakeMetadataLog log = new FakeMetadataLog();
    log.failNext();
    Controller controller =
        new Controller(
            log,
            new MetadataView(),
            cluster.control,
            cluster.data,
            new ControllerConfig(1, 1, OptionalInt.empty(), true, Map.of()),
            ControlledCluster.DEFAULTS,
            BrokerProbe.none());

    assertThatThrownBy(controller::start)
        .isInstanceOf(IOException.class)
        .hasMessageContaining("bootstrap metadata records");
  }
}
