package dev.tidemark.membership;

import dev.tidemark.controller.liveness.BrokerProbe;
import dev.tidemark.env.Clock;
import dev.tidemark.metadata.MetadataView;
import java.util.Comparator;
import java.util.List;
import org.apache.kafka.metadata.BrokerRegistration;

/**
 * Tells a broker that is cut off from one that is the last to run. The last one keeps its clients:
 * they have nowhere else to go, and each closed connection makes them back off for longer. Owned by
 * one data shard.
 */
public final class DeadBrokers {
  private static final long INTERVAL_MS = 1_000;

  /** A broker that has just returned knows no more than this one until it has caught up. */
  private static final long STARTUP_MS = 10_000;

  private final int nodeId;
  private final MetadataView view;
  private final BrokerProbe probe;
  private final Clock clock;
  private final Refusals refusals;
  private long nextProbeMs = Long.MIN_VALUE;
  private long lastUntilMs = Long.MIN_VALUE;

  public DeadBrokers(
      int nodeId, MetadataView view, BrokerProbe probe, Clock clock, Refusals refusals) {
    this.nodeId = nodeId;
    this.view = view;
    this.probe = probe;
    this.clock = clock;
    this.refusals = refusals;
  }

  /** Call repeatedly while the broker {@linkplain Refusals#isCutOff is cut off}. */
  public void check() {
    if (clock.monotonicMs() >= nextProbeMs) {
      nextProbeMs = clock.monotonicMs() + INTERVAL_MS;
      refusals.setLastBroker(clock.monotonicMs() < lastUntilMs);
      probeFrom(
          view.image().cluster().brokers().values().stream()
              .filter(one -> !one.fenced() && one.id() != nodeId)
              .sorted(Comparator.comparingInt(BrokerRegistration::id))
              .toList(),
          0);
    }
  }

  private void probeFrom(List<BrokerRegistration> others, int index) {
    if (index < others.size()) {
      probe.probe(
          others.get(index),
          outcome -> {
            if (outcome == BrokerProbe.Outcome.REFUSED) {
              probeFrom(others, index + 1);
            }
          });
    } else if (index > 0) {
      lastUntilMs = clock.monotonicMs() + STARTUP_MS;
      refusals.setLastBroker(true);
    }
  }
}
