package dev.tidemark.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.tidemark.metrics.Latency;
import dev.tidemark.metrics.MetricVisitor;
import dev.tidemark.node.NodeMetrics;
import java.io.IOException;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Nodes' health reports match what clients experience. */
class NodeHealthTest {
  private static final String ACTIVE = "kafka_controller_kafkacontroller_activecontrollercount";
  private static final long SESSION_MS = 9_000;

  private final SimulatedCluster cluster = new SimulatedCluster(1, null);

  private NodeMetrics metrics(int id) {
    return Objects.requireNonNull(cluster.node(id).insight()).metrics();
  }

  private long active(int id) {
    Map<String, Long> gauges = new HashMap<>();
    metrics(id).visitNode(new Gauges(gauges));
    return gauges.get(ACTIVE);
  }

  /** Collects gauges and counters without labels. */
  record Gauges(Map<String, Long> values) implements MetricVisitor {
    @Override
    public void gauge(String name, List<String> labels, long value) {
      values.put(name, value);
    }

    @Override
    public void counter(String name, List<String> labels, long value) {
      values.put(name, value);
    }

    @Override
    public void latency(
        String name,
        List<String> labels,
        double[] quantiles,
        Latency.Sample sample,
        double unitMs) {}
  }

  @Test
  void oneControllerIsActiveAndABrokerWithoutOneHasNoLease() throws IOException {
    cluster.formatted(Collections.nCopies(3, "broker,controller"), Map.of()).startAll();
    cluster.scheduler.runForMs(SESSION_MS);
    assertThat(active(1) + active(2) + active(3)).isEqualTo(1);
    assertThat(metrics(3).noLeaseReason()).isNull();

    cluster.node(1).kill();
    cluster.node(2).kill();
    cluster.scheduler.runForMs(2 * SESSION_MS);
    assertThat(active(3)).isZero();
    assertThat(metrics(3).noLeaseReason()).contains("active controller");
  }
}
