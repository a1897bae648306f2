package dev.tidemark.testkit;

import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Store;
import org.junit.jupiter.api.extension.ParameterContext;
import org.springframework.test.annotation.DirtiesContext.HierarchyMode;
import org.springframework.test.context.TestContextManager;
import org.springframework.test.context.junit.jupiter.SpringExtension;

/** The part of {@link TidemarkExtension} for tests whose cluster belongs to a Spring context. */
@SuppressWarnings("deprecation") // older JUnit 5 versions lack the replacement
final class SpringTests {
  private static final ExtensionContext.Namespace NAMESPACE =
      ExtensionContext.Namespace.create(SpringTests.class);

  private record OnClose(Runnable action) implements Store.CloseableResource, AutoCloseable {
    @Override
    public void close() {
      action.run();
    }
  }

  private SpringTests() {}

  static boolean isAutowired(ParameterContext parameter, ExtensionContext context) {
    return new SpringExtension().supportsParameter(parameter, context);
  }

  static TidemarkCluster cluster(ExtensionContext context, Tidemark annotation) {
    Class<?> testClass = context.getRequiredTestClass();
    if (context.getTestInstance().isPresent()
        || new TestContextManager(testClass).getTestContext().hasApplicationContext()) {
      return use(context, annotation).cluster;
    }
    // A static method may be preparing what the context needs, so that must not load yet.
    classStore(context)
        .put(testClass, new OnClose(() -> SpringCluster.closeUnadopted(testClass, annotation)));
    return SpringCluster.startEarly(testClass, annotation);
  }

  static void beforeEach(ExtensionContext test, Tidemark annotation) {
    SpringCluster shared = use(test, annotation);
    if (resetsEachTest(annotation)) {
      test.getStore(NAMESPACE).put(shared.turn, new OnClose(shared.turn::unlock));
      shared.turn.lock();
      test.getStore(NAMESPACE).put(shared, new OnClose(() -> evictIfClosed(shared, test)));
    }
    shared.onTestStart(resetsEachTest(annotation));
  }

  /** A closed cluster cannot be reset, so later tests need a new context. */
  private static void evictIfClosed(SpringCluster shared, ExtensionContext context) {
    if (shared.wasClosedByTest()) {
      new TestContextManager(context.getRequiredTestClass())
          .getTestContext()
          .markApplicationContextDirty(HierarchyMode.EXHAUSTIVE);
    }
  }

  private static boolean resetsEachTest(Tidemark annotation) {
    return annotation.reset() == Tidemark.Reset.EACH_TEST
        || annotation.scope() == Tidemark.Scope.METHOD;
  }

  private static SpringCluster use(ExtensionContext context, Tidemark annotation) {
    SpringCluster shared =
        SpringExtension.getApplicationContext(context).getBean(SpringCluster.class);
    boolean resets =
        !resetsEachTest(annotation)
            && (annotation.scope() == Tidemark.Scope.CLASS
                || annotation.reset() == Tidemark.Reset.EACH_CLASS);
    classStore(context)
        .getOrComputeIfAbsent(
            shared,
            any -> {
              shared.onClassStart();
              return new OnClose(() -> {
                shared.onClassEnd(resets);
                evictIfClosed(shared, context);
              });
            });
    return shared;
  }

  /** Of the outermost class, so that nested classes see what it has left. */
  private static Store classStore(ExtensionContext context) {
    return context
        .getParent()
        .filter(parent -> parent.getTestClass().isPresent())
        .map(SpringTests::classStore)
        .orElseGet(() -> context.getStore(NAMESPACE));
  }
}
