package kafka.server.share;

import java.lang.reflect.Constructor;
import java.util.function.Supplier;
import org.apache.kafka.server.share.metrics.SharePartitionMetrics;
import org.jspecify.annotations.NullMarked;

/**
 * Share partition metrics that record nothing. Kafka's constructor registers meters in a global
 * registry, whose names would collide between the brokers of one JVM, and starts threads. So the
 * instance is created without it.
 */
@NullMarked
@SuppressWarnings("try") // about the inherited close(), which is never called
final class NoPartitionMetrics extends SharePartitionMetrics {
  private NoPartitionMetrics() {
    super("", "", 0);
  }

  static SharePartitionMetrics create() throws ReflectiveOperationException {
    // By name, because the compiler's warning about this supported class cannot be suppressed.
    Class<?> factory = Class.forName("sun.reflect.ReflectionFactory");
    Object constructor =
        factory
            .getMethod("newConstructorForSerialization", Class.class, Constructor.class)
            .invoke(
                factory.getMethod("getReflectionFactory").invoke(null),
                NoPartitionMetrics.class,
                Object.class.getConstructor());
    return (SharePartitionMetrics) ((Constructor<?>) constructor).newInstance();
  }

  @Override
  public void registerInFlightMessageCount(Supplier<Integer> count) {}

  @Override
  public void registerInFlightBatchCount(Supplier<Integer> count) {}

  @Override
  public void recordAcquisitionLockTimeoutPerSec(long count) {}

  @Override
  public void recordInFlightBatchMessageCount(long count) {}
}
