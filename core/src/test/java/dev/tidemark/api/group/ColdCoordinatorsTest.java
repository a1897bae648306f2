package dev.tidemark.api.group;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Probe;
import java.util.Map;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.apache.kafka.common.requests.InitProducerIdRequest;
import org.apache.kafka.common.requests.InitProducerIdResponse;
import org.junit.jupiter.api.Test;

/** Coordinators load logs that are outside the page cache through background threads. */
class ColdCoordinatorsTest {
  private final GroupClient groups =
      new GroupClient(
          Map.of("offsets.topic.num.partitions", "1", "transaction.state.log.num.partitions", "1"));

  private long coldReadsBefore;

  private void restartWithColdCache() {
    groups.node().faults().cacheMissPercent(100);
    coldReadsBefore = Probe.COLD_READ.count();
    groups.restart();
    groups.advance(100);
  }

  @Test
  void offsetsAreLoaded() {
    assertThat(groups.commit("orders", 5)).isEqualTo(Errors.NONE);
    restartWithColdCache();
    assertThat(Errors.forCode(groups.fetch("orders").errorCode()))
        .isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);
    assertThat(GroupClient.offset(groups.fetch("orders"))).isEqualTo(5);
    assertThat(Probe.COLD_READ.count()).isGreaterThan(coldReadsBefore);
  }

  @Test
  void transactionalIdsAreLoaded() {
    groups.findCoordinator(CoordinatorType.TRANSACTION.id(), "app");
    groups.advance(100);
    InitProducerIdResponseData first = initProducerId();
    restartWithColdCache();
    InitProducerIdResponseData second = initProducerId();
    assertThat(second.producerId()).isEqualTo(first.producerId());
    assertThat(second.producerEpoch()).isGreaterThan(first.producerEpoch());
    assertThat(Probe.COLD_READ.count()).isGreaterThan(coldReadsBefore);
  }

  private InitProducerIdResponseData initProducerId() {
    var data =
        new InitProducerIdRequestData().setTransactionalId("app").setTransactionTimeoutMs(60_000);
    return groups
        .node()
        .call(new InitProducerIdRequest.Builder(data).build(), InitProducerIdResponse.class)
        .data();
  }
}
