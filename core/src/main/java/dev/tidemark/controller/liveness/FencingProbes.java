package dev.tidemark.controller.liveness;

import dev.tidemark.env.Probe;
import dev.tidemark.env.Timers;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.metadata.BrokerRegistration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects dead brokers before their session expires. A closed connection proves nothing. A listener
 * that refuses two connections, {@link #BACKOFF_MS} apart, and then one of another voter, is proof,
 * because a broker closes its listener only after giving up its lease. In all other cases the
 * session timeout applies.
 */
public final class FencingProbes {
  /**
   * The delay between the two attempts. A listener that is being reopened refuses connections
   * briefly.
   */
  public static final long BACKOFF_MS = 100;

  /** A dying process may close its listener after its connections and thousands of files. */
  private static final int FIRST_ATTEMPTS = 4;

  private static final Logger LOG = LoggerFactory.getLogger(FencingProbes.class);

  private final BrokerProbe probe;
  private final Timers timers;
  private final Listener listener;
  private final Map<Integer, Run> running = new HashMap<>();
  private long runs;

  /** A probe of one incarnation. {@code number} distinguishes it from canceled probes. */
  private record Run(BrokerRegistration broker, long number) {}

  /** Notified of brokers that are proven dead. */
  @FunctionalInterface
  public interface Listener {
    void onDead(int brokerId, long brokerEpoch);
  }

  public FencingProbes(BrokerProbe probe, Timers timers, Listener listener) {
    this.probe = probe;
    this.timers = timers;
    this.listener = listener;
  }

  /** Starts probing, unless this incarnation is already being probed. */
  public void start(BrokerRegistration broker) {
    Run before = running.get(broker.id());
    if (before == null || before.broker().epoch() != broker.epoch()) {
      Run run = new Run(broker, runs++);
      running.put(broker.id(), run);
      attemptFirst(run, FIRST_ATTEMPTS);
    }
  }

  private void attemptFirst(Run run, int attempts) {
    if (isRunning(run)) {
      probe.probe(run.broker(), outcome -> onFirst(run, outcome, attempts - 1));
    }
  }

  /**
   * Cancels the probe: the broker is alive and may get a new lease, whatever the state of its
   * listener.
   */
  public void onHeartbeat(int brokerId) {
    running.remove(brokerId);
  }

  private void onFirst(Run run, BrokerProbe.Outcome outcome, int attemptsLeft) {
    BrokerRegistration broker = run.broker();
    if (outcome != BrokerProbe.Outcome.REFUSED && attemptsLeft > 0) {
      timers.schedule(BACKOFF_MS, () -> attemptFirst(run, attemptsLeft));
    } else if (isRefused(run, outcome)) {
      timers.schedule(BACKOFF_MS, () -> probe.probe(broker, again -> onSecond(run, again)));
    }
  }

  private void onSecond(Run run, BrokerProbe.Outcome outcome) {
    if (isRefused(run, outcome)) {
      probe.confirm(run.broker(), confirmed -> onConfirmation(run, confirmed));
    }
  }

  private void onConfirmation(Run run, BrokerProbe.Outcome outcome) {
    BrokerRegistration broker = run.broker();
    if (isRefused(run, outcome)) {
      running.remove(broker.id());
      Probe.FENCED_BY_PROOF.reached();
      LOG.warn("Broker {} refuses connections, so its process has stopped", broker.id());
      listener.onDead(broker.id(), broker.epoch());
    }
  }

  /**
   * Returns true if the probe is still running and the connection was refused. Any other outcome
   * ends the probe.
   */
  private boolean isRefused(Run run, BrokerProbe.Outcome outcome) {
    if (!isRunning(run)) {
      return false;
    }
    if (outcome != BrokerProbe.Outcome.REFUSED) {
      running.remove(run.broker().id());
      return false;
    }
    return true;
  }

  private boolean isRunning(Run run) {
    return run.equals(running.get(run.broker().id()));
  }

  /** Cancels all probes, when this node becomes active or resigns. */
  public void cancelAll() {
    running.clear();
  }
}
