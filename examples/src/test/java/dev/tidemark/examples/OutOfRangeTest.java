package dev.tidemark.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.testkit.Bootstrap;
import dev.tidemark.testkit.Tidemark;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** What a consumer wants next was deleted meanwhile, as retention does it. */
@Tidemark(topics = "orders")
class OutOfRangeTest {
  @Test
  void autoOffsetResetDecidesWhoNotices(@Bootstrap String servers, Admin admin) throws Exception {
    var orders = new TopicPartition("orders", 0);
    try (var producer = Clients.producer(servers)) {
      producer.send(new ProducerRecord<>("orders", "old")).get();
      producer.send(new ProducerRecord<>("orders", "new")).get();
    }
    admin.deleteRecords(Map.of(orders, RecordsToDelete.beforeOffset(1))).all().get();
    try (var careful = Clients.consumer(servers, "auto.offset.reset", "none");
        var careless = Clients.consumer(servers, "auto.offset.reset", "earliest")) {
      for (var consumer : List.of(careful, careless)) {
        consumer.assign(List.of(orders));
        consumer.seek(orders, 0);
      }
      assertThrows(OffsetOutOfRangeException.class, () -> careful.poll(Duration.ofSeconds(30)));
      assertEquals(List.of("new"), Clients.read(careless, 1));
    }
  }
}
