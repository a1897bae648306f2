package dev.tidemark.server.node;

import dev.tidemark.server.metrics.IdleRatio;
import dev.tidemark.server.metrics.JmxPublisher;
import dev.tidemark.server.metrics.Scrape;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The source of a node's metrics for HTTP and JMX, from its startup to its shutdown. Thread-safe.
 */
final class NodeMonitoring {
  // Kafka's BrokerState values. In RECOVERY, a Kafka broker waits to be unfenced.
  private static final int STARTING = 1;
  private static final int RECOVERY = 2;
  private static final int RUNNING = 3;
  private static final int SHUTTING_DOWN = 7;

  private final ProcessProbe probe;
  private final boolean isBroker;
  private final IdleRatio idle = new IdleRatio(System.nanoTime());
  private volatile @Nullable NodeScraper scraper;
  private volatile @Nullable JmxPublisher jmx;

  NodeMonitoring(ProcessProbe probe, boolean isBroker) {
    this.probe = probe;
    this.isBroker = isBroker;
  }

  /** Call before the probe reports that the node serves. */
  void use(NodeScraper node) {
    scraper = node;
  }

  /** Publishes MBeans if the JVM's options ask for JMX. Otherwise no JMX class is loaded. */
  void startJmxIfEnabled() {
    boolean isRemote =
        System.getProperty("com.sun.management.jmxremote") != null
            || System.getProperty("com.sun.management.jmxremote.port") != null;
    if (Boolean.parseBoolean(System.getProperty("tidemark.jmx", String.valueOf(isRemote)))) {
      JmxPublisher started = new JmxPublisher(this::scrape);
      jmx = started;
      started.start();
    }
  }

  void refreshJmx() {
    JmxPublisher running = jmx;
    if (running != null) {
      running.refresh();
    }
  }

  void stopJmx() {
    JmxPublisher running = jmx;
    if (running != null) {
      running.close();
    }
  }

  /** Collects all metrics. Blocks the calling thread. */
  Scrape scrape() throws InterruptedException, ExecutionException, TimeoutException {
    Scrape scrape = new Scrape();
    boolean serving =
        probe.isServing(); // read first: the scraper is replaced before this flag is set
    NodeScraper node = scraper;
    if (node != null && serving) {
      node.collect(scrape);
      idle.addTo(scrape, System.nanoTime(), node.meanBusyNs());
    } else if (node != null) {
      node.collectController(scrape);
    }
    if (isBroker) {
      scrape.gauge("kafka_server_kafkaserver_brokerstate", List.of(), brokerState(serving));
    }
    return scrape;
  }

  private int brokerState(boolean serving) throws InterruptedException, ExecutionException {
    if (!serving) {
      return probe.isStopping() ? SHUTTING_DOWN : STARTING;
    }
    return probe.checkReadiness().get().isEmpty() && probe.checkLimitation().get().isEmpty()
        ? RUNNING
        : RECOVERY;
  }
}
