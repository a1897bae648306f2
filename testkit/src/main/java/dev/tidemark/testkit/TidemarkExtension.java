package dev.tidemark.testkit;

import java.lang.reflect.AnnotatedElement;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ExtensionContext.Store;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/** The JUnit 5 extension behind {@link Tidemark}. Starts the cluster when a parameter first needs it, and resets a running one as the annotation specifies. */
@SuppressWarnings("deprecation") // older JUnit 5 versions lack the replacement
final class TidemarkExtension implements ParameterResolver, BeforeAllCallback, BeforeEachCallback {
  private static final Namespace CLUSTERS = Namespace.create(TidemarkExtension.class);

  /** Class names, because a test need not have kafka-clients. */
  private static final List<String> CLIENTS =
      List.of(
          "org.apache.kafka.clients.admin.Admin",
          "org.apache.kafka.clients.admin.AdminClient",
          "org.apache.kafka.clients.producer.KafkaProducer",
          "org.apache.kafka.clients.consumer.KafkaConsumer",
          "org.apache.kafka.clients.producer.Producer",
          "org.apache.kafka.clients.consumer.Consumer");

  /** The cluster that an annotation describes. Equal specs share a cluster. */
  private record Wanted(
      String owner,
      boolean inMemory,
      boolean http,
      boolean secure,
      List<String> users,
      int brokers,
      int voters,
      boolean combined,
      int partitions,
      List<String> topicConfigs,
      List<String> racks,
      List<String> topics,
      List<String> settings) {}

  /** The store that holds a cluster, and the cluster's key in it. */
  private record Place(Store store, Wanted wanted, Tidemark asked) {}

  @Override
  public void beforeAll(ExtensionContext context) {
    if (isAnnotated(context)) { // not for a nested class
      reset(place(context), Tidemark.Reset.EACH_CLASS);
    }
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    Place place = place(context);
    if (place.asked.reset() == Tidemark.Reset.EACH_TEST) {
      lockUntilTestEnds(place, context);
    }
    reset(place, Tidemark.Reset.EACH_TEST);
  }

  /** Concurrent tests would reset the cluster under each other, so they run one at a time. JUnit closes a test's store on the test's thread and in reverse order, so its clients are closed first. */
  private static void lockUntilTestEnds(Place place, ExtensionContext test) {
    Lock lock =
        place.store.getOrComputeIfAbsent(
            new LockKey(place.wanted), key -> new ReentrantLock(), Lock.class);
    test.getStore(CLUSTERS).put(HeldLock.class, new HeldLock(lock));
    lock.lock();
  }

  private static void reset(Place place, Tidemark.Reset now) {
    Running running = place.store.get(place.wanted, Running.class);
    if (place.asked.reset() == now && running != null) {
      running.cluster.reset();
    }
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    Class<?> type = parameter.getParameter().getType();
    return type == TidemarkCluster.class
        || (type == String.class && parameter.isAnnotated(Bootstrap.class))
        || CLIENTS.contains(type.getName());
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    TidemarkCluster cluster = cluster(context);
    Class<?> type = parameter.getParameter().getType();
    if (type == TidemarkCluster.class) {
      return cluster;
    }
    return type == String.class
        ? cluster.bootstrapServers()
        : InjectedClients.of(context.getStore(CLUSTERS), context.getUniqueId())
            .open(parameter.getParameter(), cluster);
  }

  private static TidemarkCluster cluster(ExtensionContext context) {
    Place place = place(context);
    if (place.asked.scope() == Tidemark.Scope.METHOD && context.getTestMethod().isEmpty()) {
      throw new IllegalStateException(
          "with scope METHOD there is no cluster outside a test; inject it into the test or @BeforeEach, or use scope CLASS");
    }
    return place.store.getOrComputeIfAbsent(place.wanted, TidemarkExtension::start, Running.class)
        .cluster;
  }

  private static Place place(ExtensionContext context) {
    ExtensionContext annotated = context;
    while (!isAnnotated(annotated)) {
      annotated =
          annotated
              .getParent()
              .orElseThrow(() -> new IllegalStateException("the class has no @Tidemark"));
    }
    Tidemark asked = annotated.getElement().orElseThrow().getAnnotation(Tidemark.class);
    ExtensionContext owner =
        switch (asked.scope()) {
          case METHOD -> context;
          case CLASS -> annotated;
          case JVM -> context.getRoot();
        };
    Wanted wanted =
        new Wanted(
            owner.getUniqueId(),
            asked.inMemory(),
            asked.http(),
            asked.secure() || asked.users().length > 0,
            List.of(asked.users()),
            asked.brokers(),
            asked.voters(),
            asked.combined(),
            asked.partitions(),
            List.of(asked.topicConfigs()),
            List.of(asked.racks()),
            List.of(asked.topics()),
            List.of(asked.settings()));
    return new Place(owner.getStore(CLUSTERS), wanted, asked);
  }

  private static boolean isAnnotated(ExtensionContext context) {
    AnnotatedElement element = context.getElement().orElse(null);
    return element != null && element.isAnnotationPresent(Tidemark.class);
  }

  private static Running start(Wanted wanted) {
    TidemarkClusterBuilder builder =
        TidemarkCluster.builder()
            .brokers(wanted.brokers)
            .voters(wanted.voters)
            .racks(wanted.racks.toArray(String[]::new));
    if (wanted.http) {
      builder.http();
    }
    if (wanted.secure) {
      builder.secure(wanted.users.toArray(String[]::new));
    }
    if (wanted.inMemory) {
      builder.inMemory();
    }
    if (wanted.combined) {
      builder.combined();
    }
    parse(wanted.settings, "settings").forEach(builder::setting);
    Map<String, String> configs = parse(wanted.topicConfigs, "topicConfigs");
    wanted.topics.forEach(topic -> builder.topic(topic, wanted.partitions, 0, configs));
    return new Running(builder.start());
  }

  private static Map<String, String> parse(List<String> settings, String element) {
    Map<String, String> parsed = new LinkedHashMap<>();
    for (String setting : settings) {
      int equals = setting.indexOf('=');
      if (equals < 1) {
        throw new IllegalArgumentException(
            "'%s' in @Tidemark(%s) is not of the form \"key=value\"".formatted(setting, element));
      }
      parsed.put(setting.substring(0, equals).strip(), setting.substring(equals + 1).strip());
    }
    return parsed;
  }

  /** JUnit closes the cluster when it closes the store. */
  private record Running(TidemarkCluster cluster)
      implements Store.CloseableResource, AutoCloseable {
    @Override
    public void close() {
      cluster.close();
    }
  }

  private record LockKey(Wanted wanted) {}

  private record HeldLock(Lock lock) implements Store.CloseableResource, AutoCloseable {
    @Override
    public void close() {
      lock.unlock();
    }
  }
}
