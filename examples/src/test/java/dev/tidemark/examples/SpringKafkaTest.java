package dev.tidemark.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.testkit.TidemarkCluster;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.test.context.DynamicPropertyRegistrar;

/** A Spring Boot application finds the cluster by {@code spring.kafka.bootstrap-servers}. */
@SpringBootTest(properties = "spring.kafka.consumer.auto-offset-reset=earliest")
class SpringKafkaTest {
  @Autowired KafkaTemplate<String, String> template;
  @Autowired Shop shop;

  @Test
  void aListenerHearsWhatATemplateSends() throws Exception {
    template.send("orders", "hello").get();
    assertEquals("hello", shop.heard.poll(30, TimeUnit.SECONDS));
  }

  @TestConfiguration
  static class Kafka {
    @Bean
    TidemarkCluster kafka() {
      return TidemarkCluster.builder().brokers(3).topic("orders", 1).start();
    }

    @Bean
    DynamicPropertyRegistrar address(TidemarkCluster kafka) {
      return registry -> registry.add("spring.kafka.bootstrap-servers", kafka::bootstrapServers);
    }
  }
}
