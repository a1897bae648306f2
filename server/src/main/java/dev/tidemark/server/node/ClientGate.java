package dev.tidemark.server.node;

import dev.tidemark.config.BrokerConfig;
import dev.tidemark.node.Broker;
import dev.tidemark.server.SystemClock;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps clients out of a starting cluster until its brokers are there. A topic that they created
 * sooner would have too few replicas. Calls block.
 */
record ClientGate(BrokerConfig config, Broker node) {
  private static final Logger LOG = LoggerFactory.getLogger(ClientGate.class);
  private static final int DEFAULT_REPLICAS = 3;
  private static final long TIMEOUT_MS = 30_000;
  private static final long POLL_INTERVAL_MS = 10;

  /** Waits until the metadata has so many unfenced brokers. */
  void awaitBrokers(int count) throws InterruptedException {
    if (count > 1 && config.cluster().isBroker() && !await(() -> unfencedBrokers() >= count)) {
      LOG.warn("Serving although only {} of {} brokers have started.", unfencedBrokers(), count);
    }
  }

  private long unfencedBrokers() {
    return node.committedMetadata().cluster().brokers().values().stream()
        .filter(broker -> !broker.fenced())
        .count();
  }

  /** Waits for the nodes of tidemark.form. They become voters only once they serve. */
  void awaitFounders() throws InterruptedException {
    int founders = Math.min(DEFAULT_REPLICAS, config.cluster().join().founders().size());
    if (founders < 2 || !config.cluster().isBroker()) {
      return;
    }
    AtomicInteger voters = new AtomicInteger();
    BooleanSupplier haveJoined =
        () -> {
          node.knownVoters(known -> voters.set(known.size()));
          // Two founders have one voter.
          return (founders == 2 ? registeredBrokers() : voters.get()) >= founders;
        };
    if (!await(() -> hasTopics() || haveJoined.getAsBoolean())) {
      LOG.warn("Serving although some nodes of tidemark.form have not joined; see their logs.");
    } else if (hasTopics()
        && registeredBrokers() == 1
        && node.committedMetadata().cluster().controllers().isEmpty()) {
      LOG.warn("Serving alone: no other node of tidemark.form has joined yet; see their logs.");
    }
  }

  private boolean hasTopics() {
    return !node.committedMetadata().topics().isEmpty();
  }

  private int registeredBrokers() {
    return node.committedMetadata().cluster().brokers().size();
  }

  /** Returns false after the timeout. */
  private static boolean await(BooleanSupplier condition) throws InterruptedException {
    long deadlineMs = SystemClock.INSTANCE.monotonicMs() + TIMEOUT_MS;
    while (!condition.getAsBoolean()) {
      if (SystemClock.INSTANCE.monotonicMs() >= deadlineMs) {
        return false;
      }
      Thread.sleep(POLL_INTERVAL_MS);
    }
    return true;
  }
}
