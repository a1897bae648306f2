package dev.tidemark.examples;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.kafka.annotation.KafkaListener;

/** The application of {@link SpringKafkaTest}; it knows nothing of Tidemark. */
@SpringBootApplication
class Shop {
  final BlockingQueue<String> heard = new LinkedBlockingQueue<>();

  @KafkaListener(topics = "orders", groupId = "shop")
  void onOrder(String order) {
    heard.add(order);
  }
}
