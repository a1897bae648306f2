package dev.tidemark.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.testkit.Bootstrap;
import dev.tidemark.testkit.Tidemark;
import dev.tidemark.testkit.TidemarkCluster;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A record is written, the answer is lost, and the producer sends it again. */
@Tidemark(topics = "orders", reset = Tidemark.Reset.EACH_TEST)
class RetryTest {
  @ParameterizedTest
  @CsvSource({"true, 1", "false, 2"})
  void onlyAnIdempotentProducerWritesOnce(
      String idempotent, int copies, TidemarkCluster cluster, @Bootstrap String servers)
      throws Exception {
    try (var producer = Clients.producer(servers, "enable.idempotence", idempotent)) {
      var _ = cluster.requests("PRODUCE").dropNextAnswers(1);
      producer.send(new ProducerRecord<>("orders", "once?")).get();
    }
    assertEquals(copies, cluster.state("orders", 0).replica(1).logEndOffset());
  }
}
