package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.sim.stage.ReplicaStage;
import dev.tidemark.sim.stage.StagePlan;
import dev.tidemark.sim.stage.TopicClient;
import dev.tidemark.sim.stage.Write;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.junit.jupiter.api.Test;

/** At most one broker acts as a partition's leader at a time. */
class LeadershipOnBrokersTest {
  private static final long SESSION_MS = 9_000;
  private static final long STEP_MS = 100;
  private static final short ALL = -1;

  /** KAFKA-15489: clients still reach the old leader and would get stale responses. */
  @Test
  void anIsolatedLeaderStopsServingBeforeAnotherOneLeads() throws IOException {
    ReplicaStage stage = new ReplicaStage(StagePlan.of(3, 2));
    Write a = produce(stage, 1, "a");
    stage.await("the answer", () -> !a.isPending());
    for (int other = 2; other <= stage.controller(); other++) {
      stage.cut(1, other);
      stage.cut(other, 1);
    }
    long cutMs = nowMs(stage);
    List<Write> all = new ArrayList<>();
    long lastOldMs = 0;
    long firstNewMs = 0;
    while (nowMs(stage) < cutMs + 2 * SESSION_MS) {
      all.add(produce(stage, 1, "lost"));
      if (leads(stage, 1)) {
        lastOldMs = nowMs(stage);
      }
      if (firstNewMs == 0 && leads(stage, 2)) {
        firstNewMs = nowMs(stage);
      }
      stage.cluster.scheduler.runForMs(STEP_MS);
    }

    assertThat(lastOldMs).isGreaterThan(cutMs).isLessThan(cutMs + SESSION_MS);
    assertThat(firstNewMs).isGreaterThan(lastOldMs);
    Write b = produce(stage, 2, "b");
    stage.await("the answer", () -> !b.isPending());
    assertThat(b.offset()).isEqualTo(1);
    stage.heal();
    stage.awaitIsr(List.of(1, 2, 3));
    stage.await("the ends", () -> all.stream().noneMatch(Write::isPending));
    assertThat(all).noneMatch(write -> write.hasResponse() && write.error() == Errors.NONE);
    for (int broker = 1; broker <= 3; broker++) {
      assertThat(stage.log(broker)).hasToString("[0:a, 1:b]");
    }
  }

  private static Write produce(ReplicaStage stage, int broker, String value) {
    return stage
        .client()
        .produce(
            broker,
            ALL,
            MemoryRecords.withRecords(
                Compression.NONE,
                new SimpleRecord(nowMs(stage), value.getBytes(StandardCharsets.UTF_8))));
  }

  private static long nowMs(ReplicaStage stage) {
    return stage.node(stage.controller()).machine().clock().wallMs();
  }

  private static boolean leads(ReplicaStage stage, int broker) {
    var latest =
        stage.client().offset(broker, ListOffsetsRequest.LATEST_TIMESTAMP, TopicClient.NO_EPOCH);
    return latest != null && latest.errorCode() == Errors.NONE.code();
  }
}
