package dev.tidemark.testkit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Gives the tests of a JUnit 5 class a cluster or, on a method, that test one of its own. Their
 * constructors, methods and lifecycle methods may have these parameters:
 *
 * <ul>
 *   <li>{@link TidemarkCluster},
 *   <li>{@code @Bootstrap String}, the address for clients,
 *   <li>{@code Admin}, {@code Producer<K, V>} and {@code Consumer<K, V>} of the kafka-clients that
 *       the test has, or {@code AdminClient}, {@code KafkaProducer} and {@code KafkaConsumer},
 *       closed after the test. Kafka's built-in serdes are chosen by K and V. The producer has
 *       acks=all; the consumer has a group of its own and begins with the oldest records.
 * </ul>
 */
@Documented
@Inherited
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(TidemarkExtension.class)
public @interface Tidemark {
  /** How many brokers, 1 to 9. */
  int brokers() default 1;

  /** How many controllers vote: 1, 3 or 5. */
  int voters() default 1;

  /** Whether the voters are brokers too; see {@link TidemarkClusterBuilder#combined}. */
  boolean combined() default false;

  /** Topics with a replica on each broker, at most three. */
  String[] topics() default {};

  /** How many partitions each of the {@link #topics} has. */
  int partitions() default 1;

  /** Configs of each of the {@link #topics}: {@code "cleanup.policy=compact"}. */
  String[] topicConfigs() default {};

  /** Keys of server.properties with their values: {@code "num.partitions=3"}. */
  String[] settings() default {};

  /** The racks of the brokers; see {@link TidemarkClusterBuilder#racks}. */
  String[] racks() default {};

  /** Whether the data are in memory; see {@link TidemarkClusterBuilder#inMemory}. */
  boolean inMemory() default false;

  /** Whether the brokers serve HTTP; see {@link TidemarkCluster#httpUrl}. */
  boolean http() default false;

  /** Whether it requires TLS, a login and ACLs; see {@link TidemarkClusterBuilder#secure}. */
  boolean secure() default false;

  /** Users without ACLs, besides {@code admin}; naming any implies {@link #secure}. */
  String[] users() default {};

  /** Who has the cluster. */
  Scope scope() default Scope.CLASS;

  /** When the cluster becomes as it was after its start. */
  Reset reset() default Reset.NEVER;

  /** When {@link TidemarkCluster#reset} is called, which takes less than a new cluster. */
  enum Reset {
    /** Tests see what those before them have left. */
    NEVER,

    /** Before the first test of a class; for a cluster that classes share. */
    EACH_CLASS,

    /**
     * Before each test and what is done before each. What was made before all is gone, too.
     * Concurrent tests that share the cluster take turns.
     */
    EACH_TEST
  }

  /** Who has a cluster. */
  enum Scope {
    /** Each test has a new one, which constructors and what runs before all cannot ask for. */
    METHOD,

    /** The class or method that is annotated, alone: it may break what it likes. */
    CLASS,

    /**
     * All classes of the JVM that ask for the same cluster in the same words. It is there after the
     * first start, and ends with the tests.
     */
    JVM
  }
}
