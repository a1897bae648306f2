package dev.tidemark.testkit;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.util.ClassUtils;

/**
 * Gives the Spring context of a {@link Tidemark} class its cluster. Only Spring loads this class.
 */
final class SpringContexts implements ContextCustomizerFactory {
  private static final String NAME = TidemarkCluster.class.getName();
  private static final String REGISTRY_URL = "schema.registry.url";

  /** The configs of each of these take precedence over {@code spring.kafka.bootstrap-servers}. */
  private static final List<String> CLIENTS =
      List.of("", "producer.", "consumer.", "admin.", "streams.");

  @Override
  public @Nullable ContextCustomizer createContextCustomizer(
      Class<?> testClass, List<ContextConfigurationAttributes> attributes) {
    Tidemark annotation =
        TestContextAnnotationUtils.findMergedAnnotation(testClass, Tidemark.class);
    return annotation == null ? null : new Customizer(annotation);
  }

  /** Part of the key of Spring's cache, so classes with equal annotations can share a context. */
  private record Customizer(Tidemark annotation) implements ContextCustomizer {
    @Override
    public void customizeContext(
        ConfigurableApplicationContext context, MergedContextConfiguration config) {
      var beans = (DefaultSingletonBeanRegistry) context.getBeanFactory();
      var parent = context.getParent();
      boolean isInherited = parent != null && parent.containsBean(NAME);
      TidemarkCluster cluster =
          parent != null && isInherited
              ? parent.getBean(NAME, TidemarkCluster.class)
              : SpringCluster.adopt(config.getTestClass(), annotation);
      if (!isInherited) {
        SpringCluster shared = new SpringCluster(cluster);
        beans.registerSingleton(NAME, cluster);
        beans.registerSingleton(SpringCluster.class.getName(), shared);
        beans.registerDisposableBean(NAME, shared::close); // the first, so that it is closed last
      }
      connect(context.getEnvironment(), cluster);
      if (ClassUtils.isPresent(
          "org.springframework.kafka.core.KafkaAdmin", context.getClassLoader())) {
        cluster.pauseDuringResets(new SpringKafkaClients(context));
      }
    }

    private void connect(ConfigurableEnvironment environment, TidemarkCluster cluster) {
      Map<String, Object> properties = new HashMap<>();
      String servers = cluster.bootstrapServers();
      Map<String, Object> configs = cluster.clientProps();
      // The application may be configured for a cluster with other security.
      Object protocol = configs.computeIfAbsent("security.protocol", any -> "PLAINTEXT");
      for (String client : CLIENTS) {
        properties.put("spring.kafka." + client + "security.protocol", protocol);
        properties.put("spring.kafka." + client + "bootstrap-servers", servers);
        configs.forEach(
            (key, value) -> properties.put("spring.kafka." + client + "properties." + key, value));
      }
      // By reference, so that all clients follow a test that sets the main property dynamically.
      properties.replaceAll(
          (key, value) -> value.equals(servers) ? "${spring.kafka.bootstrap-servers}" : value);
      Stream.of(
              "spring.kafka.bootstrap-servers",
              "spring.embedded.kafka.brokers",
              "spring.cloud.stream.kafka.binder.brokers")
          .forEach(key -> properties.put(key, servers));
      if (configs.get(REGISTRY_URL) instanceof String url) {
        Stream.of(
                "",
                "spring.cloud.stream.kafka.binder.configuration.",
                "spring.cloud.stream.kafka.streams.binder.configuration.")
            .forEach(prefix -> properties.put(prefix + REGISTRY_URL, url));
      }
      environment.getPropertySources().addFirst(new MapPropertySource(NAME, properties));
      // A listener would otherwise miss the records that a test sends before it has joined.
      environment
          .getPropertySources()
          .addLast(
              new MapPropertySource(
                  NAME + ".defaults",
                  Map.of("spring.kafka.consumer.auto-offset-reset", "earliest")));
    }
  }
}
