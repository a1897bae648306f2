package dev.tidemark.sim;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.virtual.ExceptionTrap;
import dev.tidemark.virtual.PortCall;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

class LargeFailoverTest {
  private static final int PARTITIONS = 300;
  private static final int AHEAD = 2_000;

  private static int leaders(ClusterNode node) {
    int[] count = {0};
    requireNonNull(node.insight())
        .forEachReplica(replica -> count[0] += replica.leader() == null ? 0 : 1);
    return count[0];
  }

  @Test
  void aFollowerBecomesTheLeaderOfManyPartitionsInSlices() throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 2);
    cluster.create("wide", PARTITIONS, List.of(1, 2));
    cluster.await(() -> leaders(cluster.broker(1)) == PARTITIONS);
    cluster.broker(1).kill();

    cluster.await(() -> leaders(cluster.broker(2)) > 0);
    assertThat(leaders(cluster.broker(2))).isLessThan(PARTITIONS / 2);
    cluster.runForMs(10);
    assertThat(leaders(cluster.broker(2))).isEqualTo(PARTITIONS);
  }

  /** Broker 2 has just begun to take over the partitions, of which "zlast" comes last. */
  private static ClusterDriver startFailover() throws IOException {
    ClusterDriver cluster = new ClusterDriver(1, 3);
    cluster.create("wide", AHEAD, List.of(1, 2, 3));
    cluster.create("zlast", List.of(1, 2, 3)); // roles change in the order of the topic names
    cluster.await(() -> leaders(cluster.broker(1)) == AHEAD + 1);
    cluster.await(() -> cluster.follows(2, "zlast", 1));
    assertThat(cluster.produceAll(2, "zlast", "early")).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    cluster.broker(1).kill();
    cluster.await(() -> cluster.leads(2, "wide"));
    return cluster;
  }

  @Test
  void aWriteDoesNotWaitForTheSliceOfItsPartition() throws IOException {
    ClusterDriver cluster = startFailover();

    ClusterDriver.Exchange write = cluster.produce(2, "zlast", -1, 5_000, "v");

    cluster.await(() -> cluster.leads(2, "zlast"));
    assertThat(leaders(cluster.broker(2))).isLessThan(AHEAD);
    assertThat(cluster.awaitResult(write)).isEqualTo(Errors.NONE);
    cluster.await(() -> leaders(cluster.broker(2)) == AHEAD + 1);
    assertThat(cluster.read(2, "zlast")).containsExactly("v");
  }

  @Test
  void aTransactionalWriteDoesNotWaitForTheSliceOfItsPartition() throws IOException {
    int ahead = 2_000;
    ClusterDriver cluster = new ClusterDriver(1, 3);
    cluster.create("__transaction_state", List.of(2), "min.insync.replicas", "1");
    cluster.create("wide", ahead, List.of(1, 2, 3));
    cluster.create("zlast", List.of(1, 2, 3));
    cluster.await(() -> leaders(cluster.broker(1)) == ahead + 1);
    cluster.await(() -> cluster.follows(2, "zlast", 1));
    cluster.runForMs(2_000);
    var init =
        new InitProducerIdRequestData().setTransactionalId("id").setTransactionTimeoutMs(60_000);
    var producer =
        (InitProducerIdResponseData)
            cluster.awaitResult(
                cluster.send(2, ApiKeys.INIT_PRODUCER_ID, (short) 4, init, any -> any));
    var request = ClusterDriver.produceRequest("zlast", -1, 5_000, "").setTransactionalId("id");
    var record = new SimpleRecord(new byte[1]);
    request
        .topicData()
        .iterator()
        .next()
        .partitionData()
        .get(0)
        .setRecords(
            MemoryRecords.withTransactionalRecords(
                Compression.NONE, producer.producerId(), producer.producerEpoch(), 0, record));
    cluster.broker(1).kill();
    cluster.await(() -> cluster.leads(2, "wide"));

    // From version 12 on, the leader adds the partition to the transaction.
    ClusterDriver.Exchange write =
        cluster.send(2, ApiKeys.PRODUCE, (short) 12, request, any -> any);

    cluster.await(() -> cluster.leads(2, "zlast"));
    assertThat(leaders(cluster.broker(2))).isLessThan(ahead);
    var response = (ProduceResponseData) cluster.awaitResult(write);
    short errorCode =
        response.responses().iterator().next().partitionResponses().get(0).errorCode();
    assertThat(Errors.forCode(errorCode)).isEqualTo(Errors.NONE);
  }

  /** The replica is left without a role, so the node must report that it needs a restart. */
  @Test
  void anExceptionInARoleChangeThatAWriteHasStartedIsNotSwallowed() throws IOException {
    ClusterDriver cluster = startFailover();
    List<RuntimeException> uncaught = new ArrayList<>();
    ExceptionTrap trap = new ExceptionTrap(PortCall.CLOCK, false, shard -> isInEarlyChange(), 0);
    cluster.broker(2).machine().setTrap(trap, (shard, failure) -> uncaught.add(failure));

    cluster.awaitResult(cluster.produce(2, "zlast", -1, 5_000, "v"));
    cluster.runForMs(10);

    assertThat(trap.thrown()).isNotNull();
    assertThat(cluster.leads(2, "zlast")).isFalse();
    assertThat(uncaught).containsExactly(trap.thrown());
  }

  private static boolean isInEarlyChange() {
    return StackWalker.getInstance()
        .walk(frames -> frames.anyMatch(one -> one.getMethodName().equals("applyDeferredRole")));
  }
}
