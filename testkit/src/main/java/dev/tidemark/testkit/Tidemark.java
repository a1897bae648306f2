package dev.tidemark.testkit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Provides a cluster for the tests of a JUnit 5 class, or for a single annotated test. Their
 * constructors, methods and lifecycle methods may have these parameters:
 *
 * <ul>
 *   <li>{@link TidemarkCluster},
 *   <li>{@code @Bootstrap String}, the bootstrap servers,
 *   <li>{@code Admin}, {@code Producer<K, V>} and {@code Consumer<K, V>} from the test's own
 *       kafka-clients, or {@code AdminClient}, {@code KafkaProducer} and {@code KafkaConsumer},
 *       closed after the test. Kafka's built-in serdes are chosen by K and V. The producer has
 *       acks=all; the consumer has its own group and starts at the earliest offset.
 * </ul>
 *
 * <p>On a Spring test class, it takes the place of {@code @EmbeddedKafka}: the application connects
 * to the cluster, which is a bean and lives as long as the cached context. Where the {@link #scope}
 * would start a new cluster, that one is reset.
 */
@Documented
@Inherited
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(TidemarkExtension.class)
public @interface Tidemark {
  /** The number of brokers, 1 to 9. */
  int brokers() default 1;

  /** The number of controller voters: 1, 3 or 5. */
  int voters() default 1;

  /** Whether the voters are brokers too; see {@link TidemarkClusterBuilder#combined}. */
  boolean combined() default false;

  /** The topics to create, each with one replica per broker, up to three replicas. */
  String[] topics() default {};

  /** The number of partitions of each of the {@link #topics}. */
  int partitions() default 1;

  /** Configs of each of the {@link #topics}: {@code "cleanup.policy=compact"}. */
  String[] topicConfigs() default {};

  /**
   * A file of topics, users, ACLs and quotas, as a path or the name of a resource on the class
   * path; see {@link TidemarkClusterBuilder#apply}.
   */
  String apply() default "";

  /** Configs for server.properties, such as {@code "num.partitions=3"}. */
  String[] settings() default {};

  /** The racks of the brokers; see {@link TidemarkClusterBuilder#racks}. */
  String[] racks() default {};

  /** Whether the data is kept in memory; see {@link TidemarkClusterBuilder#inMemory}. */
  boolean inMemory() default false;

  /** Whether the brokers serve HTTP; see {@link TidemarkCluster#httpUrl}. */
  boolean http() default false;

  /** Whether the brokers run a schema registry; see {@link TidemarkCluster#schemaRegistryUrl}. */
  boolean schemaRegistry() default false;

  /**
   * Whether the cluster requires TLS, authentication and ACLs; see {@link
   * TidemarkClusterBuilder#secure}.
   */
  boolean secure() default false;

  /** Users without ACLs, besides {@code admin}; naming any implies {@link #secure}. */
  String[] users() default {};

  /** Which tests share the cluster. */
  Scope scope() default Scope.CLASS;

  /** When the cluster is reset to its initial state. */
  Reset reset() default Reset.NEVER;

  /** When to call {@link TidemarkCluster#reset}, which is faster than starting a new cluster. */
  enum Reset {
    /** Tests see the state that earlier tests left. */
    NEVER,

    /** Before the first test of a class; for a cluster that classes share. */
    EACH_CLASS,

    /**
     * Before each test and its {@code @BeforeEach} methods. This also deletes anything that
     * {@code @BeforeAll} created. Concurrent tests that share the cluster run one at a time.
     */
    EACH_TEST
  }

  /** Which tests share a cluster. */
  enum Scope {
    /**
     * Each test gets a new cluster, which is not available to constructors or {@code @BeforeAll}
     * methods.
     */
    METHOD,

    /** The annotated class or method has the cluster to itself. */
    CLASS,

    /**
     * All classes in the JVM whose annotations describe the same cluster share it. It starts on
     * first use and stops when the test run ends.
     */
    JVM
  }
}
