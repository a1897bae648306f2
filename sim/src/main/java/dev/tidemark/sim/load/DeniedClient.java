package dev.tidemark.sim.load;

import dev.tidemark.sim.SimulatedCluster;
import dev.tidemark.sim.check.Invariant;
import dev.tidemark.sim.check.Violations;
import java.util.Set;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/**
 * Reads and writes a topic that ACLs deny to everyone. No broker may serve it, not even during
 * startup.
 */
public final class DeniedClient {
  private static final int MAX_PAUSE_MS = 400;

  private final ClusterClient client;
  private final Violations violations;

  public DeniedClient(SimulatedCluster cluster, String topic, Violations violations) {
    this.client = new ClusterClient(cluster, "denied", topic);
    this.violations = violations;
    client.expect(Set.of(Errors.TOPIC_AUTHORIZATION_FAILED));
    client.execute(this::next);
  }

  private void next() {
    int node = client.anyNode();
    if (client.randomness().chance(50)) {
      client.call(
          node,
          ApiKeys.PRODUCE,
          Requests.PRODUCE_VERSION,
          Requests.produce(client, 0, 1, "denied"),
          response -> onResponse(node, Requests.producedAt(response) >= 0));
    } else {
      client.call(
          node,
          ApiKeys.FETCH,
          PartitionFetch.VERSION,
          PartitionFetch.request(client.topic(), 0, 0),
          response -> {
            var data = PartitionFetch.data(response);
            onResponse(node, data != null && data.errorCode() == Errors.NONE.code());
          });
    }
  }

  private void onResponse(int node, boolean isServed) {
    if (isServed) {
      violations.add(
          Invariant.ACCESS_DENIED, "node %d has served %s".formatted(node, client.topic()));
    }
    client.after(1 + client.randomness().nextInt(MAX_PAUSE_MS), this::next);
  }
}
