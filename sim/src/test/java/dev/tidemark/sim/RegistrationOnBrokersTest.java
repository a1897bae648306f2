package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.protocol.request.ReceivedRequest;
import dev.tidemark.sim.stage.ReplicaStage;
import dev.tidemark.sim.stage.StagePlan;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.BrokerRegistrationResponseData;
import org.apache.kafka.common.message.UnregisterBrokerRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Registrations of a broker that is alive and has registered before. */
class RegistrationOnBrokersTest {

  @Test
  void aLateRegistrationOfAnEarlierIncarnationDoesNotFenceTheBroker() throws IOException {
    ReplicaStage stage = new ReplicaStage(StagePlan.of(3, 2));
    List<ReceivedRequest> sent = new ArrayList<>();
    stage.cluster.network.tap(frame -> {
      if (frame.isRequest(ApiKeys.BROKER_REGISTRATION)) {
        sent.add(ReceivedRequest.parse(frame.payload()));
      }
    });
    for (int run = 0; run < 2; run++) {
      stage.kill(List.of(2));
      stage.start(List.of(2));
      stage.awaitIsr(List.of(1, 2, 3));
    }
    stage.kill(List.of(1));
    stage.awaitLeader(2, 1);

    ReceivedRequest first = sent.get(0);
    var late =
        stage.cluster.send(
            stage.controller(),
            ClusterNode.CONTROLLER_PORT,
            ApiKeys.BROKER_REGISTRATION,
            first.header().apiVersion(),
            first.body().data());
    stage.settle();

    assertThat(stage.partition().leader).isEqualTo(2);
    assertThat(((BrokerRegistrationResponseData) late.response()).errorCode())
        .isEqualTo(Errors.STALE_BROKER_EPOCH.code());
  }

  @Test
  void aBrokerThatRegistersAgainWithoutARestartRejoinsTheIsrOfAnIdlePartition() throws IOException {
    ReplicaStage stage = new ReplicaStage(StagePlan.of(3, 2));
    var _ =
        stage.cluster.send(
            1,
            ClusterNode.PORT,
            ApiKeys.UNREGISTER_BROKER,
            0,
            new UnregisterBrokerRequestData().setBrokerId(3));
    stage.awaitIsr(List.of(1, 2));
    stage.awaitIsr(List.of(1, 2, 3));
  }
}
