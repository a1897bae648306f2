package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.protocol.field.LostTailField;
import dev.tidemark.replica.PartitionLeader;
import dev.tidemark.sim.stage.ReplicaStage;
import dev.tidemark.sim.stage.StagePlan;
import dev.tidemark.sim.stage.Write;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Planned leader changes on complete brokers, in virtual time. */
class PlannedHandoverTest {
  private final ReplicaStage stage = new ReplicaStage(StagePlan.of(3, 2));

  PlannedHandoverTest() throws IOException {}

  enum Move {
    PREFERRED_ELECTION,
    REASSIGNMENT,
    CONTROLLED_SHUTDOWN
  }

  private void startMove(Move move) {
    switch (move) {
      case PREFERRED_ELECTION -> {
        var unused = stage.operator().reassign(3, List.of(2, 1, 3));
        stage.await("the new replica order", () -> stage.partition().replicas[0] == 2);
        unused = stage.operator().elect(3, false);
      }
      case REASSIGNMENT -> {
        var _ = stage.operator().reassign(3, List.of(2, 3));
      }
      case CONTROLLED_SHUTDOWN -> stage.node(1).stop();
    }
  }

  private Write produce(int broker, int acks) {
    SimpleRecord record = new SimpleRecord(nowMs(), new byte[] {'v'});
    return stage
        .client()
        .produce(broker, (short) acks, MemoryRecords.withRecords(Compression.NONE, record));
  }

  private long nowMs() {
    return stage.node(stage.controller()).machine().clock().wallMs();
  }

  private boolean leads(int broker) {
    return stage.replica(broker) instanceof PartitionLeader;
  }

  private void assertNoLostTailIsListed(int broker) {
    DescribeLogDirsRequestData request = new DescribeLogDirsRequestData();
    LostTailField.putCommand(request, "list");
    ApiMessage response =
        stage.cluster.call(broker, ApiKeys.DESCRIBE_LOG_DIRS, 4, request, ApiMessage.class);
    assertThat(LostTailField.resultIn(response).text()).isEqualTo("0\n");
  }

  @ParameterizedTest
  @EnumSource(Move.class)
  void losesNoAcksOneRecordWithASlowSuccessor(Move move) throws IOException {
    stage.cluster.network.slow(stage.host(1), stage.host(2), 200);
    List<Write> writes = new ArrayList<>();
    for (int i = 0; i < 300; i++) {
      if (i == 20) {
        startMove(move);
      }
      writes.add(produce(1, 1));
      stage.cluster.scheduler.runForMs(5);
    }

    assertThat(leads(2)).isTrue();
    writes.removeIf(write -> !write.hasResponse() || write.error() != Errors.NONE);
    assertThat(writes).hasSizeGreaterThanOrEqualTo(20);
    assertThat(stage.log(2)).hasSameSizeAs(writes);
    assertThat(stage.lostTails(1)).isEmpty();
    assertNoLostTailIsListed(2);
  }

  @ParameterizedTest
  @EnumSource(Move.class)
  void anEmptyPartitionMovesQuicklyAndListsNoLostTail(Move move) {
    long startMs = nowMs();
    startMove(move);
    stage.await("the new leader", () -> leads(2));

    assertThat(nowMs() - startMs).isLessThan(200);
    assertNoLostTailIsListed(2);
  }

  @Test
  void aSuccessorThatCannotCatchUpDelaysTheMoveOnlyUntilTheTimeout() throws IOException {
    stage.hold();
    Write write = produce(1, 1);
    stage.await("the response", write::hasResponse);
    long startMs = nowMs();
    startMove(Move.PREFERRED_ELECTION);
    stage.await("the new leader", () -> leads(2));

    assertThat(nowMs() - startMs).isBetween(2_250L, 2_500L);
    stage.release();
    stage.cluster.scheduler.runForMs(2_000);
    assertThat(stage.lostTails(1)).hasSize(1);
  }

  /** With broker 2 late, followers fetch too early; with broker 3 late, its Fetch is parked. */
  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void theFirstWriteToANewLeaderWaitsForNoBackoffOrLongPoll(int lateBroker) {
    assertThat(stage.cluster.create(1, "other", 3, 3)).isEqualTo(Errors.NONE);
    stage.cluster.scheduler.runForMs(2_000);
    stage.node(lateBroker).delayMetadata(30);
    startMove(Move.PREFERRED_ELECTION);
    stage.await("the new leader", () -> leads(2));

    long startMs = nowMs();
    Write write = produce(2, -1);
    stage.await("the response", write::hasResponse);

    assertThat(write.error()).isEqualTo(Errors.NONE);
    assertThat(nowMs() - startMs).isLessThan(100);
  }
}
