package dev.tidemark.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.testing.Await;
import dev.tidemark.testing.Http;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A mirror matters most when its source is down. */
@Tag("slow")
@Tag("links")
class MirrorHttpIT {
  @Test
  void aDefaultReadNeedsNoSource() throws Exception {
    BrokerUnderTest source = BrokerUnderTest.startEphemeral();
    try (source;
        var producer =
            new KafkaProducer<>(
                Map.<String, Object>of("bootstrap.servers", source.bootstrap()),
                new StringSerializer(),
                new StringSerializer());
        BrokerUnderTest target =
            BrokerUnderTest.startCluster(
                Installation.get().newDirectory("data"), 1, "--follow", source.bootstrap())) {
      producer.send(new ProducerRecord<>("orders", "book")).get();
      String records =
          target.announcement().stream()
                  .filter(line -> line.startsWith("Dashboard: "))
                  .findFirst()
                  .orElseThrow()
                  .replaceFirst("Dashboard: (http://[^/]+).*", "$1")
              + "/v1/topics/orders/partitions/0/records";
      Await.until("the copy", () -> Http.get(records).body().contains("book"));

      int _ = source.stop();

      assertThat(Http.get(records).body()).contains("book", "eventual");
    }
  }
}
