package dev.tidemark.testkit;

import java.util.List;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ExtensionContext.Store;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.platform.commons.support.AnnotationSupport;

/**
 * The JUnit 5 extension behind {@link Tidemark}. Starts the cluster when a parameter first needs
 * it, and resets a running one as the annotation specifies.
 */
@SuppressWarnings("deprecation") // older JUnit 5 versions lack the replacement
final class TidemarkExtension implements ParameterResolver, BeforeAllCallback, BeforeEachCallback {
  private static final Namespace CLUSTERS = Namespace.create(TidemarkExtension.class);

  /** The injectable client types, listed by name because a test need not have kafka-clients. */
  private static final List<String> CLIENTS =
      List.of(
          "org.apache.kafka.clients.admin.Admin",
          "org.apache.kafka.clients.admin.AdminClient",
          "org.apache.kafka.clients.producer.KafkaProducer",
          "org.apache.kafka.clients.consumer.KafkaConsumer",
          "org.apache.kafka.clients.producer.Producer",
          "org.apache.kafka.clients.consumer.Consumer");

  /** Equal specs share a cluster. */
  private record ClusterSpec(String owner, AnnotatedCluster cluster) {}

  /** The store that holds a cluster, and the cluster's key in it. */
  private record Slot(Store store, ClusterSpec spec, Tidemark annotation) {}

  @Override
  public void beforeAll(ExtensionContext context) {
    if (isAnnotated(context)) { // not for a nested class
      reset(slot(context), Tidemark.Reset.EACH_CLASS);
    }
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    Slot slot = slot(context);
    if (isSpringTest(context)) {
      if (!isAnnotated(context)) {
        SpringTests.beforeEach(context, slot.annotation);
        return;
      }
      System.getLogger(TidemarkExtension.class.getName())
          .log(
              System.Logger.Level.WARNING,
              "The Spring application does not use the cluster of {0}; for that, move @Tidemark to the class",
              context.getDisplayName());
    }
    if (slot.annotation.reset() == Tidemark.Reset.EACH_TEST) {
      lockUntilTestEnds(slot, context);
    }
    reset(slot, Tidemark.Reset.EACH_TEST);
  }

  /**
   * Makes tests that share a cluster run one at a time, so that none resets the cluster while
   * another uses it. JUnit closes a test's store on the test's thread and in reverse order, so the
   * test's clients are closed before the lock is released.
   */
  private static void lockUntilTestEnds(Slot slot, ExtensionContext test) {
    Lock lock =
        slot.store.getOrComputeIfAbsent(
            new LockKey(slot.spec), key -> new ReentrantLock(), Lock.class);
    test.getStore(CLUSTERS).put(HeldLock.class, new HeldLock(lock));
    lock.lock();
  }

  private static void reset(Slot slot, Tidemark.Reset trigger) {
    Running running = slot.store.get(slot.spec, Running.class);
    if (slot.annotation.reset() == trigger && running != null) {
      running.cluster.reset();
    }
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    Class<?> type = parameter.getParameter().getType();
    if (type == TidemarkCluster.class
        && isSpringTest(context)
        && SpringTests.isAutowired(parameter, context)) {
      return false;
    }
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
    Slot slot = slot(context);
    if (slot.annotation.scope() == Tidemark.Scope.METHOD && context.getTestMethod().isEmpty()) {
      throw new IllegalStateException(
          "with scope METHOD there is no cluster outside a test; inject it into the test or @BeforeEach, or use scope CLASS");
    }
    if (isSpringTest(context) && !(context.getTestMethod().isPresent() && isAnnotated(context))) {
      return SpringTests.cluster(context, slot.annotation);
    }
    return slot.store.getOrComputeIfAbsent(
            slot.spec, spec -> new Running(spec.cluster.start()), Running.class)
        .cluster;
  }

  private static Slot slot(ExtensionContext context) {
    ExtensionContext annotated = context;
    while (!isAnnotated(annotated)) {
      annotated =
          annotated
              .getParent()
              .orElseThrow(() -> new IllegalStateException("the class has no @Tidemark"));
    }
    Tidemark annotation =
        AnnotationSupport.findAnnotation(annotated.getElement(), Tidemark.class).orElseThrow();
    ExtensionContext owner =
        switch (annotation.scope()) {
          case METHOD -> context;
          case CLASS -> annotated;
          case JVM -> context.getRoot();
        };
    ClusterSpec spec = new ClusterSpec(owner.getUniqueId(), AnnotatedCluster.of(annotation));
    return new Slot(owner.getStore(CLUSTERS), spec, annotation);
  }

  private static boolean isAnnotated(ExtensionContext context) {
    return AnnotationSupport.isAnnotated(context.getElement(), Tidemark.class);
  }

  /** Goes by name, since Spring need not be on the class path. */
  private static boolean isSpringTest(ExtensionContext context) {
    return AnnotationSupport.findRepeatableAnnotations(context.getTestClass(), ExtendWith.class)
            .stream()
            .flatMap(one -> Stream.of(one.value()))
            .anyMatch(one ->
                one.getName()
                    .equals("org.springframework.test.context.junit.jupiter.SpringExtension"))
        || context.getParent().filter(TidemarkExtension::isSpringTest).isPresent();
  }

  /** JUnit closes the cluster when it closes the store. */
  private record Running(TidemarkCluster cluster)
      implements Store.CloseableResource, AutoCloseable {
    @Override
    public void close() {
      cluster.close();
    }
  }

  private record LockKey(ClusterSpec spec) {}

  private record HeldLock(Lock lock) implements Store.CloseableResource, AutoCloseable {
    @Override
    public void close() {
      lock.unlock();
    }
  }
}
