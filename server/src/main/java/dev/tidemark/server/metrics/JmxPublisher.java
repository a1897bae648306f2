package dev.tidemark.server.metrics;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.lang.management.ManagementFactory;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import javax.management.JMException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes a node's metrics as MBeans. It scrapes on its own thread, so that JMX clients, which
 * read one MBean at a time, never reach a shard.
 */
public final class JmxPublisher {
  private static final Logger LOG = LoggerFactory.getLogger(JmxPublisher.class);
  private static final int INTERVAL_SECONDS = 5;

  /** Kafka's names have no node id, so only one node of a JVM can have them. */
  private static final Semaphore NAMES = new Semaphore(1);

  private final Callable<Scrape> source;
  private final MetricBeans beans = new MetricBeans(ManagementFactory.getPlatformMBeanServer());
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("jmx-metrics", true));
  private long updatedNs = System.nanoTime();
  private boolean ownsNames;

  public JmxPublisher(Callable<Scrape> source) {
    this.source = source;
  }

  public void start() {
    var _ = thread.scheduleWithFixedDelay(this::update, 0, INTERVAL_SECONDS, TimeUnit.SECONDS);
  }

  /** Updates the MBeans without waiting for the interval. */
  public void refresh() {
    thread.execute(this::update);
  }

  private synchronized void update() {
    ownsNames = ownsNames || (!thread.isShutdown() && NAMES.tryAcquire());
    if (!ownsNames) {
      return;
    }
    try {
      Scrape scrape = source.call();
      long nowNs = System.nanoTime();
      beans.update(scrape, Math.max(1, nowNs - updatedNs) / 1e9);
      updatedNs = nowNs;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (Exception e) {
      // Old values would make a hung node look healthy.
      LOG.warn(
          "The MBeans are removed until their metrics can be collected; see /livez: {}",
          e.toString());
      clear();
    }
  }

  private void clear() {
    try {
      beans.clear();
    } catch (JMException e) {
      LOG.warn("Could not unregister an MBean", e);
    }
  }

  /** Interrupts a running update, and unregisters the MBeans. */
  public void close() {
    thread.shutdownNow();
    synchronized (this) {
      if (ownsNames) {
        clear();
        ownsNames = false;
        NAMES.release();
      }
    }
  }
}
