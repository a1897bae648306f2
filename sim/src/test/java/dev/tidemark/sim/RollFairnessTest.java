package dev.tidemark.sim;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.protocol.PeerConnection;
import dev.tidemark.virtual.SimNode;
import dev.tidemark.virtual.SimShard;
import dev.tidemark.virtual.VirtualDialer;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

/** A batch that waits for a roll is not overtaken by the later batches of another connection. */
class RollFairnessTest {
  private static final int BULK_BATCHES = 30;
  private static final long LONG_MS = 20_000;

  @Test
  void aSmallBatchDoesNotWaitForAnotherConnectionsWholePipeline() throws IOException {
    SimulatedCluster cluster =
        new SimulatedCluster(1, null).standalone(Map.of("log.segment.bytes", "1048576")).startAll();
    SimNode creator = cluster.newMachine("c1");
    List<Long> created = new SimulatedProducer(creator, cluster.network, (short) 1).offsets();
    cluster.await("the topic", () -> !created.isEmpty());
    creator.kill();
    SimShard client = cluster.newMachine("c2").newShard("client");
    PeerConnection bulk = connect(cluster, client);
    PeerConnection other = connect(cluster, client);
    cluster.await("the connection", produce(client, other, "first")::isDone);

    String overHalfASegment = "x".repeat(600_000);
    for (int i = 0; i < BULK_BATCHES; i++) {
      produce(client, bulk, overHalfASegment);
    }
    // Responses wait for their syncs, and so say little about how far the appends have come.
    var log = requireNonNull(requireNonNull(cluster.node(1).insight()).replica("t", 0)).log();
    long afterFirstRoll = log.logEndOffset() + 2;
    cluster.await("the first roll", () -> log.logEndOffset() >= afterFirstRoll);
    ClusterDriver.Exchange small = produce(client, other, "small");
    cluster.await("the small write", small::isDone);

    assertThat(offsetOf(small) - afterFirstRoll)
        .as("large batches that were appended meanwhile")
        .isBetween(0L, BULK_BATCHES / 3L);
  }

  private static long offsetOf(ClusterDriver.Exchange write) {
    return (Long) requireNonNull(write.awaitResult());
  }

  private static PeerConnection connect(SimulatedCluster cluster, SimShard client) {
    return new PeerConnection(
        new VirtualDialer(client),
        client.timers(),
        "client",
        cluster.node(1).host(),
        ClusterNode.PORT);
  }

  /** The result is the base offset. */
  private static ClusterDriver.Exchange produce(
      SimShard client, PeerConnection connection, String value) {
    ClusterDriver.Exchange exchange =
        new ClusterDriver.Exchange(response ->
            ((ProduceResponseData) response)
                .responses()
                .iterator()
                .next()
                .partitionResponses()
                .get(0)
                .baseOffset());
    var request = ClusterDriver.produceRequest("t", 1, 5_000, value);
    client.execute(() -> connection.send(ApiKeys.PRODUCE, (short) 9, request, LONG_MS, exchange));
    return exchange;
  }
}
