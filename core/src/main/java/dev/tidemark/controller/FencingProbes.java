package dev.tidemark.controller;

import dev.tidemark.env.Probe;
import dev.tidemark.env.Timers;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.metadata.BrokerRegistration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out whether a broker that went quiet is dead. A broken connection alone proves nothing; a
 * listener that refuses twice, {@link #PAUSE_MS} apart, does, because a broker closes it only after
 * it has given up its lease. Everything else leaves the broker to its session.
 */
final class FencingProbes {
  /** Between the two attempts; a listener that is being opened anew refuses for a moment. */
  static final long PAUSE_MS = 100;

  private static final Logger LOG = LoggerFactory.getLogger(FencingProbes.class);

  private final BrokerProbe probe;
  private final Timers timers;
  private final Listener listener;
  private final Map<Integer, Run> running = new HashMap<>();
  private long runs;

  /** The two attempts on one incarnation; the number tells them from cancelled ones. */
  private record Run(BrokerRegistration broker, long number) {}

  /** Hears of what is proven. */
  @FunctionalInterface
  interface Listener {
    void onDead(int brokerId, long brokerEpoch);
  }

  FencingProbes(BrokerProbe probe, Timers timers, Listener listener) {
    this.probe = probe;
    this.timers = timers;
    this.listener = listener;
  }

  /** Begins to ask, unless this run of the broker is being asked already. */
  void begin(BrokerRegistration broker) {
    Run before = running.get(broker.id());
    if (before == null || before.broker().epoch() != broker.epoch()) {
      Run run = new Run(broker, runs++);
      running.put(broker.id(), run);
      probe.probe(broker, outcome -> onFirst(run, outcome));
    }
  }

  /** The broker is alive and may get a new lease, whatever its listener says. */
  void onHeartbeat(int brokerId) {
    running.remove(brokerId);
  }

  private void onFirst(Run run, BrokerProbe.Outcome outcome) {
    BrokerRegistration broker = run.broker();
    if (isRefused(run, outcome)) {
      timers.schedule(PAUSE_MS, () -> probe.probe(broker, again -> onSecond(run, again)));
    }
  }

  private void onSecond(Run run, BrokerProbe.Outcome outcome) {
    BrokerRegistration broker = run.broker();
    if (isRefused(run, outcome)) {
      running.remove(broker.id());
      Probe.FENCED_BY_PROOF.reached();
      LOG.warn("Broker {} refuses connections: no process serves there", broker.id());
      listener.onDead(broker.id(), broker.epoch());
    }
  }

  /** An answer about a run that is not asked about any more counts for nothing. */
  private boolean isRefused(Run run, BrokerProbe.Outcome outcome) {
    BrokerRegistration broker = run.broker();
    if (!run.equals(running.get(broker.id()))) {
      return false;
    }
    if (outcome != BrokerProbe.Outcome.REFUSED) {
      running.remove(broker.id());
      return false;
    }
    return true;
  }

  /** This node does not decide any more, or begins to. */
  void forgetAll() {
    running.clear();
  }
}
