package dev.tidemark.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.testkit.StoredRecord;
import dev.tidemark.testkit.Tidemark;
import dev.tidemark.testkit.TidemarkCluster;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;

/** Compaction leaves the active segment alone, and segments roll by record timestamps. */
@Tidemark(
    topics = "prices",
    topicConfigs = {"cleanup.policy=compact", "max.compaction.lag.ms=60000"},
    settings = "log.cleaner.backoff.ms=100")
class CompactionTest {
  @Test
  void onlyTheLastValueOfAKeyRemains(TidemarkCluster cluster, Producer<String, Integer> producer)
      throws Exception {
    for (int price = 1; price <= 5; price++) {
      producer.send(new ProducerRecord<>("prices", "book", price)).get();
    }

    cluster.time().advance(Duration.ofHours(1));
    long nowMs = cluster.time().now().toEpochMilli(); // the producer's own clock has not moved
    producer.send(new ProducerRecord<>("prices", 0, nowMs, "pen", 1)).get();

    List<StoredRecord> left = cluster.awaitRecords("prices", 0, records -> records.size() == 2);
    assertEquals(List.of(4L, 5L), left.stream().map(StoredRecord::offset).toList());
  }
}
