package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.env.Directory;
import dev.tidemark.log.file.FileNames;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** A broker's data shards share one budget for the batches that repairs hold. */
class RepairMemoryTest {
  private static final String FIRST = "00000000000000000000.log";
  private static final List<String> TOPICS = List.of("a", "b", "c", "d", "e", "f");

  private ClusterDriver cluster;
  private long mostAtOnce;

  @Test
  void segmentsThatAreLostOnManyShardsAreFetchedInTurns() throws IOException {
    cluster = new ClusterDriver(1, 2);
    for (String topic : TOPICS) {
      // A segment of more than one part shows as a temporary file between events.
      cluster.create(topic, List.of(1, 2), "segment.bytes", "5000000", "retention.ms", "-1");
      for (int batch = 0; batch < 6; batch++) {
        var request = ClusterDriver.produceRequest(topic, -1, 5_000, "x".repeat(900_000));
        cluster.awaitResult(
            cluster.send(1, ApiKeys.PRODUCE, (short) 9, request, any -> Errors.NONE));
      }
    }
    cluster.runForMs(2 * ClusterDriver.CHECKPOINT_INTERVAL_MS);
    cluster.broker(2).stop();
    cluster.await(() -> !cluster.broker(2).isRunning());
    for (String topic : TOPICS) {
      dir(2, topic).delete(FIRST);
    }

    cluster
        .broker(2)
        .afterEvents(() ->
            mostAtOnce = Math.max(mostAtOnce, TOPICS.stream().filter(this::isFetching).count()));
    cluster.cluster().network.distance(cluster.broker(1).host(), cluster.broker(2).host(), 100);
    cluster.broker(2).drawShards(() -> 8);
    cluster.broker(2).start();
    cluster.runForMs(20_000);

    assertThat(mostAtOnce).isEqualTo(1);
    for (String topic : TOPICS) {
      assertThat(cluster.state(topic).isr).hasSize(2);
      assertThat(dir(2, topic).readAll(FIRST)).isEqualTo(dir(1, topic).readAll(FIRST));
    }
  }

  private Directory dir(int broker, String topic) {
    return cluster.broker(broker).metadataLogDir().directory(topic + "-0");
  }

  private boolean isFetching(String topic) {
    try {
      return dir(2, topic).exists(FIRST + FileNames.TEMPORARY);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
