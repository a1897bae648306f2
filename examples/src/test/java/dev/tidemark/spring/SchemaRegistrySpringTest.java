package dev.tidemark.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.testkit.Tidemark;
import dev.tidemark.testkit.TidemarkCluster;
import java.net.URI;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Configuration;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.test.annotation.DirtiesContext;

@Tag("slow")
@Tag("testkit")
@SpringBootTest(
    classes = SchemaRegistrySpringTest.Application.class,
    properties = {
      "spring.kafka.properties.schema.registry.url=production",
      "spring.kafka.producer.properties[schema.registry.url]=production"
    })
@Tidemark(schemaRegistry = true)
@DirtiesContext
class SchemaRegistrySpringTest {
  @Autowired ProducerFactory<?, ?> producers;
  @Autowired ConsumerFactory<?, ?> consumers;

  @Configuration
  @EnableAutoConfiguration
  static class Application {}

  @Test
  void serializersGetTheClustersRegistry(TidemarkCluster cluster) throws Exception {
    String url = cluster.schemaRegistryUrl();

    assertThat(producers.getConfigurationProperties()).containsEntry("schema.registry.url", url);
    assertThat(consumers.getConfigurationProperties()).containsEntry("schema.registry.url", url);
    try (var subjects = URI.create(url + "/subjects").toURL().openStream()) {
      assertThat(subjects).hasContent("[]");
    }
  }
}
