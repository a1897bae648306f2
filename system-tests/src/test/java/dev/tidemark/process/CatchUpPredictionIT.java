package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares a live prediction with the time that a throttled follower then takes. */
@Tag("nightly")
@Tag("limits")
class CatchUpPredictionIT {
  private static final byte[] VALUE = new byte[100_000];

  @Test
  void aPredictionForOneGigabyteUnderLoadIsWithinTwentyPercent() throws Exception {
    ScheduledExecutorService load = Executors.newSingleThreadScheduledExecutor();
    try (NodeCluster cluster = NodeCluster.start(3);
        var producer =
            new KafkaProducer<>(
                Map.of("bootstrap.servers", cluster.bootstrap()),
                new ByteArraySerializer(),
                new ByteArraySerializer())) {
      cluster.awaitBrokers();
      cluster.createTopic(
          "heavy", List.of(1, 2, 3), Map.of("follower.replication.throttled.replicas", "*"));
      cluster
          .command("config set --cluster follower.replication.throttled.rate=25000000")
          .requireSuccess();
      cluster.node(3).stop();
      Runnable write =
          () -> {
            var _ = producer.send(new ProducerRecord<>("heavy", VALUE));
          };
      for (int i = 0; i < 10_000; i++) {
        write.run();
      }
      producer.flush();
      cluster.node(3).start();
      cluster.awaitBrokers();
      // The load starts after a commit, so that it cannot arrive in a burst.
      cluster.awaitMetadata();
      producer.send(new ProducerRecord<>("heavy", VALUE)).get();
      var _ = load.scheduleAtFixedRate(write, 0, 20, TimeUnit.MILLISECONDS);

      JsonNode prediction =
          cluster.command("catch-up --broker 3 --format json").json().at("/followers/0");
      long startNs = System.nanoTime();
      cluster.awaitInSync("heavy");
      double seconds = (System.nanoTime() - startNs) / 1e9;
      System.out.println("Predicted " + prediction + "; took " + seconds + " s");
      assertThat(prediction.get("seconds").asDouble()).isBetween(0.8 * seconds, 1.2 * seconds);

      // 5 MB/s for an hour, at 25 MB/s: 900 s.
      JsonNode outage =
          cluster
              .command("catch-up --broker 3 --outage 1h --format json")
              .json()
              .at("/followers/0");
      assertThat(outage.get("seconds").asDouble()).as("%s", outage).isBetween(720.0, 1080.0);
    } finally {
      load.shutdownNow();
    }
  }
}
