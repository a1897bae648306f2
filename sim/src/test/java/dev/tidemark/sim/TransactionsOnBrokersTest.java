package dev.tidemark.sim;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.sim.stage.PendingCall;
import dev.tidemark.sim.stage.ReplicaStage;
import dev.tidemark.sim.stage.StagePlan;
import dev.tidemark.sim.stage.TransactionClient;
import dev.tidemark.sim.stage.Write;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Races of transactions that need control over single connections. Broker 2 coordinates. */
class TransactionsOnBrokersTest {
  private static final long DELAY_MS = 600;
  private static final short ACKS_ALL = -1;

  private final ReplicaStage stage;

  TransactionsOnBrokersTest() throws IOException {
    stage =
        new ReplicaStage(
            new StagePlan(
                1, List.of(Map.of(), Map.of()), Map.of(), "events", List.of(1), Map.of()));
    stage.createTransactionLog(List.of(2), Map.of());
  }

  private void assertSucceeds(PendingCall request) {
    stage.settle();
    assertThat(request.outcome()).isEqualTo("NONE");
  }

  private TransactionClient startTransaction(String id, boolean version2) {
    TransactionClient producer = new TransactionClient(stage, id, version2);
    assertSucceeds(producer.init());
    if (!version2) {
      assertSucceeds(producer.addPartition());
    }
    return producer;
  }

  private static Write write(TransactionClient producer, String value) {
    return producer.write(1, ACKS_ALL, new SimpleRecord(value.getBytes(UTF_8)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aWriteWhoseMarkerOvertakesItsVerificationOpensNoTransaction(boolean version2)
      throws IOException {
    TransactionClient other = startTransaction("other", true);
    write(other, "first");
    stage.settle();
    TransactionClient producer = startTransaction("late", version2);
    // This delays the connection for verifications. The one for markers does not exist yet.
    stage.cluster.network.delayBetween("n1", "n2", DELAY_MS);

    Write late = write(producer, "late");
    stage.await("the verdict", () -> TransactionClient.state(stage, "late").equals("Ongoing"));
    stage.cluster.scheduler.runForMs(version2 ? 0 : DELAY_MS + 50);
    assertSucceeds(producer.end(false));
    assertThat(late.isPending()).isTrue();
    stage.await("the response", late::hasResponse);
    assertSucceeds(other.end(true));

    assertThat(late.error())
        .isEqualTo(version2 ? Errors.INVALID_PRODUCER_EPOCH : Errors.NOT_ENOUGH_REPLICAS);
    assertThat(stage.log(1))
        .map(String::valueOf)
        .containsExactly("0:first", "0:(abort)", "0:(commit)");
    assertThat(stage.replica(1).lastStableOffset()).isEqualTo(3);
  }

  @Test
  void aWriteThatWaitsForItsLastMarkersDelaysNoOtherProducerAndThenSucceeds() {
    TransactionClient other = startTransaction("other", true);
    TransactionClient waiting = startTransaction("waiting", true);
    write(waiting, "first");
    stage.settle();
    holdMarkers(true);
    assertSucceeds(waiting.end(true));

    Write next = write(waiting, "next");
    stage.cluster.scheduler.runForMs(10);
    Write unrelated = write(other, "unrelated");
    stage.cluster.scheduler.runForMs(20);

    assertThat(unrelated.hasResponse()).isTrue();
    assertThat(unrelated.error()).isEqualTo(Errors.NONE);
    assertThat(next.isPending()).isTrue();
    holdMarkers(false);
    stage.await("the response", next::hasResponse);
    assertThat(next.error()).isEqualTo(Errors.NONE);
  }

  private void holdMarkers(boolean hold) {
    ClusterNode coordinator = stage.node(2);
    coordinator.onDataShard(() -> coordinator.insight().transactions().holdMarkers(hold));
  }

  @Test
  void writesThatWaitForAFrozenCoordinatorEndWithTheirTimeout() {
    TransactionClient producer = startTransaction("app", true);
    stage.cluster.network.cut("n1", "n2");
    Write write = write(producer, "a");
    stage.cluster.scheduler.runForMs(2_100);

    assertThat(write.hasResponse()).isTrue();
    assertThat(write.error()).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
  }
}
